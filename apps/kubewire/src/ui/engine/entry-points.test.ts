import { explainIngress, readManifests } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { buildMapGraph } from '../view/map-graph.ts'
import { selectMapRows } from '../view/map-rows.ts'
import { createEngine } from './create-engine.ts'
import { callerTrace, entryPointTrace } from './trace-request.ts'

const app = (name, spec = '', container = '') => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}, namespace: shop}
spec:
  selector: {matchLabels: {app: ${name}}}
  template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: main, image: main, ${container}}]}}
---
apiVersion: v1
kind: Service
metadata: {name: ${name}, namespace: shop}
spec: {selector: {app: ${name}}, ${spec || 'ports: [{name: http, port: 80}]'}}
---`
const ingress = (name, path, annotations = {}, spec = '') => `
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ${name}
  namespace: shop
  annotations: {${Object.entries(annotations).map(([key, value]) => `nginx.ingress.kubernetes.io/${key}: '${value}'`)}}
spec:
  ingressClassName: nginx
  ${spec}
  rules:
    - host: shop.test
      http: {paths: [{path: '${path}', pathType: ImplementationSpecific, backend: {service: {name: ${name}, port: {number: 80}}}}]}
---`
const listener = (port) =>
  `{name: p${port}, port: ${port}, ${port === 443 ? 'protocol: HTTPS, tls: {certificateRefs: [{name: site}]}' : 'protocol: HTTP'}}`
const gateway = (...ports) => `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: shop}
spec: {gatewayClassName: other, listeners: [${ports.map(listener)}]}
---`
const route = (name, rule, parent = '') => `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: ${name}, namespace: shop}
spec: {parentRefs: [{name: edge, ${parent}}], hostnames: [shop.test], rules: [{${rule}}]}
---`
const toWeb = 'backendRefs: [{name: web, port: 80}]'
const regex = { 'use-regex': 'true' }

function engineOf(text, { flags, ...more } = {}) {
  const { objects, skipped } = readManifests(
    [text].flat().map((one, at) => ({ name: `${at}.yaml`, text: one, isDiscovered: true })),
  )
  const allFlags = { 'cluster-cidr': [], 'masquerade-all': false, ...flags }
  return createEngine({ objects, skipped, others: [], problems: [], isCluster: false, flags: allFlags, ...more })
}

const serviceOf = (engine, name) => engine.summary.services.find(({ ref }) => ref.name === name)

async function entriesOf(engine, name = 'web') {
  const { entryPoints, marks } = await engine.surveyService(serviceOf(engine, name))
  return entryPoints.map(({ host, path }, at) => `${marks[at].verdict} ${host}${path}`)
}

function click(engine, name = 'web') {
  const { ref, entryPoints } = serviceOf(engine, name)
  return engine.trace(entryPointTrace(ref, entryPoints[0]))
}

it.each([
  ['/(en|de)/shop', regex, 'reaches'],
  ['/users/[0-9]+/orders', regex, 'reaches'],
  ['/api/v[12]/.*', regex, 'reaches'],
  ['/files/.+', regex, 'reaches'],
  ['/files/.+', { ...regex, 'denylist-source-range': '0.0.0.0/0,::/0', 'whitelist-source-range': 'none' }, 'fails'],
  ['/(?=.*admin)[a-z]+$', regex, 'unknown'],
  ['/c++', {}, 'unknown'],
])('marks the Ingress path %s with %j as %s', async (path, annotations, verdict) => {
  expect(await entriesOf(engineOf(app('web') + ingress('web', path, annotations)))).toEqual([
    `${verdict} shop.test${path}`,
  ])
})

it('calls a sample that may miss its rule unknown after a click too', async () => {
  const result = await click(engineOf(app('web') + ingress('web', '/(?=.*admin)[a-z]+$', regex)))
  expect(result).toMatchObject({ tone: 'plain', headline: expect.stringMatching(/^Not known/) })
})

it("marks a route's regular expression as reached", async () => {
  const rule = `matches: [{path: {type: RegularExpression, value: '/items/[0-9]+'}}], ${toWeb}`
  const text = app('web') + gateway(80).replace('other', 'kubewire') + route('web', rule)
  expect(await entriesOf(engineOf(text))).toEqual(['reaches shop.test/items/[0-9]+'])
})

it.each([
  [[80, 8081], '', ['reaches shop.test/', 'reaches shop.test:8081/']],
  [[80, 443], '', ['reaches shop.test/']],
  [[80, 443], 'port: 443', ['unknown shop.test/', 'reaches shop.test:80/']],
  [[80, 443], 'port: 80', ['reaches shop.test/', 'unknown shop.test:80/']],
])('lists the listener ports %j, if an older route takes "%s"', async (ports, closed, entries) => {
  const older =
    closed && route('closed', '', closed).replace('namespace: shop', "$&, creationTimestamp: '2020-01-01T00:00:00Z'")
  expect(await entriesOf(engineOf(app('web') + gateway(...ports) + route('web', toWeb) + older))).toEqual(entries)
})

describe('an entry of tcp-services', () => {
  const streams = `${app('web')}
{apiVersion: v1, kind: ConfigMap, metadata: {name: tcp, namespace: shop}, data: {'5432': 'shop/web:80'}}
---`

  it('is unknown without its controller', async () => {
    const engine = engineOf(streams, { flags: { ingressOptions: { tcpServices: 'shop/tcp' } } })
    expect(await entriesOf(engine)).toEqual(['unknown :5432 TCP'])
  })

  it("is followed through the controller's load balancer", async () => {
    const args = 'args: [/nginx-ingress-controller, --tcp-services-configmap=shop/tcp]'
    const controller = app('ingress-nginx', 'type: LoadBalancer, ports: [{port: 5432}]', args)
    expect(await entriesOf(engineOf(streams + controller))).toEqual(['reaches shop/ingress-nginx:5432 TCP'])
  })

  const args = 'args: [/nginx-ingress-controller, --tcp-services-configmap=shop/tcp]'
  const controllerWith = (port) =>
    app('ingress-nginx', `type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{port: ${port}}]`, args)

  it.each([
    ['shop/web:80', 'reaches'],
    ['shop/web:81', 'fails'],
  ])("to %s has the verdict %s in the controller's row and in the backend's", async (backend, verdict) => {
    const engine = engineOf(streams.replace('shop/web:80', backend) + controllerWith(5432))
    expect(await entriesOf(engine)).toEqual([`${verdict} shop/ingress-nginx:5432 TCP`])
    expect(await entriesOf(engine, 'ingress-nginx')).toEqual([`${verdict} load balancer → 5432`])
  })

  it("fails if the controller's Service lacks the port, unless the node may have it", async () => {
    expect((await click(engineOf(streams + controllerWith(80)))).headline).toMatch(/^Fails: .* has no port 5432/)
    const onNode = controllerWith(80).replace('{containers', '{hostNetwork: true, containers')
    expect((await click(engineOf(streams + onNode))).headline).toMatch(/^Not known: the input does not show at which/)
  })

  it.each([80, 5432])(
    'does not keep a click on "any Pod" from reaching the port %i of the controller',
    async (port) => {
      const engine = engineOf(streams.replace('shop/web:80', 'shop/web:81') + controllerWith(port))
      const service = serviceOf(engine, 'ingress-nginx')
      const survey = await engine.surveyService(service)
      const [{ ports, callers }] = survey.called
      const { headline } = await engine.trace(callerTrace(callers[0].example, { ...service, ...survey }, ports[0]))
      expect([callers[0].access, headline]).toEqual(['allowed', expect.stringMatching(/^The configuration allows it/)])
    },
  )
})

describe('weighted backends', () => {
  const canary = (weight) =>
    engineOf(
      app('web') + app('next') + ingress('web', '/') + ingress('next', '/', { canary: true, 'canary-weight': weight }),
    )
  const url = { kind: 'url', method: 'GET', url: 'http://shop.test/', headers: [] }

  const split = (...backends) => gateway(80) + route('web', `backendRefs: [${backends}]`)
  const [web, next, broken] = [
    '{name: web, port: 80, weight: 9999}',
    '{name: next, port: 80}',
    '{name: next, port: 81}',
  ]
  const stream = (...backends) =>
    gateway(5432).replace('HTTP', 'TCP') +
    route('web', `backendRefs: [${backends}]`).replace('HTTPRoute', 'TCPRoute').replace('hostnames: [shop.test], ', '')
  const closed = `
{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: next, namespace: shop}, spec: {podSelector: {matchLabels: {app: next}}}}
---`

  it('are all in the headline of Explain, with their shares', async () => {
    const request = { kind: 'explain', from: '', to: 'http://shop.test/' }
    expect((await canary(10).trace(request)).headline).toMatch(/web \(90%\).*next \(10%\)/)
    const { headline } = await engineOf(app('web') + app('next') + split(web, next)).trace(request)
    expect(headline).toMatch(/web \(99.99%\).*next \(0.01%\)/)
  })

  it.each([
    ['a route with a wrong port', split(web, broken)],
    ['a route with a wrong port first', split(broken, web)],
    ['a route of ingress-ts with a wrong port', split(broken, web).replace('other', 'kubewire')],
    ['a route with a closed backend', split(next, web) + closed],
    ['a TCPRoute with a closed backend', stream(web, next) + closed],
    ['a closed canary', ingress('web', '/') + ingress('next', '/', { canary: true, 'canary-weight': 25 }) + closed],
  ])('have their own marks and steps in %s', async (_, text) => {
    const engine = engineOf(app('web') + app('next') + text)
    const entries = [...(await entriesOf(engine)), ...(await entriesOf(engine, 'next'))]
    expect(entries.map((entry) => entry.split(' ')[0])).toEqual(['reaches', 'fails'])
    expect((await click(engine)).headline).toMatch(/^The configuration allows it: Deployment shop\/web/)
    expect((await click(engine, 'next')).headline).toMatch(/^Fails: .* shop\/next/)
  })

  it('have an entry for each port of one Service', async () => {
    expect(await entriesOf(engineOf(app('next') + split(next, broken)), 'next')).toEqual([
      'reaches shop.test/ → 80',
      'fails shop.test/ → 81',
    ])
  })

  it.each([split, stream])('have an entry without a ReferenceGrant', async (routeOf) => {
    const engine = engineOf(
      app('web') + app('next').replaceAll('shop', 'far') + routeOf(web, next.replace('}', ', namespace: far}')),
    )
    expect(await entriesOf(engine, 'next')).toEqual([expect.stringMatching(/^fails /)])
  })

  it("have their own marks if only one of ingress-ts's backends has an allow list", async () => {
    const limits = `
{apiVersion: v1, kind: ConfigMap, metadata: {name: limits, namespace: shop}, data: {denylist-source-range: '0.0.0.0/0,::/0'}}
---`
    const filtered = next.replace(
      '}',
      ", filters: [{type: ExtensionRef, extensionRef: {group: '', kind: ConfigMap, name: limits}}]}",
    )
    const engine = engineOf(app('web') + app('next') + limits + split(filtered, web).replace('other', 'kubewire'))
    expect([await entriesOf(engine), await entriesOf(engine, 'next')]).toEqual([
      ['reaches shop.test/'],
      ['restricted shop.test/'],
    ])
  })

  it('are all in the headline of the URL view', async () => {
    expect((await canary(10).trace(url)).headline).toMatch(/shop\/web \(90%\) or Service shop\/next \(10%\)/)
  })

  it("leave the canary's weight off the main backend", async () => {
    const { cards } = (await canary(0).trace(url)).diagram
    expect(cards.find(({ label }) => label === 'backend').note).toMatch(/^1 endpoint/)
  })

  it('tag the canary in the graph', async () => {
    const engine = canary(10)
    const service = serviceOf(engine, 'next')
    const { boxes } = buildMapGraph([{ ...service, ...(await engine.surveyService(service)) }], () => false)
    expect(boxes[0].lines.map(({ text }) => text)).toContain('shop.test/ (canary)')
  })
})

it.each([
  ['type: LoadBalancer, allocateLoadBalancerNodePorts: false', 'nodePort', 'has no node port for port 80'],
  ['type: NodePort', 'loadBalancer', 'has no load balancer for port 80'],
  ['type: LoadBalancer', 'nodePort', 'The configuration allows it'],
])('with %s, a question about the %s gets "%s"', async (spec, via, headline) => {
  const engine = engineOf(app('web', `${spec}, ports: [{port: 80}]`) + ingress('web', '/'))
  expect((await engine.trace({ kind: 'explain', from: '', to: 'svc/shop/web:80', via })).headline).toContain(headline)
})

it('finds a load balancer by its address', () => {
  const { summary } = engineOf(
    app('db') +
      app('web', 'type: LoadBalancer, ports: [{port: 80}]').replace(
        /---$/,
        'status: {loadBalancer: {ingress: [{ip: 203.0.113.9}]}}',
      ),
  )
  expect(selectMapRows(summary, '203.0.113.9', 10).matchCount).toBe(1)
})

it.each([
  ['spec: [', ['skipped files that are not valid YAML: 1 (1.yaml)']],
  ['title: notes', []],
])('beside a file with %j, says %j', (text, lines) => {
  expect(engineOf([app('web'), text]).summary.skippedInputLines).toEqual(lines)
})

it.each([
  [false, 'start kubewire ui with --complete'],
  [true, 'set complete: true in kubewire.yaml'],
])('for an environment (%s), advises: %s', async (isEnvironment, advice) => {
  const { remarks } = await click(engineOf(ingress('web', '/'), { isEnvironment }))
  expect(remarks.join()).toContain(advice)
})

it.each([
  [{ kind: 'url', method: 'GET', url: 'POST http://shop.test/', headers: [] }, /^Goes to Service shop\/web as POST/],
  [{ kind: 'name', name: '10.96.0.9', type: 'PTR', client: '' }, /web\.shop\.svc/],
  [{ kind: 'connection', from: '192.0.2.99', to: 'service/shop/web:81', protocol: '', node: '' }, /\(http 80\)/],
  [{ kind: 'explain', from: 'deploy/shop/web', to: 'empty:80' }, /only none$/],
])('answers %j', async (request, expected) => {
  const engine = engineOf(
    app('web', 'clusterIP: 10.96.0.9, ports: [{name: http, port: 80}]') +
      app('empty', 'ports: [{}]') +
      ingress('web', '/'),
  )
  expect(await engine.trace(request).then(({ headline }) => headline, String)).toMatch(expected)
})

it('names the node of a hint about another node', async () => {
  const node = (number) => `
{apiVersion: v1, kind: Node, metadata: {name: node-${number}}, status: {addresses: [{type: InternalIP, address: 192.0.2.1${number}}]}}
---`
  const slice = `
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: web, namespace: shop, labels: {kubernetes.io/service-name: web}},
  addressType: IPv4, ports: [{port: 80}], endpoints: [{addresses: [10.244.2.1], nodeName: node-2}]}`
  const engine = engineOf(
    app('web', 'type: NodePort, ports: [{port: 80, nodePort: 30081}]') + node(1) + node(2) + slice,
  )
  const { remarks } = await engine.trace({
    kind: 'connection',
    from: '192.0.2.99',
    to: '192.0.2.12:30081',
    protocol: '',
    node: 'node-1',
  })
  expect(remarks).toContainEqual(expect.stringMatching(/^on node node-2: reaches/))
})

it.each(['/$metadata', '/a+b'])('takes the exact path %s of a route literally', async (value) => {
  const rule = `matches: [{path: {type: Exact, value: '${value}'}}], ${toWeb}`
  expect(await entriesOf(engineOf(app('web') + gateway(80) + route('web', rule)))).toEqual([
    `reaches shop.test${value}`,
  ])
})

it.each(['a&b', 'c++', '#1', 'plain'])('sends the query value %s of a route encoded', async (value) => {
  const rule = `matches: [{queryParams: [{name: q, value: '${value}'}]}], ${toWeb}`
  expect(await entriesOf(engineOf(app('web') + gateway(80) + route('web', rule)))).toEqual([
    `reaches shop.test/?q=${encodeURIComponent(value)}`,
  ])
})

describe('a rule whose Service lacks the port', () => {
  const otherPort = app('web', 'ports: [{port: 81}]')

  it.each([
    ['/*', 'ImplementationSpecific', 'fails'],
    ['/api/*', 'ImplementationSpecific', 'fails'],
    ['/(en|de)/shop', 'Prefix', 'fails'],
    ['/c+', 'Prefix', 'unknown'],
  ])("with another controller's path %s of the type %s is marked as %s", async (path, type, verdict) => {
    const other = ingress('web', path).replace('Name: nginx', 'Name: alb').replace('ImplementationSpecific', type)
    expect(await entriesOf(engineOf(otherPort + other))).toEqual([`${verdict} shop.test${path}`])
  })

  it.each([
    [`path: {type: RegularExpression, value: '(?i)/api.*'}`, 'fails'],
    [`headers: [{name: team, type: RegularExpression, value: '(?i)blue'}]`, 'fails'],
    [`path: {type: RegularExpression, value: '(?i)/(?=.*admin)[a-z]+'}`, 'unknown'],
  ])('with the match %s is marked as %s', async (match, verdict) => {
    const [entry] = await entriesOf(engineOf(otherPort + gateway(80) + route('web', `matches: [{${match}}], ${toWeb}`)))
    expect(entry.split(' ')[0]).toBe(verdict)
  })
})

it.each([
  ['shop.1st', 'reaches'],
  ['shop.1', 'unknown'],
])('gives the host %s of a route the verdict %s', async (host, verdict) => {
  const objects = app('web') + gateway(80) + route('web', toWeb).replace('shop.test', host)
  expect(await entriesOf(engineOf(objects))).toEqual([`${verdict} ${host}/`])
})

describe('equal rules for one Service', () => {
  const copy = ingress('web', '/').replace('name: web\n', 'name: copy\n')

  it.each([
    ['an Ingress and a route', gateway(80) + route('web', toWeb)],
    ['two Ingresses of unknown age', copy],
  ])('share an entry in %s', async (_, other) => {
    expect(await entriesOf(engineOf(app('web') + ingress('web', '/') + other))).toEqual(['reaches shop.test/'])
  })

  it('are not known if only one of two Ingresses needs a login', async () => {
    const guarded = ingress('web', '/', { 'auth-url': 'https://login.test/' })
    expect(await entriesOf(engineOf(app('web') + guarded + copy))).toEqual(['unknown shop.test/'])
  })
})

describe('a sample that goes to another rule', () => {
  const shadow = '/en/shop(/|$)(.*)'

  it.each([
    ['is broken', app('next', 'ports: [{port: 81}]') + ingress('next', shadow, regex)],
    ['works', app('next') + ingress('next', shadow, regex)],
    ['needs a login', app('next') + ingress('next', shadow, { ...regex, 'auth-url': 'https://login.test/' })],
    ['denies', app('next') + ingress('next', shadow, { ...regex, 'whitelist-source-range': '10.0.0.0/8' })],
    ['redirects', ingress('next', shadow, { ...regex, 'permanent-redirect': 'https://other.test/' })],
  ])('is not known if that rule %s', async (_, other) => {
    const engine = engineOf(app('web') + ingress('web', '/(en|de)/shop', regex) + other)
    expect(await entriesOf(engine)).toEqual(['unknown shop.test/(en|de)/shop'])
    expect((await click(engine)).headline).toMatch(/^Not known: this request goes to another rule/)
  })

  it.each(['other', 'kubewire'])('is not known beside a broken rule of a route of the class %s', async (className) => {
    const exact = '}, {matches: [{path: {type: Exact, value: /}}], backendRefs: [{name: web, port: 81}]'
    const engine = engineOf(app('web') + gateway(80).replace('other', className) + route('web', toWeb + exact))
    expect(await entriesOf(engine)).toEqual(['unknown shop.test/ → 80', 'fails shop.test/ → 81'])
  })

  it('counts after a redirect to its own rule', async () => {
    const redirect = route('plain', 'filters: [{type: RequestRedirect, requestRedirect: {scheme: https}}]', 'port: 80')
    const engine = engineOf(app('web') + gateway(80, 443) + redirect + route('web', toWeb, 'port: 443'))
    const request = {
      ...entryPointTrace(serviceOf(engine, 'web').ref, serviceOf(engine, 'web').entryPoints[0]),
      to: 'http://shop.test/',
    }
    expect((await engine.trace(request)).headline).toMatch(/^The configuration allows it/)
  })
})

describe('the URL view', () => {
  const headlineOf = async (text, url) =>
    (await engineOf(text).trace({ kind: 'url', method: 'GET', url, headers: [] })).headline
  const toMissingGateway = app('web') + route('web', toWeb)
  const forAnyHost = toMissingGateway.replace('hostnames: [shop.test], ', '')

  it.each([
    ['names the host', toMissingGateway, 'shop.test', /^Not known: Gateway shop\/edge is not in the files/],
    ['names no host', forAnyHost, 'shop.test', /^Not known: Gateway shop\/edge is not in the files/],
    ['names another host', toMissingGateway, 'other.test', /returns 404$/],
    ['leaves the host to an Ingress', forAnyHost + ingress('web', '/'), 'shop.test', /^Goes to Service shop\/web/],
  ])('answers beside a route of a missing Gateway that %s', async (_, text, host, headline) => {
    expect(await headlineOf(text, `http://${host}/`)).toMatch(headline)
  })

  it('reports no redirect loop that depends on the age of the routes of a missing Gateway', async () => {
    const filters = 'filters: [{type: RequestRedirect, requestRedirect: {scheme: https}}]'
    const text = toMissingGateway + route('redirect', filters, 'sectionName: plain')
    expect(await headlineOf(text, 'https://shop.test/')).toMatch(/^Not known: Gateway shop\/edge is not in the files/)
  })

  it('names the Gateway that serves the host, not a missing one with a route for any host', () => {
    const text = forAnyHost.replace('name: edge', 'name: absent') + gateway(80) + route('exact', toWeb)
    const { explanation } = explainIngress(readManifests([{ name: 'all.yaml', text }]), { url: 'http://shop.test/' })
    expect(explanation.what).toMatch(/^reaches through Gateway shop\/edge:/)
  })

  it('sends no fragment', async () => {
    expect(await headlineOf(app('web') + ingress('web', '/'), 'http://shop.test/a#b')).toMatch(/as GET \/a$/)
  })
})

it.each(['web.shop', 'web.shop.svc'])('suggests the full name for %s without a client', async (name) => {
  const { remarks } = await engineOf(app('web')).trace({ kind: 'name', name, type: 'A', client: '' })
  expect(remarks).toContainEqual(expect.stringContaining('did you mean web.shop.svc.cluster.local?'))
})

it.each([
  ['web.internal', 'reaches'],
  ['other.internal', 'fails'],
])('beside a listener for %s, web.internal from outside %s', async (hostname, verdict) => {
  const objects =
    gateway(80).replace('protocol:', `hostname: ${hostname}, $&`) +
    route('web', toWeb).replace('hostnames: [shop.test], ', '')
  const { explanation } = await engineOf(app('web') + objects).trace({
    kind: 'explain',
    from: '',
    to: 'http://web.internal/',
  })
  expect(explanation.what).toBe(verdict)
})
