// Decides which redirects the HTTP client follows. Unlike client-go, it never sends credentials or request bodies to
// another host.

import type { WireResponse } from '../transport/connection.ts'

/**
 * Returns the URL to follow, or a `refusal` if it has another hostname or changes to a scheme other than HTTPS. Another
 * port is allowed. Returns `undefined` if the status is not a redirect for this method, or if the Location header is
 * missing or invalid.
 */
export function resolveRedirect(
  method: string,
  url: string,
  { statusCode, headers: { location } }: Pick<WireResponse, 'statusCode' | 'headers'>,
): URL | { readonly refusal: string } | undefined {
  // 301, 302 and 303 would turn a write into a GET, whose success would be mistaken for that of the write.
  const codes = method === 'GET' ? [301, 302, 303, 307, 308] : [307, 308]
  if (!codes.includes(statusCode)) return undefined
  if (location === undefined || !URL.canParse(location, url)) return undefined
  const from = new URL(url)
  const to = new URL(location, from)
  if (to.hostname !== from.hostname) return { refusal: `not following a redirect to another host, ${to.host}` }
  if (to.protocol !== from.protocol && to.protocol !== 'https:')
    return { refusal: 'not following a redirect without TLS' }
  return to
}
