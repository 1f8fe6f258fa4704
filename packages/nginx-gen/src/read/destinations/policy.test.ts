import { expect, it } from 'vitest'
import { defaultControllerOptions } from '../flags/controller-options.ts'
import { whyDestinationForbidden } from './policy.ts'

const options = {
  ...defaultControllerOptions,
  allowedLocalPorts: ['4180'],
  host: { addresses: ['10.1.0.5'], webhookPort: 8443, hasResolver: true },
  gateway: { controllerName: 'x', serviceType: 'ClusterIP' },
}

it.each([
  ['10.1.0.6', 10254, 'endpoint', true],
  ['10.1.0.5', 8080, 'endpoint', true],
  ['10.1.0.5', 443, 'auth', true],
  ['127.0.0.1', 4180, 'auth', true],
  ['2001:db8::1', 80, 'mirror', true],
  ['10.1.0.5', 443, 'mirror', false],
  ['10.1.0.5', 80, 'endpoint', false],
  ['10.1.0.5', 10254, 'auth', false],
  ['10.1.0.5', 8443, 'auth', false],
  ['10.1.0.5', 19999, 'auth', true],
  ['10.1.0.5', 20000, 'auth', false],
  ['10.1.0.5', 29999, 'auth', false],
  ['10.1.0.5', 30000, 'auth', true],
  ['10.1.0.5', 442, 'endpoint', true],
  ['10.127.0.1', 80, 'endpoint', true],
  ['::1:2:3', 80, 'endpoint', true],
  ...[
    '127.0.0.1',
    '127.9.9.9',
    '0.0.0.0',
    '::1',
    '::',
    '0:0:0:0:0:0:0:1',
    '::ffff:127.0.0.1',
    '0127.0.0.1',
    '169.254.7.7',
    'fe80::1',
  ].map((address) => [address, 8080, 'auth', false]),
])('%s port %d for %s is allowed: %s', (address, port, purpose, isAllowed) => {
  expect(whyDestinationForbidden({ address, port, purpose }, options) === undefined).toBe(isAllowed)
})

it.each([
  ['the passthrough port is forbidden if passthrough is on', 442, { sslPassthrough: true }, false],
  ['port 8080 is allowed if passthrough is on', 8080, { sslPassthrough: true }, true],
  [
    'the Gateway port range is allowed if Gateways have no Services of their own',
    20000,
    { gateway: { controllerName: 'x' } },
    true,
  ],
  ['the Gateway port range is allowed without Gateway API', 20000, { gateway: undefined }, true],
  [
    "the health port is allowed if the controller's addresses are unknown",
    10254,
    { host: undefined, allowedLocalPorts: undefined },
    true,
  ],
])("on the controller's address, %s", (_, port, more, isAllowed) => {
  const reason = whyDestinationForbidden({ address: '10.1.0.5', port, purpose: 'endpoint' }, { ...options, ...more })
  expect(reason).toEqual(isAllowed ? undefined : expect.stringContaining('10.1.0.5'))
})
