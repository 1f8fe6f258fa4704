// Which redirects are followed. Unlike in client-go, credentials and request bodies never leave the API server's host.

import type { WireResponse } from '../transport/connection.ts'

/** Where to repeat a request, or why not; `undefined` if the response is final. */
export function redirectTarget(
  method: string,
  url: string,
  { statusCode, headers: { location } }: Pick<WireResponse, 'statusCode' | 'headers'>,
): URL | { readonly refusal: string } | undefined {
  // The older codes turn a write into a GET, whose success would pass for that of the write.
  const codes = method === 'GET' ? [301, 302, 303, 307, 308] : [307, 308]
  if (!codes.includes(statusCode) || location === undefined || !URL.canParse(location, url)) return undefined
  const from = new URL(url)
  const to = new URL(location, from)
  if (to.hostname !== from.hostname) return { refusal: `not following a redirect to another host, ${to.host}` }
  if (to.protocol !== from.protocol && to.protocol !== 'https:')
    return { refusal: 'not following a redirect without TLS' }
  return to
}
