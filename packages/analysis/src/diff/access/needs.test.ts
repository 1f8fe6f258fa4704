import { expect, it } from 'vitest'
import { diff } from '../diff-all.ts'

const apiVersions = {
  Deployment: 'apps/v1',
  Service: 'v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  Ingress: 'networking.k8s.io/v1',
  Certificate: 'cert-manager.io/v1',
  ExternalSecret: 'external-secrets.io/v1',
  SealedSecret: 'bitnami.com/v1alpha1',
  CiliumNetworkPolicy: 'cilium.io/v2',
}
function object(kind, key, spec, metadata = {}) {
  const [namespace, name] = key.split('/')
  const apiVersion = apiVersions[kind] ?? 'gateway.networking.k8s.io/v1'
  return { apiVersion, kind, metadata: { namespace, name, ...metadata }, spec }
}
const workload = (key, labels, container = {}) =>
  object('Deployment', key, {
    selector: { matchLabels: { app: labels.app } },
    template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'a', ...container }] } },
  })
const web = (container) => workload('shop/web', { app: 'web' }, container)
const declared = (containerPort) => web({ ports: [{ name: 'http', containerPort }] })
const service = (targetPort = 8080, selector = { app: 'web' }) =>
  object('Service', 'shop/web', { selector, ports: [{ name: 'http', port: 80, targetPort }] })
const parent = (fields = { sectionName: 'https' }) => ({ name: 'public', namespace: 'edge', ...fields })
const route = ({ parents = [parent()], port = 80, name = 'web', host = 'web.example.org' } = {}) =>
  object('HTTPRoute', `shop/${name}`, {
    parentRefs: parents,
    hostnames: [host],
    rules: [{ backendRefs: [{ name: 'web', port }] }],
  })
const redirect = (name) =>
  object('HTTPRoute', `shop/${name}`, {
    parentRefs: [parent({ sectionName: 'http' })],
    hostnames: ['web.example.org'],
    rules: [{ filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https' } }] }],
  })
const ingress = (port) =>
  object('Ingress', 'shop/web', {
    rules: [
      {
        host: 'web.example.org',
        http: { paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port } } }] },
      },
    ],
  })
function gateway({ secret = 'a', namespaces = { from: 'All' }, annotations = {} } = {}) {
  const tls = { certificateRefs: [secret].flat().map((name) => ({ name })) }
  const listeners = [{ name: 'https', port: 443, protocol: 'HTTPS', allowedRoutes: { namespaces }, tls }]
  return object('Gateway', 'edge/public', { gatewayClassName: 'eg', listeners }, { annotations })
}
const selecting = (tier) => gateway({ namespaces: { from: 'Selector', selector: { matchLabels: { tier } } } })
const open = { name: 'https', port: 443, protocol: 'HTTP', allowedRoutes: { namespaces: { from: 'All' } } }
const byTier = (fields = {}, tier = 'a') => ({
  ...open,
  allowedRoutes: { namespaces: { from: 'Selector', selector: { matchLabels: { tier } } } },
  ...fields,
})
const listening = (name, ...listeners) => object('Gateway', `edge/${name}`, { gatewayClassName: 'eg', listeners })
const routeTo = (gatewayName, name = 'web') => route({ name, parents: [parent({ name: gatewayName })] })
const hosting = (one, ...names) => ({
  ...one,
  spec: { ...one.spec, hostnames: names.map((name) => `${name}.example.org`) },
})
const inTwoNamespaces = (name) =>
  ['shop', 'blog'].map((namespace) => ({
    ...redirect(name),
    metadata: { namespace, name },
    spec: { ...redirect(name).spec, parentRefs: [parent()] },
  }))
const twoGateways = [listening('public', open), listening('inner', byTier())]
const unusedListener = byTier({ name: 'other', hostname: 'other.example.com' }, 'b')
const certificate = (secretName) => object('Certificate', 'edge/a', { secretName })
const secretWriters = {
  Certificate: certificate,
  ExternalSecret: (name) => object('ExternalSecret', 'edge/a', { target: { name } }),
  SealedSecret: (name) => object('SealedSecret', `edge/${name}`, {}),
}
const issuer = { 'cert-manager.io/cluster-issuer': 'a' }
const app = [declared(8080), service()]

const byTeam = (team) => ({ namespaceSelector: { matchLabels: { team } } })
const byTeams = (...values) => ({ namespaceSelector: { matchExpressions: [{ key: 'team', operator: 'In', values }] } })
const clients = { podSelector: { matchLabels: { client: 'yes' } } }
const byName = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'blog' } }, ...clients }
const admitting = (...from) => object('NetworkPolicy', 'shop/a', { podSelector: {}, ingress: [{ from }] })
const egressTo = (peer) =>
  object('NetworkPolicy', 'blog/a', { podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [peer] }] })
const cilium = object('CiliumNetworkPolicy', 'shop/a', { endpointSelector: {}, ingress: [{ fromEntities: ['host'] }] })
const client = (labels) => workload('blog/posts', { app: 'posts', ...labels })
const [admitted, unlabelled] = [client({ client: 'yes' }), client()]
const block = { ipBlock: { cidr: '10.1.0.0/16' } }

function failingSections(unchanged, before, after) {
  const result = diff([...unchanged, ...[before].flat()], [...unchanged, ...[after].flat()])
  const sections = ['exposed', 'lostProtections', 'cut', 'opened'].filter((name) => result[name].length > 0)
  return [...sections, ...(result.hasUncomparedChanges ? ['notCompared'] : [])]
}

it.each([
  ['another listener of an absent Gateway', app, route(), route({ parents: [parent({ sectionName: 'htps' })] })],
  ['another port of an absent Gateway', app, ...[443, 8443].map((port) => route({ parents: [parent({ port })] }))],
  [
    'another listener beside a redirect',
    [...app, redirect('a')],
    route(),
    route({ parents: [parent({ sectionName: 'htps' })] }),
  ],
  ['every listener of an absent Gateway', app, route(), route({ parents: [parent({})] })],
  ["another port of a route's absent Service", [gateway()], route(), route({ port: 81 })],
  ["a port name of an Ingress's absent Service", [], ingress({ number: 80 }), ingress({ name: 'http' })],
  ['another selector of absent Pods', [], service(), service(8080, { app: 'wbe' })],
  ['another port of absent Pods', [], service(), service(8081)],
  ['a port name of absent Pods', [], service(), service('http')],
  ['another port of Pods that declare none', [web()], service(), service(8081)],
  ['Pods that start to declare only another port', [service()], web(), declared(9090)],
  ['another port that the Pods do not declare', [declared(80)], service(), service(8081)],
  [
    'a variable that leaves the target port',
    [service()],
    ...['8080', '8081'].map((value) => web({ env: [{ name: 'PORT', value }] })),
  ],
  ['a second absent Secret of a listener', [...app, route()], gateway(), gateway({ secret: ['a', 'b'] })],
  [
    'a merged peer that lacks a value',
    [...app, admitted],
    admitting(byTeam('a'), byTeam('b')),
    admitting(byTeams('a')),
  ],
  ['another absent Secret of a listener', [...app, route()], gateway(), gateway({ secret: 'b' })],
  ...Object.entries(secretWriters).map(([kind, writer]) => [
    `another Secret in the listener's ${kind}`,
    [...app, route(), gateway()],
    ...['a', 'b'].map(writer),
  ]),
  ['another label of an absent Namespace in a listener', [...app, route()], selecting('a'), selecting('b')],
  ['a route that moves to a Gateway with a selector', [...app, ...twoGateways], routeTo('public'), routeTo('inner')],
  ['a route that leaves a Gateway with a selector', [...app, ...twoGateways], routeTo('inner'), routeTo('public')],
  ['a renamed route that moves to a selector', [...app, ...twoGateways], routeTo('public'), routeTo('inner', 'site')],
  [
    'a route that keeps only the listener with a selector',
    [...app, listening('public', open, byTier({ name: 'inner', hostname: '*.example.org' }))],
    routeTo('public'),
    route({ parents: [parent({ sectionName: 'inner' })] }),
  ],
  [
    'a host that moves to a route behind a selector',
    [...app, ...twoGateways],
    [hosting(routeTo('public'), 'a', 'b'), hosting(routeTo('inner', 'site'), 'c')],
    [hosting(routeTo('public'), 'a'), hosting(routeTo('inner', 'site'), 'b', 'c')],
  ],
  ['a new selector of a listener', [...app, route()], gateway(), selecting('a')],
  ...[
    ['an undecided egress', [admitting(byName, byTeam('monitoring')), egressTo(byTeam('shop'))]],
    ['an egress ipBlock', [admitting(byName, byTeam('monitoring')), egressTo(block)]],
    ['another label of its Namespace', [admitting(byTeam('monitoring'), { ...byTeam('blog'), ...clients })]],
    ['a Cilium policy', [admitting(byName), cilium]],
  ].map(([title, policies]) => [
    `a client that loses its label beside ${title}`,
    [...app, ...policies],
    admitted,
    unlabelled,
  ]),
])('asks for a review of %s', (_, unchanged, before, after) => {
  expect(failingSections(unchanged, before, after)).toContain('notCompared')
})

it('reports a client that gains its label beside an undecided egress as opened', () => {
  const policies = [admitting(byName, byTeam('monitoring')), egressTo(byTeam('shop'))]
  expect(failingSections([...app, ...policies], unlabelled, admitted)).toEqual(['opened'])
})

it('compares the hosts of a route whose Namespace a listener may select', () => {
  const moved = route({ host: 'other.example.org' })
  expect(failingSections([...app, selecting('a')], route(), moved)).toEqual(['exposed', 'cut'])
})

it('says what the connection now needs', () => {
  const { changes } = diff([...app, route()], [...app, route({ parents: [parent({ sectionName: 'htps' })] })])
  expect(changes[0].after).toContain('needs Gateway edge/public with the listener htps')
})

it.each([
  ['a port that moves at both ends', [], app, [declared(8081), service(8081)]],
  [
    'a port that moves in an argument too',
    [],
    ...[8080, 8081].map((port) => [web({ args: [`--port=${port}`] }), service(port)]),
  ],
  ['a target port that becomes its name', [declared(8080)], service(), service('http')],
  ["a backend's port that becomes its name", app, ingress({ number: 80 }), ingress({ name: 'http' })],
  ['a new image of Pods that declare no port', [service()], web(), web({ image: 'b' })],
  ['Pods that start to declare the target port', [service()], web(), declared(8080)],
  ['Pods that stop declaring only another port', [service()], declared(9090), web()],
  ['a workload that joins the files', [service(), route(), gateway()], [], web()],
  ['a reordered selector of absent Pods', [], service(8080, { a: 'a', b: 'b' }), service(8080, { b: 'b', a: 'a' })],
  ...Object.entries(secretWriters).map(([kind, writer]) => [
    `a Secret that is renamed in its ${kind} too`,
    [...app, route()],
    ...['a', 'b'].map((secret) => [gateway({ secret }), writer(secret)]),
  ]),
  [
    'another Secret that cert-manager issues for the Gateway',
    [...app, route()],
    ...['a', 'b'].map((secret) => gateway({ secret, annotations: issuer })),
  ],
  ['a Certificate that joins the files', [...app, route(), gateway()], [], certificate('a')],
  ['a renamed route of an absent Gateway', app, route(), route({ name: 'site' })],
  ['a renamed route whose Namespace a listener may select', [...app, selecting('a')], route(), route({ name: 'site' })],
  ['an unused Gateway with a selector', [...app, route(), selecting('a')], [], listening('inner', byTier())],
  ...[
    ['a new', [], [unusedListener]],
    ['a removed', [unusedListener], []],
  ].map(([title, ...sides]) => [
    `${title} listener with a selector that no route reaches`,
    [...app, routeTo('public')],
    ...sides.map((others) => listening('public', byTier(), ...others)),
  ]),
  ['a renamed route beside a redirect', [...app, redirect('m')], route(), route({ name: 'a' })],
  ['renamed routes of two Namespaces on one host', [selecting('a')], inTwoNamespaces('a'), inTwoNamespaces('b')],
  [
    'a host that moves between routes behind one selector',
    [...app, ...twoGateways],
    [hosting(routeTo('inner'), 'a', 'b'), hosting(routeTo('inner', 'site'), 'c')],
    [hosting(routeTo('inner'), 'a'), hosting(routeTo('inner', 'site'), 'b', 'c')],
  ],
  ['one absent Secret fewer', [...app, route()], gateway({ secret: ['a', 'b'] }), gateway()],
  ['a Certificate for one of two Secrets', [...app, route(), gateway({ secret: ['a', 'b'] })], [], certificate('a')],
  ['merged peers', [...app, admitted], admitting(byTeam('a'), byTeam('b')), admitting(byTeams('b', 'a'))],
  ['reordered peers', [...app, admitted], admitting(byTeam('a'), block), admitting(block, byTeam('a'))],
  ['an unused label', [...app, admitting(byTeam('a')), egressTo(byTeam('b'))], unlabelled, client({ other: 'a' })],
])('passes %s', (_, unchanged, before, after) => {
  expect(failingSections(unchanged, before, after)).toEqual([])
})
