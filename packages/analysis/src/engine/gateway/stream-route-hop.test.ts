import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, gateway, object, service, streamRoute } from '../../fixtures/objects.ts'

const tls = { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } }
const edge = (secure = tls, status = undefined) =>
  gateway(
    'edge',
    {
      addresses: [{ value: '203.0.113.7' }],
      listeners: [
        { name: 'db', protocol: 'TCP', port: 5432 },
        { name: 'mq', protocol: 'TCP', port: 5672 },
        { name: 'dns', protocol: 'UDP', port: 53 },
        secure,
      ],
    },
    status,
  )
const base = [...app('a'), ...app('b'), edge()]
const listeners = 'at route: Gateway edge spec.listeners'
const on = (parent) => ({ parentRefs: [{ name: 'edge', ...parent }] })

describe('a TCP listener with', () => {
  const tcp = (name, spec = {}, year = undefined) =>
    streamRoute('TCPRoute', name, spec, year && { creationTimestamp: `${year}-01-01T00:00:00Z` })
  const rejected = {
    ...tcp('a'),
    status: {
      parents: [{ parentRef: { name: 'edge' }, conditions: [{ type: 'Accepted', status: 'False', message: 'no' }] }],
    },
  }
  const guard = object('gateway.envoyproxy.io/v1alpha1 SecurityPolicy', 'p', {
    targetRef: { kind: 'TCPRoute', name: 'a' },
  })
  const unattached = 'fails at route: TCPRoute a spec.parentRefs[0]'

  itAnswers(base, { to: '203.0.113.7:5432', isComplete: true }, [
    [
      'one route',
      [tcp('a')],
      {},
      'reaches a',
      {
        path: 'route Gateway edge TCPRoute a > service Service a > ingress > backend Deployment a',
        shows: /TCPRoute default\/a on listener db of Gateway default\/edge leads to Service a\n/,
        notes: /^$/,
      },
    ],
    ['one route, for a URL', [tcp('a')], 'http://203.0.113.7:5432', 'reaches a'],
    [
      'one route, beside a TLSRoute',
      [tcp('a'), streamRoute('TLSRoute', 'b', { hostnames: ['b.test'] })],
      {},
      'reaches a',
    ],
    [
      'no route',
      [],
      {},
      `fails ${listeners}`,
      { says: /no TCPRoute is attached to listener db of Gateway default\/edge/ },
    ],
    ['no route in these files', [], { isComplete: false }, `unknown ${listeners}`, { fix: /define the TCPRoute/ }],
    [
      'an older route',
      [tcp('a', {}, 2021), tcp('b', {}, 2020)],
      {},
      'reaches b',
      { notes: /TCPRoute default\/b and TCPRoute default\/a/ },
    ],
    [
      'a broken route that may be older',
      [tcp('a', {}, 2020), tcp('gone')],
      {},
      'unknown at service: TCPRoute gone spec.rules[0].backendRefs[0]',
      { says: /oldest/ },
    ],
    ['a route that the controller has rejected', [rejected], {}, 'fails at route: TCPRoute a status.parents'],
    ['a route under a security policy', [tcp('a'), guard], {}, 'unknown at route: SecurityPolicy p'],
    [
      'a route, on a Gateway that is not programmed',
      [
        tcp('a'),
        edge(tls, { conditions: [{ type: 'Programmed', status: 'False', reason: 'Invalid', message: 'no' }] }),
      ],
      {},
      'fails at route: Gateway edge status.conditions',
    ],
    ['a route for a listener that does not exist', [tcp('a', on({ sectionName: 'typo' }))], {}, unattached],
    [
      'a route of another kind, by its name',
      [streamRoute('UDPRoute', 'a', on({ sectionName: 'db' }))],
      {},
      unattached.replace('TCP', 'UDP'),
    ],
    [
      'a route of another kind, by its port',
      [
        streamRoute('UDPRoute', 'a', {
          parentRefs: [
            { name: 'edge', port: 5432 },
            { name: 'far', port: 53 },
          ],
        }),
      ],
      {},
      unattached.replace('TCP', 'UDP'),
    ],
    [
      'a broken route that is meant for another listener',
      [tcp('a', on({ sectionName: 'dns' }))],
      {},
      `fails ${listeners}`,
    ],
    [
      'a broken route of another kind',
      [streamRoute('UDPRoute', 'a', on({ sectionName: 'typo' }))],
      {},
      `fails ${listeners}`,
    ],
    [
      'a UDP packet',
      [tcp('a')],
      '203.0.113.7:5432/udp',
      `fails ${listeners}`,
      { says: /no UDP listener on port 5432\n/ },
    ],
    ['a connection to another port', [tcp('a')], '203.0.113.7:5433', `fails ${listeners}`],
  ])
})

describe('a UDP listener', () => {
  const udp = service('a', { ports: [{ port: 80, targetPort: 8080, protocol: 'UDP' }] })
  itAnswers(base, { to: '203.0.113.7:53/udp' }, [
    ['leads to a UDP port', [udp, streamRoute('UDPRoute', 'a')], {}, 'reaches a', { says: /UDP port 8080/ }],
  ])
})

describe('a TLS listener', () => {
  const named = (name, ...hostnames) => streamRoute('TLSRoute', name, { hostnames })
  const routes = [named('a', '*.shop.test'), named('b', 'db.shop.test')]
  const serverName = (name) => ({ headers: [`Host: ${name}`] })
  const narrow = edge({ ...tls, hostname: '*.shop.test' })

  itAnswers(base, { to: '203.0.113.7:443', isComplete: true }, [
    ['takes the route with the exact server name', routes, serverName('db.shop.test'), 'reaches b'],
    ['or a wildcard', routes, serverName('www.shop.test'), 'reaches a'],
    ['or the host of a URL', routes, 'https://db.shop.test/', 'reaches b'],
    [
      'has no route for another name',
      routes,
      serverName('other.test'),
      `fails ${listeners}`,
      { says: /no TLSRoute for other\.test/ },
    ],
    ['has none for the address in a URL', routes, 'https://203.0.113.7/', `fails ${listeners}`],
    [
      'does not take a name outside its hostname',
      [narrow, ...routes],
      serverName('other.test'),
      `fails ${listeners}`,
      { says: /no TLS listener on port 443 for other\.test/ },
    ],
    [
      'does not take plain HTTP',
      routes,
      'http://db.shop.test:443/',
      `fails ${listeners}`,
      { says: /no HTTP listener/ },
    ],
    ['takes TLS on any port', [edge({ ...tls, port: 8883 }), ...routes], 'db.shop.test:8883', 'reaches b'],
    ['needs a server name', routes, {}, `unknown ${listeners}`, { fix: /Host: \*\.shop\.test/ }],
    ['needs one under a hostname', [narrow], {}, `unknown ${listeners}`, { fix: /Host: NAME/ }],
    ['needs none for a route without hostnames', [streamRoute('TLSRoute', 'a')], {}, 'reaches a'],
    [
      'needs one if another route has hostnames',
      [streamRoute('TLSRoute', 'a'), routes[1]],
      {},
      `unknown ${listeners}`,
      { fix: /db\.shop\.test/ },
    ],
    [
      'blames a broken route for that name',
      [streamRoute('TLSRoute', 'a', { ...on({ sectionName: 'typo' }), hostnames: ['a.test', 'b.test'] })],
      serverName('b.test'),
      'fails at route: TLSRoute a spec.parentRefs[0]',
    ],
    [
      'but not one for another name',
      [streamRoute('TLSRoute', 'a', { ...on({ sectionName: 'typo' }), hostnames: ['a.test'] })],
      serverName('b.test'),
      `fails ${listeners}`,
    ],
  ])
})
