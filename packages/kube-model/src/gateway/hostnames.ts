// Matches and intersects the hostnames of Gateway API listeners and routes. A wildcard such as `*.example.org` covers
// one or more labels, and a lone `*` represents an absent hostname.

/** The hostname of a listener or route that specifies none. It matches every host. */
export const anyHostname = '*'

/** Reports whether `pattern` matches every host that `name` matches. */
export function coversHostname(pattern: string, name: string): boolean {
  return pattern.startsWith('*') ? name.endsWith(pattern.slice(1)) : pattern === name
}

/** Reports whether at least one host matches both hostnames. */
export function hostnamesIntersect(a: string, b: string): boolean {
  return coversHostname(a, b) || coversHostname(b, a)
}

/** Returns the hostnames that match a host, most specific first: `a.b.c` gives `a.b.c`, `*.b.c`, `*.c` and `*`. */
export function coveringHostnames(host: string): readonly string[] {
  const wildcards = [...host.matchAll(/\./g)].map((dot) => `*${host.slice(dot.index)}`)
  return [host, ...wildcards, anyHostname]
}

/**
 * Returns the hostnames that a route serves on a listener: for each route hostname that intersects the listener's, the
 * more specific of the two.
 */
export function servedHostnames(routeHostnames: readonly string[], listenerHostname: string): readonly string[] {
  return routeHostnames
    .filter((name) => hostnamesIntersect(name, listenerHostname))
    .map((name) => (coversHostname(name, listenerHostname) ? listenerHostname : name))
}
