import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

/** Returns the `map` block that defines a variable, on one line. */
function mapOf(name: string, configMap: { readonly [key: string]: string }): string {
  const { text } = renderShop({ configMap })
  return new RegExp(`map \\S+ \\$${name} \\{[^}]*\\}`).exec(text)?.[0].replaceAll(/\s+/g, ' ') ?? ''
}

describe('the client scheme in $pass_access_scheme', () => {
  const rows: readonly (readonly [string, { readonly [key: string]: string }, string])[] = [
    ['is the scheme of the connection by default', {}, 'map $scheme $pass_access_scheme { default $scheme; }'],
    [
      'is X-Forwarded-Proto with use-forwarded-headers',
      { 'use-forwarded-headers': 'true' },
      'map $http_x_forwarded_proto $pass_access_scheme { default $http_x_forwarded_proto; "" $scheme; }',
    ],
    [
      'is https if the PROXY header has the destination port 443',
      { 'use-proxy-protocol': 'true' },
      'map $proxy_protocol_server_port $pass_access_scheme { default $scheme; 443 https; }',
    ],
    [
      'is https for the PROXY destination port 443, regardless of X-Forwarded-Proto',
      { 'use-proxy-protocol': 'true', 'use-forwarded-headers': 'true' },
      'map $proxy_protocol_server_port $pass_access_scheme { default $forwarded_scheme; 443 https; }',
    ],
  ]
  it.each(rows)('%s', (_, configMap, text) => {
    expect(mapOf('pass_access_scheme', configMap)).toBe(text)
  })

  it('is sent to backends as X-Forwarded-Proto by a directive in the http block', () => {
    expect(renderShop({}).text).toContain('proxy_set_header X-Forwarded-Proto $pass_access_scheme;')
    expect(locationLines(renderShop({})).join()).not.toContain('X-Forwarded-Proto')
  })
})
