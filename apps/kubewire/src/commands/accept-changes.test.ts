// `init --accept` and `diff --accepted` on directories. Each rule has a change that it stops and one that it allows.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { isInstalled } from '@kubewire/manifests/internal'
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

describe('the ranges of an entry', () => {
  const office = '198.51.100.0/28'
  const many = Array.from({ length: 20 }, (_, index) => `203.0.113.${2 * index}/32`).join(', ')
  const allowing = (list) => site(ranges(list))
  const object = (type, spec) => ({ 'k8s/x.yaml': `{${type}, metadata: {name: x}, spec: {${spec}}}` })
  const balancer = (list) =>
    object(
      'apiVersion: v1, kind: Service',
      `type: LoadBalancer, ports: [{port: 80}], loadBalancerSourceRanges: [${list}]`,
    )
  const policy = (list) =>
    object(
      'apiVersion: networking.k8s.io/v1, kind: NetworkPolicy',
      `podSelector: {}, ingress: [{from: [{ipBlock: {cidr: ${list}}}]}]`,
    )
  const middleware = (list) =>
    object('apiVersion: traefik.io/v1alpha1, kind: Middleware', `ipAllowList: {sourceRange: [${list}]}`)

  it.each([
    ['a long allowlist', allowing, `${office}, ${many}, 204.0.0.0/6`, /now allows 203.*204\.0\.0\.0\/6/],
    ['a /0', allowing, '0.0.0.0/0', `now allows any address (0.0.0.0/0); previously allowed ${office}`],
    ['a removed allowlist', (list) => site(list ? ranges(list) : {}), '', 'now allows any address;'],
    ['a denylist', (list) => site({ 'denylist-source-range': list }), '10.0.0.0/8', `no longer denies ${office}`],
    ['a load balancer', balancer, `${office}, 204.0.0.0/6`, 'now allows 204.0.0.0/6'],
    ['a NetworkPolicy', policy, '196.0.0.0/6', 'now allows 196.0.0.0/6 for ingress'],
    ['a Middleware', middleware, `${office}, 204.0.0.0/6`, 'Middleware default/x adds 204.0.0.0/6'],
  ])('are in the record and the summary for %s', async (_, files, list, expected) => {
    const base = start(files(office))
    const change = await accepted(base, files(list))
    const summary = await gate(base, change)
    expect(read(change, file)).toMatch(expected)
    expect(summary).toMatch(/^0 /)
    expect(summary.replace(/<details>.*<\/details>/s, '')).toMatch(expected)
  })

  it('do not come from a Secret', async () => {
    const secret = { 'k8s/s.yaml': '{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {a: 10.9.0.0/16}}' }
    const record = read(await accepted(start({}), { ...middleware(office), ...secret }), file)
    expect(record.match(/[\d.]+\/\d+/g)).toEqual([office])
  })

  it('cannot be deleted, but an entry of release 0.5.0 needs none', async () => {
    const base = start(allowing(office))
    const change = await accepted(base, allowing(`${office},203.0.113.7/32`))
    const shortened = read(change, file).replaceAll('; now allows 203.0.113.7/32', '')
    const released = shortened.replace(/digest: .*/, 'digest: 0be17af7fb6164fa547398225eac8090')
    expect(await gate(base, edited(change, { [file]: shortened }))).toMatch(/^1 /)
    expect(await gate(base, edited(change, { [file]: released }))).toMatch(/^0 /)
  })
})

it.each([
  ['', /^1 .*\*\*To accept:\*\* .*init --accept/s],
  ['# none\n', /^1 /],
  ['accepted:\n', /^1 /],
  ['acepted: []\n', /^3 /],
  ['<<<<<<< a\naccepted: []\n=======\n>>>>>>> b\n', /^3 .*merge conflict/s],
])('a removed login with the record %j gives %s', async (text, expected) => {
  const base = start(site(login))
  expect(await gate(base, edited(base, { ...site({}), [file]: text }))).toMatch(expected)
})

it.each(['k8s', '.'])(
  'with the source %s, a new test passes, and a proxy configuration beside it fails',
  async (source) => {
    const base = start(config('', source))
    const adding = (text) => gate(base, edited(base, { 'kubewire-tests/ingress.yaml': text }))
    const scenario = 'environment: a\nrequireLogin:\n- to: http://web.test/\n  headers:\n    host: a\n'
    expect(await adding(scenario)).toMatch(/^0 /)
    expect(await adding('ingress:\n- hostname: a.test\n')).toMatch(/^1 /)
  },
)

describe.skipIf(!isInstalled('helm'))('a chart with htpasswd and a random name', () => {
  const values = (users, tag = 1) => ({ 'c/values.yaml': `image: {tag: ${tag}}\nusers: {${users}}` })
  const front = (annotations) => ({ 'c/templates/web.yaml': site(annotations)['k8s/web.yaml'] })
  const secret = (hash) => ({
    'c/templates/secret.yaml': `apiVersion: v1
kind: Secret
metadata: {name: users, labels: {app.kubernetes.io/version: "{{ .Values.image.tag }}"}}
stringData:
  auth: |
    guest:${hash}
    {{- range $user, $password := .Values.users }}
    {{ htpasswd $user $password }}
    {{- end }}`,
  })
  const custom = (name, value) => ({
    [`c/templates/${name}.yaml`]: `apiVersion: x.test/v1\nkind: X\nmetadata:\n  name: ${name}-{{ uuidv4 }}\nspec:\n  a: "${value}"`,
  })
  const base = edited(undefined, {
    '.git/HEAD': '',
    'kubewire.yaml': config()['kubewire.yaml'].replace('directory: k8s', 'chart: c'),
    'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0',
    ...front({ 'auth-type': 'basic', 'auth-secret': 'users' }),
    ...secret('hash1'),
    ...custom('x', 'a'),
    ...values('ann: first'),
  })

  it('passes with a new image tag, and names the fields', async () => {
    const change = edited(base, values('ann: first', 2))
    expect(await gate(base, change)).toMatch(/^0 .*Secret users stringData\.auth.*metadata\.name/s)
    expect(await run('diff', join(base, 'c'), join(change, 'c'))).toMatch(/^0 .*not compared: .*stringData\.auth/s)
  })

  it.each([
    ['a new user', values('ann: first, bob: second')],
    ['a changed password', values('ann: second')],
    ['a changed literal hash', secret('hash2')],
    ['a removed password', front({})],
    ['a new object with the time', custom('y', '{{ now | unixEpoch }}')],
  ])('fails with %s until that is accepted, and again with a further password', async (_, files) => {
    expect(await gate(base, edited(base, files))).toMatch(/^1 /)
    const change = await accepted(base, files)
    expect(read(change, file)).not.toMatch(/first|second|hash\d|\$2a/)
    expect(await gate(base, change)).toMatch(/^0 /)
    expect(await gate(base, edited(change, values('ann: third')))).toMatch(/^1 /)
  })
})
