// `diff` with a kubewire.yaml that separates a NetworkPolicy from the Pods that it selects.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { kubewire, writeFiles } from './workflow/generated-workflow.ts'

const object = (apiVersion, kind, name, spec, namespace = 'shop') => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  spec,
})
const workload = (name, { labels = {}, port = 8080, image = 'example.org/app:1', namespace = 'shop' } = {}) =>
  object(
    'apps/v1',
    'Deployment',
    name,
    {
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name, ...labels } },
        spec: { containers: [{ name: 'main', image, ports: [{ name: 'main', containerPort: port }] }] },
      },
    },
    namespace,
  )
const service = (name, targetPort = 'main', app = name) =>
  object('v1', 'Service', name, { selector: { app }, ports: [{ port: 80, targetPort }] })
const policy = (name, spec) => object('networking.k8s.io/v1', 'NetworkPolicy', name, spec)
const admits = (peer = {}, app = 'db') => ({
  podSelector: { matchLabels: { app } },
  ingress: [{ from: [{ podSelector: { matchLabels: { db: 'client' } }, ...peer }], ports: [{ port: 8080 }] }],
})
const flux = (name, path) =>
  object(
    'kustomize.toolkit.fluxcd.io/v1',
    'Kustomization',
    name,
    { path, sourceRef: { kind: 'GitRepository', name: 'flux-system' } },
    'flux-system',
  )
const client = (name, more = {}) => workload(name, { ...more, labels: { db: 'client', ...more.labels } })
const db = [workload('db'), service('db')]
const rule = policy('db', admits())

/** Each key of `directories` is one environment, unless `environments` says otherwise. */
function check(directories, edits, { environments = undefined, command = ['diff'], flags = [] } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'kwtest-separated-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const groups =
    environments ?? Object.fromEntries(Object.keys(directories).map((path) => [path.replaceAll('/', '-'), [path]]))
  const config = {
    environments: Object.fromEntries(
      Object.entries(groups).map(([name, paths]) => [name, { sources: paths.map((directory) => ({ directory })) }]),
    ),
    diff: { failOn: ['exposed', 'lostProtections', 'cut', 'opened', 'notCompared'], harmlessValues: ['labels.commit'] },
  }
  for (const [side, content] of Object.entries({ old: directories, new: { ...directories, ...edits } }))
    writeFiles(join(root, side), {
      '.git/HEAD': '',
      'kubewire.yaml': JSON.stringify(config),
      ...Object.fromEntries(
        Object.entries(content).map(([path, objects]) => [
          `${path}/all.yaml`,
          [objects]
            .flat()
            .map((one) => JSON.stringify(one))
            .join('\n---\n'),
        ]),
      ),
    })
  return kubewire(...command, join(root, 'old'), join(root, 'new'), ...flags)
}

const apart = { web: client('web'), db, rules: rule }
const sharedSelector = { web: client('web'), db: [...db, client('worker'), rule] }
const denyAll = policy('deny', { podSelector: {} })
const statefulSet = (replicas) => ({ ...db[0], kind: 'StatefulSet', spec: { ...db[0].spec, replicas } })
const job = (version) =>
  object('batch/v1', 'Job', `migrate-${version}`, {
    template: workload('migrate', { labels: { 'app.kubernetes.io/version': version } }).spec.template,
  })
const fromAnywhere = policy('db', admits({ namespaceSelector: {} }))

it.each([
  ['a client loses its label', apart, { web: workload('web') }, 'rules, web'],
  ['a client is renamed and loses its label', apart, { web: workload('site') }, 'rules, web'],
  ['a container port changes', apart, { db: [workload('db', { port: 9090 }), service('db')] }, 'db, rules'],
  ['a targetPort changes', apart, { db: [workload('db'), service('db', 9090)] }, 'db, rules'],
  ['the policy selects other Pods', apart, { rules: policy('db', admits({}, 'cache')) }, 'db, rules, web'],
  ['a policy is added', apart, { rules: [rule, denyAll] }, 'db, rules, web'],
  [
    'a port changes beside a policy whose clients are elsewhere',
    { web: client('web'), db: [...db, rule] },
    { db: [workload('db', { port: 9090 }), service('db'), rule] },
    'db, web',
  ],
  [
    'a Job is renamed that a policy selects by name',
    { web: job('1'), rules: policy('job', { podSelector: { matchLabels: { 'job-name': 'migrate-1' } } }) },
    { web: job('2') },
    'rules, web',
  ],
  ['one of two clients loses its label', sharedSelector, { web: workload('web') }, 'db, web'],
  [
    'a client in another namespace loses its label',
    { web: client('web', { namespace: 'blog' }), db: [...db, fromAnywhere] },
    { web: workload('web', { namespace: 'blog' }) },
    'db, web',
  ],
])('names the environments to join if %s', async (_, directories, edits, names) => {
  const { code, text } = await check(directories, edits)
  expect(text).toContain(`join the environments ${names} in kubewire.yaml`)
  expect(code).toBe(1)
})

it('needs review if a Service comes to select the Pods of a separated policy', async () => {
  const withSelector = (app) => [...db, workload('cache'), service('store', 'main', app)]
  const { text } = await check({ db: withSelector('cache'), rules: rule }, { db: withSelector('db') })
  expect(text).toContain('join the environments db, rules')
})

it.each([
  ['a new image', apart, { web: client('web', { image: 'example.org/app:2' }) }],
  ['a release label', apart, { web: client('web', { labels: { 'app.kubernetes.io/version': '2' } }) }],
  ['a label that is declared harmless', apart, { web: client('web', { labels: { commit: 'abc' } }) }],
  ['more replicas of a StatefulSet', { ...apart, db: statefulSet(1) }, { db: statefulSet(3) }],
  ['a StatefulSet without replicas', { ...apart, db: statefulSet(1) }, { db: statefulSet(0) }],
  ['a Job that is named after the release', { web: job('1'), rules: denyAll }, { web: job('2') }],
  ['a renamed policy', apart, { rules: policy('database', admits()) }],
  [
    'a label of Pods that no policy selects',
    { ...apart, blog: workload('blog') },
    { blog: workload('blog', { labels: { team: 'a' } }) },
  ],
  [
    'a label in another namespace',
    { ...apart, web: client('web', { namespace: 'blog' }) },
    { web: workload('web', { namespace: 'blog' }) },
  ],
  ['an unused label of one of two clients', sharedSelector, { web: client('web', { labels: { team: 'a' } }) }],
  [
    'an environment that shares a workload',
    { web: client('web'), all: [...db, workload('web'), rule] },
    { web: workload('web') },
  ],
  [
    'Flux clusters',
    { one: [client('web'), flux('one', './one')], two: [...db, rule, flux('two', './two')] },
    { one: [workload('web'), flux('one', './one')] },
  ],
])('passes for %s', async (_, directories, edits) => {
  const { code, text } = await check(directories, edits)
  expect(code, text).toBe(0)
})

it.each([
  ['web/prod', 'db/staging', 0],
  ['web/prod', 'db/production', 1],
  ['dev-portal/prod', 'db/prod', 1],
  ['web/prod', 'db', 1],
  ['clusters/one', 'clusters/two', 0],
  ['clusters/one/web', 'clusters/one/db', 1],
  ['clusters/one', 'clusters/base', 1],
  ['prod/eu-west-1', 'prod/us-east-1', 0],
  ['envs/one', 'envs/two', 0],
])('a client in %s that loses the label for a policy in %s gives exit code %i', async (web, other, expected) => {
  const { code, text } = await check({ [web]: client('web'), [other]: [...db, rule] }, { [web]: workload('web') })
  expect(code, text).toBe(expected)
})

it('reports the cut connection instead, once an environment has all three sources', async () => {
  const environments = { web: ['web'], rules: ['rules'], all: ['web', 'db', 'rules'] }
  const { text } = await check(apart, { web: workload('web') }, { environments })
  expect(text).toContain('Connections cut')
  expect(text).not.toContain('join the')
})

it('also needs review with --env, but not in proxy diff', async () => {
  expect((await check(apart, { web: workload('web') }, { flags: ['--env', 'web'] })).code).toBe(1)
  expect((await check(apart, { web: workload('web') }, { command: ['proxy', 'diff'] })).code).toBe(0)
})

it('does not list the random fields of a chart in another environment', async () => {
  const root = mkdtempSync(join(tmpdir(), 'kwtest-separated-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const environments = { web: { sources: [{ directory: 'web' }] }, db: { sources: [{ chart: 'db' }] } }
  for (const team of ['old', 'new'])
    writeFiles(join(root, team), {
      '.git/HEAD': '',
      'kubewire.yaml': JSON.stringify({ environments }),
      'web/all.yaml': JSON.stringify(workload('web', { labels: { team } })),
      'db/Chart.yaml': 'apiVersion: v2\nname: db\nversion: 1.0.0',
      'db/templates/secret.yaml':
        'apiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData:\n  key: a{{ randAlpha 12 }}',
    })
  const { code, text } = await kubewire('diff', join(root, 'old'), join(root, 'new'), '-o', 'markdown')
  expect(text).not.toContain('Not compared')
  expect(code).toBe(0)
})

const deny = (name) => policy(name, { podSelector: {}, policyTypes: ['Ingress'] })

it.each([
  ['another name', deny('rome'), [], 1],
  ['the same name', deny('oslo'), [], 1],
  ['another name', deny('rome'), [deny('roma')], 0],
  ['another name', deny('rome'), [policy('roma', { podSelector: {} })], 0],
])(
  "replacing a copy of another site's policy that has %s gives the right exit code (%#)",
  async (_, old, added, expected) => {
    const directories = { oslo: [workload('web'), deny('oslo')], rome: [workload('blog'), old] }
    const { code, text } = await check(
      directories,
      { rome: [workload('blog'), ...added] },
      { environments: { prod: ['oslo', 'rome'] } },
    )
    expect(text.includes('removed NetworkPolicies'), text).toBe(expected === 1)
    expect(code).toBe(expected)
  },
)

it('reports a removed policy once if its Pods lose their protection', async () => {
  const { text } = await check({ all: [...db, rule] }, { all: db })
  expect(text).toContain('Protections lost')
  expect(text).not.toContain('removed NetworkPolicies')
})
