// Percent-encodes request paths, for redirects and rewrites in the routing table and for the simulator.

/** Percent-encodes the characters that nginx escapes when it rebuilds a URI from a decoded path (NGX_ESCAPE_URI). */
export function escapePath(path: string): string {
  return path.replaceAll(/[\0-\x20#%?\x7f]|[^\0-\x7f]+/g, (text) => encodeURIComponent(text))
}
