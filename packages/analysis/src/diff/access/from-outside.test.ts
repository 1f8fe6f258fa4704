import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import {
  configMap,
  deployment,
  gateway,
  gatewayClass,
  ingress,
  object,
  route,
  routeRuleTo,
  service,
} from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'

const compare = (before, after) => diff([before].flat(), [after].flat())
const lines = (before, after) => {
  const result = compare(before, after)
  return ['exposed', 'lostProtections', 'cut'].flatMap((section) =>
    summarizeChanges(result[section]).map((line) => `${section}: ${line}`),
  )
}

describe('a Service', () => {
  const balancer = (spec, annotations) =>
    service('web', { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ...spec }, { annotations })
  const ranges = (...loadBalancerSourceRanges) => balancer({ loadBalancerSourceRanges })
  const inside = balancer({}, { 'networking.gke.io/load-balancer-type': 'Internal' })
  const annotated = { 'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8' }
  const lb = 'Service web | port 80/TCP on a load balancer'

  it.each([
    ['inside the cluster', [], service('web'), []],
    ['with a new load balancer', [], balancer(), [`exposed: ${lb} | – → a public load balancer`]],
    ['with a deleted one', balancer(), [], [`cut: ${lb} | a public load balancer → –`]],
    ['that stays public', balancer(), balancer(), []],
    ['that stays internal', inside, inside, []],
    ['that turns public', inside, balancer(), [`exposed: ${lb} | an internal load balancer → a public load balancer`]],
    [
      'that gets an internal class',
      balancer(),
      balancer({ loadBalancerClass: 'x.test/internal' }),
      [`cut: ${lb} | a public load balancer → an internal load balancer`],
    ],
    [
      'whose load balancer gets node ports',
      balancer(),
      service('web', { type: 'LoadBalancer' }),
      ['exposed: Service web | port 80/TCP on a node port | – → every node'],
    ],
    [
      'with a node port for UDP',
      [],
      service('web', { type: 'NodePort', ports: [{ port: 53, protocol: 'UDP' }] }),
      ['exposed: Service web | port 53/UDP on a node port | – → every node'],
    ],
    [
      'with an external IP',
      [],
      service('web', { externalIPs: ['192.0.2.1'] }),
      ['exposed: Service web | port 80/TCP on 192.0.2.1 | – → an external IP'],
    ],
    [
      'that loses its ranges',
      ranges('10.0.0.0/8', ' 192.0.2.0/24'),
      balancer(),
      [`lostProtections: ${lb}: source ranges | 10.0.0.0/8, 192.0.2.0/24 → any client`],
    ],
    [
      'that gets ranges',
      balancer(),
      ranges('10.0.0.0/8', '192.0.2.0/24'),
      [`cut: ${lb}: source ranges | any client → 10.0.0.0/8, 192.0.2.0/24`],
    ],
    ['whose ranges move from the annotation to the field', balancer({}, annotated), ranges('10.0.0.0/8'), []],
    [
      'that loses a security group',
      balancer({}, { 'x.test/security-groups': 'office' }),
      balancer(),
      [`lostProtections: ${lb}: x.test/security-groups | office → none`],
    ],
  ])('%s', (_, before, after, wanted) => {
    expect(lines(before, after)).toEqual(wanted)
  })

  it.each([
    [['10.0.0.0/16'], ['10.0.0.0/8'], ['lostProtections']],
    [['10.255.0.0/16'], ['10.0.0.0/8'], ['lostProtections']],
    [['10.0.0.0/8'], ['10.1.0.0/16'], ['cut']],
    [['10.0.0.0/8'], ['192.0.2.0/24'], ['lostProtections', 'cut']],
    [['10.0.0.0/8'], ['10.0.0.0/8', '192.0.2.0/24'], ['lostProtections']],
    [['10.0.0.0/8', '::/64'], ['::/64', '10.0.0.0/8'], []],
    [['::/0'], ['::/0', '10.0.0.0/8'], ['lostProtections']],
    [['0.0.0.0/0'], [], []],
    [['10.0.0.1'], ['10.0.0.1/32'], []],
    [['10.0.0.1'], ['10.0.0.2'], ['lostProtections', 'cut']],
    [['2001:db8::1'], ['2001:db8::2'], ['lostProtections', 'cut']],
    [['10.0.0.0/8'], ['10.0.0.0/8', 'office'], []],
  ])('whose ranges go from %j to %j', (before, after, sections) => {
    expect(lines(ranges(...before), ranges(...after)).map((line) => line.split(':')[0])).toEqual(sections)
  })

  it.each([
    [{ ipFamilies: ['IPv4', 'IPv6'] }, ['10.0.0.0/8', '2001:db8::/32'], ['10.0.0.0/8'], ['lostProtections']],
    [{ ipFamilyPolicy: 'PreferDualStack' }, ['10.0.0.0/8', '::/0'], ['::/0'], ['lostProtections']],
    [{ ipFamilyPolicy: 'RequireDualStack' }, ['0.0.0.0/0', '2001:db8::/32'], [], ['lostProtections']],
    [{ ipFamilyPolicy: 'RequireDualStack' }, ['10.0.0.0/8'], ['10.0.0.0/8', '::/0'], []],
    [{ ipFamilyPolicy: 'SingleStack' }, ['10.0.0.0/8', '2001:db8::/32'], ['10.0.0.0/8'], ['cut']],
  ])('with %j, whose ranges go from %j to %j', (spec, before, after, sections) => {
    const [was, is] = [before, after].map((loadBalancerSourceRanges) => balancer({ ...spec, loadBalancerSourceRanges }))
    expect(lines(was, is).map((line) => line.split(':')[0])).toEqual(sections)
  })
})

it.each([
  ['0.0.0.0/0', undefined, ['lostProtections']],
  ['::/0', undefined, ['lostProtections']],
  ['0.0.0.0/0', '0.0.0.0/0,::/0', ['lostProtections']],
  ['0.0.0.0/0,::/0', undefined, []],
  [undefined, '0.0.0.0/0', ['cut']],
])('an allow list covers only its own IP families, from %s to %s', (before, after, sections) => {
  const site = (list) => ingress('x', ['/ Prefix web'], list && { 'allowlist-source-range': list })
  expect(lines(site(before), site(after)).map((line) => line.split(':')[0])).toEqual(sections)
})

describe('a workload', () => {
  const withPorts = (...ports) =>
    deployment('x', { container: { ports: ports.map((one) => ({ containerPort: 1, ...one })) } })
  const sidecar = { name: 'side', restartPolicy: 'Always', ports: [{ containerPort: 1, hostPort: 81 }] }
  const opens = (what) => `exposed: Deployment x | ${what} | – → the nodes that run it`

  it.each([
    ['without a host port', [], withPorts({}, { hostPort: 0 }), []],
    ['with one', [], withPorts({ hostPort: 81 }), [opens('host port 81')]],
    ['with one in a sidecar', [], deployment('x', { pod: { initContainers: [sidecar] } }), [opens('host port 81')]],
    [
      'that opens it for UDP too',
      withPorts({ hostPort: 53 }),
      withPorts({ hostPort: 53 }, { hostPort: 53, protocol: 'UDP' }),
      [opens('host port 53/UDP')],
    ],
    [
      'that had it on loopback only',
      withPorts({ hostPort: 81, hostIP: '127.0.0.1' }),
      withPorts({ hostPort: 81 }),
      [opens('host port 81'), 'cut: Deployment x | host port 81 on 127.0.0.1 | the nodes that run it → –'],
    ],
    ['on the host network', [], deployment('x', { pod: { hostNetwork: true } }), [opens('every port, by hostNetwork')]],
  ])('%s', (_, before, after, wanted) => {
    expect(lines(before, after)).toEqual(wanted)
  })
})

describe('an Ingress', () => {
  const web = (annotations, more, path = '/') =>
    ingress('x', [`${path} Prefix web`], annotations, { ingressClassName: 'haproxy', ...more })
  const twin = (annotations, ingressClassName = 'traefik') =>
    ingress('y', ['/ Prefix web'], annotations, { ingressClassName })
  const alb = { ingressClassName: 'alb' }
  const auth = { 'haproxy.org/auth-type': 'basic' }
  const office = { 'haproxy.org/allow-list': '10.0.0.1' }
  const middlewares = (list) => web({ 'traefik.ingress.kubernetes.io/router.middlewares': list })
  const site = 'host shop.test | /'
  const lostTls = ['lostProtections: host shop.test | /: TLS | configured → none']
  const lost = (what, answers) => [`lostProtections: host shop.test | /: ${what} | ${answers}`]

  it.each([
    ['that is new', [], web(), [`exposed: ${site} | – → Ingress x, class haproxy`]],
    [
      'without a host or class',
      [],
      web({}, { host: '', ingressClassName: undefined }, '/a/b/'),
      ['exposed: host * | /a/b | – → Ingress x, class default'],
    ],
    ['whose path gets a final slash', web({}, {}, '/a'), web({}, {}, '/a/'), []],
    ['that is a canary', [], web({ canary: 'true' }), []],
    [
      'that gets an alias',
      web({}, { ingressClassName: 'nginx' }),
      web({ 'server-alias': 'b.test' }, { ingressClassName: 'nginx' }),
      ['exposed: host b.test | / | – → Ingress x, class nginx'],
    ],
    [
      'that leaves an internal class',
      web({}, { ingressClassName: 'private' }),
      web(),
      [`exposed: ${site} | Ingress x, class private (internal) → Ingress x, class haproxy`],
    ],
    [
      'whose ALB turns internet-facing',
      web({}, alb),
      web({ 'alb.ingress.kubernetes.io/scheme': 'internet-facing' }, alb),
      [`exposed: ${site} | Ingress x, class alb (internal) → Ingress x, class alb`],
    ],
    ['whose ALB stays internal', web({}, alb), web({ 'alb.ingress.kubernetes.io/scheme': 'internal' }, alb), []],
    ['that loses TLS', web({}, { tls: [{ hosts: ['b.test'] }, { hosts: ['a.test', 'shop.test'] }] }), web(), lostTls],
    ['that loses TLS by a wildcard', web({}, { tls: [{ hosts: ['*.test'] }] }), web(), lostTls],
    ['that loses TLS for any host', web({}, { tls: [{}] }), web(), lostTls],
    ['that loses TLS of another host', web({}, { tls: [{ hosts: ['b.test'] }] }), web(), []],
    [
      'that loses authentication',
      web({ ...auth, 'haproxy.org/auth-realm': 'a', 'haproxy.org/timeout': '1' }),
      web(),
      lost('haproxy.org/auth-type', 'basic → none'),
    ],
    [
      'that turns it off',
      web(auth),
      web({ 'haproxy.org/auth-type': 'none' }),
      lost('haproxy.org/auth-type', 'basic → none'),
    ],
    ['that keeps it', web(auth), web(auth), []],
    ['that gets it', web(), web(auth), []],
    [
      'that loses one of its middlewares',
      middlewares('sso, gzip'),
      middlewares('gzip'),
      lost('traefik.ingress.kubernetes.io/router.middlewares sso', 'applies → none'),
    ],
    [
      'that admits one address more',
      web(office),
      web({ 'haproxy.org/allow-list': ' 10.0.0.1, 10.0.0.2' }),
      lost('source ranges', '10.0.0.1 → 10.0.0.1, 10.0.0.2'),
    ],
    ['that drops its ranges', web(office), web(), lost('source ranges', '10.0.0.1 → any client')],
  ])('%s', (_, before, after, wanted) => {
    expect(lines(before, after)).toEqual(wanted)
  })

  it.each([
    ['authentication', (make) => make(auth), 'lostProtections'],
    ['source ranges', (make) => make(office), 'lostProtections'],
    ['an internal load balancer', (make) => make({ 'x.test/scheme': 'internal' }), 'exposed'],
  ])('with %s is undone by an open one for the same URL, in either order', (_, guard, section) => {
    for (const after of [
      [guard(web), twin()],
      [web(), guard(twin)],
    ])
      expect(compare(guard(web), after)[section]).toHaveLength(1)
  })
})

describe('a route', () => {
  const site = (spec = {}, rule = {}, data = {}) => [
    gateway('edge', { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } }, ...spec }),
    configMap('edge', data),
    route('x', [{ ...routeRuleTo('web'), ...rule }]),
  ]
  const filtered = (...filters) => site({}, { filters })
  const withParameters = (data) => site({}, {}, data)
  const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }
  const http = { name: 'http', protocol: 'HTTP', port: 80 }
  const onRule = (what) => expect.stringContaining(`lostProtections: host shop.test | /: ${what} |`)
  const lost = (what, written = what) => [
    expect.stringContaining(`lostProtections: lost protections | ${what} on GET http://shop.test/ |`),
    onRule(written),
  ]
  const both = (ofBalancer, ofNginx) =>
    withParameters({ 'load-balancer-source-ranges': ofBalancer, 'allowlist-source-range': ofNginx })

  it.each([
    ['that is new', [], site(), ['exposed: host shop.test | / | – → HTTPRoute x on Gateway edge']],
    [
      'with a path',
      [],
      site({}, { matches: [{ path: { value: '/a' } }] }),
      ['exposed: host shop.test | /a | – → HTTPRoute x on Gateway edge'],
    ],
    ['that only redirects', [], filtered({ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }), []],
    [
      'whose Gateway turns public',
      site({ infrastructure: { annotations: { 'x.test/scheme': 'internal' } } }),
      site(),
      ['exposed: host shop.test | / | HTTPRoute x on Gateway edge (internal) → HTTPRoute x on Gateway edge'],
    ],
    [
      "that loses a vendor's filter",
      filtered({ type: 'ExtensionRef', extensionRef: { group: 'x.test', kind: 'Auth', name: 'a' } }),
      site(),
      [onRule('filter Auth a')],
    ],
    [
      'that loses ExternalAuth',
      filtered({ type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'sso', port: 80 } } }),
      site(),
      lost('external authentication', 'filter ExternalAuth'),
    ],
    ['that loses a header filter', filtered({ type: 'RequestHeaderModifier', requestHeaderModifier: {} }), site(), []],
    ['that gets a listener without TLS', site({ listeners: [https] }), site({ listeners: [http, https] }), lost('TLS')],
    ['whose Gateway leaves the files', site({ listeners: [https] }), route('x', [routeRuleTo('web')]), []],
    [
      'whose Gateway loses authentication',
      withParameters({ 'auth-url': 'http://sso' }),
      site(),
      lost('external authentication', 'auth-url of the Gateway'),
    ],
    [
      'whose Gateway no longer denies a range',
      withParameters({ 'denylist-source-range': '10.0.0.0/8' }),
      site(),
      [...lost('source ranges'), onRule("the Gateway's denial of 10.0.0.0/8")],
    ],
    [
      "whose Gateway loses nginx's ranges",
      withParameters({ 'allowlist-source-range': '10.0.0.0/8' }),
      site(),
      lost('source ranges'),
    ],
    [
      "whose Gateway loses the load balancer's ranges",
      withParameters({ 'load-balancer-source-ranges': '10.0.0.0/8' }),
      site(),
      lost('source ranges'),
    ],
    ['whose wider list gets wider still', both('10.0.0.0/24', '10.0.0.0/16'), both('10.0.0.0/24', '10.0.0.0/8'), []],
    [
      'whose lists overlap in more',
      both('10.0.0.1,10.0.0.2', '10.0.0.1,10.0.0.3'),
      both('10.0.0.0/24', '10.0.0.1,10.0.0.3'),
      [onRule('source ranges')],
    ],
    [
      'whose lists had nothing in common',
      both('10.0.0.1', '10.0.0.2'),
      both('10.0.0.2', '10.0.0.2'),
      [onRule('source ranges')],
    ],
    [
      'whose narrower list gets wider',
      both('10.0.0.0/8', '10.0.0.0/24'),
      both('10.0.0.0/8', '10.0.0.0/16'),
      lost('source ranges'),
    ],
  ])('%s', (_, before, after, wanted) => {
    expect(lines(before, after)).toEqual(wanted)
  })
})

describe('a stream route', () => {
  const stream = (kind, spec = {}) =>
    object(`gateway.networking.k8s.io/v1alpha2 ${kind}`, 'db', {
      parentRefs: [{ name: 'edge' }],
      rules: [{ backendRefs: [{ name: 'db', port: 5432 }] }],
      ...spec,
    })
  const edge = (listener, spec) => gateway('edge', { listeners: [{ name: 'db', port: 9000, ...listener }], ...spec })
  const tcp = { protocol: 'TCP' }
  const parameters = { infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'edge' } } }

  it.each([
    [[edge(tcp), stream('TCPRoute')], 'port 9000/TCP to Service db:5432 | – → TCPRoute db'],
    [
      [edge(tcp, { gatewayClassName: 'internal' }), stream('TCPRoute')],
      'port 9000/TCP to Service db:5432 | – → TCPRoute db (internal)',
    ],
    [
      [edge({ protocol: 'TLS', tls: { mode: 'Passthrough' } }), stream('TLSRoute', { hostnames: ['db.test'] })],
      'port 9000/TLS for db.test to Service db:5432 | – → TLSRoute db',
    ],
    [
      [stream('TCPRoute', { parentRefs: [{ name: 'edge', sectionName: 'sql' }] })],
      'listener sql to Service db:5432 | – → TCPRoute db',
    ],
  ])('is exposed at its port (%#)', (objects, line) => {
    expect(lines([], objects)).toEqual([`exposed: Gateway edge | ${line}`])
  })

  it("loses what its Gateway's parameters deny", () => {
    const objects = [edge(tcp, parameters), stream('TCPRoute')]
    const denial = configMap('edge', { 'denylist-source-range': '10.0.0.0/8' })
    expect(compare([...objects, denial], objects).lostProtections).toHaveLength(1)
  })

  it('is listed before anything else, since no HTTP filter guards it', () => {
    const { exposed } = compare([], [service('a', { type: 'NodePort' }), edge(tcp), stream('TCPRoute')])
    expect(exposed.map(({ subject }) => subject)).toEqual(['Gateway default/edge', 'Service default/a'])
  })
})

describe('an open route on the host of a protected Ingress', () => {
  const guarded = ingress('front', ['/ Prefix web'], { 'whitelist-source-range': '10.0.0.0/8' })
  const around = (controller) => [
    deployment('web'),
    service('web'),
    gatewayClass('edge', controller),
    gateway('edge', { gatewayClassName: 'edge' }),
    route('open', [routeRuleTo('web')]),
  ]
  const lost = (before, after) => compare(before, after).lostProtections.map(({ question }) => question)

  it('is a lost protection once the Ingress no longer keeps the host from it', () => {
    const ours = around('kubewire/ingress-ts')
    expect(lost([...ours, guarded], ours)).toEqual([expect.stringContaining('source ranges')])
    expect(lost(ours, [...ours, guarded])).toEqual([])
  })

  it.each([
    ['*.shop.test', ['a.shop.test']],
    [undefined, undefined],
  ])('is one too if the Ingress has the host %s, and the route %s', (host, hostnames) => {
    const broad = { ...guarded, spec: { ...guarded.spec, rules: [{ ...guarded.spec.rules[0], host }] } }
    const ours = around('kubewire/ingress-ts').map((one) =>
      one.kind === 'HTTPRoute' ? { ...one, spec: { ...one.spec, hostnames } } : one,
    )
    expect(lost([...ours, broad], ours)).toContainEqual(expect.stringContaining('source ranges'))
    expect(lost(ours, [...ours, broad])).toEqual([])
  })

  it("is none on another controller's Gateway, which always had its own address", () => {
    const theirs = around('example.org/other')
    expect(lost([...theirs, guarded], theirs)).toEqual([])
  })
})
