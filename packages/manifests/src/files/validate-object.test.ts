import { parseManifests } from '@kubewire/kube-model/manifest'
import { expect, it, test } from 'vitest'
import { validateObject, validationProblems } from './validate-object.ts'

test.each([
  ['one port needs no name', '{port: 80}', []],
  ['one number for two protocols', '{name: a, port: 53}, {name: b, port: 53, protocol: UDP}', []],
  ['two ports without names', '{port: 80}, {port: 81}', ['spec.ports[0].name', 'spec.ports[1].name']],
  ['one name for two ports', '{name: a, port: 80}, {name: a, port: 81}', ['spec.ports[1].name']],
  ['one number for two names', '{name: a, port: 80}, {name: b, port: 80}', ['spec.ports[1]']],
  ['a target port that is none', '{port: 80, targetPort: 99999}', ['spec.ports[0].targetPort']],
  ['port 0', '{port: 0}', ['spec.ports[0].port', 'spec.ports[0].targetPort']],
])('%s', (_, ports, expected) => {
  const text = `apiVersion: v1\nkind: Service\nmetadata: {name: tea}\nspec: {ports: [${ports}]}\n`
  const { placed } = parseManifests(text, 'a.yaml')
  expect(placed.flatMap(validationProblems).map(({ path }) => path)).toEqual(expected)
})

it('a workload has to select the pods that it makes', () => {
  const text = (label: string): string =>
    `apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: tea}\nspec: {selector: {matchLabels: {app: tea}}, template: {metadata: {labels: {app: ${label}}}}}\n`
  const faults = (label: string) => parseManifests(text(label), 'a.yaml').placed.flatMap(validationProblems)
  expect(faults('tea')).toEqual([])
  expect(faults('coffee').map(({ path, message }) => `${path}: ${message}`)).toEqual([
    'spec.template.metadata.labels: Invalid value: {"app":"coffee"}: `selector` does not match template `labels`',
  ])
})

const faultsOf = (object) => parseManifests(JSON.stringify(object), 'a.yaml').placed.flatMap(validationProblems)
const workload = (kind, spec) => ({ apiVersion: 'apps/v1', kind, metadata: { name: 'tea' }, spec })
const selecting = (labels) => ({
  selector: { matchLabels: { app: 'tea', tier: 'web' } },
  template: { metadata: { labels } },
})
const misfit = ['spec.template.metadata.labels']

it.each([
  ...['DaemonSet', 'ReplicaSet', 'StatefulSet'].map((kind) => [kind, selecting({ app: 'tea' }), misfit]),
  ['Deployment', selecting({ app: 'tea', tier: 'web', more: 'a' }), []],
  ['Deployment', { ...selecting(), template: undefined }, misfit],
  ['Deployment', {}, []],
  ['Deployment', undefined, []],
  ['Rollout', selecting({}), []],
])('the selector of a %s with %j', (kind, spec, paths) => {
  expect(faultsOf(workload(kind, spec)).map(({ path }) => path)).toEqual(paths)
})

it.each([
  ['Tea_Pot', 1],
  ['$APP', 0],
  ['{{ name }}', 0],
  ['{% name %}', 0],
])('the name %s has %i faults', (name, count) => {
  expect(faultsOf({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })).toHaveLength(count)
})

it('a long message keeps its start and the reason at its end', () => {
  const [{ message }] = faultsOf(workload('Deployment', selecting({ a: 'x'.repeat(300) })))
  expect(message).toMatch(/^Invalid value: .{1,200}does not match template `labels`$/)
})

it.each([
  ['a wrong type is left out', '{ports: 80}', false, ['error CLI_OBJECT_SHAPE']],
  ['a wrong value is read', '{ports: [{port: 80, targetPort: 99999}]}', true, ['error CLI_REFUSED']],
  ['an unknown field is read', '{ports: [{port: 80}], a: 1}', true, ['warning CLI_UNKNOWN_FIELD']],
])('an object with %s', (_, spec, isRead, wanted) => {
  const [placed] = parseManifests(
    `apiVersion: v1\nkind: Service\nmetadata: {name: tea}\nspec: ${spec}`,
    'a.yaml',
  ).placed
  const { object, problems } = validateObject(placed)
  expect([object !== undefined, problems.map(({ severity, code }) => `${severity} ${code}`)]).toEqual([isRead, wanted])
})
