// `kubewire init --ci` in a fresh repository, and then the steps of its workflow as GitHub runs them.

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { isInstalled } from '@kubewire/manifests/internal'
import { expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { bundleDaemon } from '../harness/daemon.ts'
import { app, manifest } from './gate/manifests.ts'
import { releasedStarter } from './released-starter.ts'

const sso = { 'nginx.ingress.kubernetes.io/auth-url': 'https://sso.test/' }
const office = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '198.51.100.0/24' }

function ingress(name: string, path: string, service: string, annotations?: object) {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: service, port: { number: 80 } } } }]
  const spec = { ingressClassName: 'nginx', rules: [{ host: 'shop.test', http: { paths } }] }
  return manifest('networking.k8s.io/v1 Ingress', name, spec, annotations)
}

const manifests = ({ login = sso } = {}): string =>
  [
    ...app('web'),
    ...app('admin'),
    ingress('a', '/', 'web'),
    ingress('b', '/admin', 'admin', login),
    ingress('c', '/office', 'admin', office),
  ]
    .map((one) => stringify(one))
    .join('---\n')

const git = 'git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false -c core.editor=true'
const options = { timeout: 300_000, skip: !isInstalled('git') }

/** `kubewire` is the bundle. `hasCommand: false` removes it, as on a runner that has only the checkout. */
async function repository(files: object) {
  const root = mkdtempSync(join(tmpdir(), 'kwtest starter-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const env = { ...process.env, MAIN: await bundleDaemon('kubewire'), GITHUB_STEP_SUMMARY: join(root, '.git/summary') }
  const shell = (line: string, hasCommand = true) =>
    spawnSync('bash', ['-eo', 'pipefail', '-c', `${hasCommand ? 'kubewire() { node "$MAIN" "$@"; }; ' : ''}${line}`], {
      cwd: root,
      env,
      encoding: 'utf8',
    })
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  const commit = (changes = {}, flag = ''): void => {
    for (const [path, text] of Object.entries(changes)) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
    expect(shell(`git init -q; git add .; ${git} commit -qm a ${flag}`).status).toBe(0)
  }
  const steps = (): string[] =>
    parse(read('.github/workflows/kubewire.yml')).jobs.kubewire.steps.flatMap(({ run }) => run ?? [])
  commit(files)
  return { root, shell, read, commit, steps }
}

it('the workflow passes as written, fails for a removed login, and passes once that is accepted', options, async () => {
  const { root, shell, read, commit, steps } = await repository({
    'all.yaml': manifests(),
    '.gitignore': '*.js\nlocal/\n',
    'package.json': '{"type": "commonjs"}',
  })
  const runSteps = () => steps().map((step) => shell(step, false).status)
  expect(shell('kubewire init --ci')).toMatchObject({ status: 0 })
  commit()
  shell('git clean -fdx')
  expect(readdirSync(join(root, '.github'), { recursive: true }).filter((name) => name.endsWith('.map'))).toEqual([])
  expect(steps().join()).not.toMatch(/npm|npx/)
  expect(runSteps()).toEqual([0, 0, 0])

  commit({ 'all.yaml': manifests({ login: {} }) })
  expect(shell('kubewire init --ci').stderr.match(/^kept \S+ which (?:exists|is out of date)/gm)).toEqual([
    'kept kubewire.yaml, which exists',
    'kept kubewire-tests/default.yaml, which is out of date',
    'kept .github/workflows/kubewire.yml, which exists',
    'kept .github/kubewire, which exists',
  ])
  expect(runSteps()).toEqual([0, 1, 1])
  expect(read('.git/summary')).toContain('**Protection lost**')

  // CI does not see a file that git ignores, so it must not become part of the record.
  commit({ 'local/more.yaml': stringify(ingress('d', '/local', 'web')) }, '--amend')
  expect(shell('kubewire init --accept HEAD^')).toMatchObject({ status: 0 })
  commit({}, '--amend')
  shell('git clean -fdx')
  expect(runSteps()).toEqual([0, 0, 0])
  expect(read('.git/summary')).toContain('**Protection lost (accepted)**')
})

it('the files of release 0.4.0 keep their results, and init does not change them', options, async () => {
  const { shell, read, commit, steps } = await repository(releasedStarter)
  const runSteps = () => steps().flatMap((step) => (step.startsWith('kubewire ') ? shell(step).status : []))
  const text = releasedStarter['k8s/all.yaml']
  commit({ 'k8s/all.yaml': `${text}# a comment\n` })
  expect(runSteps()).toEqual([0, 0, 0])
  // Its sign-in page is behind the login, which that release did not report.
  expect(shell('kubewire lint --fail-on note --baseline baseline.yaml')).toMatchObject({ status: 0 })
  expect(shell('kubewire init --ci').stderr).toMatch(/kubewire\.yml, which is out of date: .*Node 24.*--accepted/)
  expect(shell('git status --porcelain').stdout).toBe('')

  commit({ 'k8s/all.yaml': text.replace(/.*auth-url.*\n/, '') })
  expect(shell('kubewire init --accept HEAD^').stderr).toMatch(/not marked as generated: 4.*needs an edit/s)
  commit({}, '--amend')
  expect(read('kubewire-tests/k8s.yaml').replaceAll(/.* # generated \w+\n/g, '')).toBe(
    releasedStarter['kubewire-tests/k8s.yaml'],
  )
  expect(runSteps()).toEqual([0, 1, 1])
})

const helmOptions = { ...options, skip: options.skip || !isInstalled('helm') }
const chartYaml = { 'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0' }
const yamlOf = (...objects) => objects.map((one) => stringify(one)).join('---\n')
const allowing = (name, list) => ({
  [`c/templates/${name}.yaml`]: yamlOf(
    ...app(name),
    ingress(name, `/${name}`, name, { 'nginx.ingress.kubernetes.io/allowlist-source-range': list }),
  ),
})

it(
  'two accepted branches of a chart with a random value pass after a merge, a rebase and a promotion',
  helmOptions,
  async () => {
    const { shell, read, commit, steps } = await repository({
      ...chartYaml,
      'c/templates/s.yaml': 'apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData:\n  a: {{ randAlpha 32 }}',
      ...allowing('admin', '198.51.100.0/28'),
      ...allowing('wiki', '198.51.100.0/28'),
    })
    const run = (line) => {
      const { status, stdout, stderr } = shell(line)
      expect(status, stdout + stderr).toBe(0)
    }
    const checkPullRequest = (branch, target) => {
      run(`git checkout -q --detach ${target}; ${git} merge --no-ff ${branch}`)
      for (const step of steps()) run(step)
    }
    const tests = 'kubewire-tests/c.yaml'
    run('git branch -M main; kubewire init --ci')
    commit()
    run('git branch release')
    for (const name of ['admin', 'wiki']) {
      run(`git checkout -qb ${name} main`)
      const handWritten = `  - to: http://shop.test/${name}/ours\n    from: 192.0.2.9\n    expect: {verdict: fails}\n`
      commit({ ...allowing(name, '198.51.100.0/28,203.0.113.7/32'), [tests]: read(tests) + handWritten })
      run('kubewire init --accept main')
      commit({}, '--amend')
    }
    checkPullRequest('admin', 'main')
    run('git branch -f main')

    for (const command of ['merge', 'rebase']) {
      expect(
        shell(`git checkout -qb ${command} wiki; ${git} ${command} main`).stdout.match(/^CONFLICT/gm),
      ).toHaveLength(2)
      run(`kubewire init --accept main; git add .; ${git} ${command} --continue`)
      checkPullRequest(command, 'main')
      expect(
        read(tests)
          .match(/\w+\/ours/g)
          .sort(),
      ).toEqual(['admin/ours', 'wiki/ours'])
      expect(read('kubewire-accepted.yaml').match(/now allows/g)).toHaveLength(2)
    }

    run('git checkout -qb promotion; kubewire init --accept release')
    commit()
    checkPullRequest('promotion', 'release')

    // A merge queue that rebases puts several commits on the base.
    commit(allowing('wiki', '0.0.0.0/0'))
    commit({ README: '' })
    expect(shell(`QUEUE_BASE=HEAD~2; ${steps().at(-1)}`)).toMatchObject({ status: 1 })
    expect(parse(read('.github/workflows/kubewire.yml')).on).toHaveProperty('merge_group')
  },
)

it(
  'in a subdirectory, init writes namespace and suggests set, and lint names paths from the root',
  helmOptions,
  async () => {
    const front = ingress('a', '/', 'web')
    const inNamespace = (namespace) => (one) => ({ ...one, metadata: { ...one.metadata, namespace } })
    const { shell, read } = await repository({
      'ops/k8s/all.yaml': yamlOf(...app('web').map(inNamespace(undefined)), inNamespace('shop')(front)),
      'ops/c/Chart.yaml': chartYaml['c/Chart.yaml'],
      'ops/c/templates/a.yaml': allowing('a', '')['c/templates/a.yaml'],
    })
    const { stderr } = shell('cd ops; kubewire init --ci')
    expect(read('ops/kubewire.yaml').match(/namespace: .*/g)).toEqual(['namespace: shop'])
    expect(stderr).not.toContain('namespace: shop')
    expect(stderr).toMatch(/503.*allowlist-source-range.*\n.*set: \{KEY: VALUE\}/)
    expect(shell('cd ops; kubewire lint -o github').stdout).toContain(' file=ops/c/templates/a.yaml,')
  },
)

it('init joins the directories of an ArtifactGenerator, and the workflow annotates no notes', options, async () => {
  const artifacts = [{ name: 'apps', copy: [{ from: '@repo/apps/**', to: '@artifact/' }] }]
  const sourceRef = { kind: 'ExternalArtifact', name: 'apps' }
  const { shell, read, commit, steps } = await repository({
    'cluster/all.yaml': yamlOf(
      manifest('source.extensions.fluxcd.io/v1beta1 ArtifactGenerator', 'a', { artifacts }),
      manifest('kustomize.toolkit.fluxcd.io/v1 Kustomization', 'a', { path: './prod', sourceRef }),
    ),
    'apps/prod/a.yaml': yamlOf(...app('web')),
    'apps/dev/a.yaml': yamlOf(ingress('a', '/', 'web')),
  })
  shell('kubewire init --ci')
  const sources = (...directories) => ({ sources: directories.map((directory) => ({ directory })) })
  expect(parse(read('kubewire.yaml')).environments).toEqual({
    cluster: sources('cluster', 'apps/prod'),
    dev: sources('apps/dev'),
  })
  expect(shell(steps()[0]).stdout).toMatch(/^note file=apps\/dev/)
  commit({ 'kubewire.yaml': stringify({ environments: { cluster: sources('cluster'), prod: sources('apps/prod') } }) })
  expect(shell('kubewire init --ci').stderr).toContain('join prod with it')
})

it('init keeps a kubewire.yaml with one environment for each directory, and says which to join', options, async () => {
  const [deployment, service] = app('web')
  const environments = { a: { sources: [{ directory: 'a' }] }, b: { sources: [{ directory: 'b' }] } }
  const { shell, read, commit } = await repository({
    'a/all.yaml': yamlOf(deployment),
    'b/all.yaml': yamlOf(service),
    'kubewire.yaml': stringify({ environments }),
  })
  for (const command of ['init', 'init --ci'])
    expect(shell(`kubewire ${command}`).stderr).toContain('join the environments a, b,')
  expect(read('kubewire.yaml')).toBe(stringify({ environments }))
  commit({ 'kubewire.yaml': stringify({ environments: { all: { sources: [{ directory: '.' }] } } }) })
  expect(shell('kubewire init --dry-run').stderr).not.toContain('join the environments')
})
