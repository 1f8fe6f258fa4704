import { describe, expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { renderShop } from '../../fixtures/shop.ts'

const modules = {
  brotli: false,
  modsecurity: undefined,
  geoip2: ['/geo/GeoLite2-City.mmdb', '/geo/GeoIP2-ISP.mmdb', '/geo/GeoIP2-Domain.mmdb'],
}

describe('use-geoip2', () => {
  it('renders the variables of each known database', () => {
    const { text } = renderShop({ configMap: { 'use-geoip2': 'true' }, options: { modules } })
    expect(text).toContain('load_module /usr/lib/nginx/modules/ngx_http_geoip2_module.so;')
    expect(text).toMatch(
      /geoip2 \/geo\/GeoLite2-City\.mmdb \{\s+\$geoip2_city_country_code source=\$remote_addr country iso_code;/,
    )
    expect(text).toContain('$geoip2_asn source=$remote_addr default=0 autonomous_system_number;')
    expect(text).not.toContain('GeoIP2-Domain')
    expect(text).not.toContain('auto_reload')
  })

  it('renders auto_reload for geoip2-autoreload-in-minutes', () => {
    const data = { 'use-geoip2': 'true', 'geoip2-autoreload-in-minutes': '5' }
    expect(renderShop({ configMap: data, options: { modules } }).text).toContain('auto_reload 5m;')
  })

  it('does not load the module by default', () => {
    expect(renderShop({ options: { modules } }).text).not.toContain('geoip2')
  })

  it('is reported and has no effect without the module', () => {
    const { text, problems } = renderShop({ configMap: { 'use-geoip2': 'true' } })
    expect(text).not.toContain('geoip2')
    expect(problems.map(({ code, path }) => [code, path])).toEqual([['NGX_SETTING_UNAVAILABLE', 'data["use-geoip2"]']])
  })

  it('allows its variables in proxy-set-headers only while it is enabled', () => {
    const headers = configMap('ingress/headers', { 'X-Country': '$geoip2_city_country_code' })
    const data = { 'proxy-set-headers': 'ingress/headers' }
    const on = renderShop({ configMap: { ...data, 'use-geoip2': 'true' }, objects: [headers], options: { modules } })
    expect(on.text).toContain('X-Country $geoip2_city_country_code')
    const off = renderShop({ configMap: data, objects: [headers], options: { modules } })
    expect(off.text).not.toContain('X-Country')
  })
})
