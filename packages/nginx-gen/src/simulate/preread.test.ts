import { expect, it } from 'vitest'
import { renderShop } from '../fixtures/shop.ts'
import { simulateRequest } from './run.ts'

const passing = { 'ssl-passthrough': 'true', 'allowlist-source-range': '10.0.0.0/8' }
const passed = { kind: 'other', by: expect.stringContaining('10.96.0.7:80') }
const proxied = { kind: 'proxy', upstream: 'shop-tea-80' }

it.each([
  ['HTTPS to an ordinary host is terminated', {}, {}, proxied],
  ['HTTPS to a passthrough host bypasses its access rules', { annotations: passing }, {}, passed],
  [
    'HTTPS to a name that matches a wildcard passthrough host is passed through',
    { annotations: passing, host: '*.example' },
    {},
    passed,
  ],
  [
    'HTTPS to an unknown host is terminated',
    { annotations: passing },
    { host: 'other.test' },
    { upstream: 'upstream-default-backend' },
  ],
  [
    'HTTPS to green-tea.example does not match the passthrough host tea.example',
    { annotations: passing },
    { host: 'green-tea.example' },
    { upstream: 'upstream-default-backend' },
  ],
  [
    'plain HTTP on the HTTPS port is not passed through',
    { annotations: passing },
    { scheme: 'http', port: 443 },
    { kind: 'refused' },
  ],
  [
    'plain HTTP to a passthrough host is checked against its access rules',
    { annotations: passing },
    { scheme: 'http' },
    { status: 403 },
  ],
  ['a connection to another port is refused', { annotations: passing }, { port: 444 }, { kind: 'refused' }],
])('with --enable-ssl-passthrough, %s', (_, test, request, expected) => {
  const { tree } = renderShop({ ...test, options: { sslPassthrough: true } })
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
])('with SSL passthrough and %o, a client in the allow list gets the outcome %s', (configMap, kind) => {
  const annotations = { 'allowlist-source-range': '10.0.0.0/8' }
  const { tree } = renderShop({ annotations, configMap, options: { sslPassthrough: true } })
  const { outcome } = simulateRequest(tree, { scheme: 'https', host: 'tea.example', clientAddress: '10.0.0.1' })
  expect(outcome.kind).toBe(kind)
})

it('with SSL passthrough, an allow list of 127.0.0.1 does not admit external clients', () => {
  const annotations = { 'allowlist-source-range': '127.0.0.1/32' }
  const { tree } = renderShop({
    annotations,
    configMap: { 'use-forwarded-headers': 'true' },
    options: { sslPassthrough: true },
  })
  const { outcome } = simulateRequest(tree, { scheme: 'https', host: 'tea.example', clientAddress: '192.0.2.1' })
  expect(outcome).toMatchObject({ status: 403 })
})
