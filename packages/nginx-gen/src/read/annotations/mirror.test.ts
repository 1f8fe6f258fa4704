import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('mirror-target', () => {
  it('mirrors requests to the target, with the target as Host', () => {
    const built = renderShop({ annotations: { 'mirror-target': 'https://copy.example$request_uri' } })
    expect(locationLines(built).find((line) => line.startsWith('mirror '))).toMatch(/^mirror \/_mirror-[0-9a-f]{32}$/)
    expect(built.text).toContain('set $mirror_target https://copy.example$request_uri;')
    expect(built.text).toContain('proxy_set_header Host copy.example;')
  })

  it('omits the body with mirror-request-body: "off"', () => {
    const annotations = { 'mirror-target': 'http://copy.example/', 'mirror-request-body': 'off' }
    expect(locationLines(renderShop({ annotations }))).toContain('mirror_request_body off')
  })

  it.each([['copy.example'], ['http://x/;return 299'], ['http://copy.example/$nothing'], ['http://unix:/run/x.sock']])(
    'rejects an Ingress with the invalid target %s',
    (value) => {
      expect(renderShop({ annotations: { 'mirror-target': value } }).translation.accepted).toEqual([])
    },
  )
})
