import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('the logging of a location', () => {
  it('writes the access log unless enable-access-log is false', () => {
    expect(locationLines(renderShop())).not.toContain('access_log off')
    expect(locationLines(renderShop({ annotations: { 'enable-access-log': 'false' } }))).toContain('access_log off')
  })

  it('honours enable-access-log: "false" in a location that returns 503', () => {
    const annotations = { 'enable-access-log': 'false', 'auth-type': 'basic', 'auth-secret': 'gone' }
    const lines = locationLines(renderShop({ annotations }))
    expect(lines).toEqual(expect.arrayContaining(['access_log off', 'return 503']))
  })

  it('logs rewrites with enable-rewrite-log', () => {
    expect(locationLines(renderShop({ annotations: { 'enable-rewrite-log': 'true' } }))).toContain('rewrite_log on')
  })

  it('logs requests to the default backend only with enable-access-log-for-default-backend', () => {
    expect(locationLines(renderShop(), 'location /', '_')).toContain('access_log off')
    const logged = renderShop({ configMap: { 'enable-access-log-for-default-backend': 'true' } })
    expect(locationLines(logged, 'location /', '_')).not.toContain('access_log off')
  })
})
