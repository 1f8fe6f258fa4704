import { readManifests } from '@kubewire/analysis'
import { describe, expect, it } from 'vitest'
import { buildMapGraph } from '../view/map-graph.ts'
import { selectMapRows } from '../view/map-rows.ts'
import { createEngine } from './create-engine.ts'
import { entryPointTrace } from './trace-request.ts'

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
})

describe('weighted backends', () => {
  const canary = (weight) =>
    engineOf(
      app('web') + app('next') + ingress('web', '/') + ingress('next', '/', { canary: true, 'canary-weight': weight }),
    )
  const url = { kind: 'url', method: 'GET', url: 'http://shop.test/', headers: [] }

  it('are all in the headline of a click', async () => {
    expect((await click(canary(10), 'next')).headline).toMatch(/web \(90%\).*next \(10%\)/)
    const split = route('web', 'backendRefs: [{name: web, port: 80, weight: 3}, {name: next, port: 80, weight: 1}]')
    expect((await click(engineOf(app('web') + app('next') + gateway(80) + split), 'next')).headline).toMatch(
      /web \(75%\).*next \(25%\)/,
    )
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
