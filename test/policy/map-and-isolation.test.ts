// If isolation finds a way from the internet to some Pods or a Service, the web UI's map has an entry for them that is
// not marked as failing. The map lists no host ports, so none is drawn.

import { readManifests } from '@kubewire/analysis'
import { explainAnyPath } from '@kubewire/analysis/internal'
import { expect, it } from 'vitest'
import { createEngine } from '../../apps/kubewire/src/ui/engine/create-engine.ts'
import { verdictSymbols } from '../../apps/kubewire/src/ui/page/map-row.ts'
import { application, controller, ingressClass, ingressWith, passwords, routeWith } from './closed/objects.ts'
import { forSeeds } from './for-seeds.ts'
import { object } from './referee-cluster.ts'

const regexes = ['/(en|de)/shop', '/users/[0-9]+/orders', '/api/v[12]/.*', '/files/.+', '/(a+)-\\1', '/a\\.b$']
const literals = ['/', '/shop', '/a.b', '/c++']
const hosts = (name) => [`${name}.test`, `*.${name}.test`, undefined]

function seededIngress(random, name) {
  const isRegex = random.chance(0.5)
  const hasTls = random.chance(0.4)
  const keys = {
    ...(isRegex && { 'use-regex': 'true' }),
    ...(hasTls && random.pick([{}, { 'ssl-redirect': 'false' }])),
    ...random.pick([{}, {}, {}, { 'denylist-source-range': '0.0.0.0/0' }]),
  }
  const ingress = ingressWith(name, keys)
  const [rule] = ingress.spec.rules
  const host = random.pick(hosts(name))
  const path = {
    ...rule.http.paths[0],
    path: random.pick(isRegex ? regexes : literals),
    pathType: 'ImplementationSpecific',
  }
  const tls = hasTls && host ? { tls: [{ hosts: [host] }] } : {}
  return [{ ...ingress, spec: { ...ingress.spec, ...tls, rules: [{ host, http: { paths: [path] } }] } }]
}

function seededRoute(random, name) {
  const objects = routeWith(name, {})
  const [gateway, route] = ['Gateway', 'HTTPRoute'].map((kind) => objects.find((one) => one.kind === kind))
  const hostname = random.pick(hosts(name).slice(0, 2))
  const ports = random.pick([[80], [8081], [80, 8081], [80, 443], [8081, 8082]])
  const listeners = ports.map((port) => ({
    name: `port-${port}`,
    port,
    hostname,
    ...(port === 443 ? { protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'site' }] } } : { protocol: 'HTTP' }),
  }))
  const match = {
    path: random.chance(0.5)
      ? { type: 'RegularExpression', value: random.pick(regexes.slice(0, 4)) }
      : { type: random.pick(['Exact', 'PathPrefix']), value: random.pick(literals) },
    ...random.pick([
      {},
      { method: 'POST' },
      { queryParams: [{ name: 'id', type: 'RegularExpression', value: '[0-9]+' }] },
    ]),
  }
  const rules = [{ matches: [match], backendRefs: [{ name, port: 80 }] }]
  // Another route may close the first port.
  const closed = { parentRefs: [{ name, port: ports[0] }], hostnames: [hostname], rules: [{ matches: [match] }] }
  return [
    { ...gateway, spec: { gatewayClassName: random.pick(['kubewire', 'other']), listeners } },
    { ...route, spec: { parentRefs: [{ name }], hostnames: [hostname], rules } },
    ...(random.chance(0.4) ? [{ ...route, metadata: { ...route.metadata, name: `a-${name}` }, spec: closed }] : []),
  ]
}

const backendOf = (random, name) => ({ name, port: random.pick([80, 80, 81]) })

/** A route that splits its traffic with the Service `NAME-b`. Either backend may be broken. */
function seededSplit(random, name) {
  const [gateway, route] = routeWith(name, {})
  const backendRefs = random
    .pick([
      [name, `${name}-b`],
      [`${name}-b`, name],
      [name, name],
    ])
    .map((backend) => ({ ...backendOf(random, backend), weight: random.pick([0, 1, 50, 9999]) }))
  const spec = { parentRefs: [{ name }], rules: [{ backendRefs }] }
  const gatewayClassName = random.pick(['kubewire', 'other'])
  if (random.chance(0.7))
    return [
      { ...gateway, spec: { ...gateway.spec, gatewayClassName } },
      { ...route, spec },
    ]
  const listeners = [{ name: 'tcp', protocol: 'TCP', port: 5430 + Number(name.at(-1)) }]
  return [
    { ...gateway, spec: { gatewayClassName, listeners } },
    { ...route, kind: 'TCPRoute', spec },
  ]
}

/** Two Ingresses for one host: a canary, or overlapping regular expressions. The second leads to `NAME-b`. */
function seededPair(random, name) {
  const ingressFor = (backend, path, keys) => {
    const { port: number } = backendOf(random, backend)
    const paths = [
      { path, pathType: 'ImplementationSpecific', backend: { service: { name: backend, port: { number } } } },
    ]
    const ingress = ingressWith(backend, keys)
    return { ...ingress, spec: { ...ingress.spec, rules: [{ host: `${name}.test`, http: { paths } }] } }
  }
  if (random.chance(0.5)) {
    const choice = random.pick([{ 'canary-weight': '25' }, { 'canary-weight': '100' }, { 'canary-by-header': 'next' }])
    return [ingressFor(name, '/', {}), ingressFor(`${name}-b`, '/', { canary: 'true', ...choice })]
  }
  const denial = random.pick([{}, {}, { 'denylist-source-range': '0.0.0.0/0' }])
  return [
    ingressFor(name, random.pick(['/(en|de)/shop', '/[a-z]+/shop']), { 'use-regex': 'true' }),
    ingressFor(`${name}-b`, random.pick(['/en/shop(/|$)(.*)', '/(en|fr)/shop.*', '/e.*']), {
      'use-regex': 'true',
      ...denial,
    }),
  ]
}

const closing = (name) =>
  object('networking.k8s.io/v1 NetworkPolicy', 'shop', name, { spec: { podSelector: { matchLabels: { app: name } } } })

/** A second Service of the same Pods. */
function seededService(random, name) {
  const spec = random.pick([
    { type: 'NodePort' },
    { type: 'LoadBalancer' },
    { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false },
    { externalIPs: [`203.0.113.${name.at(-1)}`] },
  ])
  const annotations = random.pick([{}, { 'networking.gke.io/load-balancer-type': 'Internal' }])
  const ports = [{ port: 81, targetPort: 8080 }]
  return [
    object(
      'v1 Service',
      'shop',
      `${name}-direct`,
      { spec: { ...spec, selector: { app: name }, ports } },
      { annotations },
    ),
  ]
}

it('the map has an open entry for each Service and its Pods that the internet reaches', async () => {
  let reachedCount = 0
  await forSeeds(
    async (random) => {
      const names = ['site-1', 'site-2', 'site-3', 'site-4']
      const ports = [80, 443, 8081, 8082].map((port) => ({ name: `port-${port}`, port }))
      const front = controller('ingress-ts', { args: ['--enable-gateway-api'], settings: {}, service: { ports } })
      const files = [
        ingressClass('nginx'),
        passwords,
        ...(random.chance(0.7) ? front : []),
        ...names.flatMap((name) => [
          ...[name, `${name}-b`].flatMap((one) => [
            ...application(one),
            ...(random.chance(0.15) ? [closing(one)] : []),
          ]),
          ...random.pick([seededIngress, seededRoute, seededService, seededSplit, seededPair])(random, name),
        ]),
      ]
      const input = readManifests(files.map((one) => `---\n${JSON.stringify(one)}\n`).join(''))
      const flags = { 'cluster-cidr': [], 'masquerade-all': false }
      const engine = createEngine({ objects: input.objects, others: [], problems: [], flags, isCluster: false })
      const expectOpenEntry = async (to, serviceNames) => {
        const { verdict, summary } = explainAnyPath(input, { to })
        if (verdict !== 'reaches' && verdict !== 'partly') return
        reachedCount++
        const services = engine.summary.services.filter(({ ref }) => serviceNames.includes(ref.name))
        const surveys = await Promise.all(services.map((service) => engine.surveyService(service)))
        const symbols = surveys.flatMap(({ marks }) => marks.map((mark) => verdictSymbols[mark.verdict]))
        expect(
          symbols.filter((symbol) => symbol !== '✕'),
          summary,
        ).not.toEqual([])
      }
      for (const name of names.flatMap((one) => [one, `${one}-b`])) {
        await expectOpenEntry(`deploy/shop/${name}`, [name, `${name}-direct`])
        // Isolation of a Service also counts the other Services of its Pods.
        if (!files.some(({ metadata }) => metadata.name === `${name}-direct`))
          await expectOpenEntry(`svc/shop/${name}`, [name])
      }
    },
    process.env.KUBEWIRE_THOROUGH ? 25 : 5,
  )
  expect(reachedCount).toBeGreaterThan(3)
})
