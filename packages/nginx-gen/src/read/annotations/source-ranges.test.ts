import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

/** Returns the access directives of the location, in order. */
function rules(options: Parameters<typeof renderShop>[0]): readonly string[] {
  return locationLines(renderShop(options)).filter((line) => /^(?:allow|deny|return 503)/.test(line))
}

describe('source ranges', () => {
  it('allowlist-source-range allows the listed addresses and denies all others', () => {
    expect(rules({ annotations: { 'allowlist-source-range': '192.0.2.0/24, 198.51.100.7' } })).toEqual([
      'allow 192.0.2.0/24',
      'allow 198.51.100.7',
      'deny all',
    ])
  })

  it('whitelist-source-range works as an alias of allowlist-source-range', () => {
    expect(rules({ annotations: { 'whitelist-source-range': '192.0.2.0/24' } })).toEqual([
      'allow 192.0.2.0/24',
      'deny all',
    ])
  })

  it('the deny list is checked before the allow list', () => {
    const annotations = { 'allowlist-source-range': '192.0.2.0/24', 'denylist-source-range': '192.0.2.9' }
    expect(rules({ annotations })).toEqual(['deny 192.0.2.9', 'allow 192.0.2.0/24', 'deny all'])
  })

  it('the ConfigMap supplies the allow list if the Ingress has none', () => {
    expect(rules({ configMap: { 'whitelist-source-range': '203.0.113.0/24' } })).toEqual([
      'allow 203.0.113.0/24',
      'deny all',
    ])
  })

  it('block-cidrs is repeated in a location with its own rules, which would not inherit it', () => {
    const options = {
      annotations: { 'allowlist-source-range': '192.0.2.0/24' },
      configMap: { 'block-cidrs': '192.0.2.66' },
    }
    expect(rules(options)[0]).toBe('deny 192.0.2.66')
  })

  it.each(['allowlist-source-range', 'denylist-source-range'])('an empty %s makes the location return 503', (name) => {
    expect(rules({ annotations: { [name]: '' } })).toEqual(['return 503'])
  })

  it('an empty whitelist-source-range restricts nothing', () => {
    expect(rules({ annotations: { 'whitelist-source-range': '' } })).toEqual([])
  })

  it('the lists of the ConfigMap do not apply to the catch-all server', () => {
    const built = renderShop({
      configMap: { 'whitelist-source-range': '203.0.113.0/24', 'denylist-source-range': '192.0.2.1' },
    })
    expect(locationLines(built, 'location /', '_').join()).not.toMatch(/allow|deny/)
  })

  it.each([['192.0.2.0/33'], ['everyone'], ['192.0.2.0/24; allow all']])(
    'the invalid allow list %s makes the location return 503',
    (value) => {
      expect(rules({ annotations: { 'allowlist-source-range': value } })).toEqual(['return 503'])
    },
  )

  it('an invalid satisfy is ignored, so every check must pass', () => {
    const built = renderShop({ annotations: { satisfy: 'some' } })
    expect([built.translation.accepted.length, built.text.includes('satisfy')]).toEqual([1, false])
  })
})
