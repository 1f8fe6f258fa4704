import { expect, it } from 'vitest'
import { defaultControllerOptions } from '../options/controller-options.ts'
import { whyForbidden } from './policy.ts'
import { destinationName, parseDestinationName } from './query-name.ts'
import { parseSearchList, searchNames } from './search-list.ts'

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
  ['10.1.0.5', 20001, 'auth', false],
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
])('%s port %d for %s is allowed: %s', (address, port, use, isAllowed) => {
  expect(whyForbidden({ address, port, use }, options) === undefined).toBe(isAllowed)
})

it.each(['a.example', 'a.example.', '10.0.0.1', 'x_.1.auth.other.destination.invalid'])(
  'the host %s survives a query',
  (host) => {
    const query = { host, port: 8080, use: 'mirror', namespace: 'shop' }
    expect(parseDestinationName(destinationName(host, 8080, 'mirror', 'shop'))).toEqual(query)
  },
)

it.each([
  ['api', ['api.shop.svc', 'api.svc', 'api']],
  ['api.partner.', ['api.partner']],
  ['a.b.c', ['a.b.c', 'a.b.c.shop.svc', 'a.b.c.svc']],
])('%s is searched as %j', (host, names) => {
  expect(searchNames(host, parseSearchList('search shop.svc svc.\noptions edns0 ndots:2\n'))).toEqual(names)
})
