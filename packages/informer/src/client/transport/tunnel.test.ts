import { expect, it } from 'vitest'
import { proxyAuthHeaders, socketAddress } from './tunnel.ts'

it.each([
  ['http://proxy', 'proxy', 80],
  ['https://proxy', 'proxy', 443],
  ['socks5://proxy', 'proxy', 1080],
  ['https://[::1]:6443', '::1', 6443],
])('%s has the host %s and port %i', (url, host, port) => expect(socketAddress(new URL(url))).toEqual({ host, port }))

it.each([
  ['http://proxy', {}],
  ['http://ann@proxy', { 'proxy-authorization': `Basic ${btoa('ann:')}` }],
  ['http://ann:p%40ss@proxy', { 'proxy-authorization': `Basic ${btoa('ann:p@ss')}` }],
])('%s gives the headers %j', (url, headers) => expect(proxyAuthHeaders(new URL(url))).toEqual(headers))
