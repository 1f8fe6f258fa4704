import type { KubeObject, Problem } from '@kubewire/kube-model'
import { endpointSlice, ingress, namespace, node, pod, service } from '@kubewire/kube-model/testing'
import { describe, expect, test } from 'vitest'
import type { ClusterDocument } from '../cluster-document.ts'
import { createEngine } from './create-engine.ts'
import type { TraceRequest } from './trace-request.ts'

const objects: readonly KubeObject[] = [
  namespace('shop'),
  { ...node('edge', ['192.0.2.11']), spec: { podCIDR: '10.244.1.0/24' } } as KubeObject,
  pod('shop/toolbox', ['10.244.1.40']),
  service('shop/tea', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }),
  endpointSlice('shop/tea', ['10.244.1.11', '10.244.2.11']),
  service('shop/archive', { clusterIP: '10.96.4.5', clusterIPs: ['10.96.4.5'] }),
  endpointSlice('shop/archive', []),
  ingress('shop/front', {
    ingressClassName: 'nginx',
    rules: [
      {
        host: 'shop.example.org',
        http: {
          paths: [{ path: '/tea', pathType: 'Prefix', backend: { service: { name: 'tea', port: { number: 80 } } } }],
        },
      },
    ],
  }),
]

function document(extra: Partial<ClusterDocument> = {}): ClusterDocument {
  return {
    source: 'examples/shop',
    isCluster: false,
    generation: 1,
    objects,
    others: [],
    problems: [],
    positions: [],
    today: '2030-01-01',
    flags: {
      'cluster-cidr': [],
      'masquerade-all': false,
    },
    ...extra,
  }
}

const engine = createEngine(document())
const connection = { kind: 'connection', protocol: '', node: '' } as const
const name = { kind: 'name', type: 'A', client: '' } as const
const url = { kind: 'url', method: 'GET', headers: [] } as const

describe('a question to the engine', () => {
  const untilForwardChain = ['FORWARD', 'KUBE-PROXY-FIREWALL', 'KUBE-FORWARD']
  test.each<readonly [string, TraceRequest, string, string, readonly string[]]>([
    [
      'a name goes through the plugins to its address',
      { ...name, name: 'tea.shop.svc.cluster.local' },
      'Answers 10.96.4.4',
      'good',
      ['tea.shop.svc.cluster.local.', 'errors', 'loadbalance', 'cache', 'kubernetes', '10.96.4.4'],
    ],
    [
      'a name that is not there',
      { ...name, name: 'juice.shop.svc.cluster.local' },
      'The name does not exist (NXDOMAIN), unless the Service is defined outside these files',
      'bad',
      ['juice.shop.svc.cluster.local.', 'errors', 'loadbalance', 'cache', 'kubernetes', 'NXDOMAIN'],
    ],
    [
      'a connection from outside is masqueraded and spread',
      { ...connection, from: '203.0.113.9', to: 'service/shop/tea' },
      'Reaches one of 2 endpoints',
      'good',
      [
        '10.96.4.4:80',
        'PREROUTING',
        'KUBE-SERVICES',
        'KUBE-SVC-',
        'KUBE-MARK-MASQ',
        'KUBE-SEP-',
        ...untilForwardChain,
        'POSTROUTING',
        'KUBE-POSTROUTING',
        'KUBE-SEP-',
        '10.244.1.11',
        '10.244.2.11',
      ],
    ],
    [
      'a connection to a Service without endpoints',
      { ...connection, from: 'pod/shop/toolbox', to: 'service/shop/archive' },
      'Is rejected with icmp-port-unreachable',
      'bad',
      ['10.96.4.5:80', 'PREROUTING', 'KUBE-SERVICES', ...untilForwardChain, 'KUBE-SERVICES', 'rejected'],
    ],
    [
      'a connection that is nobody’s',
      { ...connection, from: '203.0.113.9', to: '198.51.100.7:443' },
      'Continues to 198.51.100.7:443 without DNAT',
      'plain',
      [
        '198.51.100.7:443',
        'PREROUTING',
        'KUBE-SERVICES',
        ...untilForwardChain,
        'KUBE-SERVICES',
        'KUBE-EXTERNAL-SERVICES',
        'POSTROUTING',
        'KUBE-POSTROUTING',
        '198.51.100.7:443',
      ],
    ],
    [
      'a request finds its location',
      { ...url, url: 'http://shop.example.org/tea/green?x=1' },
      'Goes to Service shop/tea as GET /tea/green?x=1',
      'good',
      ['shop.example.org/tea/green?x=1', 'shop.example.org', '/tea/', 'shop-tea-80', '10.244.1.11', '10.244.2.11'],
    ],
    [
      'a request that no Ingress takes',
      { ...url, url: 'http://nowhere.example.org/' },
      'No Ingress matches this request: the default backend returns 404',
      'bad',
      ['nowhere.example.org/', '_', '/', 'upstream-default-backend', '127.0.0.1'],
    ],
  ])('%s', async (_, traceRequest, headline, tone, lit) => {
    const answer = await engine.trace(traceRequest)
    expect(answer).toMatchObject({ headline, tone })
    const titles = answer.diagram.cards
      .filter(({ isHighlighted }) => isHighlighted)
      .map(({ title }) => title.replace(/^(KUBE-S(?:VC|EP)-).*/, '$1'))
    expect(titles).toEqual(lit)
  })

  test('every wire of every answer joins two of its cards', async () => {
    for (const traceRequest of [
      { ...name, name: 'tea', client: 'pod/shop/toolbox' },
      { ...connection, from: '203.0.113.9', to: 'service/shop/tea' },
      { ...url, url: 'http://shop.example.org/tea' },
    ] as const) {
      const { cards, wires } = (await engine.trace(traceRequest)).diagram
      const ids = new Set(cards.map(({ id }) => id))
      expect(ids.size).toBe(cards.length)
      for (const { from, to } of wires) expect([ids.has(from), ids.has(to)]).toEqual([true, true])
    }
  })

  test('a pod’s name is looked for through its search list, one row a try', async () => {
    const { diagram, remarks } = await engine.trace({ ...name, name: 'tea.shop', client: 'pod/shop/toolbox' })
    const tried = diagram.cards.filter(({ kind }) => kind === 'question').map(({ title, row }) => [row, title])
    expect(tried).toEqual([
      [0, 'tea.shop.shop.svc.cluster.local.'],
      [1, 'tea.shop.svc.cluster.local.'],
    ])
    expect(remarks).toEqual(['2 queries through the search list'])
  })

  test('a way not taken is drawn, but dim', async () => {
    const { diagram } = await engine.trace({ ...connection, from: '203.0.113.9', to: 'service/shop/tea' })
    expect(diagram.cards.filter(({ isHighlighted }) => !isHighlighted).map(({ title }) => title)).toContain(
      'KUBE-NODEPORTS',
    )
  })

  test('the chain of a Service names it, with its rules and what they did', async () => {
    const { diagram } = await engine.trace({ ...connection, from: '203.0.113.9', to: 'service/shop/tea' })
    const card = diagram.cards.find(({ title }) => title.startsWith('KUBE-SVC-'))
    expect(card).toMatchObject({
      note: 'shop/tea:http cluster IP',
      objects: [{ kind: 'Service', namespace: 'shop', name: 'tea' }],
    })
    expect(card?.detailLines.map(({ note }) => note?.replace(/KUBE-SEP-.*/, 'KUBE-SEP-'))).toEqual([
      'jumps to KUBE-MARK-MASQ',
      'jumps to KUBE-SEP-',
      'jumps to KUBE-SEP-',
    ])
  })

  test.each<readonly [TraceRequest, string]>([
    [{ ...name, name: 'tea', type: 'TEA' }, 'expected a record type such as A or SRV, found "TEA"'],
    [
      { ...connection, from: 'pod/shop/nobody', to: '10.96.4.4:80' },
      'Pod shop/nobody is not in the input; there is shop/toolbox',
    ],
    [
      { ...url, url: 'shop.example.org' },
      'expected [METHOD] URL such as GET https://shop.example.org/, found "GET shop.example.org"',
    ],
    [
      { ...url, url: 'http://shop.example.org/', headers: ['nonsense'] },
      `expected a header such as 'Name: value', found "nonsense"`,
    ],
  ])('%j is refused in words', async (traceRequest, message) => {
    await expect(engine.trace(traceRequest)).rejects.toThrow(message)
  })
})

describe('what the engine says of its input', () => {
  test('the map has each Service with the ways to it and its endpoints', () => {
    expect(engine.summary.services.find(({ ref }) => ref.name === 'tea')).toMatchObject({
      address: '10.96.4.4',
      ports: ['http 80/TCP'],
      entryPoints: [{ url: 'http://shop.example.org/tea', isCanary: false }],
      endpoints: [
        { address: '10.244.1.11', isReady: true },
        { address: '10.244.2.11', isReady: true },
      ],
    })
  })

  test('a Corefile that cannot be used is a problem, and only names cannot be asked', async () => {
    const corefile = { text: '.:53 {\n  nonsense\n}\n', fileName: 'Corefile' }
    const broken = createEngine(document({ flags: { ...document().flags, corefile } }))
    const codes = broken.problems().map(({ code }: Problem) => code)
    expect(codes).toContain('CLI_COREFILE')
    await expect(broken.trace({ ...name, name: 'tea' })).rejects.toThrow('Corefile:2 - ')
    expect((await broken.trace({ ...url, url: 'http://shop.example.org/tea' })).tone).toBe('good')
  })
})

test('a connection to a node port is traced on that node', async () => {
  const more = [
    node('second', ['192.0.2.12']),
    service('shop/open', {
      type: 'NodePort',
      clusterIP: '10.96.4.6',
      clusterIPs: ['10.96.4.6'],
      ports: [{ name: 'http', port: 80, nodePort: 30080, protocol: 'TCP' }],
    }),
    endpointSlice('shop/open', ['10.244.1.77']),
  ]
  const answer = await createEngine(document({ objects: [...objects, ...more] })).trace({
    ...connection,
    from: '198.51.100.1',
    to: 'node/second:30080',
  })
  expect(JSON.stringify(answer)).toContain('10.244.1.77')
})

describe('with a Gateway', () => {
  const api = (kind: string, spec: object) =>
    ({
      apiVersion: 'gateway.networking.k8s.io/v1',
      kind,
      metadata: { namespace: 'shop', name: 'edge' },
      spec,
    }) as KubeObject
  const route = { parentRefs: [{ name: 'edge' }], rules: [{ backendRefs: [{ name: 'tea', port: 80 }] }] }
  const listeners = [
    { name: 'web', protocol: 'HTTP', port: 80 },
    { name: 'sql', protocol: 'TCP', port: 5432 },
  ]
  const more = [
    api('Gateway', { gatewayClassName: 'kubewire', listeners }),
    api('HTTPRoute', { ...route, hostnames: ['menu.example.org'] }),
    api('TCPRoute', route),
  ]
  const routed = createEngine(document({ objects: [...objects, ...more] }))

  test('the map has a stream port, and its question is answered', async () => {
    const way = routed.summary.services.flatMap(({ entryPoints }) => entryPoints).find(({ isStream }) => isStream)
    expect(way?.path).toBe(':5432 TCP')
    expect((await routed.trace({ kind: 'explain', from: '', to: way?.url ?? '' })).headline).toMatch(
      /^The configuration allows it/,
    )
  })

  test('no card shows the name of a settings class', async () => {
    const answer = JSON.stringify(await routed.trace({ ...url, url: 'http://menu.example.org/' }))
    expect(answer).toContain('HTTPRoute rule 0')
    expect(answer).not.toContain('@class-')
  })
})

test.each([
  [{ 'auth-url': 'http://sso.test/' }, 'login'],
  [{ 'allowlist-source-range': '10.0.0.0/8' }, 'restricted'],
])('the map marks a way with %j as %s', async (given, verdict) => {
  const annotations = Object.fromEntries(
    Object.entries(given).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
  )
  const engine = createEngine(
    document({
      objects: objects.map((one) =>
        one.kind === 'Ingress' ? { ...one, metadata: { ...one.metadata, annotations } } : one,
      ),
    }),
  )
  const url = 'http://shop.example.org/tea'
  const { marks } = await engine.surveyService({
    ref: { kind: 'Service', namespace: 'shop', name: 'tea' },
    entryPoints: [{ url }],
  })
  expect(marks[0].verdict).toBe(verdict)
})
