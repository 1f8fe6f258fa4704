import { isAnalysedKind } from '@kubewire/analysis/internal'
import { printProblem } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { describe, expect, it } from 'vitest'
import { checkFieldTypes } from './object-shape.ts'

const shaped = (text: string): ReturnType<typeof checkFieldTypes>[] =>
  parseManifests(text, 'tea.yaml').placed.map(checkFieldTypes)

describe('an object that no API server would take is left out', () => {
  it.each([
    [
      'a text where a list belongs',
      'apiVersion: v1\nkind: Service\nmetadata: {name: tea, namespace: shop}\nspec: {ports: http}',
      ['tea.yaml:4:8: error: Service shop/tea spec.ports: expected a list, found "http"'],
    ],
    [
      'a number that YAML made of an annotation',
      'apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: tea, annotations: {example.org/size: 8}}',
      [
        'tea.yaml:3:37: error: Ingress tea metadata.annotations["example.org/size"]: expected a string, found the number 8',
      ],
    ],
    [
      'values of a Secret, which are not quoted',
      'apiVersion: v1\nkind: Secret\nmetadata: {name: tea}\ndata: password=hunter2\nstringData: {pin: 987654}',
      [
        'tea.yaml:4:1: error: Secret tea data: expected an object, found a string',
        'tea.yaml:5:14: error: Secret tea stringData["pin"]: expected a string, found a number',
      ],
    ],
    [
      'every wrong field at once',
      'apiVersion: v1\nkind: Service\nmetadata: []\nspec: {ports: [null, {port: a}]}',
      [
        'tea.yaml:3:1: error: Service (unnamed) metadata: expected an object, found a list',
        'tea.yaml:4:23: error: Service (unnamed) spec.ports[1].port: expected an integer, found "a"',
      ],
    ],
    [
      'the number of a port in quotes',
      'apiVersion: v1\nkind: Service\nmetadata: {name: tea}\nspec: {ports: [{port: "80"}]}',
      ['tea.yaml:4:17: error: Service tea spec.ports[0].port: expected an integer, found "80"'],
    ],
    [
      'wrong types inside the template of pods',
      'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: tea}\nspec: {template: {spec: {hostNetwork: "yes", containers: [{ports: [{containerPort: "80"}], readinessProbe: {httpGet: {port: true}}}]}}}',
      [
        'tea.yaml:4:26: error: Deployment tea spec.template.spec.hostNetwork: expected true or false, found "yes"',
        'tea.yaml:4:69: error: Deployment tea spec.template.spec.containers[0].ports[0].containerPort: expected an integer, found "80"',
        'tea.yaml:4:119: error: Deployment tea spec.template.spec.containers[0].readinessProbe.httpGet.port: expected an integer or a string, found the boolean true',
      ],
    ],
    [
      'no name',
      'apiVersion: v1\nkind: Service\nmetadata: null\nspec: {}',
      ['tea.yaml:3:1: error: Service (unnamed) metadata.name: expected a name, found none'],
    ],
  ])('%s', (_name, text, lines) => {
    const [found] = shaped(text)
    expect(found?.object).toBeUndefined()
    expect(found?.problems.map(printProblem)).toEqual(
      lines.map((line) => `${line}; this object is skipped (CLI_OBJECT_SHAPE)`),
    )
  })
})

it('a field that its kind does not have is told, with the one that was meant', () => {
  const text =
    'apiVersion: v1\nkind: Service\nmetadata: {name: tea}\nspec: {selektor: {app: tea}, ports: [{port: 80, foo: 1}]}'
  const [found] = shaped(text)
  const rest = 'kubectl apply rejects the object (CLI_UNKNOWN_FIELD)'
  expect(found?.object).toBeDefined()
  expect(found?.problems.map(printProblem)).toEqual([
    `tea.yaml:4:8: warning: Service default/tea spec.selektor: unknown field "selektor"; did you mean selector?; ${rest}`,
    `tea.yaml:4:49: warning: Service default/tea spec.ports[0].foo: unknown field "foo"; ${rest}`,
  ])
})

it('null fields are absent ones, as in the output of templates', () => {
  const [found] = shaped('apiVersion: v1\nkind: Service\nmetadata: {name: tea, labels: null}\nspec: null')
  expect(found).toEqual({
    object: { apiVersion: 'v1', kind: 'Service', metadata: { name: 'tea' } },
    problems: [],
  })
})

it.each([
  ['v1', 'Service', true],
  ['serving.knative.dev/v1', 'Service', false],
  ['extensions/v1beta1', 'Ingress', false],
  ['apps/v1', 'StatefulSet', true],
  ['multicluster.x-k8s.io/v1alpha1', 'ServiceImport', true],
  ['policy/v1', 'PodDisruptionBudget', false],
])('%s %s is read: %s', (apiVersion, kind, isRead) => {
  expect(isAnalysedKind({ apiVersion, kind })).toBe(isRead)
})

it.each([
  ['a generated name', 'v1', 'Service', { metadata: { generateName: 'tea-' } }, []],
  [
    'a name that is a number',
    'v1',
    'Service',
    { metadata: { name: 1, namespace: 2 } },
    ['metadata.name', 'metadata.namespace'],
  ],
  ['a kind without a schema', 'example.org/v1', 'Teapot', { spec: { replicas: 'many' } }, []],
  [
    'the own fields of a custom workload',
    'argoproj.io/v1alpha1',
    'Rollout',
    { spec: { strategy: 1 }, status: 1, more: 1 },
    [],
  ],
  ['a custom workload without a spec', 'argoproj.io/v1alpha1', 'Rollout', {}, []],
  ['its replicas', 'argoproj.io/v1alpha1', 'Rollout', { spec: { replicas: 'many' } }, ['spec.replicas']],
  ['its template', 'argoproj.io/v1alpha1', 'Rollout', { spec: { template: [] } }, ['spec.template']],
])('%s', (_, apiVersion, kind, rest, paths) => {
  const [{ object, problems }] = shaped(JSON.stringify({ apiVersion, kind, metadata: { name: 'tea' }, ...rest }))
  expect([object === undefined, problems.map(({ path }) => path)]).toEqual([paths.length > 0, paths])
})

it.each([
  ['ConfigMap', { data: { pin: 987654 } }, '987654'],
  ['Secret', { immutable: 987654 }, '987654'],
  ['Secret', { metadata: { name: 'tea', labels: { data: 987654 } } }, '987654'],
  ['Secret', { data: { pin: [987654] } }, 'a list'],
  ['Secret', { data: { pin: { a: 987654 } } }, 'an object'],
])('a %s with %j has a problem that names %s', (kind, rest, found) => {
  const [{ problems }] = shaped(JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: 'tea' }, ...rest }))
  expect(problems.map(({ message }) => message)).toEqual([expect.stringMatching(new RegExp(`${found}$`))])
})
