// The three generators and lint report the same duplicate keys, and the generators the same objects.

import { lint } from '@kubewire/analysis'
import { createResolver } from '@kubewire/dns-core'
import { generateRules } from '@kubewire/iptables-gen'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { generateNginx } from '@kubewire/nginx-gen'
import { loadCluster } from '@kubewire/testing'
import { describe, expect, it } from 'vitest'

const service = (metadata = '', name = 'web') => `apiVersion: v1
kind: Service
spec: { clusterIP: 10.96.4.4, ports: [{ port: 80 }] }
metadata:
  name: ${name}
${metadata}`
const web = (spec = {}) => ({
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { clusterIP: '10.96.4.4', ports: [{ port: 80 }], ...spec },
})
const json = JSON.stringify({ apiVersion: 'v1', ...web() }, undefined, 1)
const listOf = (...items) =>
  `apiVersion: v1\nkind: List\nitems:\n${items.map((item) => `- ${item.trim().replaceAll('\n', '\n  ')}\n`).join('')}`
const summary = ({ object, path, position }) => `${object.name} ${path} ${position?.line}`

const keyCases = [
  ['a second labels block', service('  labels: { a: b }\n  labels: { c: d }\n'), ['web metadata.labels 7']],
  ['a key in a flow mapping', service('  labels: { x, a: b, "a": c }\n'), ['web metadata.labels.a 6']],
  ['an empty value', service('  labels: { a: b }\n  # none\n  labels:\n'), ['web metadata.labels 8']],
  ['a key in a list item', service().replace('port: 80', 'port: 81, port: 80'), ['web spec.ports[0].port 3']],
  ['a missing ---', service() + service('', 'api'), ['api metadata 9']],
  ['a second document', `${service('', 'api')}---\n${service('  name: web\n', 'old')}`, ['web metadata.name 12']],
  ['an item of a List', listOf(service('', 'api'), service('  name: web\n', 'old')), ['web metadata.name 14']],
  ['JSON', json.replace('"name"', '"name": "old",\n"name"'), ['web metadata.name 6']],
  ['equal values', service('  labels: { a: b, c: d }\n  labels:\n    c: "d"\n    a: b\n    a: b\n'), []],
  ['equal values in JSON', json.replace('"name"', '"name": "web",\n"name"'), []],
  [
    'a key that overrides a merge',
    service('  labels: &l { a: b }\n  annotations: { <<: *l, a: c }\n  name: web\n'),
    [],
  ],
  [
    'equal values with merges',
    service('  labels: &l { a: b }\n  annotations: { <<: *l }\n  annotations: { <<: *l }\n'),
    [],
  ],
  [
    'an overridden anchor that contains itself',
    service('  labels: &l { a: *l }\n  labels: {}\n'),
    ['web metadata.labels 7'],
  ],
]

describe.each([
  ['generateRules', generateRules],
  ['generateNginx', generateNginx],
  ['createResolver', createResolver],
])('%s', (_, generate) => {
  const found = (code, ...args) => generate(...args).problems.filter((problem) => problem.code === code)

  it.each(keyCases)('checks duplicate keys: %s', (_, text, expected) => {
    expect(found('MODEL_DUPLICATE_KEY', text).map(summary)).toEqual(expected)
    expect(found('MODEL_DUPLICATE_KEY', parseManifests(text, 'a.yaml')).map(summary)).toEqual(expected)
  })

  it('warns about differing objects of one name, also in a call with previous', () => {
    const [first, second] = [web(), web({ clusterIP: '10.96.4.5' })]
    const previous = generate([first, web()])
    expect(previous.problems.filter(({ code }) => code.startsWith('MODEL_'))).toEqual([])
    expect(found('MODEL_DUPLICATE_OBJECT', [first, second], { previous })).toMatchObject([{ severity: 'warning' }])
    expect(found('MODEL_DUPLICATE_OBJECT', [first, service()])).toEqual([])
    expect(found('MODEL_DUPLICATE_OBJECT', [service(), service('  labels: { a: b }\n')])).toMatchObject([
      { message: expect.stringContaining('manifests:1'), position: { file: 'manifests #2', line: 1 } },
    ])
  })

  it.each([
    ['spec.sessionAffinity', { sessionAffinity: 'ClientIp' }],
    ['spec.ports[0].nodePort', { ports: [{ port: 80, nodePort: 30_080 }] }],
    ['spec.ports[0].name', { ports: [{ port: 80 }, { port: 81 }] }],
  ])('warns about an invalid %s', (path, spec) => {
    expect(found('MODEL_FIELD_VALUE', web(spec))[0]).toMatchObject({ severity: 'warning', path })
  })

  it('reports an invalid value under a duplicate key', () => {
    const text = `${service()}spec: { clusterIP: 10.96.4.4, sessionAffinity: ClientIp, ports: [{ port: 80 }] }\n`
    expect(found('MODEL_FIELD_VALUE', text)).toHaveLength(1)
  })
})

it.each(keyCases)('lint checks duplicate keys without failing: %s', (_, text, expected) => {
  const { problems } = lint(text)
  expect(problems.map(summary)).toEqual(expected)
  for (const problem of problems) expect(problem).toMatchObject({ code: 'CLI_DUPLICATE_KEY', severity: 'warning' })
  expect(parseManifests(text, 'a.yaml').problems).toEqual([])
})

it('uses the last value of a key, and loadCluster does not throw', () => {
  const text = `${service()}spec: { clusterIP: 10.96.4.5, ports: [{ port: 80 }] }\n`
  expect(generateRules(text).text).toBe(generateRules(web({ clusterIP: '10.96.4.5' })).text)
  expect(loadCluster(text).objects[0].spec.clusterIP).toBe('10.96.4.5')
})

it('keeps the source ranges of a Service when an API server would reject its second definition', () => {
  const balanced = (spec) => ({
    ...web({ type: 'LoadBalancer', ...spec }),
    status: { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } },
  })
  const restricted = balanced({ loadBalancerSourceRanges: ['10.0.0.0/8'] })
  const { text, problems } = generateRules([restricted, balanced({ sessionAffinity: 'ClientIp' })])
  expect(text).toBe(generateRules(restricted).text)
  expect(problems).toContainEqual(expect.objectContaining({ fallback: expect.stringContaining('earlier definition') }))
})
