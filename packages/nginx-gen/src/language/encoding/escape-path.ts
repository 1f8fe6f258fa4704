// Percent-encoding of request paths.

/** Escapes what may not stand in a URI as nginx does when it builds one anew (NGX_ESCAPE_URI). */
export function escapePath(path: string): string {
  return path.replaceAll(/[\0-\x20#%?\x7f]|[^\0-\x7f]+/g, (text) => encodeURIComponent(text))
}
