// The matrix of connections is a shortcut, so it is compared with `explain`.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { deployment, endpointSlice, peer, pod, policy, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { peerOf, printPeer } from '../clients/peers.ts'
import { followConnection } from '../diagnosis.ts'
import { createExplainContext } from '../explain-context.ts'
import { verdictOf } from '../hop.ts'
import { buildCallees, dnsAndInternetCallees, evaluatePolicyAccess, indexClientPods } from './connections.ts'

const name = fc.constantFrom('a', 'b', '')
const peers = fc.array(
  fc.oneof(name.map(peer), fc.constant({ namespaceSelector: {} }), fc.constant({ ipBlock: { cidr: '10.1.0.0/16' } })),
  { maxLength: 2 },
)
const ports = fc.subarray([{ port: 80 }, { port: 8080 }, { port: 'http' }])
const spec = fc.record({
  podSelector: fc.constantFrom({}, { matchLabels: { app: 'a' } }, { matchLabels: { track: 'new' } }),
  policyTypes: fc.subarray(['Ingress', 'Egress']),
  ingress: fc.array(fc.record({ from: peers, ports }), { maxLength: 2 }),
  egress: fc.array(fc.record({ to: peers, ports }), { maxLength: 2 }),
})
const workloads = [
  deployment('a'),
  deployment('b'),
  deployment('next', { labels: { app: 'b', track: 'new' } }),
  deployment('far/a'),
]
const verdicts = { allowed: 'reaches', denied: 'fails', 'partly allowed': 'partly', 'not known': 'unknown' }

it('says for each client and Service what explain says', async () => {
  const property = fc.property(fc.array(spec, { maxLength: 3 }), async (specs) => {
    const input = toInput([
      ...workloads,
      service('a'),
      service('b'),
      ...specs.map((one, at) => policy(`p${at}`, '', one)),
    ])
    const scene = createExplainContext(input, {})
    for (const client of indexClientPods(scene).values())
      for (const to of ['a', 'b']) {
        const access = evaluatePolicyAccess(
          scene,
          peerOf(client),
          buildCallees(scene).get(`Service default/${to} TCP 80`),
        )
        const hops = await followConnection(scene, {
          from: `deploy/${client.namespace}/${client.ref.name}`,
          to: `svc/default/${to}:80`,
        })
        expect(verdicts[access], `${client.namespace}/${client.name} → ${to}`).toBe(verdictOf(hops))
      }
  })
  await fc.assert(property, { numRuns: 15 })
})

const sceneWith = (...objects) => createExplainContext(toInput([deployment('client'), ...objects]), {})
const toPort = (targetPort) => service('web', { ports: [{ port: 80, targetPort }] })
const idle = (ports) => deployment('web', { spec: { replicas: 0 }, container: { ports } })
const namedPorts = [
  { name: 'admin', containerPort: 9000 },
  { name: 'http', containerPort: 8080 },
]

it.each([
  [
    'a workload, once for its replicas',
    [deployment('web', { spec: { replicas: 2 } })],
    ['Deployment default/web:8080'],
  ],
  [
    'each workload',
    [deployment('web'), deployment('new', { labels: { app: 'web' } })],
    ['Deployment default/new:8080', 'Deployment default/web:8080'],
  ],
  [
    'one Pod for each set of labels',
    [pod('web-1', '10.1.0.1'), pod('web-2', '10.1.0.2'), pod('web-3', '10.1.0.3', { labels: { app: 'web', a: 'b' } })],
    ['Pod default/web-2:8080', 'Pod default/web-3:8080'],
  ],
  ['only the ready Pods', [pod('web-1', '10.1.0.1'), idle()], ['Pod default/web-1:8080']],
  ['a workload without Pods', [idle()], ['Deployment default/web:8080']],
  ['its named port', [idle(namedPorts), toPort('http')], ['Deployment default/web:8080']],
  ['nothing, if it lacks that name', [idle(namedPorts), toPort('web')], undefined],
  ['the Pod that an operator would make', [], ['Service default/web:8080']],
  ['with a named port', [toPort('http')], ['Service default/web:80']],
  [
    'no address outside the cluster',
    [service('web', { selector: undefined }), endpointSlice('web', ['203.0.113.7'])],
    undefined,
  ],
  ['nothing, for an ExternalName', [deployment('web'), service('web', { type: 'ExternalName' })], undefined],
])('a Service leads to %s', (_, objects, wanted) => {
  const callee = buildCallees(sceneWith(service('web'), ...objects)).get('Service default/web TCP 80')
  expect(callee?.endpoints.map((end) => `${printPeer(end.peer)}:${end.port}`)).toEqual(wanted)
})

it.each([
  ['ClusterIP', false],
  ['NodePort', true],
  ['LoadBalancer', true],
])('a Service of type %s is exposed: %s', (type, isExposed) => {
  expect(buildCallees(sceneWith(service('web', { type }))).get('Service default/web TCP 80')).toMatchObject({
    isExposed,
  })
})

const out = (...egress) => policy('out', 'client', { policyTypes: ['Egress'], egress })
const canary = { podSelector: { matchLabels: { track: 'new' } } }

it.each([
  ['no policy', [], 'allowed, allowed, allowed'],
  ['no egress', [out()], 'denied, denied, denied'],
  [
    'egress to DNS',
    [out({ to: [{ namespaceSelector: {} }], ports: [{ port: 53, protocol: 'UDP' }] })],
    'denied, allowed, denied',
  ],
  [
    'egress to the internet',
    [out({ to: [{ ipBlock: { cidr: '0.0.0.0/0' } }], ports: [{ port: 443 }] })],
    'denied, denied, allowed',
  ],
  [
    'no ingress, also for DNS Pods that are not in the input',
    [policy('deny', ''), policy('kube-system/deny', '')],
    'denied, allowed, allowed',
  ],
  ['no ingress for one workload', [policy('deny', '', canary)], 'partly allowed, allowed, allowed'],
  [
    'a doubt about one workload',
    [policy('p', '', { ...canary, ingress: [{ form: [] }] })],
    'not known, allowed, allowed',
  ],
])('with %s, a Service, DNS and the internet are %j', (_, policies, wanted) => {
  const scene = sceneWith(
    service('web'),
    deployment('web'),
    deployment('new', { labels: { app: 'web', track: 'new' } }),
    ...policies,
  )
  const client = peerOf(indexClientPods(scene).get('Deployment default/client'))
  expect(
    [...buildCallees(scene).values()].map((callee) => evaluatePolicyAccess(scene, client, callee)).join(', '),
  ).toBe(wanted)
})

it('names DNS and the internet as snapshots have them', () => {
  expect([...dnsAndInternetCallees.values()].map((one) => `${one.destinationName} ${one.protocolAndPort}`)).toEqual([
    'cluster DNS UDP 53',
    'the internet TCP 443',
  ])
})
