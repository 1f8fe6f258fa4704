// Formats the query string of an API request.

/**
 * Returns a query string such as `?a=1&b=2`, or an empty string if there are no parameters. `undefined` values are
 * omitted.
 */
export function printQuery(query: { readonly [name: string]: string | number | boolean | undefined }): string {
  const present = Object.entries(query).filter(([, value]) => value !== undefined)
  if (present.length === 0) return ''
  const pairs = present.map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value))}`)
  return `?${pairs.join('&')}`
}
