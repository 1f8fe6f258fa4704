// How the classes of routes connect to a Service: the pool of connections, and TLS.

import { hashText } from '../../language/encoding/hash.ts'
import {
  type ArgumentLike,
  block,
  type ConfigNode,
  type Directive,
  directive,
  literal,
} from '../../language/syntax/node.ts'
import { luaUpstream } from '../../read/annotations/lua-directives.ts'
import type { RenderModel } from '../nginx-conf/render-model.ts'
import { renderKeepalive } from '../nginx-conf/upstreams.ts'

/** What a BackendTLSPolicy asks for, or TLS that accepts any certificate and presents none. */
export type UpstreamTls =
  | { readonly hostname: string; readonly caFile: string | undefined; readonly pairFile: string | undefined }
  | 'unverified'

/** nginx reuses a connection by its address alone, so each protocol and TLS identity gets an upstream of its own. */
export function renderPool(
  module: string,
  tls: UpstreamTls | undefined,
  { model }: RenderModel,
): { readonly name: string; readonly node: ConfigNode } {
  const keepalive = renderKeepalive(model)
  const name = `gateway_${module}_${hashText(JSON.stringify([tls, keepalive]))}`
  return { name, node: block('upstream', [name], [...luaUpstream(), ...keepalive]) }
}

/** The TLS directives of the `proxy` or `grpc` module. */
export function renderBackendTls(module: string, tls: UpstreamTls, { filePath }: RenderModel): readonly Directive[] {
  const ssl = (name: string, ...args: readonly ArgumentLike[]): Directive => directive(`${module}_ssl_${name}`, ...args)
  if (tls === 'unverified') return [ssl('verify', 'off'), ssl('protocols', 'TLSv1.2', 'TLSv1.3')]
  const { hostname, caFile, pairFile } = tls
  return [
    ssl('verify', 'on'),
    ssl('verify_depth', 5),
    ssl('trusted_certificate', literal(caFile === undefined ? '/etc/ssl/certs/ca-certificates.crt' : filePath(caFile))),
    ssl('server_name', 'on'),
    ssl('name', literal(hostname)),
    ssl('protocols', 'TLSv1.2', 'TLSv1.3'),
    ...(pairFile === undefined
      ? []
      : ['certificate', 'certificate_key'].map((name) => ssl(name, literal(filePath(pairFile))))),
  ]
}
