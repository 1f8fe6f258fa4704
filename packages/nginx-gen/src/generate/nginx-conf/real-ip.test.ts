import { expect, it } from 'vitest'
import { locationLines, renderShop, serverLines } from '../../fixtures/shop.ts'
import { rangeContains } from '../../simulate/address.ts'

const forwarded = { 'use-forwarded-headers': 'true', 'proxy-real-ip-cidr': '10.0.0.0/8' }
const both = { ...forwarded, 'use-proxy-protocol': 'true' }
const behindHop = (more) => renderShop({ configMap: { ...forwarded, ...more }, options: { sslPassthrough: true } })
const trustedInHttp = ({ tree }) =>
  tree
    .find(({ name }) => name === 'http')
    .children.flatMap(({ name, args }) => (name === 'set_real_ip_from' ? args[0].text : []))

it.each([
  ['10.0.0.0/8', ['127.0.4.44']],
  ['127.0.0.0/8', ['127.0.0.1', '127.0.4.44', '127.0.4.46']],
  ['0.0.0.0/0', ['127.0.0.1', '127.0.4.44', '127.0.4.46', '203.0.113.1']],
])(
  'with SSL passthrough and proxy-real-ip-cidr %s, never trusts the hop address of untrusted peers',
  (range, believed) => {
    const ranges = trustedInHttp(behindHop({ 'proxy-real-ip-cidr': range }))
    const addresses = ['127.0.0.1', '127.0.4.44', '127.0.4.45', '127.0.4.46', '203.0.113.1']
    expect(addresses.filter((address) => ranges.some((one) => rangeContains(one, address)))).toEqual(believed)
  },
)

it('with SSL passthrough, locations fall back to the PROXY protocol address, and snippets read that address', () => {
  const built = behindHop({
    'server-snippet': 'if ($remote_addr = 192.0.2.1) { return 403; } location /own { deny 192.0.2.2; }',
    'http-snippet': 'geo $office { default 0; 192.0.2.0/24 1; }',
  })
  for (const head of ['location /', 'location /own'])
    expect(locationLines(built, head)).toContain('real_ip_header proxy_protocol')
  expect(built.text).toContain('if ($kubewire_remote_addr = 192.0.2.1)')
  expect(built.text).toContain('geo $kubewire_remote_addr $office')
})

it('with forwarded headers and the PROXY protocol, trusts proxies in locations but not in the http block', () => {
  const built = renderShop({ configMap: both })
  expect(trustedInHttp(built)).toEqual([])
  expect(locationLines(built)).toContain('set_real_ip_from 10.0.0.0/8')
})

it('a server-snippet with its own real_ip_header keeps the trusted proxies, and locations do not override it', () => {
  const built = renderShop({ configMap: { ...both, 'server-snippet': 'real_ip_header CF-Connecting-IP;' } })
  expect(serverLines(built)).toContain('set_real_ip_from 10.0.0.0/8')
  expect(locationLines(built).join()).not.toContain('real_ip')
})
