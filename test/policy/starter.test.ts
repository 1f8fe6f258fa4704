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
    const git = 'git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false'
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
  expect(shell('kubewire init --ci').stderr).toMatch(/kubewire\.yml, which is out of date: .*--accepted/)
  expect(shell('git status --porcelain').stdout).toBe('')

  commit({ 'k8s/all.yaml': text.replace(/.*auth-url.*\n/, '') })
  expect(shell('kubewire init --accept HEAD^').stderr).toMatch(/not marked as generated: 4.*needs an edit/s)
  commit({}, '--amend')
  expect(read('kubewire-tests/k8s.yaml').replaceAll(/.* # generated \w+\n/g, '')).toBe(
    releasedStarter['kubewire-tests/k8s.yaml'],
  )
  expect(runSteps()).toEqual([0, 1, 1])
})
