import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import {
  app,
  configMap,
  deployment,
  gateway,
  gatewayClass,
  object,
  route,
  routeRuleTo,
  service,
  withMetadata,
} from '../../fixtures/objects.ts'

const site = route('x', [routeRuleTo('web')])
const base = [...app('web'), gateway('edge'), site]
const question = { to: 'http://shop.test/' }
const http = { name: 'http', protocol: 'HTTP', port: 80 }
const listening = (...listeners) => gateway('edge', { listeners })
const own = (spec = {}) => gateway('edge', { gatewayClassName: 'kubewire', ...spec })
const [fails, unknown] = ['fails at route:', 'unknown at route:']
const listeners = 'Gateway edge spec.listeners'

describe('a listener with', () => {
  const vendor = (protocol, port = 80) => ({ name: 'vendor', protocol, port })
  const ranges = { allowedRoutes: { kinds: [{ kind: 'HTTPRoute' }] } }
  itAnswers(base, question, [
    [
      'another port',
      [listening({ ...http, port: 8080 }, { ...http, name: 'b', port: 81, hostname: 'b.test' })],
      {},
      `${fails} ${listeners}`,
      { says: /no HTTP listener on port 80 for shop\.test\n.*HTTP 8080 \*, HTTP 81 b\.test$/ },
    ],
    [
      'another hostname',
      [listening({ ...http, hostname: 'other.test' })],
      {},
      `${fails} HTTPRoute x spec.parentRefs[0]`,
      { says: /HTTPRoute default\/x is not accepted/ },
    ],
    ["a vendor's protocol", [listening(vendor('x.test/TCP'))], {}, `${unknown} ${listeners}`, { says: /x\.test\/TCP/ }],
    ['one that begins like a known one', [listening(vendor('HTTP3'))], {}, `${unknown} ${listeners}`],
    [
      "a vendor's protocol on another port",
      [listening({ ...http, port: 81, ...ranges }, vendor('HBONE', 82))],
      {},
      `${fails} ${listeners}`,
    ],
    [
      "a vendor's protocol under ingress-ts",
      [own({ listeners: [{ ...http, port: 81 }, vendor('HBONE')] })],
      {},
      `${fails} ${listeners}`,
    ],
    [
      'the hostname of another listener',
      [listening(http, { ...http, name: 'twin' })],
      {},
      `${fails} ${listeners}[0]`,
      { says: /listener http is invalid/ },
    ],
    [
      'another protocol on its port, under ingress-ts',
      [
        own({
          listeners: [
            http,
            { name: 'https', protocol: 'HTTPS', port: 80, tls: { certificateRefs: [{ name: 'tls' }] } },
          ],
        }),
      ],
      {},
      `${fails} ${listeners}[0]`,
    ],
  ])
})

describe('a route of another namespace', () => {
  const far = [
    ...app('shop/web'),
    route('shop/x', [routeRuleTo('web')], { parentRefs: [{ name: 'edge', namespace: 'default' }] }),
  ]
  const admitting = (namespaces, hostname) =>
    listening({ ...http, hostname, allowedRoutes: { namespaces } }, { name: 'db', protocol: 'TCP', port: 1 })
  const selector = { from: 'Selector', selector: { matchLabels: { team: 'a' } } }
  const namespace = (team) => object('v1 Namespace', 'shop', undefined, { labels: { team } })
  const cause = 'HTTPRoute shop/x spec.parentRefs[0]'
  const twice = route('shop/x', [routeRuleTo('web', { method: 'PUT' })], {
    parentRefs: [
      { name: 'a', namespace: 'default' },
      { name: 'edge', namespace: 'default' },
    ],
  })

  itAnswers(far, question, [
    ['is not admitted by default', [gateway('edge')], {}, `${fails} ${cause}`],
    ['is admitted from All', [admitting({ from: 'All' })], {}, 'reaches web'],
    ['is admitted by its labels', [admitting(selector), namespace('a')], {}, 'reaches web'],
    ['is not admitted with other labels', [admitting(selector), namespace('b')], {}, `${fails} ${cause}`],
    [
      'may be admitted if its Namespace is not in the files',
      [admitting(selector)],
      {},
      `${unknown} ${cause}`,
      { says: /Namespace shop/, fix: /define the Namespace/ },
    ],
    [
      'is not admitted to a listener that does not exist',
      [
        admitting(selector),
        route('shop/x', [routeRuleTo('web')], {
          parentRefs: [{ name: 'edge', namespace: 'default', sectionName: 'typo' }],
        }),
      ],
      {},
      `${fails} ${cause}`,
    ],
    [
      'is not blamed for another Gateway that rejects it',
      [
        admitting({ from: 'All' }),
        gateway('a'),
        gateway('edge', { ...admitting({ from: 'All' }).spec, addresses: [{ value: '203.0.113.7' }] }),
        twice,
      ],
      { to: 'http://203.0.113.7', headers: ['Host: shop.test'] },
      `${fails} HTTPRoute shop/x spec.rules`,
    ],
  ])
})

describe('a certificate', () => {
  const secure = (...certificateRefs) =>
    listening({ name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs } })
  const [near, far] = [secure({ name: 'tls' }), secure({ name: 'tls', namespace: 'certs' })]
  const cause = `${listeners}[0]`

  itAnswers([...base, gatewayClass('other')], { to: 'https://shop.test/' }, [
    ['may be created later, if it is not in the files', [near], { isComplete: true }, 'reaches web'],
    ['must exist on a cluster', [near], { isCluster: true }, `${fails} ${listeners}`, { says: /Secret default\/tls/ }],
    ['exists there', [near, object('v1 Secret', 'tls')], { isCluster: true }, 'reaches web'],
    ['may be hidden by RBAC', [near], { hiddenKinds: ['Secret'] }, 'reaches web'],
    ['may be no Secret', [secure({ group: 'x.test', kind: 'Vault', name: 'tls' })], { isCluster: true }, 'reaches web'],
    ['of another namespace needs a grant', [far], { isComplete: true }, `${fails} ${cause}`],
    ['which other files may have', [far], {}, `${unknown} ${cause}`],
  ])
})

describe('on a cluster, a Gateway with', () => {
  const condition = (type, status, reason = 'Reason') => ({ type, status, reason, message: 'what it says' })
  const reporting = (...conditions) => gateway('edge', {}, { conditions })
  const ofListener = (name, ...conditions) => gateway('edge', {}, { listeners: [{ name, conditions }] })
  const cause = 'Gateway edge status.conditions'

  itAnswers([...base, gatewayClass('other')], { ...question, isCluster: true }, [
    [
      'good conditions',
      [
        reporting(
          condition('Accepted', 'True'),
          condition('Programmed', 'True'),
          condition('AcceptedByDns', 'False'),
          condition('x.test/Programmed', 'False'),
        ),
      ],
      {},
      'reaches web',
    ],
    [
      'Programmed=False',
      [reporting(condition('Accepted', 'Unknown'), condition('Programmed', 'False', 'AddressNotAssigned'))],
      {},
      `${fails} ${cause}`,
      { says: /Programmed=False.*AddressNotAssigned.*what it says/, path: 'route Gateway edge' },
    ],
    ['Accepted=Unknown', [reporting(condition('Accepted', 'Unknown', 'Pending'))], {}, `${unknown} ${cause}`],
    [
      'some invalid listeners',
      [reporting(condition('Accepted', 'False', 'ListenersNotValid'))],
      {},
      `${unknown} ${cause}`,
    ],
    [
      'a listener that is not programmed',
      [ofListener('http', condition('Programmed', 'False'))],
      {},
      `${fails} Gateway edge status.listeners`,
      { says: /http.*what it says/ },
    ],
    [
      'a listener that is',
      [ofListener('http', condition('Conflicted', 'False'), condition('Programmed', 'True'))],
      {},
      'reaches web',
    ],
    ['another listener that is not', [ofListener('other', condition('Programmed', 'False'))], {}, 'reaches web'],
    [
      'a class that does not exist',
      [gateway('edge', { gatewayClassName: 'typo' })],
      {},
      `${fails} Gateway edge spec.gatewayClassName`,
      { says: /GatewayClass typo/ },
    ],
    ['a class that RBAC hides', [], { hiddenKinds: ['GatewayClass'] }, 'reaches web'],
  ])
})

describe('a client outside the source ranges of a Gateway with', () => {
  const parametersRef = { group: '', kind: 'ConfigMap', name: 'own' }
  const ranges = { 'load-balancer-source-ranges': '10.0.0.0/8' }
  const programmed = (reason) => [{ type: 'Programmed', status: 'False', reason, message: 'what it says' }]
  const reporting = (reason, annotations = {}, listenerReason = 'Pending') =>
    gateway(
      'edge',
      { gatewayClassName: 'kubewire', infrastructure: { parametersRef, annotations } },
      reason && {
        conditions: programmed(reason),
        listeners: [{ name: 'http', conditions: programmed(listenerReason) }],
      },
    )
  const internal = { 'service.beta.kubernetes.io/aws-load-balancer-scheme': 'internal' }
  const undecided = `${unknown} Gateway edge status.conditions`
  const classRef = { ...parametersRef, namespace: 'default' }
  const nodePortClass = [
    configMap('own', { ...ranges, 'service-type': 'NodePort' }),
    { ...gatewayClass('kubewire'), spec: { controllerName: 'kubewire/ingress-ts', parametersRef: classRef } },
  ]

  itAnswers([...base, configMap('own', ranges)], { ...question, from: '203.0.113.9' }, [
    ['no status', [reporting()], {}, `${fails} Gateway edge spec.infrastructure`],
    ['a rejected Service', [reporting('ServiceRejected')], {}, undecided, { says: /what it says/ }],
    ['a rejected Service that should be internal', [reporting('ServiceRejected', internal)], {}, undecided],
    ['ranges that are not applied', [reporting('SourceRangesNotApplied')], {}, undecided],
    [
      'a rejected Service and an invalid listener',
      [reporting('ServiceRejected', {}, 'Invalid')],
      {},
      `${fails} Gateway edge status.listeners`,
    ],
    ['the NodePort Service of its class', [own(), ...nodePortClass], {}, 'reaches web'],
  ])
})

describe('a route whose status says that', () => {
  const parent = (parentRef, status, type = 'Accepted') => ({
    parentRef,
    conditions: [{ type, status, message: 'what it says' }],
  })
  const reported = (...parents) => ({ ...site, status: { parents } })
  const edge = { name: 'edge' }

  itAnswers(base, question, [
    [
      'the Gateway rejects it',
      [reported(parent(edge, 'False'))],
      {},
      `${fails} HTTPRoute x status.parents`,
      { says: /what it says/ },
    ],
    [
      'the Gateway rejects it, and a namesake accepts it',
      [reported(parent({ ...edge, namespace: 'far' }, 'True'), parent({ ...edge, namespace: 'default' }, 'False'))],
      {},
      `${fails} HTTPRoute x status.parents`,
    ],
    ['the Gateway accepts it', [reported(parent(edge, 'True'))], {}, 'reaches web'],
    ['one of two listeners accepts it', [reported(parent(edge, 'False'), parent(edge, 'True'))], {}, 'reaches web'],
    ['another Gateway rejects it', [reported(parent({ name: 'elsewhere' }, 'False'))], {}, 'reaches web'],
    [
      'something else is false',
      [reported(parent(edge, 'False', 'PartiallyInvalid'), { parentRef: edge })],
      {},
      'reaches web',
    ],
  ])
})

describe('the source ranges', () => {
  const office = '198.51.100.0/24'
  const [inside, outside] = [{ from: '198.51.100.7' }, { from: '203.0.113.7' }]

  describe("of a Gateway's load balancer", () => {
    const ranged = (ranges) =>
      gateway('edge', {
        infrastructure: { annotations: { 'service.beta.kubernetes.io/load-balancer-source-ranges': ranges } },
      })
    const cause = 'Gateway edge spec.infrastructure'
    const labels = { 'gateway.networking.k8s.io/gateway-name': 'edge' }
    const created = [
      deployment('proxy', { labels }),
      service('proxy', { type: 'LoadBalancer', selector: labels }, { labels }),
    ]

    itAnswers(base, question, [
      ['admit a client', [ranged(office)], inside, 'reaches web'],
      ['admit one by its address', [ranged('192.0.2.0/24, 198.51.100.7')], inside, 'reaches web'],
      [
        'deny another',
        [ranged(`${office}, 192.0.2.1`)],
        outside,
        `${fails} ${cause}`,
        { says: /^only 198\.51\.100\.0\/24, 192\.0\.2\.1 may connect.*203\.0\.113\.7/ },
      ],
      ['are not decided without an address', [ranged(office)], {}, `${unknown} ${cause}`, { fix: /address as from/ }],
      ['admit everyone', [ranged('0.0.0.0/0')], {}, 'reaches web'],
      ['are those of its Service, once it has one', [ranged(office), ...created], outside, 'reaches web'],
    ])
  })

  describe('of ingress-ts', () => {
    const settings = (data) => configMap('edge/ingress-ts-controller', data)
    const reference = { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'office' } } }
    const parameters = (data) => [own(reference), configMap('office', data)]
    const [allow, white, deny] = ['allowlist', 'whitelist', 'denylist'].map((word) => `${word}-source-range`)
    const setting = (key) => `ConfigMap edge/ingress-ts-controller data.${key}`
    const cause = 'Gateway edge spec.infrastructure.parametersRef'

    itAnswers([...base, own()], question, [
      ['admit a listed client', [settings({ [white]: `192.0.2.0/24,${office}` })], inside, 'reaches web'],
      ['deny another', [settings({ [white]: office })], outside, `${fails} ${setting(white)}`],
      [
        'deny a client of the deny list',
        [settings({ [deny]: office })],
        inside,
        `${fails} ${setting(deny)}`,
        { says: /answers 403 to 198\.51\.100\.7/ },
      ],
      ['admit another', [settings({ [deny]: office })], outside, 'reaches web'],
      [
        'of all IPv4 deny IPv6',
        [settings({ [white]: '0.0.0.0/0' })],
        { from: '2001:db8::7' },
        `${fails} ${setting(white)}`,
      ],
      ['of all IPv6 deny IPv4', [settings({ [white]: '::/0' })], outside, `${fails} ${setting(white)}`],
      ['of both admit IPv6', [settings({ [white]: '0.0.0.0/0,::/0' })], { from: '2001:db8::7' }, 'reaches web'],
      ['may deny everyone', [settings({ [deny]: '0.0.0.0/0' })], outside, `${fails} ${setting(deny)}`],
      ['deny a blocked client', [settings({ 'block-cidrs': office })], inside, `${fails} ${setting('block-cidrs')}`],
      [
        'may spare an ACME challenge',
        [settings({ [white]: office })],
        { ...outside, to: 'http://shop.test/.well-known/acme-challenge/a' },
        `${unknown} ${setting(white)}`,
      ],
      [
        "give way to the Gateway's own list",
        [settings({ [white]: '203.0.113.0/24' }), ...parameters({ [allow]: office })],
        outside,
        `${fails} ${cause}`,
      ],
      ['and to its deny list', parameters({ [deny]: office }), inside, `${fails} ${cause}`],
      [
        'may not decide, if any check suffices',
        parameters({ [allow]: office, satisfy: 'any', 'auth-url': 'http://auth.test/' }),
        outside,
        `${unknown} ${cause}`,
      ],
      [
        'do not apply to another controller',
        [
          settings({ [white]: office }),
          ...parameters({ [deny]: '0.0.0.0/0', 'auth-url': 'http://auth.test/' }),
          gateway('edge', reference),
        ],
        outside,
        'reaches web',
      ],
      [
        "come with the Gateway's authentication",
        parameters({ 'auth-url': 'http://auth.test/' }),
        {},
        `${unknown} ${cause}`,
        { says: /credentials decide/, fix: /credentials/ },
      ],
      [
        'and with that of the ConfigMap',
        [settings({ 'global-auth-url': 'http://auth.test/' })],
        {},
        `${unknown} ${setting('global-auth-url')}`,
        { says: /credentials decide/ },
      ],
    ])
  })
})

describe("a vendor's policy", () => {
  const security = (spec, key = 'p') => object('gateway.envoyproxy.io/v1alpha1 SecurityPolicy', key, spec)
  const traffic = (spec) =>
    object('gateway.kgateway.dev/v1alpha1 TrafficPolicy', 'p', {
      targetRefs: [{ kind: 'HTTPRoute', name: 'x' }],
      ...spec,
    })
  const selecting = (kind, matchLabels) => security({ targetSelectors: [{ kind, matchLabels }] })
  const applies = `${unknown} SecurityPolicy p`
  const labelled = [
    withMetadata(site, { labels: { login: 'yes' } }),
    withMetadata(gateway('edge'), { labels: { zone: 'a' } }),
  ]
  const annotated = [
    withMetadata(site, { annotations: { 'x.test/a': '1' } }),
    withMetadata(gateway('edge'), { annotations: { 'x.test/b': '1' } }),
  ]

  itAnswers([...base, ...labelled], question, [
    [
      'on the Gateway',
      [security({ targetRef: { kind: 'Gateway', name: 'edge' } })],
      {},
      applies,
      { says: /SecurityPolicy default\/p/ },
    ],
    [
      'on another route',
      [security({ targetRef: { kind: 'HTTPRoute', name: 'y' } })],
      {},
      'reaches web',
      { notes: /^public DNS.*$/ },
    ],
    ['on a namesake of another kind', [security({ targetRef: { kind: 'Gateway', name: 'x' } })], {}, 'reaches web'],
    ['in another namespace', [security({ targetRef: { kind: 'HTTPRoute', name: 'x' } }, 'far/p')], {}, 'reaches web'],
    ['without a spec', [security()], {}, 'reaches web'],
    ['that selects the route', [selecting('HTTPRoute', { login: 'yes' })], {}, applies],
    ['that selects the Gateway', [selecting('Gateway', { zone: 'a' })], {}, applies],
    ['that selects every route', [selecting('HTTPRoute')], {}, applies],
    ['that selects other routes', [selecting('HTTPRoute', { login: 'yes', team: 'a' })], {}, 'reaches web'],
    ['that selects another kind', [selecting('GRPCRoute', { login: 'yes' })], {}, 'reaches web'],
    ['with authentication', [traffic({ extAuth: {} })], {}, `${unknown} TrafficPolicy p`],
    ['with access rules', [traffic({ accessControl: {} })], {}, `${unknown} TrafficPolicy p`],
    [
      'with an access log is only noted',
      [traffic({ accessLog: {} })],
      {},
      'reaches web',
      { notes: /TrafficPolicy default\/p/ },
    ],
    ['as annotations is only noted', annotated, {}, 'reaches web', { notes: /x\.test\/a, x\.test\/b/ }],
  ])
})
