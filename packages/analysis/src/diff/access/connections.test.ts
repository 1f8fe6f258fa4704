import { describe, expect, it } from 'vitest'
import { summarizeChanges } from '../../fixtures/changes.ts'
import { app, deployment, endpointSlice, object, peer, policy, service } from '../../fixtures/objects.ts'
import { clusterInput, toInput } from '../../input/to-input.ts'
import { lostEndpointEntries } from './broken-connections.ts'
import { servicePolicyEntries } from './connections.ts'
import { changesInSection } from './entry.ts'
import { workloadPolicyEntries } from './workload-policies.ts'

function connectionChanges(before, after, budget) {
  const { entries, notCompared } = servicePolicyEntries([before, after], budget)
  const all = [...lostEndpointEntries([before, after]), ...entries]
  return {
    ...Object.fromEntries(['cut', 'opened', 'doubtful'].map((section) => [section, changesInSection(all, section)])),
    lostIsolation: changesInSection(workloadPolicyEntries([before, after]), 'lostProtections'),
    notCompared,
  }
}

const base = [...app('web'), deployment('client')]
const compare = (before, after) => connectionChanges(toInput([...base, ...before]), toInput([...base, ...after]))
const lines = ({ cut, opened, doubtful }) => [
  ...summarizeChanges(doubtful).map((line) => `doubtful: ${line}`),
  ...summarizeChanges(cut).map((line) => `cut: ${line}`),
  ...summarizeChanges(opened).map((line) => `opened: ${line}`),
]

const admitting = (from, more = {}) => policy('p', 'web', { ingress: [{ from, ...more }] })
const only = (name, more) => admitting([peer(name)], more)
const out = (...egress) => policy('out', 'client', { policyTypes: ['Egress'], egress })
const web = 'Service web | TCP 80 from'
const cutsClient = [`cut: ${web} Deployment client | allowed → denied`]

describe('a policy', () => {
  const byName = only('client', { ports: [{ port: 'http' }] })
  const byTeam = admitting([{ namespaceSelector: { matchLabels: { team: 'a' } }, ...peer('client') }])
  const namespace = (team) => object('v1 Namespace', 'default', undefined, { labels: { team } })
  const second = deployment('second', { labels: { app: 'web', track: 'new' } })
  const ofSecond = policy('new', '', { podSelector: { matchLabels: { track: 'new' } } })
  const balancer = service('web', { type: 'LoadBalancer' })
  const cilium = object('cilium.io/v2 CiliumNetworkPolicy', 'c', { endpointSelector: {}, ingress: [{}] })

  it.each([
    ['that stays', [only('client')], [only('client')], []],
    [
      'that now admits a client',
      [only('other')],
      [only('client')],
      [`opened: ${web} Deployment client | denied → allowed`],
    ],
    [
      'that now names the port of the Service',
      [only('client')],
      [only('client', { ports: [{ port: 80 }] })],
      cutsClient,
    ],
    [
      'whose client loses its label',
      [only('client')],
      [only('client'), deployment('client', { labels: { app: 'x' } })],
      cutsClient,
    ],
    [
      'whose port loses its name',
      [byName],
      [byName, deployment('web', { container: { ports: [{ containerPort: 8080 }] } })],
      cutsClient,
    ],
    [
      'whose Service gets another targetPort',
      [only('client', { ports: [{ port: 8080 }] })],
      [only('client', { ports: [{ port: 8080 }] }), service('web', { ports: [{ port: 80, targetPort: 9090 }] })],
      cutsClient,
    ],
    ['whose namespace loses its label', [byTeam, namespace('a')], [byTeam, namespace('b')], cutsClient],
    [
      'whose client moves to the host network',
      [only('client')],
      [only('client'), deployment('client', { pod: { hostNetwork: true } })],
      [`doubtful: ${web} Deployment client | allowed → not known`],
    ],
    [
      'that is new, and shuts out other namespaces',
      [],
      [only('client')],
      [`cut: ${web} Pods of other namespaces | allowed → denied`],
    ],
    ['that is deleted', [only('client')], [], [`opened: ${web} Pods of other namespaces | denied → allowed`]],
    [
      'that shuts a load balancer',
      [balancer],
      [balancer, only('client')],
      [`cut: ${web} clients outside the cluster | allowed → denied`],
    ],
    [
      'that admits some namespaces, which may not exist',
      [only('client')],
      [admitting([peer('client'), { namespaceSelector: { matchLabels: { a: 'b' } } }])],
      [],
    ],
    [
      'for one of two workloads',
      [second, only('client')],
      [second, policy('p', '', { podSelector: { matchLabels: { track: 'new' } } })],
      expect.arrayContaining([`cut: ${web} Deployment client | allowed → partly allowed`]),
    ],
    [
      'for the second of two workloads too',
      [second, ofSecond],
      [second, policy('p', 'web')],
      [expect.stringMatching(/^cut: .*Deployment web, Deployment client.* partly allowed → denied/)],
    ],
    [
      "for an operator's Pods",
      [service('db')],
      [service('db'), policy('p', 'db')],
      ['cut: Service db | TCP 80 from Deployment web, Deployment client, Pods of other namespaces | allowed → denied'],
    ],
    ['for Pods that were only assumed before', [service('db')], [...app('db'), policy('p', 'db')], []],
    ['beside a new Service', [only('client')], [only('client'), ...app('db')], []],
    ['that admits a new client', [only('new')], [only('new'), deployment('new')], []],
    [
      'that now admits every namespace',
      [only('client')],
      [admitting([{ namespaceSelector: {} }])],
      [`opened: ${web} Pods of other namespaces | denied → allowed`],
    ],
    [
      'that another API may overrule',
      [only('other')],
      [only('third'), cilium],
      [`opened: ${web} Deployment client | denied → not known`],
    ],
    [
      'that narrows egress',
      [out({})],
      [out({ to: [peer('web')] })],
      [
        'cut: cluster DNS | UDP 53 from Deployment client | allowed → denied',
        'cut: the internet | TCP 443 from Deployment client | allowed → denied',
      ],
    ],
  ])('%s', (_, before, after, wanted) => {
    const result = compare(before, after)
    expect(lines(result)).toEqual(wanted)
    expect(result.notCompared).toEqual([])
  })

  it.each([
    [4, 'Deployment client, Deployment c0, Deployment c1, Deployment c2, Deployment c3'],
    [6, 'Deployment client, Deployment c0, Deployment c1, Deployment c2, Deployment c3 and 2 more'],
  ])('that cuts %i more clients names five', (length, names) => {
    const clients = Array.from({ length }, (_, at) => deployment(`c${at}`))
    expect(lines(compare([...clients, admitting([{ podSelector: {} }])], [...clients, only('other')]))).toEqual([
      `cut: ${web} ${names} | allowed → denied`,
    ])
  })
})

describe('isolation', () => {
  it.each([
    [
      [only('a'), policy('q', 'web')],
      [],
      ['Deployment web | ingress | restricted by NetworkPolicy p, q → not restricted'],
    ],
    [[out()], [], ['Deployment client | egress | restricted by NetworkPolicy out → not restricted']],
    [[only('a'), policy('q', 'web')], [only('a')], []],
    [[], [only('a')], []],
    [[deployment('db'), policy('q', 'db')], [], []],
  ])('is lost when the last policy of a workload that stays is gone (%#)', (before, after, wanted) => {
    expect(summarizeChanges(compare(before, after).lostIsolation)).toEqual(wanted)
  })
})

describe('a Service port', () => {
  const ports = [
    { name: 'a', port: 80 },
    { name: 'b', port: 53, protocol: 'UDP' },
  ]
  const db = (endpoint, names = ports, spec = {}) => [
    service('db', { ports, ...spec }),
    endpointSlice('db', [{ addresses: ['10.0.0.1'], ...endpoint }], { ports: names }),
  ]
  const unready = db({ conditions: { ready: false } })

  it.each([
    ['that stays', db(), db(), []],
    ['that is deleted', db(), db({}, ports, { ports: [ports[0]] }), ['UDP 53']],
    ['that its endpoints no longer have', db(), db({}, [ports[1]]), ['TCP 80']],
    ['whose endpoints are no longer ready', db(), unready, ['TCP 80', 'UDP 53']],
    ['that had no ready endpoint', unready, [], []],
    ['that becomes an ExternalName', db(), [service('db', { type: 'ExternalName', externalName: 'a.test' })], []],
  ])('%s', (_, before, after, questions) => {
    expect(connectionChanges(clusterInput(before), clusterInput(after)).cut).toMatchObject(
      questions.map((question) => ({
        subject: 'Service default/db',
        question,
        before: expect.stringContaining('ready'),
        after: expect.stringContaining('no endpoint'),
      })),
    )
  })

  it('is cut with its Service', () => {
    expect(compare(app('db'), []).cut).toMatchObject([{ question: 'TCP 80', after: expect.stringContaining('gone') }])
  })
})

describe('with too many pairs', () => {
  const names = (namespace, length) => Array.from({ length }, (_, at) => `${namespace}/w${at}`)
  const selector = {
    matchExpressions: [{ key: 'app', operator: 'In', values: names('', 12).map((one) => one.slice(1)) }],
  }
  // This policy selects no Pod, but tells the workloads apart.
  const distinguishing = policy('elsewhere/p', '', { podSelector: selector })
  const objects = [...[...names('far', 12), ...names('near', 12)].flatMap(app), distinguishing]
  const isolating = (direction) => [policy('near/p', 'w0', { policyTypes: [direction] })]
  const sampled = (direction, budget) =>
    connectionChanges(toInput(objects), toInput([...objects, ...isolating(direction)]), budget)

  it('a changed Service is compared with the clients of its own namespace first', () => {
    const { cut, notCompared } = sampled('Ingress', 1)
    expect(cut).toMatchObject([
      { subject: 'Service near/w0', question: expect.stringMatching(/from Deployment near\/w1, .* and 5 more/) },
    ])
    expect(notCompared).toEqual([expect.stringContaining(' 10 nearest')])
  })

  it('a changed client is compared with the Services of its own namespace first, and with DNS and the internet', () => {
    const { cut, notCompared } = sampled('Egress', 1)
    expect(cut.map(({ subject }) => subject.replace(/\d+$/, ''))).toEqual([
      ...Array(9).fill('Service near/w'),
      'cluster DNS',
      'the internet',
    ])
    expect(notCompared).toHaveLength(1)
  })

  it.each([
    ['Ingress', 23, 1],
    ['Ingress', 24, 0],
    ['Egress', 25, 1],
    ['Egress', 26, 0],
  ])('a change of %s under a budget of %i has %i notes', (direction, budget, count) => {
    expect(sampled(direction, budget).notCompared).toHaveLength(count)
  })

  it('the changed workloads share the budget', () => {
    const after = [...objects, policy('near/p', 'w0', { policyTypes: ['Ingress', 'Egress'] })]
    expect(connectionChanges(toInput(objects), toInput(after), 30).notCompared).toEqual([
      expect.stringContaining(' 15 nearest'),
    ])
  })

  it('nothing is left out if nothing has changed', () => {
    const input = toInput([...objects, ...isolating('Ingress')])
    expect(connectionChanges(input, input, 1).notCompared).toEqual([])
  })
})
