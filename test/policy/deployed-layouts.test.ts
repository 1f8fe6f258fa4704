// `init`, `test` and `lint` on repositories as teams lay them out.

import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { seeded } from '../differential/seeded.ts'
import { kubewire, writeFiles } from './workflow/generated-workflow.ts'
import { layouts, printManifests, withDeployingFiles } from './workflow/layouts.ts'
import { application } from './workflow/seeded-cluster.ts'

const hasRenderers = ['helm', 'kubectl'].every((program) => spawnSync(program, ['--help']).status === 0)
const ci = ['--ci', `--install-from=https://example.org/a#${'0'.repeat(40)}`]

function createRepository(files) {
  const root = mkdtempSync(join(tmpdir(), 'kwtest-layouts-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  writeFiles(root, { '.git/HEAD': '', ...files })
  return root
}

function filesOf(layoutName: string, ...keys: string[]) {
  const layout = layouts[layoutName]
  const objects = keys.flatMap((key) => application(seeded(1), key, 80))
  return withDeployingFiles(layout, printManifests(layout, objects, objects.map(layout.fileOf)))
}

describe.runIf(hasRenderers).each([
  [
    'by stage',
    '{a: {sources: [{kustomization: k8s/envs/prod/a}]}, b: {sources: [{kustomization: k8s/envs/prod/b}]}}',
    'join the environments a, b, since they are deployed together; init would write prod: {sources: [{kustomization: k8s/envs/prod/a}, {kustomization: k8s/envs/prod/b}]}',
    'the environment prod in kubewire.yaml: [{kustomization: k8s/envs/prod/c}]',
  ],
  [
    'with an ApplicationSet',
    '{all: {sources: [{directory: k8s/apps}]}}',
    'init would write apps: {sources: [{directory: k8s/apps/a, namespace: a}, {directory: k8s/apps/b, namespace: b}]}',
    'the environment apps in kubewire.yaml: [{directory: k8s/apps/c, namespace: c}]',
  ],
])('applications %s', (layout, oldEnvironments, adviceOfInit, adviceOfDiff) => {
  it('init keeps an existing kubewire.yaml, and says what it would write', async () => {
    const config = `environments: ${oldEnvironments}\n`
    const root = createRepository({ ...filesOf(layout, 'a/web', 'b/db'), 'kubewire.yaml': config })
    expect((await kubewire('init', root)).text).toContain(adviceOfInit)
    expect((await kubewire('init', root, ...ci)).text).toContain(adviceOfInit)
    expect(readFileSync(join(root, 'kubewire.yaml'), 'utf8')).toBe(config)
  })

  it('diff fails for an added application, and says what to list', async () => {
    const [before, after] = [createRepository(filesOf(layout, 'a/web', 'b/db')), createRepository({})]
    await kubewire('init', before)
    expect((await kubewire('init', before)).text).not.toContain('would write')
    cpSync(before, after, { recursive: true })
    writeFiles(after, filesOf(layout, 'c/new'))
    expect(await kubewire('diff', before, after)).toEqual({ code: 1, text: expect.stringContaining(adviceOfDiff) })
  })
})

const service = 'apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n'
const chartWith = (template: string) => ({
  'app/Chart.yaml':
    'apiVersion: v2\nname: app\nversion: 1.0.0\ndependencies: [{name: common, version: 1.0.0, repository: "http://127.0.0.1:9"}]',
  'app/templates/a.yaml': `${service}# ${template}`,
})

const ingress = (name: string) =>
  `---\napiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: ${name}}\nspec: {ingressClassName: nginx, rules: [{host: ${name}.example.org, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 81}}}}]}}]}\n`

it('init prints one line for the URLs of a Gateway that is elsewhere', async () => {
  const route = (name: string) =>
    `---\napiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: ${name}}\nspec: {parentRefs: [{name: edge}], hostnames: [${name}.example.org], rules: [{backendRefs: [{name: web, port: 80}]}]}\n`
  const root = createRepository({ 'k8s/all.yaml': service + route('a') + route('b') + route('c') })
  const { text } = await kubewire('init', root, ...ci)
  expect(text.match(/not fully tested.*/g)).toEqual([
    expect.stringMatching(/a\.example\.org.*other URLs with this cause: 2/),
  ])
})

describe('kubewire test', () => {
  const scenario = (verdict: string) =>
    `cluster: []\nconnections: [{to: "svc/default/web:80", expect: {verdict: ${verdict}}}]\n`.replace(
      '[]',
      '[{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}]',
    )
  const files = {
    'tests/passes.yaml': scenario('fails'),
    'tests/web.yaml': service,
    'shared/fails.yaml': scenario('reaches'),
    'shared/values.yaml': 'a: b',
  }

  it.each([
    ['a failing scenario', '../shared/fails.yaml', 'link.yaml', 1],
    ['a directory with one', '../shared', 'link', 1],
    ['nothing', '../absent.yaml', 'link.yaml', 3],
    ['a values file', '../shared/values.yaml', 'link.yaml', 0],
    ['nothing, as the lock of Emacs', 'ann@laptop.123', '.#passes.yaml', 0],
    ['a manifest', 'web.yaml', 'link.yaml', 0],
    ['its own directory', '.', 'link', 0],
  ])('follows a symbolic link to %s', async (_, target, name, code) => {
    const root = createRepository(files)
    symlinkSync(target, join(root, 'tests', name))
    expect((await kubewire('test', join(root, 'tests'))).code).toBe(code)
  })

  it.each(['---\n', ''])('rejects a scenario with a manifest appended after %j', async (separator) => {
    const root = createRepository({ ...files, 'tests/both.yaml': scenario('reaches') + separator + service })
    expect(await kubewire('test', join(root, 'tests'))).toEqual({
      code: 3,
      text: expect.stringContaining('both.yaml:'),
    })
  })

  it.runIf(hasRenderers).each(['', '{{ include "common.name" . }}'])(
    'advises only its own flag for a chart with %j',
    async (template) => {
      const root = createRepository({
        ...chartWith(template),
        'kubewire.yaml': 'environments: {app: {sources: [{chart: app}]}}',
        'tests/a.yaml': 'connections: [{to: "svc/default/web:80", expect: {verdict: reaches}}]',
      })
      const { text } = await kubewire('test', join(root, 'tests'))
      expect(text).toContain('--allow-downloads')
      expect(text).not.toMatch(/--(?!allow-downloads)[a-z]/)
    },
  )
})

it('lint --update-baseline writes nothing while a file cannot be read', async () => {
  const root = createRepository({ 'k8s/a.yaml': service + ingress('a') })
  const [baseline, other] = [join(root, 'known.yaml'), join(root, 'other.yaml')]
  const update = (file: string) => kubewire('lint', '-f', join(root, 'k8s'), '--baseline', file, '--update-baseline')
  expect((await update(baseline)).code).toBe(0)
  const written = readFileSync(baseline, 'utf8')
  expect(written).toContain('Ingress')
  writeFiles(root, { 'k8s/a.yaml': `${service}${ingress('a')}status: [` })
  expect([(await update(baseline)).code, (await update(other)).code]).toEqual([3, 3])
  expect([readFileSync(baseline, 'utf8'), existsSync(other)]).toEqual([written, false])
})
