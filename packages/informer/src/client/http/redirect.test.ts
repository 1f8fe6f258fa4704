import { expect, it } from 'vitest'
import { resolveRedirect } from './redirect.ts'

it.each([
  ['GET', 302, 'https://api/a', '/b', 'https://api/b'],
  ['GET', 200, 'https://api/a', '/b', undefined],
  ['PUT', 302, 'https://api/a', '/b', undefined],
  ['PUT', 307, 'http://api/a', '/b', 'http://api/b'],
  ['GET', 301, 'http://api/a', 'https://api/a', 'https://api/a'],
  ['GET', 301, 'https://api/a', 'http://api/a', 'not following a redirect without TLS'],
  ['GET', 301, 'https://api/a', 'https://other/a', 'not following a redirect to another host, other'],
])('%s with a %i from %s to %s gives %s', (method, statusCode, url, location, expected) => {
  const target = resolveRedirect(method, url, { statusCode, headers: { location } })
  expect(target?.href ?? target?.refusal).toBe(expected)
})
