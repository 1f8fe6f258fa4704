import { describe, expect, it } from 'vitest'
import { ArgumentError } from '../errors.ts'
import { itAnswers } from '../fixtures/it-answers.ts'
import { app, deployment, node, object, pod, withMetadata } from '../fixtures/objects.ts'
import { clusterInput, toInput } from '../input/to-input.ts'
import { printPeer } from './clients/peers.ts'
import { resolveClients } from './clients/resolve-clients.ts'
import { createExplainContext } from './explain-context.ts'
import { parseConnectionTarget } from './read-question.ts'

const longest = `${'a'.repeat(63)}.`.repeat(3) + `${'a'.repeat(61)}.`

it.each([
  [
    'HTTPS://Shop.test/a#bc',
    { host: 'shop.test', port: '443', protocol: 'TCP', request: { path: '/a', method: 'GET' } },
  ],
  ['http://shop.test', { port: '80', isServiceReference: false, hostHeader: undefined }],
  ['http://shop.test:8080', { host: 'shop.test', port: '8080' }],
  ['http://[2001:db8::1]:81/', { host: '2001:db8::1', port: '81' }],
  ['[2001:db8::1]:53/udp', { host: '2001:db8::1', ip: { family: 6 }, port: '53', protocol: 'UDP' }],
  ['db.:65535', { host: 'db.', ip: undefined, port: '65535', protocol: 'TCP', isServiceReference: false }],
  ['1db1:1/tcp', { host: '1db1', port: '1', protocol: 'TCP' }],
  [`${longest}:80`, { host: longest }],
  ['svc/shop/api:http', { host: 'shop/api', port: 'http', protocol: undefined, isServiceReference: true }],
  ['service/api:80', { host: 'api', port: '80' }],
  ['services/api/sctp', { host: 'api', port: '', protocol: 'SCTP', isServiceReference: true }],
])('the destination %s', (to, wanted) => {
  expect(parseConnectionTarget({ to })).toMatchObject(wanted)
})

it.each([
  ...['db', 'db:0', 'db:65536', 'db:80x', '10.0.0:80', 'a..b:80', 'ftp://db:21', 'svc/a/b/c', 'my/svc/a'],
  ...['x[::1]:80', '[::1]x:80', `${'a'.repeat(64)}:80`, `${longest.slice(0, -1)}a.:80`, 'git+http://db', undefined],
])('rejects the destination %s', (to) => {
  expect(() => parseConnectionTarget({ to })).toThrow(ArgumentError)
  expect(() => parseConnectionTarget({ to })).toThrow(/HOST:PORT/)
})

it.each([
  [['Accept: */*', 'HOST:shop.test'], 'shop.test'],
  [['Host:  shop.test '], 'shop.test'],
  [['X-Forwarded-Host: shop.test'], undefined],
])('the headers %j name the host %s', (headers, hostHeader) => {
  expect(parseConnectionTarget({ to: 'db:80', headers })).toMatchObject({ hostHeader })
})

const clientsIn = (input, from, namespace) =>
  resolveClients(createExplainContext(input, {}), { from, namespace }).map((peer) =>
    peer.kind === 'pod' ? `${peer.pod.namespace}/${peer.pod.name}` : printPeer(peer),
  )

describe('a client in files', () => {
  const keys = ['a/twice', 'b/twice', 'a/once', 'a/here', 'here']
  const input = toInput([...keys.map((key) => deployment(key)), node('one', '192.0.2.1')])

  it.each([
    ['deploy/once', undefined, 'a/once-0'],
    ['deploy/here', undefined, 'default/here-0'],
    ['deploy/twice', 'b', 'b/twice-0'],
    ['Deployments/b/twice', 'a', 'b/twice-0'],
    ['deployment/a/twice', undefined, 'a/twice-0'],
    ['pod/a/twice-0', undefined, 'a/twice-0'],
    ['po/once', undefined, 'a/once-0'],
    ['node/one', undefined, '192.0.2.1'],
    ['2001:db8::1', undefined, '2001:db8::1'],
    [undefined, undefined, 'an address outside the cluster'],
  ])('%s with the namespace %s is %s', (from, namespace, wanted) => {
    expect(clientsIn(input, from, namespace)).toEqual([wanted])
  })

  it.each([
    ['deploy/twice', /a, b; write deploy\/NAMESPACE\/twice/],
    ['deploy/a/onse', /^Deployment a\/onse .*deploy\/a\/once/],
    ['sts/once', /^StatefulSet once .*deploy\/a\/once/],
    ['deploy/b/once', /not in the input/],
    ['deploy/kitchen', /there is deploy\/a\/twice, deploy\/b\/twice/],
    ['ds/kitchen', /no DaemonSet/],
    ['constructor/once', /expected --from/],
    ['x/deploy/a/once', /expected --from/],
    ['deploy/once:80', /expected --from/],
    ['once', /expected --from/],
  ])('%s is rejected', (from, message) => {
    expect(() => clientsIn(input, from)).toThrow(message)
  })

  it.each([
    ['sts', 'apps/v1 StatefulSet'],
    ['ds', 'apps/v1 DaemonSet'],
    ['rs', 'apps/v1 ReplicaSet'],
    ['rc', 'v1 ReplicationController'],
    ['cj', 'batch/v1 CronJob'],
    ['job', 'batch/v1 Job'],
    ['rollout', 'argoproj.io/v1alpha1 Rollout'],
    ['deploymentconfig', 'apps.openshift.io/v1 DeploymentConfig'],
    ['clonesets', 'apps.kruise.io/v1alpha1 CloneSet'],
  ])('%s/NAME is a %s', (word, type) => {
    const { spec } = deployment('x')
    const workload = object(type, 'x', word === 'cj' ? { jobTemplate: { spec } } : spec)
    expect(clientsIn(toInput([workload]), `${word}/x`)).toEqual([expect.stringMatching(/^default\/x-/)])
  })
})

describe('the clients of a Deployment on a cluster', () => {
  const live = (spec) => withMetadata(deployment('web', { spec }), { uid: '1' })
  const member = (at, more = {}) => pod(`web-${at}`, `10.1.0.${at}`, more)
  const on = (nodeName) => ({ spec: { nodeName } })
  const owned = (name) => ({
    labels: { 'pod-template-hash': 'abc' },
    metadata: { ownerReferences: [{ kind: 'ReplicaSet', name }] },
  })
  const byExpression = { selector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['web'] }] } }
  const other = pod('other', '10.1.0.99')

  it.each([
    ['the Pods of its selector', [live(), member(1)], [1]],
    ['the Pods of its expressions', [live(byExpression), member(1)], [1]],
    [
      'the Pods of its ReplicaSets',
      [member(1, owned('web-abc')), member(2, { ...owned('web-2-abc'), ...on('b') })],
      [1],
    ],
    ['one Pod for each node', [live(), member(1, on('a')), member(2, on('a')), member(3, on('b'))], [2, 3]],
    ['the ready Pods', [live(), member(1, { isReady: false, ...on('a') }), member(2, on('b'))], [2]],
    ['without those, the running Pods', [live(), member(1, { isReady: false })], [1]],
    ['without those, its template', [live()], ['template']],
    ['not every Pod, if it has no selector', [live({ selector: undefined })], ['template']],
  ])('are %s', (_, objects, wanted) => {
    expect(clientsIn(clusterInput([other, ...objects]), 'deploy/web')).toEqual(wanted.map((at) => `default/web-${at}`))
  })

  it('are at most 20, and a note says so', () => {
    const members = Array.from({ length: 21 }, (_, at) => member(at + 1, on(`node-${at}`)))
    const notesFor = (pods) => {
      const context = createExplainContext(clusterInput([live(), ...pods]), {})
      expect(resolveClients(context, { from: 'deploy/web' })).toHaveLength(20)
      return [...context.notes]
    }
    expect([notesFor(members), notesFor(members.slice(1))]).toEqual([[expect.stringMatching(/20 of 21/)], []])
  })

  it('in files, are not the Pods that its selector also matches', () => {
    expect(clientsIn(toInput([deployment('web'), member(1, on('a'))]), 'deploy/web')).toEqual(['default/web-0'])
  })
})

describe('a client that the input lacks', () => {
  const skipped = (...reasons) => reasons.map((reason) => ({ name: 'x', reason }))

  itAnswers(app('web'), { from: 'deploy/wev', to: 'svc/web:80' }, [
    [
      'may be in a release that is not rendered',
      [],
      { skipped: skipped('not-manifest', 'release') },
      'unknown at client: Deployment wev',
      { says: /deploy\/default\/web/ },
    ],
    [
      'may be hidden by RBAC',
      [],
      { hiddenKinds: ['Pod'], namespace: 'shop' },
      'unknown at client: Deployment shop/wev',
    ],
  ])

  it.each([
    ['beside files that are no manifests', { ...toInput([]), skipped: skipped('not-manifest') }, {}],
    ['in complete files', { ...toInput([]), skipped: skipped('release') }, { isComplete: true }],
    ['in a namespace whose Pods were read', { ...clusterInput([]), partial: { Pod: ['default'] } }, {}],
  ])('is a mistake %s', (_, input, options) => {
    expect(() => resolveClients(createExplainContext(input, options), { from: 'deploy/web' })).toThrow(ArgumentError)
  })
})
