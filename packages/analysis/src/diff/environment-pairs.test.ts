import { expect, it } from 'vitest'
import { deployment, ingress, manifestText, object, service } from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { buildEnvironmentPairs } from './environment-pairs.ts'

const repository = (root, directories) =>
  readManifests(
    Object.entries(directories).map(([name, objects]) => ({
      name: `${root}/${name}/all.yaml`,
      text: manifestText([objects].flat()),
    })),
  )
const pairsOf = (before, after) => buildEnvironmentPairs([repository('old', before), repository('new', after)])
const summary = ({ pairs, uncoveredObjects: uncovered }) => [
  ...pairs.map(({ directory }) => directory),
  ...uncovered.map((line) => line.replaceAll('default/', '')),
]
const portsOf = ({ snapshot }) =>
  [...snapshot.services].map(({ metadata, spec }) => `${metadata.name}:${spec.ports[0].port}`).sort()

const web = (port = 80) => service('web', { ports: [{ port }] })
const workload = (more) => deployment('web', more)

it.each([
  ['a port of a Service', web(), web(81), true],
  ['a label of a Service', web(), service('web', web().spec, { labels: { a: 'b' } }), true],
  [
    'the class annotation of an Ingress',
    ...['internal', 'nginx'].map((name) => ingress('x', [], { 'kubernetes.io/ingress.class': name })),
    true,
  ],
  ['a label of Pods', workload(), workload({ labels: { app: 'x' } }), true],
  ['the host network', workload(), workload({ pod: { hostNetwork: true } }), true],
  ['a container port', workload(), workload({ container: { ports: [] } }), true],
  ['arguments', workload(), workload({ container: { args: ['a'] } }), true],
  ['the last replica', workload({ spec: { replicas: 1 } }), workload({ spec: { replicas: 0 } }), true],
  ['another replica', workload({ spec: { replicas: 1 } }), workload({ spec: { replicas: 2 } }), false],
  ['an image', workload(), workload({ container: { image: 'new' } }), false],
])('a change of %s in the first of two overlays', (_, before, after, isCompared) => {
  expect(summary(pairsOf({ prod: before, test: before }, { prod: after, test: before }))).toEqual(
    isCompared ? ['new/prod'] : [],
  )
})

it.each([
  ['nothing is defined twice', { a: web() }, { a: web(81) }, []],
  ['an object with one definition changes', { a: [web(), service('x')], b: web() }, { a: web(), b: web() }, []],
  ['an overlay is new', { a: web(), b: web() }, { a: web(), b: web(), c: web() }, ['Service web (added) in new/c']],
  [
    'an overlay is deleted',
    { a: web(), b: web(), c: web() },
    { a: web(), b: web() },
    ['Service web (removed) in old/c'],
  ],
  ['the first overlay is new', { a: web() }, { a: web(), b: web() }, ['Service web (changed)']],
  ['the last overlay is deleted', { a: web(), b: web() }, { a: web() }, ['Service web (changed)']],
  [
    'an overlay is renamed',
    { a: web(), b: web() },
    { c: web(), b: web() },
    ['Service web (added) in new/c', 'Service web (removed) in old/a'],
  ],
  [
    'directories end alike',
    { 'eu/prod': web(1), 'us/prod': web(2) },
    { 'eu/prod': web(1), 'us/prod': web(3) },
    ['new/us/prod'],
  ],
  [
    'a new directory ends like an old one',
    { 'eu/prod': web(1), test: web() },
    { 'us/prod': web(2), 'eu/prod': web(1), test: web() },
    ['Service web (added) in new/us/prod'],
  ],
  [
    'more overlays change than are compared',
    ...[80, 81].map((port) => Object.fromEntries([...'abcdefg'].map((name) => [name, web(port)]))),
    [...[...'abcdef'].map((name) => `new/${name}`), 'Service web (changed) in new/g'],
  ],
])('%s', (_, before, after, wanted) => {
  expect(summary(pairsOf(before, after))).toEqual(wanted)
})

it('pairs the directories of one checkout with themselves', () => {
  const [before, after] = [80, 81].map((port) => repository('.', { a: web(port), b: web(90) }))
  expect(buildEnvironmentPairs([before, after]).pairs.map(({ inputs }) => inputs.map(portsOf))).toEqual([
    [['web:80'], ['web:81']],
  ])
})

it('compares an overlay without its rivals, and with the directories that only share its Namespace', () => {
  const namespace = object('v1 Namespace', 'default')
  const others = { test: [web(90), service('debug')], shared: [namespace, service('db')] }
  const { pairs } = pairsOf({ prod: [namespace, web()], ...others }, { prod: [namespace, web(81)], ...others })
  expect(pairs.map(({ inputs }) => inputs.map(portsOf))).toEqual([
    [
      ['db:80', 'web:80'],
      ['db:80', 'web:81'],
    ],
  ])
})
