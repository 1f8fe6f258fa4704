// Repositories as they deploy, git revisions, and scenarios of connections.

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kubewire-'))
afterAll(() => rmSync(scratch, { recursive: true }))

function repository(files, dir = mkdtempSync(join(scratch, 'repo-'))) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  return dir
}

async function run(line) {
  const [data, notes] = [[], []]
  const code = await runCli(line.split(' '), {
    writeStdout: (text) => data.push(text),
    writeStderr: (text) => notes.push(text),
  })
  return { code, data: data.join(''), notes: notes.join('') }
}

const object = (type, name, spec) =>
  `apiVersion: ${type.replace(' ', '\nkind: ')}\nmetadata:\n  name: ${name}\nspec: ${spec}\n---\n`
const service = (name, more = '') => object('v1 Service', name, `{ports: [{port: 80}], ${more}}`)
const flux = (name, spec) =>
  object(
    'kustomize.toolkit.fluxcd.io/v1 Kustomization',
    name,
    `{sourceRef: {kind: GitRepository, name: flux-system}, ${spec}}`,
  )
const release = (name, spec) => object('helm.toolkit.fluxcd.io/v2 HelmRelease', name, spec)
const chart = (path) => ({
  [`${path}/Chart.yaml`]: 'apiVersion: v2\nname: tea\nversion: 1.0.0',
  [`${path}/values.yaml`]: 'suffix: plain',
  [`${path}/templates/a.yaml`]: service('{{ .Release.Name }}-{{ .Values.suffix }}'),
})
const variable = ['$', '{APP}'].join('')
const hasRenderers = ['helm', 'kubectl'].every((program) => spawnSync(program, ['help']).error === undefined)
const hasGit = spawnSync('git', ['--version']).error === undefined

describe.runIf(hasRenderers)('-R', () => {
  it('reports a finding once, in the file that defines the object', async () => {
    const overlay = 'resources: [../base]'
    const base = {
      'base/kustomization.yaml': 'resources: [a.yaml]',
      'base/a.yaml': service('tea', 'selector: {app: tea}'),
    }
    const dir = repository({ ...base, 'dev/kustomization.yaml': overlay, 'prod/kustomization.yaml': overlay })
    expect((await run(`lint -R -f ${dir}`)).data).toMatch(/^\S+base\/a.yaml:5: .*\n$/)
  })

  it("reads the base if no overlay renders, and fails with kubectl's whole reason", async () => {
    const overlay = `resources: [../../base, ${'long-'.repeat(20)}name.yaml]`
    const dir = repository({
      'base/kustomization.yaml': 'resources: [a.yaml]',
      'base/a.yaml': service('tea', 'selector: {app: tea}'),
      'overlays/dev/kustomization.yaml': overlay,
      'overlays/prod/kustomization.yaml': overlay,
    })
    const { code, data, notes } = await run(`lint -R -f ${dir}`)
    expect(code).not.toBe(0)
    expect(data + notes).toMatch(/prod\/kustomization.yaml.*name.yaml: no such file.*its base is read without it/)
    expect(notes).toContain('checked 1 Service')
    expect((await run(`explain svc/tea:81 -R -f ${dir}`)).data).toMatch(/^unknown: [\s\S]*has no port 81/)
    rmSync(join(dir, 'base'), { recursive: true })
    expect((await run(`lint -R -f ${dir}`)).notes).toContain('no such file')
  })

  it('renders the rest where a patch is for an object of a remote chart', async () => {
    const dir = repository({
      'kustomization.yaml':
        'resources: [a.yaml]\nhelmCharts: [{name: db, repo: https://charts.invalid}]\npatches: [{path: patch.yaml}]',
      'a.yaml': service('tea', 'selector: {app: tea}'),
      'patch.yaml':
        object('v1 Service', 'db', '{type: NodePort}') +
        object('v1 Service', 'tea', '{ports: [{port: 80, name: patched}]}'),
    })
    expect((await run(`explain svc/tea:patched -R -f ${dir}`)).data).toContain('Service default/tea')
  })

  it('names the directories that define an object of the path', async () => {
    const dir = repository({ 'dev/a.yaml': service('tea'), 'prod/a.yaml': service('tea', 'selector: {app: tea}') })
    expect((await run(`explain svc/tea:80 -R -f ${dir}`)).data).toMatch(/their directories: \S*dev, \S*prod\n/)
  })

  it('takes a value in angle brackets for a template', async () => {
    const dir = repository({ 'a.yaml': service('tea') + service('db', 'type: ExternalName, externalName: <DB_HOST>') })
    expect(await run(`lint -R -f ${dir}`)).toMatchObject({
      code: 0,
      notes: expect.stringContaining('templates not rendered'),
    })
  })

  it.each([
    [
      'renders overlays, not their bases',
      {
        'base/kustomization.yaml': 'resources: [a.yaml]',
        'base/a.yaml': service('tea'),
        'prod/kustomization.yaml': 'namespace: shop\nresources: [../base]',
      },
      ['tea.shop'],
      '',
    ],
    ['renders a chart that nothing deploys', chart('tea'), ['tea-plain.default'], ''],
    [
      'renders the local chart of a kustomization',
      { ...chart('charts/tea'), 'kustomization.yaml': 'helmCharts: [{name: tea, releaseName: green}]' },
      ['green-plain.default'],
      '',
    ],
    [
      'leaves remote parts out and counts them',
      {
        'a.yaml': service('tea'),
        'kustomization.yaml':
          'resources: [a.yaml, "https://example.invalid/b.yaml"]\nhelmCharts: [{name: c, repo: "https://example.invalid"}]',
      },
      ['tea.default'],
      'not downloaded (see --allow-downloads): 2',
    ],
    [
      'counts what fails',
      { 'a.yaml': service('tea'), 'bad/kustomization.yaml': 'resources: [gone.yaml]' },
      ['tea.default'],
      'kustomizations not rendered: 1',
    ],
    [
      'follows Flux to a HelmRelease',
      {
        'clusters/prod/sync.yaml':
          flux('self', 'path: ./clusters/prod') +
          flux('apps', 'path: ./apps, targetNamespace: shop, postBuild: {substitute: {APP: milk}}'),
        'apps/kustomization.yaml': 'resources: [a.yaml]',
        'apps/a.yaml':
          service(variable) +
          release(
            'green',
            '{chart: {spec: {chart: ./charts/tea, sourceRef: {kind: GitRepository}}}, values: {suffix: hot}}',
          ) +
          release('far', '{chart: {spec: {chart: far, sourceRef: {kind: HelmRepository}}}}'),
        ...chart('charts/tea'),
      },
      ['green-hot.shop', 'milk.shop'],
      'not rendered: 1 (HelmRelease shop/far',
    ],
    [
      'follows Argo CD',
      {
        'apps.yaml': object(
          'argoproj.io/v1alpha1 Application',
          'green',
          '{destination: {namespace: shop}, sources: [{path: tea, helm: {parameters: [{name: suffix, value: iced}]}}, {path: plain}]}',
        ),
        'plain/a.yaml': service('milk'),
        ...chart('tea'),
      },
      ['green-iced.shop', 'milk.shop'],
      '',
    ],
  ])('%s', async (_, files, names, note) => {
    const dir = repository(files)
    const before = readdirSync(dir, { recursive: true })
    const { data, notes } = await run(`dns render -R -f ${dir}`)
    expect(
      [...data.matchAll(/^(\S+)\.svc\S+\s.*\sA\s/gm)].map(([, name]) => name),
      notes,
    ).toEqual(names)
    expect(notes).toContain(note)
    expect(notes).not.toContain('duplicate')
    expect(readdirSync(dir, { recursive: true })).toEqual(before)
  })
})

it.runIf(hasGit)('diff compares git revisions and leaves the work tree alone', async () => {
  const dir = repository({ 'k8s/a.yaml': service('tea') })
  const git = (line) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.org', ...line.split(' ')], {
      cwd: dir,
      encoding: 'utf8',
    })
  for (const line of ['init -q', 'add .', 'commit -qm one']) git(line)
  repository({ 'k8s/a.yaml': service('tea', 'type: LoadBalancer') }, dir)
  git('commit -qam two')
  const cwd = process.cwd()
  process.chdir(dir)
  try {
    expect(await run('diff HEAD~1 HEAD -o markdown')).toMatchObject({
      code: 1,
      data: expect.stringMatching(/^\*\*Kubewire fails.*public load balancer/s),
    })
    expect(await run('diff HEAD:k8s k8s')).toMatchObject({ code: 0, data: 'No difference.\n' })
    expect(await run('diff HEAD:gone k8s')).toMatchObject({ code: 3 })
    expect(git('status --porcelain')).toBe('')
  } finally {
    process.chdir(cwd)
  }
})

it.each([
  ['{verdict: reaches}', 0],
  ['{verdict: fails}', 1],
  ['{verdict: reaches, cause: Service shop/api}', 1],
  ['{verdict: reachs}', 3],
])('a scenario that expects %s exits with %i', async (expectation, code) => {
  const manifests = fileURLToPath(new URL('../../../../examples/ci/manifests', import.meta.url))
  const dir = repository({
    'a.yaml': `manifests: [${manifests}]\nconnections: [{from: deploy/shop/web, to: "http://api", expect: ${expectation}}]`,
  })
  expect(await run(`test ${dir}`)).toMatchObject({ code })
})

describe.runIf(hasGit)('a revision', () => {
  const git = (cwd, line) =>
    execFileSync(
      'git',
      ['-c', 'user.name=a', '-c', 'user.email=a@example.org', '-c', 'protocol.file.allow=always', ...line.split(' ')],
      { cwd, stdio: 'pipe' },
    )
  const commit = (directory, files) => {
    repository(files, directory)
    for (const line of ['init -q', 'add -A', 'commit -qm a']) git(directory, line)
    return directory
  }
  const diffIn = async (directory, line) => {
    const before = process.cwd()
    process.chdir(directory)
    return run(`diff ${line}`).finally(() => process.chdir(before))
  }
  const published = { 'a.yaml': service('tea', 'type: NodePort') }

  it('has the files that are marked export-ignore', async () => {
    const directory = commit(repository({}), {
      '.gitattributes': 'a.yaml export-ignore',
      'a.yaml': service('tea'),
      'b.yaml': service('milk'),
    })
    commit(directory, published)
    expect(await diffIn(directory, 'HEAD~1 HEAD')).toMatchObject({
      code: 1,
      data: expect.stringContaining('Newly reachable'),
    })
  })

  it('that git cannot unpack is an error with the name of the file', async () => {
    const directory = commit(repository({}), published)
    const blob = String(git(directory, 'rev-parse HEAD:a.yaml')).trim()
    rmSync(join(directory, '.git/objects', blob.slice(0, 2), blob.slice(2)))
    expect(await diffIn(directory, 'HEAD .')).toMatchObject({ code: 3, notes: expect.stringContaining('a.yaml') })
  })

  it('has its submodules, or names those that are not checked out', async () => {
    const [shared, directory] = [
      commit(repository({}), { 'a.yaml': service('tea') }),
      commit(repository({}), { 'b.yaml': service('milk') }),
    ]
    git(directory, `submodule add -q ${shared} shared`)
    commit(directory, {})
    commit(join(directory, 'shared'), published)
    commit(directory, {})
    expect(await diffIn(directory, 'HEAD~1 HEAD')).toMatchObject({
      code: 1,
      data: expect.stringContaining('Newly reachable'),
    })
    git(directory, 'submodule deinit -f shared')
    expect(await diffIn(directory, 'HEAD~1 HEAD')).toMatchObject({
      code: 1,
      data: expect.stringContaining('shared (changed)'),
    })
    expect(await diffIn(directory, 'HEAD .')).toMatchObject({ code: 0 })
  })
})

it('--var supplies a variable', async () => {
  const directory = repository({ 'a.yaml': service(variable) })
  expect((await run(`dns render -f ${directory} --var APP=tea`)).data).toContain('tea.default.svc')
  expect(await run(`dns render -f ${directory} --var APP`)).toMatchObject({ code: 2 })
})
