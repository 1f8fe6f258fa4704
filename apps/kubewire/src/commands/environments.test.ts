// kubewire.yaml through the commands, in a git repository with a real helm.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { isInstalled } from '@kubewire/manifests/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../run-cli.ts'

const hasGit = isInstalled('git')
const hasHelm = isInstalled('helm')
const service = 'apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n'
const ingress = (annotation) => `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    nginx.ingress.kubernetes.io/${annotation}
spec: {ingressClassName: nginx, rules: [{host: w.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
`
const optional = (annotation) => ({
  'c/templates/i.yaml': `{{- if .Values.public }}\n${ingress(annotation)}{{- end }}\n`,
})
const chart = {
  'c/Chart.yaml': 'apiVersion: v2\nname: c\nversion: 1.0.0\n',
  'c/values.yaml': 'public: false',
  'c/templates/s.yaml': service,
  ...optional('allowlist-source-range: 10.0.0.0/8'),
  'envs/prod.yaml': 'public: false',
  'envs/test.yaml': 'public: false',
}
const publish = { 'envs/prod.yaml': 'public: true' }
const gate = 'diff: {failOn: [exposed, lostProtections, cut, notCompared], harmlessValues: [image.tag, resources.*]}'
const declared = (environment = '', rest = gate) => ({
  'kubewire.yaml': `environments:\n  a: {sources: [{directory: k8s}], ${environment}}\n${rest}`,
})
const release = (values) => ({
  'k8s/r.yaml': `apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: r}\nspec: {values: {${values}}}`,
})

function write(files) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(name), { recursive: true })
    writeFileSync(name, text)
  }
}

/** Commits the files in a new repository, and makes that the current directory. */
function commit(files) {
  const [home, directory] = [process.cwd(), realpathSync(mkdtempSync(join(tmpdir(), 'environments-')))]
  process.chdir(directory)
  onTestFinished(() => {
    process.chdir(home)
    rmSync(directory, { recursive: true })
  })
  execFileSync('git', ['init', '-q'])
  commitMore(files)
}

function commitMore(files) {
  write(files)
  for (const words of ['add .', 'commit -qm a'])
    execFileSync('git', [
      '-c',
      'user.name=a',
      '-c',
      'user.email=a@example.org',
      '-c',
      'commit.gpgsign=false',
      ...words.split(' '),
    ])
}

/** The exit code, and then all output. */
async function run(line, changes = {}) {
  write(changes)
  const texts = []
  const keep = (text) => texts.push(text)
  return `${await runCli(line.split(' '), { writeStdout: keep, writeStderr: keep })} ${texts.join('')}`
}

describe.skipIf(!hasGit || !hasHelm)('a chart', () => {
  it('is rendered with the values file of each revision', async () => {
    commit(chart)
    expect(await run('diff HEAD:c c --values envs/prod.yaml', publish)).toMatch(/^1 Newly reachable.*w\.test/s)
  })

  it('has a changed template named although it is off, and a comment in its values ignored', async () => {
    commit({ ...chart, 'c/values-b.yaml': 'a: 1\nb: 2' })
    expect(await run('diff HEAD .', { 'c/values-b.yaml': '# note\nb: 2\na: 1' })).toMatch(/^0 /)
    expect(await run('diff HEAD .', optional('allowlist-source-range: 10.0.0.0/8\n# a note'))).toMatch(
      /^0 .*nothing renders/s,
    )
    expect(await run('diff HEAD .', optional('ssl-redirect: "true"'))).toMatch(
      /^1 .*nothing renders: 1 \(c\/templates\/i\.yaml/s,
    )
  })

  it('gets an environment for each values file, and only one that changed is rendered', async () => {
    commit({ ...chart, 'envs/test.yaml': 'public: false\n---\n[' })
    write({ 'envs/test.yaml': 'public: false' })
    expect(await run('init')).toMatch(/^0 environment c: 1 objects\nenvironment prod: 1 objects\nenvironment test/)
    expect(await run('init')).toMatch(/^2 .*already exists/)
    expect(await run('diff HEAD .', { ...publish, 'envs/test.yaml': 'public: false\n---\n[' })).toMatch(
      /^1 .*1 of 3 \(prod\).*w\.test in prod/s,
    )
    expect(await run('ingress list')).toMatch(/^2 .*one of c, prod, test/)
    expect(await run('lint --env prod', optional('proxy-read-timeout: fast'))).toMatch(
      /c\/templates\/i\.yaml:7: .*in prod/,
    )
  })

  it('has its networking templates named by init, unless some values turn them on', async () => {
    commit(chart)
    expect(await run('init --dry-run')).toContain('nothing renders them: c/templates/i.yaml.')
    expect(await run('init --dry-run', publish)).not.toContain('nothing renders')
  })

  const helpers = ({ range = '10.0.0.0/8', name = 'web', unused = 'a' }) => ({
    'c/templates/_helpers.tpl': [
      `{{- define "range" }}${range}{{ end }}`,
      '{{- define "access" }}allowlist-source-range: {{ template "range" }}{{ end }}',
      `{{- define "name" }}${name}{{ end }}`,
      `{{- define "unused" }}${unused}{{ end }}`,
    ].join('\n'),
  })

  it('fails on a changed named template only if disabled networking templates alone include it', async () => {
    commit({
      ...chart,
      ...helpers({}),
      ...optional('{{ include "access" . }} # {{ include "name" . }}'),
      'c/templates/s.yaml': `${service}# {{ include "name" . }}\n`,
      'kubewire.yaml': `environments: {a: {sources: [{chart: c}]}}\n${gate}`,
    })
    expect(await run('diff HEAD .', helpers({ name: 'api', unused: 'b' }))).toMatch(/^0 /)
    expect(await run('diff HEAD .', helpers({ range: '10.0.0.0/7' }))).toMatch(
      /^1 .*nothing renders: 1 \(c\/templates\/i\.yaml/s,
    )
    await run('init --accept HEAD')
    const check = 'diff HEAD . --accepted kubewire-accepted.yaml'
    expect(await run(check)).toMatch(/^0 /)
    expect(await run(check, helpers({ range: '0.0.0.0/0' }))).toMatch(/^1 /)
  })

  it('may change an excluded template only while it is off', async () => {
    const environments = 'environments: {a: {sources: [{chart: c, values: [envs/prod.yaml]}]}}'
    commit({ ...chart, 'kubewire.yaml': `${environments}\nexclude: [c/templates/i.yaml]` })
    expect(await run('diff HEAD .', optional('ssl-redirect: "true"'))).toMatch(/^0 /)
    expect(await run('diff HEAD .', publish)).toMatch(/^1 .*Newly reachable/s)
  })

  const inChart = { ...chart, 'c/env/live.yaml': 'public: false', 'c/notes.yaml': 'owner: a' }

  it('gets an environment for a values file of any name, by its content', async () => {
    commit({ ...inChart, 'deploy/eu.yaml': 'public: true', 'deploy/team.yaml': 'members: 3' })
    expect((await run('init')).match(/(?<=environment )\w+/g)).toEqual(['c', 'eu', 'live', 'prod', 'test'])
  })

  it.each([
    [
      'values in the chart',
      { 'c/env/live.yaml': 'public: true' },
      /^1 .*no environment reads.*c\/env\/live\.yaml \(changed\) \[public\]/s,
    ],
    ['values beside it', { 'envs/test.yaml': 'public: true' }, /^1 .*no environment reads.*envs\/test\.yaml/s],
    ['harmless values', { 'c/env/live.yaml': 'public: false\nimage: {tag: 2}' }, /^0 .*harmless changes.*live\.yaml/s],
    ['another file in the chart', { 'c/notes.yaml': 'owner: b' }, /^0 .*nothing renders.*c\/notes\.yaml/s],
    ['nothing for the values that it reads', { 'envs/prod.yaml': 'public: false\nb: 1' }, /^0 .*No difference\.\n$/s],
  ])('names what no environment reads: %s', async (_, changes, output) => {
    commit({
      ...inChart,
      'kubewire.yaml': `environments: {a: {sources: [{chart: c, values: [envs/prod.yaml]}]}}\n${gate}`,
    })
    expect(await run('diff HEAD .', changes)).toMatch(output)
  })

  it('is rendered without a remote dependency, whose values are compared', async () => {
    commit({
      ...chart,
      'c/Chart.yaml': `${chart['c/Chart.yaml']}dependencies: [{name: db, version: 1.0.0, repository: "https://charts.invalid"}]`,
      'kubewire.yaml': 'environments: {a: {sources: [{chart: c, values: [envs/prod.yaml]}]}}',
    })
    expect(await run('diff HEAD .', { 'envs/prod.yaml': 'public: true\ndb: {type: NodePort}' })).toMatch(
      /^1 .*w\.test.*chart db in c \(changed\) \[values\.db\.type/s,
    )
  })
})

it.skipIf(!hasGit).each([
  ['a harmless value', release('image: {tag: 2}, resources: {cpu: 1}'), /^0 .*declared harmless.*values\.image\.tag/s],
  [
    'another value',
    release('resources: {}, image: {tag: 2}, ingress: {host: a}'),
    /^1 .*\(changed\) \[values\.ingress\.host/s,
  ],
  [
    'a value that the change itself excuses',
    { ...release('a: 1'), ...declared('', 'diff: {failOn: [], harmlessValues: ["*"]}') },
    /^1 .*values\.a/s,
  ],
  [
    'a file that the change itself excludes',
    { 'k8s/i.yaml': ingress('a: b'), ...declared('', `${gate}\nexclude: [i.yaml]`) },
    /^1 .*kubewire\.yaml \(changed\) \[exclude/s,
  ],
  ['a file of no environment', { 'other/i.yaml': ingress('a: b') }, /^1 .*nothing renders: 1 \(other\/i\.yaml/s],
  ['a section that was not chosen', { 'k8s/t.yaml': service.replace('web', 'api') }, /^0 .*Other changes/s],
])('diff with %s', async (_, changes, wanted) => {
  commit({ ...declared(), 'k8s/s.yaml': service, ...release('image: {tag: 1}, resources: {}') })
  expect(await run('diff HEAD .', changes)).toMatch(wanted)
})

describe.skipIf(!hasGit)('the removal of what no environment deployed', () => {
  const leftovers = {
    'k8s/s.yaml': service,
    'old/service.yaml': service,
    'old/guarded.yaml': `${service}---\n${ingress('auth-url: http://a.test')}`,
    'old/policy.yaml': 'apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: a}',
    'old/chart/Chart.yaml': chart['c/Chart.yaml'],
    'old/chart/env/values.yaml': 'public: false',
  }

  it.each([
    ['old/service.yaml', 0],
    ['old/chart', 0],
    ['old/guarded.yaml', 1],
    ['old/policy.yaml', 1],
    ['old/chart/env/values.yaml', 1],
  ])('names %s, and exits with %i', async (path, code) => {
    commit({ ...declared(), ...leftovers })
    rmSync(path, { recursive: true })
    expect(await run('diff HEAD .')).toMatch(new RegExp(`^${code} .*${path}`, 's'))
  })

  it('fails if only the change itself says what is deployed', async () => {
    commit(leftovers)
    rmSync('old/service.yaml')
    expect(await run('diff HEAD .', declared())).toMatch(/^1 .*old\/service/s)
  })
})

it.skipIf(!hasGit).each([
  ['livenessProbe: {timeoutSeconds: 5}, tolerations: [{key: a}]', /^0 /],
  ['readinessProbe: {httpGet: {port: 81}}', /^1 /],
  ['prometheusSpec: {probeSelector: {matchLabels: {a: b}}}', /^0 /],
  ['prometheusSpec: {hostNetwork: true}', /^1 /],
])('the file of init decides on the new values %s', async (values, output) => {
  commit({ 'k8s/s.yaml': service, ...release('') })
  await run('init')
  commit({ 'k8s/s.yaml': service, ...release(''), 'kubewire.yaml': readFileSync('kubewire.yaml') })
  expect(await run('diff HEAD .', release(values))).toMatch(output)
})

it.skipIf(!hasGit)('rejects flags that cannot apply', async () => {
  commit({ ...declared(), 'k8s/s.yaml': service })
  for (const line of [
    'lint -R -f k8s --values a.yaml',
    'lint --set a=b',
    'lint -f k8s --env a',
    'lint --env b',
    'lint --fail-on x',
    'lint --update-baseline',
    'diff k8s k8s --release a',
    'diff k8s k8s --env a',
    'diff . . --fail-on exposd',
    'diff . . --fail-on=',
  ])
    expect(await run(line), line).toMatch(/^2 /)
})

it.skipIf(!hasGit)('rejects a file that would leave the repository, or has an unknown key', async () => {
  commit({ 'k8s/s.yaml': service })
  symlinkSync('..', 'up')
  for (const source of [
    'directory: ..',
    'directory: /a',
    'directory: up',
    'file: up/new',
    'file: .git/HEAD',
    'chart: c, values: ["https://a.invalid/v"]',
    'directory: k8s, run: x',
    'directory: k8s, values: [a]',
  ])
    expect(await run('lint', { 'kubewire.yaml': `environments:\n  a:\n    sources: [{${source}}]` }), source).toMatch(
      /^3 .*kubewire\.yaml:3: /,
    )
})

it.skipIf(!hasGit)('gives every command the namespace, variables and controller of the environment', async () => {
  const controller =
    '{flags: {ingress-class: inner}, config: {allow-snippet-annotations: true, annotations-risk-level: Critical}}'
  commit({
    ...declared(`namespace: shop, variables: {HOST: v.test}, controller: ${controller}`),
    'k8s/i.yaml': ingress('configuration-snippet: return 418;')
      .replace('w.test', `"\${HOST}"`)
      .replace(': nginx', ': inner'),
    't/a.yaml': 'requests: [{host: v.test, expect: {status: 418}}]',
    't/b.yaml':
      'environment: a\nconnections: [{to: "http://v.test", expect: {verdict: fails, cause: Ingress shop/web}}]',
  })
  expect(await run('ingress explain http://v.test/')).toMatch(/answers 418.*Ingress shop\/web/)
  expect(await run('test t')).toMatch(/^0 /)
})

it.skipIf(!hasGit)('lint fails from a severity on, and not for what the baseline lists', async () => {
  commit({ 'a.yaml': ingress('configuration-snippet: return 418;') })
  expect(await run('lint -f a.yaml')).toMatch(/^1 /)
  expect(await run('lint -f a.yaml --fail-on error')).toMatch(/^0 /)
  expect(await run('lint -f a.yaml --baseline a.yaml --update-baseline')).toMatch(/^3 /)
  expect(await run('lint -f a.yaml --baseline b.yaml --update-baseline')).toMatch(/^0 /)
  await run('lint -f a.yaml --baseline b.yaml --update-baseline --only shadowed-path')
  expect(await run('lint -f a.yaml --baseline b.yaml')).toMatch(/^0 /)
  expect(await run('lint -f a.yaml --baseline b.yaml', { 'a.yaml': ingress('another: a') })).toMatch(
    /^1 .*1 more are gone/s,
  )
})

it.each([
  ['config', 'harmlessValues'],
  ['scenario', 'answerCount'],
  ['baseline', 'findings'],
])('prints the schema of a %s', async (name, key) => {
  expect(await run(`schema ${name}`)).toMatch(new RegExp(`^0 .*"${key}": \\{`, 's'))
})

it.skipIf(!hasGit)(
  'a new kubewire.yaml serves older revisions, but excuses nothing in the change that adds it',
  async () => {
    commit({ 'k8s/s.yaml': service })
    expect(await run('diff HEAD HEAD', declared())).toMatch(/^0 .*work tree.*0 of 1/s)
    expect(
      await run('diff HEAD .', {
        'k8s/i.yaml': ingress('a: b'),
        ...declared('', 'diff: {failOn: []}\nexclude: [i.yaml]'),
      }),
    ).toMatch(/^1 .*\(added\)/s)
  },
)

describe.skipIf(!hasGit)("the work tree's kubewire.yaml", () => {
  const twoSources = { 'kubewire.yaml': `environments: {a: {sources: [{directory: k8s}, {directory: more}]}}\n${gate}` }

  it('names a source that neither revision has, and does not pass if they have none', async () => {
    commit({ 'k8s/s.yaml': service })
    expect(await run('diff HEAD HEAD', twoSources)).toMatch(/^0 .*neither side has: 1 \(more\)/s)
    commit({ 'other/s.yaml': service })
    expect(await run('diff HEAD HEAD', twoSources)).toMatch(/^3 .*neither side has a source/s)
  })

  it('has not changed when a revision adds one of its sources', async () => {
    commit({ 'k8s/s.yaml': service })
    commitMore({ 'more/s.yaml': service.replace('web', 'api') })
    expect(await run('diff HEAD^ HEAD', twoSources)).toMatch(/^0 .*1 of 1/s)
  })
})

describe.skipIf(!hasGit)('a failure as notCompared', () => {
  const application = (version) => ({
    'k8s/a.yaml': `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: wiki}
spec: {destination: {namespace: wiki}, source: {repoURL: "https://charts.invalid", chart: wiki, targetRevision: ${version}.0.0}}`,
  })
  const database = (size) => ({
    'k8s/a.yaml': `apiVersion: db.test/v1\nkind: Cluster\nmetadata: {name: db}\nspec: {nodes: [{size: ${size}}]}`,
  })
  const base = (version, owner = 'a') => ({
    'k8s/kustomization.yaml': `resources: [https://git.invalid/${owner}/b/v${version}.0.0/install.yaml]`,
  })
  const snippet = (number) => ({ 'k8s/a.yaml': ingress(`upstream-vhost: host${number}`) })

  it.each([
    ["an Argo CD chart's version", application, 'chart.version'],
    ['the version of a remote base', base, 'base.version'],
    ['a field of a custom resource', database, 'spec.nodes[*].size'],
  ])('prints the line that allows %s', async (_, files, path) => {
    commit({ ...declared(), ...files(1) })
    const [, line] = /^1 .*harmlessValues of kubewire.yaml:\n(.*)\n$/s.exec(await run('diff HEAD .', files(2))) ?? []
    expect(line).toBe(`    - ${path}`)
    commit({ ...declared('', `diff:\n  failOn: [notCompared]\n  harmlessValues:\n${line}`), ...files(1) })
    expect(await run('diff HEAD .', files(2))).toMatch(/^0 .*declared harmless/s)
  })

  it('stays for a remote base of another owner, although new versions are trusted', async () => {
    commit({ ...declared('', 'diff: {failOn: [notCompared], harmlessValues: [base.version]}'), ...base(1) })
    expect(await run('diff HEAD .', base(2, 'other'))).toMatch(/^1 .*other.*\(added\)/s)
  })

  it('is listed without the remote chart that has not changed', async () => {
    commit({ ...declared(), ...release('a: b'), ...database(1) })
    const text = await run('diff HEAD .', database(2))
    expect(text.match(/^needs review, .*/gm)).toEqual([expect.stringContaining('db (changed)')])
    expect(text).not.toContain('HelmRelease')
    expect(await run('diff HEAD . -o markdown')).toMatch(/Not compared:.*db.*\n\n<details>(?![\s\S]*HelmRelease)/)
    expect(await run('diff HEAD . -o json')).toMatch(/"uncomparedChanges": \[\s*"in a: [^"]*db \(changed\)[^"]*"\s*\]/)
  })

  it('offers no line for an annotation that can affect access, but accepts one', async () => {
    commit({ ...declared(), ...snippet(1) })
    expect(await run('diff HEAD .', snippet(2))).toMatch(/^1 (?!.*harmlessValues).*upstream-vhost/s)
    const settings = 'diff: {failOn: [notCompared], harmlessValues: [nginx.ingress.kubernetes.io/upstream-vhost]}'
    commit({ ...declared('', settings), ...snippet(1) })
    expect(await run('diff HEAD .', snippet(2))).toMatch(/^0 .*declared harmless/s)
  })

  const ignoring = 'ignoreDifferences: [{kind: Service}], syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}'
  it.each([
    [ignoring, 'ConfigMap', 'title', 0],
    [ignoring, 'Service', 'title', 1],
    ['future: 1', 'ConfigMap', 'title', 1],
    ['future: 1', 'ConfigMap', 'build', 0],
  ])('of an Application with "%s", whose %s gets another %s, has exit code %i', async (field, kind, label, code) => {
    const deploying = (more) => ({
      'k8s/a.yaml': `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {path: app}, ${more}}`,
    })
    const text = kind === 'Service' ? service : 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}\n'
    const labelled = (value) => ({ 'app/a.yaml': text.replace('web', `web, labels: {${label}: ${value}}`) })
    const settings = declared('', 'diff: {failOn: [notCompared], harmlessValues: [build]}')
    commit({ ...settings, ...deploying(field), ...labelled('a') })
    expect(await run('diff HEAD .', labelled('b'))).toMatch(new RegExp(`^${code} `))
    const otherField = field.replace('1', '2').replace('Service', 'Ingress')
    expect(await run('diff HEAD .', { ...labelled('a'), ...deploying(otherField) })).toMatch(/^1 /)
  })

  it('is announced by init for remote charts, and only then', async () => {
    commit(database(1))
    expect(await run('init --dry-run', { 'k8s/s.yaml': service })).not.toContain('some charts are remote')
    expect(await run('init --dry-run', application(1))).toContain('some charts are remote')
  })
})

it.skipIf(!hasGit)(
  'lint reports the environments that render, keeps the baseline of the others, and then fails',
  async () => {
    const environments = 'environments: {a: {sources: [{file: a.yaml}]}, b: {sources: [{file: b.yaml}]}}'
    const broken = ingress('proxy-read-timeout: fast')
    commit({ 'kubewire.yaml': environments, 'a.yaml': broken, 'b.yaml': broken })
    await run('lint --baseline known.json --update-baseline')
    rmSync('a.yaml')
    expect(await run('lint')).toMatch(
      /^3 .*in b: .*not checked: environment a: a\.yaml does not exist.*kubewire\.yaml/s,
    )
    expect(await run('lint -o json')).toMatch(/^3 .*a\.yaml does not exist.*in b: /s)
    await run('lint --baseline known.json --update-baseline')
    expect(await run('lint --baseline known.json', { 'a.yaml': broken })).toMatch(/^0 /)
  },
)

it.skipIf(!hasGit)("init does not give a chart the values of a neighbour's remote chart", async () => {
  commit({ ...chart, 'wiki/values.yaml': 'public: true' })
  expect(await run('init --dry-run')).toContain('wiki/values.yaml')
  expect(await run('init --dry-run', { 'd/Chart.yaml': chart['c/Chart.yaml'] })).not.toContain('- wiki/values.yaml')
})

it.skipIf(!hasGit || !isInstalled('kubectl'))(
  'init gives no environment to an Application that a kustomization elsewhere deploys',
  async () => {
    const application =
      'apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {path: web}}'
    commit({ 'web/a.yaml': application, 'web/s.yaml': service })
    expect(await run('init --dry-run')).toContain('directory: web')
    const proposal = await run('init --dry-run', { 'kustomization.yaml': 'resources: [web/a.yaml]' })
    expect(proposal.match(/- (?:directory|kustomization|file): .*/g)).toEqual(['- kustomization: .'])
  },
)

describe.skipIf(!hasGit || !hasHelm || !isInstalled('kubectl'))('only what was rendered counts as compared', () => {
  const application = (path) =>
    `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {path: ${path}}}\n`
  const guarded = ingress('allowlist-source-range: 10.0.0.0/8')
  const opened = { 'apps/prod/i.yaml': ingress('allowlist-source-range: 0.0.0.0/0') }
  const replacements =
    '[{source: {kind: Application}, targets: [{select: {kind: Application}, fieldPaths: [spec.project], options: {create: true}}]}]'

  it.each([
    [
      'kustomization',
      (name) => ({
        [`${name}/a.yaml`]: application(`apps/${name}`),
        [`${name}/kustomization.yaml`]: `resources: [a.yaml]\nreplacements: ${replacements}`,
      }),
    ],
    [
      'chart',
      (name) => ({
        [`${name}/templates/a.yaml`]: application(`apps/${name}`),
        [`${name}/Chart.yaml`]: chart['c/Chart.yaml'],
      }),
    ],
  ])('where a %s may compute its paths', async (kind, root) => {
    commit({
      ...root('dev'),
      ...root('prod'),
      'apps/dev/i.yaml': guarded,
      'apps/prod/i.yaml': guarded,
      'vendor/i.yaml': guarded,
      'kubewire.yaml': `environments: {dev: {sources: [{${kind}: dev}]}}`,
    })
    const proposal = await run('init --dry-run')
    expect(proposal.match(/- (?:chart|kustomization|directory): .*/g)).toEqual([`- ${kind}: dev`, `- ${kind}: prod`])
    expect(proposal).toContain('vendored or for tests: 1 (vendor/i.yaml)')
    expect(
      await run('diff HEAD .', { 'apps/dev/i.yaml': guarded.replace('name: web', 'labels: {a: b}\n  name: web') }),
    ).toMatch(/^0/)
    expect(await run('diff HEAD .', opened)).toMatch(/^1.*nothing renders: 1 \(apps\/prod\/i\.yaml\)/s)
  })

  it('values beside a manifest are proposed with their chart', async () => {
    commit({ ...chart, 'shop/s.yaml': service, 'shop/values.yaml': 'public: true' })
    expect(await run('init --dry-run')).toMatch(
      /shop:\s+sources:\s+- chart: c\s+values:\s+- shop\/values\.yaml\s+- directory: shop/,
    )
  })

  it.each([
    ['k8s/s.yaml', `${service}x: [`, service],
    ['k8s/kustomization.yaml', 'resources: [gone.yaml]', 'resources: [s.yaml]'],
  ])('repairing %s needs review, and breaking it is an error', async (file, broken, whole) => {
    commit({ ...declared(), 'k8s/s.yaml': service, [file]: broken })
    expect(await run('diff HEAD .', { [file]: whole })).toMatch(/^1.*fails because of: notCompared/s)
    expect(await run('diff . HEAD')).toMatch(/^3/)
    expect(await run('init --accept HEAD')).toMatch(/^0/)
    expect(await run('diff HEAD . --accepted kubewire-accepted.yaml')).toMatch(/^0/)
  })
})

it.skipIf(!hasGit)('diff says why a word is no revision, and compares paths without git', async () => {
  commit({ 's.yaml': service })
  expect(await run('diff HEAD~1 HEAD')).toMatch(/^3 .*HEAD~1.*no such revision/)
  vi.stubEnv('PATH', process.cwd())
  onTestFinished(() => vi.unstubAllEnvs())
  expect(await run('diff HEAD .')).toMatch(/^3 .*git is not on PATH/)
  expect(await run('diff . .')).toMatch(/^0 /)
})

describe.skipIf(!hasGit || !hasHelm)('a default value that every environment overrides', () => {
  const values = (office, more = '') => ({ 'c/values.yaml': `office: ${office}\nallowlist: ${office}\n${more}` })
  const files = {
    ...chart,
    ...values('10.0.0.0/8'),
    'c/templates/i.yaml': ingress('allowlist-source-range: {{ .Values.office }}'),
    'envs/prod.yaml': 'office: 10.1.0.0/16\nallowlist: a\ntag: a',
    'kubewire.yaml': `environments: {a: {sources: [{chart: c, values: [envs/prod.yaml]}]}}\n${gate}`,
  }
  const required = { 'c/templates/s.yaml': `${service}# {{ required "a tag" .Values.tag }}\n` }

  it.each([
    ['render', {}],
    ['do not render', required],
  ])('fails if it can affect access and the defaults %s, and passes if it cannot', async (_, more) => {
    commit({ ...files, ...more })
    expect(await run('diff HEAD . -o markdown', values('0.0.0.0/0'))).toMatch(
      /^1 .*The defaults of chart c changed\. This takes effect in no environment/is,
    )
    expect(await run('diff HEAD .', values('10.0.0.0/8', 'replicaCount: 2'))).toMatch(/^0 /)
  })

  it('passes if the old side excludes values.yaml', async () => {
    commit({ ...files, 'kubewire.yaml': `${files['kubewire.yaml']}\nexclude: [c/values.yaml]` })
    expect(await run('diff HEAD .', values('0.0.0.0/0'))).toMatch(/^0 /)
  })

  it('gets no environment from init if the defaults do not render', async () => {
    commit({ ...chart, ...required, 'envs/prod.yaml': 'public: true\ntag: a' })
    expect(await run('init --dry-run')).not.toContain('environment c')
  })
})

it.skipIf(!hasGit || !hasHelm)(
  'a chart inside another is no values file of it, and its changes are named',
  async () => {
    const inner = (annotation) => ({ 'c/parts/b/templates/i.yaml': ingress(annotation) })
    commit({
      ...chart,
      'c/parts/b/Chart.yaml': chart['c/Chart.yaml'],
      'c/parts/b/values.yaml': 'public: true',
      ...inner('auth-url: http://a.test'),
    })
    expect(await run('init')).not.toMatch(/^environment b/m)
    commitMore({})
    expect(await run('diff HEAD .', inner('a: b'))).toMatch(/^1 .*nothing renders: 1 \(c\/parts\/b\/templates/s)
  },
)

it.skipIf(!hasGit)(
  'init assumes that snippets are allowed, unless the files have the ConfigMap of the controller',
  async () => {
    commit({ 'k8s/i.yaml': ingress('configuration-snippet: return 418;') })
    expect(await run('explain http://w.test/ -f k8s')).toMatch(
      /rejects .*allow-snippet-annotations.*controller\.config/s,
    )
    expect(await run('init --dry-run')).toMatch(
      /# Assumed, .*\n.*\n +controller:\n +config:\n +allow-snippet-annotations: "true"/,
    )
    const settings = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ingress-nginx-controller}'
    expect(await run('init --dry-run', { 'k8s/c.yaml': settings })).not.toContain('controller:')
  },
)

it.skipIf(!hasGit)('init names the Flux variables without a value, but not those of nginx', async () => {
  commit({
    'k8s/s.yaml': service,
    'k8s/i.yaml': ingress(`configuration-snippet: return 200 \${uri};`).replace('w.test', `"w.\${DOMAIN}"`),
  })
  expect(await run('init --dry-run')).toContain('variables: {DOMAIN: VALUE}')
})

it.skipIf(!hasGit || !isInstalled('kubectl'))('an .argocd-source file may set images, and nothing else', async () => {
  const overrides = (text) => ({ 'app/.argocd-source-a.yaml': `kustomize: {${text}}` })
  commit({
    ...declared(),
    'k8s/a.yaml':
      'apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {path: app}}',
    'app/kustomization.yaml': 'resources: [s.yaml]',
    'app/s.yaml': service,
    ...overrides('images: [a:1]'),
  })
  expect(await run('dns render')).toContain('web.default')
  expect(await run('diff HEAD .', overrides('images: [a:2]'))).toMatch(/^0 /)
  expect(await run('diff HEAD .', overrides('images: [a:2], namePrefix: b-'))).toMatch(/^1 .*argocd-source overrides/s)
})

it.skipIf(!hasGit).each([
  ['', 'apps/web/prod'],
  [', directory: {recurse: true}', 'apps/web'],
])('init proposes the directory of an Application only if it deploys itself: "%s"', async (more, directory) => {
  commit({
    'apps/web/argo/a.yaml': `apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: a}\nspec: {source: {path: apps/web${more}}}`,
    'apps/web/prod/s.yaml': service,
  })
  expect(await run('init --dry-run')).toContain(`- directory: ${directory}\n`)
})

it.skipIf(!hasGit || !isInstalled('kubectl'))(
  'init mentions KSOPS only if a kustomization needs a plugin',
  async () => {
    commit({ 'app/kustomization.yaml': 'resources: [s.yaml, gone.yaml]', 'app/s.yaml': service })
    const lacksFile = await run('init --dry-run')
    expect(lacksFile).toContain('it gets no tests')
    expect(lacksFile).not.toContain('KSOPS')
    const plugin = {
      'app/kustomization.yaml': 'resources: [s.yaml]\ngenerators: [g.yaml]',
      'app/g.yaml': 'apiVersion: viaduct.ai/v1\nkind: ksops\nmetadata: {name: a}\n',
    }
    expect(await run('init --dry-run', plugin)).toContain('such as KSOPS')
  },
)
