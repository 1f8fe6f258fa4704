import { expect, it } from 'vitest'
import { shop } from '../testing/shop.ts'
import { simulateRequest } from './run.ts'

const passing = { 'ssl-passthrough': 'true', 'allowlist-source-range': '10.0.0.0/8' }
const passed = { kind: 'other', by: expect.stringContaining('10.96.0.7:80') }
const proxied = { kind: 'proxy', upstream: 'shop-tea-80' }

it.each([
  ['HTTPS to an ordinary host is terminated', {}, {}, proxied],
  ['a passthrough host skips its access rules', { annotations: passing }, {}, passed],
  ['so does a name below its wildcard', { annotations: passing, host: '*.example' }, {}, passed],
  [
    'another name is terminated',
    { annotations: passing },
    { host: 'other.test' },
    { upstream: 'upstream-default-backend' },
  ],
  [
    'so is a name that only ends like it',
    { annotations: passing },
    { host: 'green-tea.example' },
    { upstream: 'upstream-default-backend' },
  ],
  [
    'plain HTTP is not passed on the HTTPS port',
    { annotations: passing },
    { scheme: 'http', port: 443 },
    { kind: 'refused' },
  ],
  ['plain HTTP keeps the access rules', { annotations: passing }, { scheme: 'http' }, { status: 403 }],
  ['nothing listens on another port', { annotations: passing }, { port: 444 }, { kind: 'refused' }],
])('with --enable-ssl-passthrough, %s', (_, test, request, expected) => {
  const { tree } = shop({ ...test, options: { sslPassthrough: true } })
  const { outcome } = simulateRequest(tree, {
    scheme: 'https',
    host: 'tea.example',
    clientAddress: '192.0.2.1',
    ...request,
  })
  expect(outcome).toMatchObject(expected)
})

it.each([
  [{}, 'proxy'],
  [{ 'use-forwarded-headers': 'true' }, 'proxy'],
  [{ 'use-forwarded-headers': 'true', 'use-proxy-protocol': 'true' }, 'proxy'],
])('under %o, an allow list behind the stream server gives its client: %s', (configMap, kind) => {
  const annotations = { 'allowlist-source-range': '10.0.0.0/8' }
  const { tree } = shop({ annotations, configMap, options: { sslPassthrough: true } })
  const { outcome } = simulateRequest(tree, { scheme: 'https', host: 'tea.example', clientAddress: '10.0.0.1' })
  expect(outcome.kind).toBe(kind)
})

it('an allow list with the loopback address admits no client of the stream server', () => {
  const annotations = { 'allowlist-source-range': '127.0.0.1/32' }
  const { tree } = shop({
    annotations,
    configMap: { 'use-forwarded-headers': 'true' },
    options: { sslPassthrough: true },
  })
  const { outcome } = simulateRequest(tree, { scheme: 'https', host: 'tea.example', clientAddress: '192.0.2.1' })
  expect(outcome).toMatchObject({ status: 403 })
})
