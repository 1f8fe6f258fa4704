import { describe, expect, it } from 'vitest'
import { app, deployment, ingress, manifestText, policy } from '../fixtures/objects.ts'
import { outcomeOf } from '../fixtures/outcome.ts'
import { explain, printDiagnosis, readManifests } from '../index.ts'

const file = (name, objects, more = {}) => ({
  name: `${name}/all.yaml`,
  text: manifestText(objects),
  isDiscovered: true,
  ...more,
})
const site = (host, backend = 'web') => [
  ...app('web'),
  deployment('client'),
  ingress('x', [`/ Prefix ${backend}`], {}, { host }),
]
const ask = async (files, to, from = '') => explain(readManifests(files), { to, from }, { isComplete: true })

describe('objects with several definitions', () => {
  const overlays = [file('prod', [...site('www.test'), policy('deny', '')]), file('staging', site('staging.test'))]

  it.each([
    ['http://www.test', '', 'fails NetworkPolicy deny spec.ingress'],
    ['http://staging.test', '', 'reaches web'],
    ['http://web', 'deploy/client', 'unknown NetworkPolicy deny spec.ingress'],
  ])('%s from %j: %s', async (to, from, wanted) => {
    expect(outcomeOf(await ask(overlays, to, from))).toBe(wanted)
  })

  it('an environment without the client does not count', async () => {
    const files = [file('prod', [...app('web'), policy('deny', '')]), file('staging', site('staging.test'))]
    expect(outcomeOf(await ask(files, 'http://web', 'deploy/client'))).toBe('reaches web')
  })

  it('a cluster has only its own directories, and those of no cluster', async () => {
    const files = [
      file('apps', site('www.test'), { cluster: 'prod' }),
      file('apps', site('staging.test', 'shared'), { cluster: 'staging' }),
      file('policies', [policy('deny', '')], { cluster: 'prod' }),
      file('common', app('shared')),
    ]
    expect(outcomeOf(await ask(files, 'http://www.test'))).toBe('fails NetworkPolicy deny spec.ingress')
    expect(outcomeOf(await ask(files, 'http://staging.test'))).toBe('reaches shared')
  })
})

it.each([
  [{ reason: 'field', alters: ['default'] }, [], 'unknown'],
  [{ reason: 'field', alters: ['default'] }, [policy('deny', '')], 'unknown'],
  [{ reason: 'field', alters: ['shop'] }, [], 'reaches'],
  [{ reason: 'release', policiesIn: 'default' }, [], 'unknown'],
  [{ reason: 'release', policiesIn: '*' }, [], 'unknown'],
  [{ reason: 'release', policiesIn: 'shop' }, [], 'reaches'],
])('with %j skipped and %j, a connection is %s', async (skipped, more, verdict) => {
  const input = { ...readManifests(manifestText([...site('www.test'), ...more])), skipped: [{ name: 'x', ...skipped }] }
  expect(await explain(input, { to: 'http://web', from: 'deploy/client' })).toMatchObject({ verdict })
})

it.each([
  ['a document that does not parse', 'kind: [', [], 'unknown'],
  ['that document and a denial', 'kind: [', [policy('deny', '')], 'fails'],
  [
    'a policy that is a template',
    'apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\n{{ if .x }}\nspec: {{ .y }}: :',
    [],
    'unknown',
  ],
])('a connection beside %s', async (_, text, more, verdict) => {
  const files = [file('a', [...site('www.test'), ...more]), { name: 'b.yaml', text, isDiscovered: true }]
  expect(await ask(files, 'http://web', 'deploy/client')).toMatchObject({ verdict })
})

describe('reaches', () => {
  const checks = async (to, from, headers = []) =>
    (await explain(site('www.test'), { to, from, headers })).assumptions.map(({ check }) => check)
  const sockets = 'kubectl exec -n default deployment/web -- ss -lnt'
  const inClient = 'kubectl exec -n default deployment/client --'

  it.each([
    ['http://web/a', 'deploy/client', [sockets, `${inClient} curl -sv -o /dev/null http://web/a`]],
    ['web:80', 'deploy/client', [sockets, `${inClient} nc -vz web 80`]],
    ['svc/web:80', 'deploy/client', [sockets]],
    ['https://www.test/?a&b', '', [sockets, "curl -sv -o /dev/null 'https://www.test/?a&b'", 'nslookup www.test']],
  ])('for %s names the commands that check its assumptions', async (to, from, wanted) => {
    expect(await checks(to, from)).toEqual(wanted)
  })

  it('quotes what a shell would run', async () => {
    expect((await checks('http://www.test/', '', ["a: '$(id)"]))[1]).toContain("-H 'a: '\\''$(id)'")
  })

  it('says that only the configuration was checked, and a failure does not', async () => {
    const print = async (to) => printDiagnosis(await explain(site('www.test'), { to, from: 'deploy/client' }))
    expect(await print('web:80')).toContain('The configuration allows it')
    expect(await print('web:81')).not.toContain('The configuration allows it')
  })
})
