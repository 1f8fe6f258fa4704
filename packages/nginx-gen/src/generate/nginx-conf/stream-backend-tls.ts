// Applies BackendTLSPolicies to the connections of terminating TLS listeners.
//
// `proxy_ssl` and its CAs take no variable. So each backend with a policy has an *encrypting hop*: a server on a Unix
// socket, which picks the endpoint and connects to it with TLS.

import { hashText } from '../../language/encoding/hash.ts'
import { directive, interpolated, list, literal } from '../../language/syntax/node.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import { systemCaFile } from '../../read/model/gateway-values.ts'
import type { StreamTarget } from '../../read/model/stream.ts'
import { type ConfigFile, keyPairFileName } from '../../read/model/tls.ts'
import { backendTableName } from './stream-script.ts'
import type { StreamMode, StreamServerPart } from './stream-target.ts'

/**
 * Returns the name of the upstream and socket of a target's encrypting hop, if it has a BackendTLSPolicy. The tables
 * refer to a new name before nginx has loaded it, so the name must not change when the CAs are rotated.
 */
export function encryptingHopName({ localPort }: GatewayStream, { backend, tls }: StreamTarget): string | undefined {
  if (backend === undefined || tls === undefined) return undefined
  const settings = [localPort, backendTableName(backend), tls.hostname]
  return `e${hashText(JSON.stringify(settings)).slice(0, 16)}`
}

/** Returns the targets of a port's encrypting hops, by the name of the hop. */
export function encryptingHopsOf(stream: GatewayStream): ReadonlyMap<string, Required<StreamTarget>> {
  const hops = new Map<string, Required<StreamTarget>>()
  for (const target of new Set(stream.hosts.flatMap(({ isTerminated, targets }) => (isTerminated ? targets : [])))) {
    const { weight, backend, tls } = target
    const name = encryptingHopName(stream, target)
    if (name && backend && tls) hops.set(name, { weight, backend, tls })
  }
  return hops
}

export function backendCaFilesOf(stream: GatewayStream): readonly ConfigFile[] {
  return [...encryptingHopsOf(stream).values()].flatMap(({ tls }) => tls.caFile ?? [])
}

/** Renders the TLS directives of an encrypting hop. nginx loads the client certificate for each connection. */
export function renderBackendTls(
  { termination }: GatewayStream,
  { hostname, caFile }: NonNullable<StreamTarget['tls']>,
  filesDir: string,
  { usesNjsScript }: StreamMode,
): StreamServerPart {
  const server = [
    directive('proxy_ssl', 'on'),
    directive('proxy_ssl_protocols', 'TLSv1.2', 'TLSv1.3'),
    directive('proxy_ssl_name', literal(hostname)),
    directive('proxy_ssl_server_name', 'on'),
    directive('proxy_ssl_verify', 'on'),
    directive('proxy_ssl_verify_depth', 5),
    directive('proxy_ssl_trusted_certificate', literal(caFile ? `${filesDir}/${caFile.name}` : systemCaFile)),
    // Hops with different policies can share an upstream, and a resumed session is not verified again.
    directive('proxy_ssl_session_reuse', 'off'),
  ]
  if (termination?.clientCertificate === undefined) return { nodes: [], server }
  const variable = '$stream_client_certificate'
  const path = list('', literal(`${filesDir}/`), interpolated(variable))
  server.push(directive('proxy_ssl_certificate', path), directive('proxy_ssl_certificate_key', path))
  if (usesNjsScript) return { nodes: [directive('js_set', variable, 'streams.clientCertificate')], server }
  return { nodes: [], server: [directive('set', variable, keyPairFileName(termination.clientCertificate)), ...server] }
}
