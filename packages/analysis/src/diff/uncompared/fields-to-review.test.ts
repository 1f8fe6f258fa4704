// Edits every field of every analysed kind, wherever the object may be. An edit that passes must match an entry.
import { printYaml } from '@kubewire/kube-model/manifest'
import { describe, expect, it } from 'vitest'
import { leavesOfKind, tablePathOf, withField } from '../../fixtures/api-fields.ts'
import { object } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { classifyChangedTemplates } from './changed-templates.ts'
import { harmlessFields, judgedFields, pathsOf } from './field-tables.ts'
import { findUncomparedChanges, findUnjudgedChanges } from './report-lines.ts'

const empty = toInput([])
const differs = (sides) =>
  [findUncomparedChanges, findUnjudgedChanges].some((find) => find(sides).mayAffectAccess.length > 0)
const unread = (print) => (objects) =>
  classifyChangedTemplates(...objects.map((one) => [{ id: 'templates/a.yaml', text: print(one), hasOutput: false }]))
    .mayAffectAccess.length > 0

/** For each place of an object, whether its edit needs review. */
const places = {
  simulated: (objects) => differs(objects.map((one) => ({ ...empty, objects: [one] }))),
  guarded: (objects) => differs(objects.map((one) => ({ ...empty, guardedObjects: [one] }))),
  unread: unread(printYaml),
  'turned off': unread((one) => `{{- if .Values.enabled }}\n${printYaml(one)}{{- end }}\n`),
}

const ofTypes = (apiVersion, kinds) => kinds.split(' ').map((kind) => object(`${apiVersion} ${kind}`, 'web'))
const workloads = [
  ...ofTypes('apps/v1', 'Deployment StatefulSet DaemonSet ReplicaSet'),
  ...ofTypes('batch/v1', 'Job CronJob'),
  ...ofTypes('v1', 'Pod ReplicationController'),
]
const others = [
  ...ofTypes('v1', 'Service Endpoints Namespace Node ConfigMap Secret'),
  ...ofTypes('discovery.k8s.io/v1', 'EndpointSlice'),
  ...ofTypes('networking.k8s.io/v1', 'Ingress IngressClass NetworkPolicy ServiceCIDR'),
  ...ofTypes(
    'gateway.networking.k8s.io/v1',
    'GatewayClass Gateway ListenerSet HTTPRoute GRPCRoute TLSRoute TCPRoute UDPRoute ReferenceGrant BackendTLSPolicy',
  ),
]

function matchesEntry(one, path, place) {
  const row = workloads.includes(one) ? 'workload' : one.kind.replace(/.*Route/, 'route')
  const entries =
    place === 'simulated'
      ? [...harmlessFields, ...judgedFields]
      : harmlessFields.filter((entry) => !entry.needsSimulation)
  return entries
    .filter(({ kinds }) => kinds.includes(row) || kinds.includes('any'))
    .some((entry) => pathsOf(entry).some((listed) => `${path}.`.startsWith(`${listed}.`)))
}

/** Some booleans are true by default, and a replica count matters only if it is zero. */
const valuesOf = ({ keys, sample }) => (keys.at(-1) === 'replicas' ? [0] : sample === true ? [true, false] : [sample])

describe.each(Object.keys(places))('an object that is %s', (place) => {
  it.each([...workloads, ...others].map((one) => [one.kind, one]))('%s passes only with a listed field', (_, one) => {
    const passing = leavesOfKind(one).filter((leaf) => {
      const path = tablePathOf(one, leaf.keys)
      if (/metadata\.(?:labels|annotations)\.\*$/.test(path) || matchesEntry(one, path, place)) return false
      return !valuesOf(leaf).some((value) => places[place]([one, withField(one, leaf.keys, value)]))
    })
    expect(passing.map(({ keys }) => keys.join('.'))).toEqual([])
  })

  it.each([
    ['apps/v1 Deployment', 'spec future'],
    ['apps/v1 Deployment', 'spec template spec future'],
    ['apps/v1 Deployment', 'spec template spec containers 0 future'],
    ['apps/v1 Deployment', 'spec template spec containers 0 ports 0 future'],
    ['argoproj.io/v1alpha1 Rollout', 'spec strategy blueGreen activeService'],
    ['v1 Service', 'spec ports 0 future'],
    ['v1 Service', 'metadata annotation'],
    ['networking.k8s.io/v1 NetworkPolicy', 'spec ingress 0 from 0 future'],
    ['gateway.networking.k8s.io/v1 HTTPRoute', 'spec rules 0 future'],
  ])('%s needs review for the unknown field %s', (type, path) => {
    const keys = path.split(' ').map((key) => (key === '0' ? 0 : key))
    expect(places[place](['a', 'b'].map((value) => withField(object(type, 'web'), keys, value)))).toBe(true)
  })

  it.each(workloads.map((one) => [one.kind, one]))('%s passes with each harmless field', (_, one) => {
    const harmless = leavesOfKind(one).filter(({ keys }) => matchesEntry(one, tablePathOf(one, keys), 'unread'))
    // One field of each type below an entry is enough. Another name or namespace makes it another object.
    const distinct = new Map(harmless.map((leaf) => [tablePathOf(one, leaf.keys).split('.', 4).join(), leaf]))
    const failing = [...distinct.values()].filter(({ keys, sample }) =>
      places[place]([one, withField(one, keys, sample)]),
    )
    expect(failing.map(({ keys }) => keys.join('.'))).toEqual([])
  })
})

const pod = ['spec', 'template', 'metadata']
const keys = [
  'team',
  'example.org/pool',
  'istio-injection',
  'app.kubernetes.io/name',
  'app.kubernetes.io/version',
  'helm.sh/chart',
  'argocd.argoproj.io/sync-wave',
  'notargoproj.io/a',
  'checksum/config',
]
const unknown = ['example.org/pool', 'istio-injection', 'notargoproj.io/a']
const prefixed = keys.filter((key) => key.includes('/'))
const notRelease = keys.filter((key) => !/version|chart/.test(key))
const actedOn = prefixed.filter((key) => !/^helm|argoproj/.test(key) || key.startsWith('not'))

it.each([
  ['apps/v1 Deployment', ['metadata', 'labels'], Object.keys(places), []],
  ['apps/v1 Deployment', ['metadata', 'annotations'], Object.keys(places), []],
  ['apps/v1 Deployment', [...pod, 'labels'], ['simulated', 'guarded'], unknown],
  ['apps/v1 Deployment', [...pod, 'labels'], ['unread', 'turned off'], notRelease],
  ['apps/v1 Deployment', [...pod, 'annotations'], Object.keys(places), unknown],
  ['batch/v1 CronJob', ['spec', 'jobTemplate', 'metadata', 'labels'], Object.keys(places), []],
  ['batch/v1 CronJob', ['spec', 'jobTemplate', ...pod, 'labels'], ['simulated', 'guarded'], unknown],
  ['v1 Pod', ['metadata', 'annotations'], Object.keys(places), unknown],
  ['v1 Namespace', ['metadata', 'labels'], ['simulated', 'guarded'], unknown],
  ['v1 Namespace', ['metadata', 'labels'], ['unread', 'turned off'], ['team', ...unknown]],
  ['v1 Namespace', ['metadata', 'annotations'], Object.keys(places), unknown],
  ['v1 ConfigMap', ['metadata', 'labels'], Object.keys(places), unknown],
  ['v1 ConfigMap', ['metadata', 'annotations'], Object.keys(places), []],
  ['v1 Service', ['metadata', 'labels'], ['simulated', 'guarded'], unknown],
  ['v1 Service', ['metadata', 'annotations'], ['simulated'], actedOn],
  ['v1 Service', ['metadata', 'annotations'], ['guarded'], actedOn.filter((key) => key !== 'checksum/config')],
  ['networking.k8s.io/v1 NetworkPolicy', ['metadata', 'annotations'], ['simulated', 'guarded'], unknown],
  ['serving.knative.dev/v1 Service', ['metadata', 'labels'], ['simulated', 'guarded'], notRelease],
  ['db.test/v1 Cluster', ['metadata', 'labels'], ['simulated', 'guarded'], unknown],
  ['db.test/v1 Cluster', ['metadata', 'annotations'], ['simulated', 'guarded'], actedOn],
  ['rbac.authorization.k8s.io/v1 Role', ['metadata', 'labels'], Object.keys(places), []],
  ['monitoring.coreos.com/v1 ServiceMonitor', ['metadata', 'labels'], Object.keys(places), []],
])('%s: of the keys in %j, those that need review if it is %j', (type, parent, names, expected) => {
  for (const place of names) {
    const needsReview = (key) =>
      places[place](['a', 'b'].map((value) => withField(object(type, 'web'), [...parent, key], value)))
    expect([place, keys.filter(needsReview)]).toEqual([place, expected])
  }
})
