import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

const objects = [
  configMap('shop/good', { 'X-Team': 'tea $ and more' }),
  configMap('shop/other', { 'X-Secret': 'a' }),
  configMap('shop/evil', { 'X-Team': 'a\r\nX-Pwned: 1' }),
]
const admitted = { 'global-allowed-response-headers': 'X-Team' }

describe('custom-headers', () => {
  it('adds the headers of the ConfigMap without expanding $', () => {
    const built = renderShop({ objects, configMap: admitted, annotations: { 'custom-headers': 'shop/good' } })
    expect(locationLines(built)).toContain('more_set_headers "X-Team: tea ${literal_dollar} and more"')
  })

  it('reads a ConfigMap in another namespace', () => {
    const annotations = { 'custom-headers': 'edge/all' }
    const built = renderShop({
      objects: [configMap('edge/all', { 'X-Team': 'edge' })],
      configMap: admitted,
      annotations,
    })
    expect(locationLines(built)).toContain('more_set_headers "X-Team: edge"')
  })

  it.each([
    ['a header that is not in global-allowed-response-headers', 'shop/other'],
    ['a value with a line break', 'shop/evil'],
    ['a ConfigMap that does not exist', 'shop/gone'],
    ['a ConfigMap without its namespace', 'good'],
    ['an invalid ConfigMap name', 'a b'],
  ])('returns 503 for %s', (_, value) => {
    const built = renderShop({ objects, configMap: admitted, annotations: { 'custom-headers': value } })
    expect(locationLines(built)).toContain('return 503')
  })
})
