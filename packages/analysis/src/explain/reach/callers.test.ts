import { expect, it } from 'vitest'
import { toInput } from '../../input/to-input.ts'
import { app, deployment, object, peer, policy, service, textOf } from '../../testing/objects.ts'
import { callersOfServices } from './callers.ts'

const workloads = [...app('shop/api'), ...['shop/web', 'shop/job', 'ops/a', 'ops/b'].map((key) => deployment(key))]
const from = (...peers) => policy('shop/api', 'api', { ingress: [{ from: peers }] })
const ops = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ops' } } }
const api = { kind: 'Service', namespace: 'shop', name: 'api' }
const survey = (...more) => callersOfServices(toInput(textOf([...workloads, ...more])))(api)
const brief = ({ called }) =>
  called.map(
    ({ ports, callers }) => `${ports}: ${callers.map(({ name, example }) => `${name} (${example?.name})`).join(', ')}`,
  )

it.each([
  ['no policy', [], ['80/TCP: any Pod (job)']],
  ['a policy without rules', [policy('shop/api', 'api')], ['80/TCP: no Pod (job)']],
  ['one workload', [from(peer('web'))], ['80/TCP: shop/web (web)']],
  ['a namespace and a workload', [from(peer('web'), ops)], ['80/TCP: namespace ops (a), shop/web (web)']],
  [
    'a client that may not call out',
    [policy('shop/job', 'job', { policyTypes: ['Egress'] })],
    ['80/TCP: namespace ops (a), shop/web (web), other Pods (undefined)'],
  ],
  [
    'an endpoint outside the cluster',
    [
      service('shop/api', { selector: undefined }),
      object(
        'v1 Endpoints',
        'shop/api',
        undefined,
        {},
        { subsets: [{ addresses: [{ ip: '203.0.113.7' }], ports: [{ port: 80 }] }] },
      ),
    ],
    ['80/TCP: any Pod (a)'],
  ],
  [
    'ports that differ',
    [
      service('shop/api', { ports: [80, 81, 82].map((port) => ({ name: `p${port}`, port })) }),
      policy('shop/api', 'api', { ingress: [{ ports: [{ port: 81 }] }] }),
    ],
    ['80/TCP,82/TCP: no Pod (job)', '81/TCP: any Pod (job)'],
  ],
])('names the callers with %s', (_, more, expected) => {
  expect(brief(survey(...more))).toEqual(expected)
})

it('names the workloads behind a Service, and none for an ExternalName', () => {
  expect(survey().workloads).toEqual([{ kind: 'Deployment', namespace: 'shop', name: 'api' }])
  const alias = service('shop/api', { type: 'ExternalName', externalName: 'a.example', selector: undefined })
  expect(survey(alias)).toEqual({ workloads: [], called: [] })
})
