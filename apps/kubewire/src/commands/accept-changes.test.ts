// `init --accept` and `diff --accepted` on directories. Each rule has a change that it stops and one that it allows.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

const scratch = mkdtempSync(join(tmpdir(), 'accept-'))
afterAll(() => rmSync(scratch, { recursive: true }))

const file = 'kubewire-accepted.yaml'
const tests = 'kubewire-tests/a.yaml'
const login = { 'auth-url': 'https://sso.test/' }
const ranges = (list) => ({ 'allowlist-source-range': list })
const site = (annotations, name = 'web') => ({
  [`k8s/${name}.yaml`]: JSON.stringify({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: {
      name,
      annotations: Object.fromEntries(
        Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
      ),
    },
    spec: {
      ingressClassName: 'nginx',
      rules: [
        {
          host: `${name}.test`,
          http: {
            paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
          },
        },
      ],
    },
  }),
})
const workload = (image = 'web:1', replicas = 1) => ({
  'k8s/app.yaml': `{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: ${replicas}, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "${image}"}]}}}}`,
})
const config = (more = '', source = 'k8s') => ({
  'kubewire.yaml': `environments: {a: {sources: [{directory: ${source}}]}}\ndiff: {failOn: [exposed, lostProtections, cut, opened, notCompared], ${more}}`,
})

/** A copy of a directory with some files replaced. */
function edited(from, files) {
  const directory = mkdtempSync(join(scratch, 'side-'))
  if (from) cpSync(from, directory, { recursive: true })
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

/** The exit code, and then all output. */
async function run(...words) {
  const texts = []
  const keep = (text) => texts.push(text)
  return `${await runCli(words, { writeStdout: keep, writeStderr: keep })} ${texts.join('')}`
}

async function accepted(base, files, from = base) {
  const directory = edited(from, files)
  expect(await run('init', directory, '--accept', base)).toMatch(/^0 /)
  return directory
}

const start = (files) => edited(undefined, { '.git/HEAD': '', ...config(), ...workload(), ...files })
const gate = (old, now) => run('diff', old, now, '--accepted', file, '-o', 'markdown')
const read = (directory, name) => readFileSync(join(directory, name), 'utf8')

describe('a recorded removal of a login', async () => {
  const office = ranges('198.51.100.0/24')
  const base = start({ ...site({ ...login, ...office }), ...site(login, 'other') })
  const change = await accepted(base, site(office))

  it('passes, and is listed in every format', async () => {
    expect(await gate(base, change)).toMatch(
      /^0 .*Kubewire passes.*\n- \*\*Protection lost \(accepted\)\*\* in a: GET `http:\/\/web\.test/s,
    )
    expect(await run('diff', base, change, '--accepted', file)).toMatch(/^0 .*Protections lost:.*\(accepted\)/s)
    expect(await run('diff', base, change, '--accepted', file, '-o', 'json')).toContain('"isAccepted": true')
    expect(read(change, file)).toMatch(/change: .GET http:\/\/web\.test.*environment: a\s+section: lostProtections/s)
  })

  it('fails without the flag, and with a setting that only the new side has', async () => {
    expect(await run('diff', base, change)).toMatch(/^1 /)
    expect(await run('diff', base, edited(change, config(`accepted: ${file}`)))).toMatch(
      /^1 (?!.*\(accepted\)).*lostProtections/s,
    )
  })

  it('passes with a setting of the old side', async () => {
    const [old, now] = [base, change].map((one) => edited(one, config(`accepted: ${file}`)))
    expect(await run('diff', old, now)).toMatch(/^0 /)
  })

  it.each([
    ['a wider list on the same host', site(ranges('198.51.0.0/16'))],
    ['no list on the same host', site({})],
    ['the same removal on another host', site({}, 'other')],
  ])('fails together with %s', async (_, files) => {
    expect(await gate(base, edited(change, files))).toMatch(
      /^1 .*\*\*Protection lost\*\*.*recorded for another change/s,
    )
  })

  it('passes together with a new image, replicas and a timeout', async () => {
    const files = { ...workload('web:2', 3), ...site({ ...office, 'proxy-read-timeout': '9' }) }
    expect(await gate(base, edited(change, files))).toMatch(/^0 /)
  })

  it('passes after the target branch has gained another host', async () => {
    const [old, now] = [base, change].map((one) => edited(one, site({}, 'third')))
    expect(await gate(old, now)).toMatch(/^0 /)
  })

  it('fails if its description is edited, and passes if only the layout is', async () => {
    const text = read(change, file)
    expect(await gate(base, edited(change, { [file]: text.replaceAll('web.test', 'dev.test') }))).toMatch(/^1 /)
    expect(await gate(base, edited(change, { [file]: `# reviewed\n\n${text}` }))).toMatch(/^0 /)
  })

  it('fails when it is repeated later, until it is recorded again', async () => {
    const restored = await accepted(change, site({ ...login, ...office }))
    expect(await gate(restored, edited(restored, site(office)))).toMatch(/^1 /)
    expect(await gate(restored, change), 'a revert of the repair').toMatch(/^1 /)
    expect(await gate(restored, await accepted(restored, site(office)))).toMatch(/^0 /)
  })

  it('fails if the entry was merged before the change', async () => {
    const prepared = edited(base, { [file]: read(change, file) })
    expect(await gate(base, prepared)).toMatch(/^0 .*no change of access/s)
    expect(await gate(prepared, change)).toMatch(/^1 /)
  })

  it('is replaced by the next recording on the same branch', async () => {
    expect(read(await accepted(base, {}, change), file)).toBe(read(change, file))
    expect(read(await accepted(base, site({ ...login, ...office }), change), file)).toContain('accepted: []')
  })

  it('does not pass with an invalid file on either side, but a repair of the file does', async () => {
    const broken = edited(base, { [file]: 'accepted: [' })
    expect(await gate(base, broken)).toMatch(/^3 /)
    expect(await gate(broken, change)).toMatch(/^1 .*nothing is accepted/s)
    expect(await gate(broken, edited(base, { [file]: 'accepted: []' }))).toMatch(/^0 /)
  })

  it('is not recorded while a manifest cannot be read', async () => {
    expect(await run('init', edited(base, { 'k8s/web.yaml': 'apiVersion: v1\nkind: [' }), '--accept', base)).toMatch(
      /^3 /,
    )
  })
})

it.each([
  ['an annotation that is not simulated', (value) => site({ 'upstream-vhost': value })],
  [
    'a custom resource',
    (value) => ({ 'k8s/x.yaml': `apiVersion: x.test/v1\nkind: X\nmetadata: {name: x}\nspec: {a: ${value}}` }),
  ],
  [
    'a file of no environment',
    (value) => ({ 'more/x.yaml': `apiVersion: v1\nkind: Service\nmetadata: {name: ${value}}` }),
  ],
])('an entry for %s accepts only the recorded value', async (_, files) => {
  const base = start({ ...site({}), ...files('a') })
  const change = await accepted(base, files('b'))
  expect(await gate(base, change)).toMatch(/^0 .*Not compared \(accepted\)/s)
  expect(await gate(base, edited(change, files('c')))).toMatch(/^1 /)
})

it('an entry for a new host does not accept it with a wider list', async () => {
  const base = start({})
  const change = await accepted(base, site(ranges('198.51.100.0/24')))
  expect(await gate(base, change)).toMatch(/^0 /)
  expect(await gate(base, edited(change, site(ranges('198.51.100.0/22'))))).toMatch(/^1 /)
})

it('an edit of the file is no finding where the whole repository is a source, but a manifest in its place is an error', async () => {
  const base = start({ ...config('', '.'), ...site(login) })
  const text = 'accepted:\n- section: cut\n  digest: a\n  change: |\n    host: a\n    kind: Ingress\n'
  expect(await gate(base, edited(base, { [file]: text }))).toMatch(/^0 /)
  expect(await gate(base, edited(base, { [file]: site({})['k8s/web.yaml'] }))).toMatch(/^3 /)
})

describe('the generated assertions', async () => {
  const list = '198.51.100.0/24,198.51.101.0/24,198.51.102.0/24,2001:db8:1::/48'
  const plain = start(site({ ...login, ...ranges(list) }))
  const base = await accepted(plain, {})
  const test = (directory) => run('test', join(directory, 'kubewire-tests'))

  it.each([
    ['the same list', list, 0],
    ['a range that is split', list.replace('198.51.101.0/24', '198.51.101.0/25,198.51.101.128/25'), 0],
    ['ranges that are joined', list.replace('198.51.100.0/24,198.51.101.0/24', '198.51.100.0/23'), 0],
    ['a wider range', list.replace('102.0/24', '102.0/23'), 1],
    ['a wider IPv6 range', list.replace('1::/48', '0::/47'), 1],
    ['a narrower range', list.replace('102.0/24', '102.0/25'), 1],
    ['a list without its middle entry', list.replace('198.51.101.0/24,', ''), 1],
  ])('with %s (%s), exit with %i', async (_, changed, code) => {
    expect(await test(edited(base, site({ ...login, ...ranges(changed) })))).toMatch(new RegExp(`^${code} `))
  })

  it('fail for a wider list that exempts from the login', async () => {
    const exempting = (range) => site({ ...login, ...ranges(range), satisfy: 'any' })
    const own = await accepted(start(exempting('198.51.100.0/24')), {})
    expect(await test(own)).toMatch(/^0 /)
    expect(await test(edited(own, exempting('198.51.100.0/23')))).toMatch(/^1 /)
  })

  it('follow an accepted change', async () => {
    const change = await accepted(base, site({}))
    expect(await test(change)).toMatch(/^0 .*# 1 passed/s)
    expect(read(change, tests)).not.toContain('requireLogin')
  })

  it.each([
    [
      'adds',
      (text) => `${text}  # Ours.\n  -   to:   http://web.test/a\n      from: 198.51.100.9\n`,
      / {2}# Ours\.\n.*\n.*100\.9\n$/,
    ],
    [
      'edits',
      (text) => text.replace(/(requireLogin:\n.*web\.test\/)/, '$1a'),
      /requireLogin:\n.*web\.test\/a.* # generated \w+\n$/,
    ],
    ['unmarks', (text) => text.replace(/ # generated \w+\n$/, '\n'), /requireLogin:\n.*\}\n$/],
  ])('keep an assertion that a user %s, which then fails', async (_, edit, kept) => {
    const text = edit(read(base, tests))
    const change = await accepted(base, { ...site({}), [tests]: text })
    expect(read(change, tests)).toContain(kept.exec(text)[0])
    expect(await test(change)).toMatch(/^1 .*# 1 passed, 1 failed/s)
  })

  it('are not added to a file whose lists are in flow style', async () => {
    const text = 'environment: a\nrequireLogin: [{to: "http://web.test/"}]\n'
    expect(read(await accepted(base, { [tests]: text }), tests)).toBe(text)
  })
})
