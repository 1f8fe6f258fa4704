// Settings that differ between applications but cannot be passed to nginx in a variable. With dynamic routing they are
// stored in the routing table, and lua/kubewire/route_data.lua applies them to both Ingresses and Gateway API routes.

/** The settings that Lua applies to one route. Each field replaces the directives of one group of annotations. */
export interface RouteData {
  /** CIDRs and addresses. An empty `allowed` allows every client. */
  readonly ranges?: Readonly<Record<'denied' | 'allowed', readonly string[]>>
  /** A case-insensitive regex of CORS origins. The router sets `$route_cors` if the `Origin` header matches. */
  readonly origins?: string
  readonly timeoutSeconds?: readonly [connect: number, send: number, read: number]
}
