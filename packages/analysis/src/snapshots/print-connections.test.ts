// `printConnections` skips most pairs of client and destination, so it is compared with a loop over all of them.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { peerOf } from '../engine/clients/peers.ts'
import { createExplainContext } from '../engine/explain-context.ts'
import { createClientSelector } from '../engine/policy/client-index.ts'
import { buildCallees, evaluatePolicyAccess, indexClientPods } from '../engine/policy/connections.ts'
import { app, deployment, node, object, peer, pod, policy, service } from '../fixtures/objects.ts'
import { toInput } from '../input/to-input.ts'
import { printConnections } from './print-connections.ts'

function printEveryPair(input, options) {
  const context = createExplainContext(input, options)
  const workloads = [...indexClientPods(context)].sort(([a], [b]) => (a < b ? -1 : 1))
  return [...buildCallees(context).values()]
    .flatMap((callee) => {
      const clients = [
        ...workloads.map(([name, one]) => [name, peerOf(one)]),
        ...(callee.service ? [['Pods of other namespaces', { kind: 'unseen', name: 'other' }]] : []),
        ...(callee.isExposed ? [['clients outside the cluster', { kind: 'address' }]] : []),
      ].map(([name, from]) => [name, evaluatePolicyAccess(context, from, callee)])
      const callers = clients.every(([, access]) => access === 'allowed')
        ? [callee.isExposed ? 'any client, also outside the cluster' : 'any Pod']
        : clients.flatMap(([name, access]) => ({ allowed: name, denied: [] })[access] ?? `${name} (${access})`)
      const lines = (callers.length > 0 ? callers : ['no client']).map((name) => `  from ${name}\n`)
      return [`${callee.destinationName} ${callee.protocolAndPort}\n`, ...lines]
    })
    .join('')
}

const namespace = fc.constantFrom('default', 'far')
const podSelector = fc.constantFrom(
  {},
  { matchLabels: { app: 'a' } },
  { matchLabels: { app: 'b' } },
  { matchLabels: { app: 'b', track: 'new' } },
  { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['a'] }] },
)
const namespaceSelector = fc.constantFrom(
  {},
  { matchLabels: { 'kubernetes.io/metadata.name': 'far' } },
  { matchLabels: { team: 'x' } },
)
const ipBlock = fc.constantFrom({ cidr: '10.1.0.0/16' }, { cidr: '203.0.113.0/24' }, { cidr: '0.0.0.0/0' })
const peers = fc.array(
  fc.oneof(
    fc.record({ podSelector, namespaceSelector }, { requiredKeys: [] }),
    fc.record({ podSelector }),
    fc.record({ ipBlock }),
  ),
  { maxLength: 2 },
)
const ports = fc.subarray([{ port: 80 }, { port: 8080 }, { port: 'http' }], { maxLength: 1 })
const policies = fc.array(
  fc.tuple(
    namespace,
    fc.record({
      podSelector,
      policyTypes: fc.constantFrom(['Ingress'], ['Ingress'], ['Egress'], ['Ingress', 'Egress']),
      ingress: fc.array(fc.record({ from: peers, ports }), { maxLength: 2 }),
      egress: fc.array(fc.record({ to: peers, ports }), { maxLength: 1 }),
    }),
  ),
  { maxLength: 4 },
)
const hook = { annotations: { 'helm.sh/hook': 'pre-install' } }
const template = { metadata: { labels: { app: 'job' } }, spec: { containers: [{ name: 'job' }] } }
const always = [...app('a'), ...app('b'), ...app('far/a')]
const optional = fc.subarray([
  deployment('next', { labels: { app: 'b', track: 'new' } }),
  deployment('agent', { pod: { hostNetwork: true } }),
  pod('db-1', '10.1.0.5', { spec: { nodeName: 'node-1' } }),
  pod('far/odd-1', '192.0.2.10'),
  node('node-1', '192.0.2.10'),
  service('db', { type: 'LoadBalancer' }),
  object('batch/v1 Job', 'job', { template }, hook),
  object('v1 Namespace', 'far', undefined, { labels: { team: 'x' } }),
  object('cilium.io/v2 CiliumNetworkPolicy', 'far/a', { endpointSelector: {}, ingress: [], egress: [] }),
])
const hookPolicies = fc.subarray([
  { ...policy('for-job', 'a', { ingress: [{ from: [peer('job')] }] }), metadata: { name: 'for-job', ...hook } },
  { ...policy('deny', 'b'), metadata: { name: 'deny', ...hook } },
])

const fromOwnNamespace = { podSelector: {}, ingress: [{ from: [{ podSelector: {} }] }] }
const toInternet = { podSelector: {}, egress: [{ to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }] }] }
const examples = [
  [
    [
      ['default', fromOwnNamespace],
      ['far', fromOwnNamespace],
    ],
    [],
    [],
    false,
  ],
  [[['far', { ...toInternet, policyTypes: ['Egress'] }]], [], [], false],
]

it('lists the same clients as evaluating every pair', async () => {
  await fc.assert(
    fc.property(policies, optional, hookPolicies, fc.boolean(), (specs, more, helm, isComplete) => {
      const objects = [...always, ...more, ...specs.map(([where, spec], i) => policy(`${where}/p${i}`, '', spec))]
      const input = { ...toInput(objects), ...(helm.length > 0 && { temporaryHooks: { helm, argo: [] } }) }
      expect(printConnections(input, { isComplete })).toBe(printEveryPair(input, { isComplete }))
    }),
    { numRuns: 300, examples },
  )
})

it('evaluates only the admitted client of an isolated Service, and none of an open one', () => {
  const objects = [...always, policy('a', 'a', { ingress: [{ from: [peer('b')] }] })]
  const context = createExplainContext(toInput(objects), {})
  const select = createClientSelector(context, [...indexClientPods(context).values()])
  const [a, b] = [...buildCallees(context).values()].map(select)
  expect([[...a.toEvaluate].map(({ ref }) => ref.name), a.others]).toEqual([['b'], 'denied'])
  expect([b.toEvaluate.size, b.others]).toEqual([0, 'allowed'])
})
