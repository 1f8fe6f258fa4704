import { expect, it } from 'vitest'
import { renderShop } from '../../fixtures/shop.ts'
import { isUntestedNginx } from './nginx-version.ts'

const withSnippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }

it.each([
  [undefined, false],
  ['1.22.1', false],
  ['1.30.99', false],
  ['1.31.0', true],
  ['2.0.0', true],
])('nginx %s is newer than any that was tested: %s', (nginxVersion, isUntested) => {
  expect(isUntestedNginx({ nginxVersion })).toBe(isUntested)
})

it.each([
  ['1.26.3', false],
  ['1.27.1', true],
])('nginx %s sends a late GOAWAY without help from Lua: %s', (nginxVersion, isLeftToNginx) => {
  expect(renderShop({ options: { nginxVersion } }).text.includes('leave_to_nginx')).toBe(isLeftToNginx)
})

it.each([
  ['1.29.1', true],
  ['1.29.2', false],
])('nginx %s lets the default server choose every certificate: %s', (nginxVersion, isByHello) => {
  expect(renderShop({ options: { nginxVersion } }).text.includes('ssl_client_hello_by_lua')).toBe(isByHello)
})

it.each(
  ['dynamic', 'static'].flatMap((balancing) => [
    [balancing, undefined, 'keepalive_requests 1;'],
    [balancing, '1.29.6', undefined],
    [balancing, '1.29.7', 'keepalive 0;'],
  ]),
)(
  'with %s balancing on nginx %s, a backend TLS connection is not reused for another server name',
  (balancing, nginxVersion, line) => {
    const annotations = { 'backend-protocol': 'HTTPS', 'configuration-snippet': 'proxy_ssl_name $host;' }
    const { text } = renderShop({ annotations, configMap: withSnippets, options: { balancing, nginxVersion } })
    const [pool] = /upstream (?:upstream_balancer_|tls~)[\s\S]*?\n {2,4}\}\n(?! {5})/.exec(
      text.replaceAll(/balancer_by_lua_block \{[^}]*\}/g, ''),
    )
    expect(/keepalive.*/.exec(pool)?.[0]).toBe(line)
  },
)

it('upstream-keepalive-connections: 0 renders keepalive 0 on nginx 1.30', () => {
  const configMap = { 'upstream-keepalive-connections': '0' }
  expect(renderShop({ configMap, options: { nginxVersion: '1.30.0' } }).text).toContain('keepalive 0;')
})
