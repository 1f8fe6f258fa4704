// Settings that differ for each application, and that no nginx variable can carry. Under dynamic routing they are an entry of
// the routing table, which lua/kubewire/route_data.lua applies to Ingresses and routes alike.

/** Each field replaces the directives of one annotation family. */
export interface RouteData {
  /** CIDRs and addresses. An empty `allowed` bars nobody. */
  readonly ranges?: Readonly<Record<'denied' | 'allowed', readonly string[]>>
  /** A regex, letter case ignored. The router sets `$route_cors` if `Origin` matches. */
  readonly origins?: string
  readonly timeoutSeconds?: readonly [connect: number, send: number, read: number]
}
