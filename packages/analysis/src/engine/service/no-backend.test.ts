import { describe, expect, it } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { deployment, endpointSlice, pod, service, withMetadata } from '../../fixtures/objects.ts'
import { lint } from '../../index.ts'
import { describeUnreadyPod } from './pod-state.ts'

const base = [pod('client', '10.1.0.2'), service('web')]
const question = { from: 'pod/client', to: 'svc/web:80' }
const [fails, unknown] = ['fails at backend:', 'unknown at backend:']
const unready = endpointSlice('web', [{ addresses: ['10.1.0.5'], conditions: { ready: false } }])
const selector = 'Service web spec.selector'

describe('a Pod without labels', () => {
  itAnswers([...base, pod('web', '10.1.0.5', { labels: {} })], { ...question, isCluster: true }, [
    ['cannot be selected', [], {}, `${fails} ${selector}`, { fix: /^label Pod default\/web with app=web$/ }],
  ])
})

describe('a Service without a selector', () => {
  const manual = (spec) => service('web', { selector: undefined, ...spec })
  const named = manual({
    ports: [
      { name: 'a', port: 81 },
      { name: 'web', port: 80 },
    ],
  })
  itAnswers([...base, manual()], question, [
    [
      'may have EndpointSlices in other files',
      [],
      {},
      `${unknown} Service web`,
      { says: /EndpointSlices/, fix: /define the EndpointSlice/ },
    ],
    [
      'has none in complete files',
      [],
      { isComplete: true },
      `${fails} ${selector}`,
      { says: /Service default\/web has no ready endpoint/ },
    ],
    ['has no ready endpoint', [unready], {}, `${fails} ${selector}`],
    [
      'names its port otherwise than its EndpointSlice',
      [named, endpointSlice('web', ['10.1.0.5'])],
      {},
      `${fails} Service web spec.ports[1].name`,
      { says: /named "web"/ },
    ],
    [
      'does not name its port, unlike its EndpointSlice',
      [endpointSlice('web', ['10.1.0.5'], { ports: [{ name: 'http', port: 80 }] })],
      {},
      `${fails} Service web spec.ports[0].name`,
      { says: /named ""/ },
    ],
  ])
})

describe('a named targetPort', () => {
  const declaring = (...ports) =>
    deployment('web', { container: { ports: ports.map((one, at) => ({ containerPort: 8080 + at, ...one })) } })
  const wrong = `${fails} Service web spec.ports[0].targetPort`
  itAnswers([...base, service('web', { ports: [{ port: 80, targetPort: 'web' }] })], question, [
    ['that the Pod has', [declaring({ name: 'web' })], {}, 'reaches web'],
    [
      'where the Pod has one other name',
      [declaring({ name: 'http' }, {})],
      {},
      wrong,
      { says: /Deployment default\/web .*"web"/, fix: /^use its port name http\b/ },
    ],
    ['where it has two', [declaring({ name: 'http' }, { name: 'admin' })], {}, wrong, { fix: /\(http, admin\)/ }],
    [
      'where it has the name for another protocol',
      [declaring({ name: 'web', protocol: 'UDP' })],
      {},
      wrong,
      { fix: /protocol: TCP/ },
    ],
    [
      'of UDP, where it has the name for TCP',
      [declaring({ name: 'web' }), service('web', { ports: [{ port: 80, protocol: 'UDP', targetPort: 'web' }] })],
      {},
      wrong,
    ],
    [
      'that the Pod has, but its EndpointSlice lacks',
      [
        pod('web', '10.1.0.5', { container: { ports: [{ name: 'web', containerPort: 80 }] } }),
        endpointSlice('web', []),
      ],
      {},
      `${fails} Service web`,
    ],
  ])
})

describe('on a cluster, a Service with', () => {
  const live = (spec) => withMetadata(deployment('web', { spec }), { uid: '1' })
  const none = endpointSlice('web', [])
  itAnswers(base, { ...question, isCluster: true }, [
    [
      'a Pod that is not ready',
      [live(), pod('web-1', '10.1.0.5', { isReady: false }), none],
      {},
      `${fails} Pod web-1 status`,
      { says: /\n.*Running/, fix: /kubectl describe pod web-1 -n default/ },
    ],
    [
      'a ready Pod in no EndpointSlice',
      [pod('web-1', '10.1.0.5'), none],
      {},
      `${fails} Service web`,
      { says: /Pod default\/web-1 is ready/ },
    ],
    [
      'a workload without Pods',
      [live(), none],
      {},
      `${fails} Deployment web`,
      { says: /no Pod/, fix: /kubectl describe deployment web -n default/ },
    ],
    ['a workload that is scaled to 0', [live({ replicas: 0 })], {}, `${fails} Deployment web spec.replicas`],
    ['no workload', [], {}, `${fails} ${selector}`, { says: /app=web matches no Pod$/, fix: /deploy the Pods/ }],
    [
      'a role that no Pod has',
      [
        pod('web-1', '10.1.0.5', { labels: { app: 'web', role: 'replica' } }),
        service('web', { selector: { app: 'web', role: 'master' } }),
      ],
      {},
      `${fails} ${selector}`,
      { fix: /run time/ },
    ],
    [
      'its Pods in another namespace',
      [pod('far/web', '10.1.0.5')],
      {},
      `${fails} ${selector}`,
      { fix: /correct the selector/ },
    ],
    [
      'hidden EndpointSlices and a Pod that is not ready',
      [pod('web', '10.1.0.5', { isReady: false })],
      { hiddenKinds: ['EndpointSlice'] },
      `${fails} Pod web status`,
    ],
    [
      'hidden EndpointSlices and a workload',
      [deployment('web')],
      { hiddenKinds: ['EndpointSlice'] },
      `${unknown} Service web`,
      { fix: /list EndpointSlice/ },
    ],
    [
      'hidden Pods and EndpointSlices',
      [],
      { hiddenKinds: ['EndpointSlice', 'Pod'], from: '10.0.0.9' },
      `${unknown} Service web`,
      { fix: /list EndpointSlice objects in namespace default/ },
    ],
    [
      'hidden Pods and no ready endpoint',
      [unready],
      { hiddenKinds: ['Pod'], from: '10.0.0.9' },
      `${fails} ${selector}`,
      { fix: /list Pod objects/ },
    ],
    ['hidden Pods and no EndpointSlice', [], { hiddenKinds: ['Pod'], from: '10.0.0.9' }, `${unknown} ${selector}`],
  ])
})

describe('in files, a Service with', () => {
  itAnswers(base, question, [
    ['no workload', [], {}, `${unknown} ${selector}`, { says: /app=web matches no Pod/, fix: /define the Pod/ }],
    ['no workload and an empty EndpointSlice', [unready], {}, `${unknown} ${selector}`],
    ['no workload, if they are complete', [], { isComplete: true }, `${fails} ${selector}`],
    [
      'a workload whose EndpointSlice has nothing ready',
      [deployment('web'), unready],
      {},
      `${fails} Deployment web`,
      { fix: /kubectl describe deployment web/ },
    ],
  ])
})

describe.each([
  ['another value', 'web', { app: 'shop' }, { app: 'web' }, fails, 'app=shop', /^select app=shop$/],
  ['another key', 'web', { app: 'web' }, { run: 'web' }, fails, 'app=web', /^select app=web$/],
  [
    'a renamed label',
    'web',
    { app: 'x', 'k8s.io/part': 'y' },
    { app: 'x', part: 'y' },
    fails,
    'k8s.io/part=y',
    /^select app=x,k8s.io\/part=y$/,
  ],
  ['a typo', 'other', { app: 'shop' }, { app: 'shap' }, fails, 'app=shop', /^select app=shop$/],
  [
    'one label more',
    'other',
    { app: 'web' },
    { app: 'web', tier: 'front' },
    unknown,
    'no label tier',
    /isComplete: true/,
  ],
  [
    'a role',
    'web',
    { app: 'web', role: 'replica' },
    { app: 'web', role: 'master' },
    unknown,
    'role=replica',
    /^ask a cluster$/,
  ],
  ['another namespace', 'shop/web', { app: 'web' }, { app: 'web' }, unknown, 'another namespace', /isComplete: true/],
])('a selector that misses by %s', (_, key, labels, written, verdict, difference, fix) => {
  const objects = [deployment(key, { labels }), service('web', { selector: written })]
  const says = new RegExp(`${key} (has|matches).* ${difference}|${key} has ${difference}`)
  itAnswers(base, question, [['is explained', objects, {}, `${verdict} ${selector}`, { says, fix }]])

  it('is described alike by lint', () => {
    expect(JSON.stringify(lint(objects, { only: ['service-without-endpoints'] }).findings)).toContain(difference)
  })
})

const container = (name, state, ready = false) => ({ name, state, ready })

it.each([
  [{ metadata: { deletionTimestamp: '2020-01-01T00:00:00Z' } }, /terminating/],
  [{}, /Pending$/],
  [
    { status: { conditions: [{ status: 'True' }, { status: 'False', reason: 'Unschedulable', message: 'no node' }] } },
    /Pending: Unschedulable: no node/,
  ],
  [
    {
      status: {
        containerStatuses: [
          container('a', { running: {} }, true),
          container('b', { waiting: { reason: 'ErrImagePull' } }),
        ],
      },
    },
    /\bb\b.*ErrImagePull/,
  ],
  [
    {
      status: {
        initContainerStatuses: [container('init', { terminated: { reason: 'Error' } })],
        containerStatuses: [container('a', { waiting: { reason: 'PodInitializing' } })],
      },
    },
    /init.*Error/,
  ],
  [{ status: { containerStatuses: [container('a', { running: {} })] } }, /readiness probe/],
])('the Pod %j is described as %s', (pod, wanted) => {
  expect(describeUnreadyPod(pod)).toMatch(wanted)
})

describe('a selector on a role, in complete files', () => {
  const labels = { app: 'web', role: 'replica' }
  itAnswers(
    [...base, service('web', { selector: { app: 'web', role: 'master' } })],
    { ...question, isComplete: true },
    [
      ['fails if it misses a running Pod', [pod('web-1', '10.1.0.5', { labels })], {}, `${fails} ${selector}`],
      ['is not known for a template', [deployment('web', { labels })], {}, `${unknown} ${selector}`],
    ],
  )
})
