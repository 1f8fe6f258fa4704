// Adapts the controller's nginx configuration to a plain nginx that runs without the controller, for the library
// function `generateNginx`. Snippets are not changed. It removes:
// - what depends on the platform or on how nginx was installed: `load_module`, the `stream` block, `use epoll`,
//   `aio threads` and the `include` of mime.types
// - the controller's status server
// - references to the default certificate if none is configured, since no controller generates a self-signed one

import { memoizeByIdentityAndInput } from '@kubewire/kube-model/internal'
import { type Block, type ConfigNode, type ConfigTree, directive } from '../language/syntax/node.ts'
import { plainTree } from '../language/syntax/plain.ts'
import type { Model } from '../read/model/model.ts'

/**
 * Returns the tree without the parts that depend on the controller. `tree` must have been rendered from `model`.
 *
 * @param defaultCertificatePath - the path by which the tree refers to the default certificate, even if the model has
 * none
 */
export function removeControllerParts(tree: ConfigTree, model: Model, defaultCertificatePath: string): ConfigTree {
  const context: ServerContext = {
    statusAddress: `127.0.0.1:${model.options.statusPort}`,
    missingCertificatePath: model.tls.defaultCertificate === undefined ? defaultCertificatePath : undefined,
    hasCertificates: model.tls.certificates.length > 0,
  }
  const adaptIfServer = (node: ConfigNode): ConfigNode | [] =>
    node.kind === 'block' && node.name === 'server' ? adaptServer(node, context) : node
  return withoutNamed(tree, 'load_module', 'stream').map((node) => {
    if (node.kind !== 'block') return node
    if (node.name === 'events') return { ...node, children: withoutNamed(node.children, 'use') }
    return { ...node, children: withoutNamed(node.children, 'include', 'aio').flatMap(adaptIfServer) }
  })
}

/** The inputs, other than the server itself, that determine how a server is adapted. */
interface ServerContext {
  readonly statusAddress: string
  /**
   * The path of the default certificate if the model has none, so that the file does not exist. Otherwise `undefined`.
   */
  readonly missingCertificatePath: string | undefined
  readonly hasCertificates: boolean
}

/** Adapts one server, or returns `[]` to drop the status server. The result is cached for each server and context. */
const adaptServer = memoizeByIdentityAndInput((server: Block, context: ServerContext): Block | [] => {
  if (server.children.some((node) => hasArgument(node, 'listen', context.statusAddress))) return []
  return context.missingCertificatePath === undefined
    ? server
    : withoutDefaultCertificate(server, context, context.missingCertificatePath)
})

/**
 * Adapts a server to the absence of the default certificate at `path`. If no host has a certificate, the server loses
 * its HTTPS listeners and its references to `path`. Otherwise, only an HTTPS server without its own certificate is
 * changed: it loses those references and rejects TLS handshakes.
 */
function withoutDefaultCertificate(server: Block, { hasCertificates }: ServerContext, path: string): Block {
  const isTlsListener = (node: ConfigNode): boolean => hasArgument(node, 'listen', 'ssl')
  const children = server.children.filter(
    (node) => !hasArgument(node, 'ssl_certificate', path) && !hasArgument(node, 'ssl_certificate_key', path),
  )
  if (!hasCertificates) return { ...server, children: children.filter((node) => !isTlsListener(node)) }
  const hasOwnCertificate = children.some((node) => node.kind === 'directive' && node.name === 'ssl_certificate')
  if (hasOwnCertificate || !children.some(isTlsListener)) return server
  return {
    ...server,
    children: [directive('ssl_reject_handshake', 'on'), ...withoutNamed(children, 'ssl_reject_handshake')],
  }
}

function hasArgument(node: ConfigNode, name: string, argument: string): boolean {
  return (
    node.kind === 'directive' && node.name === name && plainTree([node]).some(({ args }) => args.includes(argument))
  )
}

function withoutNamed(nodes: ConfigTree, ...names: readonly string[]): ConfigTree {
  return nodes.filter((node) => !('name' in node && names.includes(node.name)))
}
