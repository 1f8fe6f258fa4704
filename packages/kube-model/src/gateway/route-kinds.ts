// The kinds of routes, and the listeners that each attaches to.

/** In order of precedence. */
export const routeKinds = ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'] as const

/** Whether a kind of route forwards connections or datagrams, not requests. */
export function isStreamKind(kind: string): boolean {
  return kind === 'TLSRoute' || kind === 'TCPRoute' || kind === 'UDPRoute'
}

/** Whether a listener takes such routes. */
export function isStreamListener({ protocol }: { readonly protocol: string }): boolean {
  return isStreamKind(`${protocol}Route`)
}
