import { expect, it } from 'vitest'
import { proxyFromEnvironment } from './proxy-of.ts'

it.each([
  ['https://192.0.2.1', '', true],
  ['http://192.0.2.1', '', false],
  ['https://[::1]:6443', '', false],
  ['https://localhost', '', false],
  ['https://192.0.2.1', 'a, 192.0.2.0/24', false],
  ['https://192.0.2.1', '192.0.2.1:443', false],
  ['https://192.0.2.1:6443', '192.0.2.1:443', true],
  ['https://a.example.org', 'example.org', false],
  ['https://example.org', '.example.org', true],
  ['https://anexample.org', 'example.org', true],
  ['https://example.org', '*', false],
])('%s with NO_PROXY=%j is proxied: %s', (server, NO_PROXY, isProxied) => {
  expect(proxyFromEnvironment(server, { https_proxy: 'proxy:3128', NO_PROXY })).toBe(
    isProxied ? 'http://proxy:3128' : undefined,
  )
})

it.each(['.example.org', '*.example.org'])('with NO_PROXY=%s, only subdomains are reached directly', (NO_PROXY) => {
  const isDirect = (host) =>
    proxyFromEnvironment(`https://${host}`, { HTTPS_PROXY: 'proxy.test', NO_PROXY }) === undefined
  expect(['api.example.org', 'example.org', 'badexample.org'].map(isDirect)).toEqual([true, false, false])
})
