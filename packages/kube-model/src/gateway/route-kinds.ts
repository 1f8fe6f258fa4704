// The Gateway API route kinds, and the distinction between request routes (HTTP, gRPC) and stream routes (TLS, TCP,
// UDP).

import type { Listener } from '../objects/gateway.ts'

/** All route kinds, in order of precedence. */
export const routeKinds = ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'] as const

/** Reports whether a route kind forwards connections or datagrams instead of HTTP requests. */
export function isStreamRouteKind(kind: string): boolean {
  return kind === 'TLSRoute' || kind === 'TCPRoute' || kind === 'UDPRoute'
}

/** Reports whether a listener's protocol is TLS, TCP or UDP. */
export function isStreamListener({ protocol }: { readonly protocol: string }): boolean {
  return isStreamRouteKind(`${protocol}Route`)
}

/** Reports whether a listener has the protocol TLS and the mode `Terminate`, which is the default. */
export function isTerminatingTlsListener({ protocol, tls }: Listener): boolean {
  return protocol === 'TLS' && (tls?.mode ?? 'Terminate') === 'Terminate'
}
