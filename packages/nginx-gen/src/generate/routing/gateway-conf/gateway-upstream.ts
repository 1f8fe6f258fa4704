// Renders the connection pool and the TLS directives with which Gateway API routes connect to a Service. Used for
// backends, mirrors and auth services.

import { hashText } from '../../../language/encoding/hash.ts'
import {
  type ArgumentLike,
  block,
  type ConfigNode,
  type Directive,
  directive,
  literal,
} from '../../../language/syntax/node.ts'
import { renderLuaBalancer } from '../../../read/annotations/lua-directives.ts'
import { systemCaFile } from '../../../read/model/gateway-values.ts'
import type { RenderModel } from '../../nginx-conf/render-model.ts'
import { renderKeepalive } from '../../nginx-conf/upstreams.ts'

/**
 * The settings of a BackendTLSPolicy, or `'unverified'` for TLS that accepts any server certificate and presents no
 * client certificate. `caFile` names the CA bundle, and `pairFile` the file with the client certificate and its key.
 */
export type RouteUpstreamTls =
  | { readonly hostname: string; readonly caFile: string | undefined; readonly pairFile: string | undefined }
  | 'unverified'

/**
 * Renders the `upstream` for one nginx module (`proxy` or `grpc`) and one set of TLS settings. Each combination needs
 * its own, because nginx reuses an idle connection by address alone, whatever its protocol or TLS settings. Services
 * share the block, because Lua picks the endpoint of each request. `tls` is `undefined` for plain text.
 */
export function renderUpstreamPool(
  module: string,
  tls: RouteUpstreamTls | undefined,
  { model }: RenderModel,
): { readonly name: string; readonly node: ConfigNode } {
  const keepalive = renderKeepalive(model)
  const name = `gateway_${module}_${hashText(JSON.stringify([tls, keepalive]))}`
  return { name, node: block('upstream', [name], [...renderLuaBalancer(), ...keepalive]) }
}

/** Renders the `proxy_ssl_*` or `grpc_ssl_*` directives, depending on `module`. */
export function renderBackendTls(
  module: string,
  tls: RouteUpstreamTls,
  { filePath }: RenderModel,
): readonly Directive[] {
  const ssl = (name: string, ...args: readonly ArgumentLike[]): Directive => directive(`${module}_ssl_${name}`, ...args)
  if (tls === 'unverified') return [ssl('verify', 'off'), ssl('protocols', 'TLSv1.2', 'TLSv1.3')]
  const { hostname, caFile, pairFile } = tls
  return [
    ssl('verify', 'on'),
    // Allows chains with several intermediate certificates. nginx's default depth is 1.
    ssl('verify_depth', 5),
    // Without a CA bundle, the policy asks for the system's certificate authorities.
    ssl('trusted_certificate', literal(caFile === undefined ? systemCaFile : filePath(caFile))),
    ssl('server_name', 'on'),
    ssl('name', literal(hostname)),
    ssl('protocols', 'TLSv1.2', 'TLSv1.3'),
    ...(pairFile === undefined
      ? []
      : ['certificate', 'certificate_key'].map((name) => ssl(name, literal(filePath(pairFile))))),
  ]
}

export function isUpstreamWithPrefix(node: ConfigNode, prefix: string): boolean {
  if (node.kind !== 'block' || node.name !== 'upstream') return false
  const [name] = node.args
  return name?.kind === 'word' && name.text.startsWith(prefix)
}
