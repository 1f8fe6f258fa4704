import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'

describe('rate limits', () => {
  it('limit-rps allows a burst of five times the rate', () => {
    const built = renderShop({ annotations: { 'limit-rps': '10' } })
    expect(locationLines(built).find((line) => line.startsWith('limit_req'))).toMatch(
      /^limit_req zone=rps_[0-9a-f]{16} burst=50 nodelay$/,
    )
    expect(built.text).toMatch(/limit_req_zone \$limit_[0-9a-f]{16} zone=rps_[0-9a-f]{16}:5m rate=10r\/s;/)
  })

  it('limit-connections counts per client address, except for limit-allowlist', () => {
    const built = renderShop({ annotations: { 'limit-connections': '2', 'limit-allowlist': '192.0.2.0/24' } })
    expect(built.text).toMatch(/limit_conn_zone \$limit_[0-9a-f]{16} zone=conn_/)
    expect(built.text).toContain('192.0.2.0/24 1;')
    expect(built.text).toContain('0 $binary_remote_addr;')
  })

  it('no zone is rendered without limit annotations', () => {
    expect(renderShop().text).not.toContain('limit_req_zone')
  })

  it('a burst multiplier of 0 omits burst, and limit-connections is capped at 65535', () => {
    const annotations = { 'limit-rps': '10', 'limit-burst-multiplier': '0', 'limit-connections': '70000' }
    const lines = locationLines(renderShop({ annotations })).filter((line) => line.startsWith('limit_'))
    expect(lines.join('\n')).toMatch(/^limit_conn conn_[0-9a-f]{16} 65535\nlimit_req zone=rps_[0-9a-f]{16} nodelay$/)
  })

  it('a limit-rps that is not a number rejects the Ingress', () => {
    expect(renderShop({ annotations: { 'limit-rps': 'ten' } }).translation.accepted).toEqual([])
  })
})
