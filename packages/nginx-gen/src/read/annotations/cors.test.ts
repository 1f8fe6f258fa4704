import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'
import { describeRequests } from '../../testing/describe-requests.ts'

const listed = renderShop({
  annotations: { 'enable-cors': 'true', 'cors-allow-origin': 'https://a.example, https://*.b.example:8443' },
})

const from = (origin: string, method = 'OPTIONS') => ({ host: 'tea.example', method, headers: { origin } })

describeRequests('cors-allow-origin with a list of origins', listed.tree, [
  [from('https://a.example'), '204', 'answers a preflight from a listed origin with 204'],
  [from('HTTPS://A.EXAMPLE'), '204', 'matches the origin case-insensitively'],
  [from('https://x.b.example:8443'), '204', 'matches one DNS label to a wildcard'],
  [from('https://x.y.b.example:8443'), 'backend shop-tea-80', 'does not match two DNS labels to a wildcard'],
  [from('https://evil-a.example'), 'backend shop-tea-80', 'does not match evil-a.example to a.example'],
  [from('https://a.example.evil'), 'backend shop-tea-80', 'does not match a.example.evil to a.example'],
  [from('https://a.example', 'GET'), 'backend shop-tea-80', 'passes a GET from a listed origin to the backend'],
])

describe('enable-cors', () => {
  it('allows every origin by default', () => {
    const lines = locationLines(renderShop({ annotations: { 'enable-cors': 'true' } }))
    expect(lines).toContain('more_set_headers "Access-Control-Allow-Origin: *"')
    expect(lines).toContain('more_set_headers "Access-Control-Max-Age: 1728000"')
  })

  it.each([['evil.example'], ['https://a.example"; return 299; #'], ['']])(
    'allows no origin for an invalid cors-allow-origin, and all for an empty one: %j',
    (value) => {
      const lines = locationLines(
        renderShop({ annotations: { 'enable-cors': 'true', 'cors-allow-origin': value } }),
      ).join('\n')
      expect(lines.includes('Access-Control-Allow-Origin')).toBe(value === '')
    },
  )

  it('uses the default methods if cors-allow-methods is invalid', () => {
    const lines = locationLines(renderShop({ annotations: { 'enable-cors': 'true', 'cors-allow-methods': 'GET; x' } }))
    expect(lines).toContain('more_set_headers "Access-Control-Allow-Methods: GET, PUT, POST, DELETE, PATCH, OPTIONS"')
  })
})
