// Hostnames of listeners and routes. A wildcard covers one label or more; `*` stands for an absent hostname.

/** The hostname of a listener or route that has none. */
export const anyHostname = '*'

/** Whether every host of `name` is also one of `pattern`. */
export function coversHostname(pattern: string, name: string): boolean {
  return pattern.startsWith('*') ? name.endsWith(pattern.slice(1)) : pattern === name
}

/** Whether some host matches both. */
export function hostnamesIntersect(a: string, b: string): boolean {
  return coversHostname(a, b) || coversHostname(b, a)
}

/** The hostnames that cover a host, most specific first: `a.b.c`, `*.b.c`, `*.c`, `*`. */
export function coveringHostnames(host: string): readonly string[] {
  return [host, ...[...host.matchAll(/\./g)].map(({ index }) => `*${host.slice(index)}`), anyHostname]
}

/** The intersections of a route's hostnames with that of a listener. */
export function servedHostnames(ofRoute: readonly string[], ofListener: string): readonly string[] {
  return ofRoute
    .filter((name) => hostnamesIntersect(name, ofListener))
    .map((name) => (coversHostname(name, ofListener) ? ofListener : name))
}
