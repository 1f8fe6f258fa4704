// Removes from the controller's configuration what only the controller provides or uses: modules, files outside the
// directory, its status port and its self-signed certificate. Snippets stay as they are.

import { type Block, type ConfigNode, type ConfigTree, directive } from '../language/syntax/node.ts'
import { plainTree } from '../language/syntax/plain.ts'
import type { Model } from '../read/model/model.ts'

/** @param defaultCertificate - the path that the tree has for it, whether or not the model has one */
export function standalone(tree: ConfigTree, model: Model, defaultCertificate: string): ConfigTree {
  const inHttp = (node: ConfigNode): ConfigNode | [] => {
    if (node.kind !== 'block' || node.name !== 'server') return node
    if (node.children.some((one) => has(one, 'listen', `127.0.0.1:${model.options.statusPort}`))) return []
    return model.tls.defaultCertificate === undefined
      ? withoutDefaultCertificate(node, model, defaultCertificate)
      : node
  }
  return without(tree, 'load_module', 'stream').map((node) => {
    if (node.kind !== 'block') return node
    if (node.name === 'events') return { ...node, children: without(node.children, 'use') }
    return { ...node, children: without(node.children, 'include', 'aio').flatMap(inHttp) }
  })
}

/** A host without a certificate rejects the handshake. If no host has one, the HTTPS port stays closed. */
function withoutDefaultCertificate(server: Block, model: Model, path: string): Block {
  const isTlsListener = (node: ConfigNode): boolean => has(node, 'listen', 'ssl')
  const children = server.children.filter(
    (node) => !has(node, 'ssl_certificate', path) && !has(node, 'ssl_certificate_key', path),
  )
  if (model.tls.certificates.length === 0)
    return { ...server, children: children.filter((node) => !isTlsListener(node)) }
  const hasOwn = children.some((node) => node.kind === 'directive' && node.name === 'ssl_certificate')
  if (hasOwn || !children.some(isTlsListener)) return server
  return {
    ...server,
    children: [directive('ssl_reject_handshake', 'on'), ...without(children, 'ssl_reject_handshake')],
  }
}

function has(node: ConfigNode, name: string, argument: string): boolean {
  return (
    node.kind === 'directive' && node.name === name && plainTree([node]).some(({ args }) => args.includes(argument))
  )
}

function without(nodes: ConfigTree, ...names: readonly string[]): ConfigTree {
  return nodes.filter((node) => !('name' in node && names.includes(node.name)))
}
