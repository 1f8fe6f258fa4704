// A kubewire.yaml that lists each application's directory, while applications come and go.

import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { seeded } from '../differential/seeded.ts'
import { kubewire, writeFiles } from './workflow/generated-workflow.ts'
import { application } from './workflow/seeded-cluster.ts'

const config = 'environments:\n  shop:\n    sources: [{directory: k8s/web}, {directory: k8s/api}]\n'

function filesOf(name: string) {
  const [workload, service] = application(seeded(1), `shop/${name}`, 80).map((one) => JSON.stringify(one))
  return { [`k8s/${name}/workload.yaml`]: workload, [`k8s/${name}/service.yaml`]: service }
}

function createSides(files = {}) {
  const root = mkdtempSync(join(tmpdir(), 'kwtest-directories-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [before, after] = [join(root, 'old'), join(root, 'new')]
  writeFiles(before, { '.git/HEAD': '', 'kubewire.yaml': config, ...filesOf('web'), ...filesOf('api'), ...files })
  cpSync(before, after, { recursive: true })
  const diff = () => kubewire('diff', before, after, '--fail-on', 'cut,notCompared')
  return { before, after, diff }
}

const advice = 'list directory: k8s in one environment, in place of these sources: 2 (k8s/web, k8s/api)'

it('init names the parent to list, and leaves kubewire.yaml as it is', async () => {
  const { after } = createSides()
  expect((await kubewire('init', after)).text).toContain(advice)
  const { text } = await kubewire('init', after, '--ci', `--install-from=https://example.org/a#${'0'.repeat(40)}`)
  expect(text).toContain(advice)
  expect(text).not.toContain('in no environment')
  expect(readFileSync(join(after, 'kubewire.yaml'), 'utf8')).toBe(config)
})

it('init --accept names the parent to list only if it accepts a directory that nothing reads', async () => {
  const { before, after } = createSides()
  expect((await kubewire('init', after, '--accept', before)).text).not.toContain(advice)
  writeFiles(after, filesOf('docs'))
  const { text } = await kubewire('init', after, '--accept', before)
  expect(text).toContain('1 (k8s/docs)')
  expect(text).toContain(advice)
})

it('diff compares a listed directory as removed, and rejects one that neither side has', async () => {
  const { before, after, diff } = createSides()
  rmSync(join(after, 'k8s/api'), { recursive: true })
  expect(await diff()).toEqual({ code: 1, text: expect.stringContaining('the Service is gone') })
  expect((await diff()).text).toContain('k8s/api does not exist; correct or remove that source')
  rmSync(join(before, 'k8s/api'), { recursive: true })
  writeFiles(after, { 'k8s/web/service.yaml': '' })
  expect(await diff()).toEqual({ code: 3, text: expect.stringContaining('k8s/api does not exist') })
})

it('diff fails if an unread workload is removed, unless its Service is too', async () => {
  const { after, diff } = createSides(filesOf('docs'))
  rmSync(join(after, 'k8s/docs/workload.yaml'))
  expect((await diff()).code).toBe(1)
  rmSync(join(after, 'k8s/docs/service.yaml'))
  expect((await diff()).code).toBe(0)
})

it('diff suggests exclude for an unread workload, and passes it once it is excluded', async () => {
  const { before, after, diff } = createSides()
  writeFiles(after, filesOf('docs'))
  expect(await diff()).toEqual({ code: 1, text: expect.stringContaining('under exclude of kubewire.yaml') })
  for (const side of [before, after]) writeFiles(side, { 'kubewire.yaml': `${config}exclude: [k8s/docs]\n` })
  expect(await diff()).toEqual({ code: 0, text: expect.not.stringContaining('under exclude') })
})

it('init --accept refuses a copy of an Ingress below a listed parent, until it has its own environment', async () => {
  const ingress = (host: string) =>
    `apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: web, namespace: shop}\nspec: {rules: [{host: ${host}, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}\n`
  const { before, after } = createSides({
    'kubewire.yaml': 'environments:\n  shop:\n    sources: [{directory: k8s}]\n',
    'k8s/web/ingress.yaml': ingress('shop.example.org'),
  })
  const accept = () => kubewire('init', after, '--accept', before)
  writeFiles(after, { 'k8s/staging/ingress.yaml': ingress('staging.example.org') })
  expect(await accept()).toEqual({ code: 3, text: expect.stringContaining('Ingress shop/web in several directories') })
  writeFiles(after, { 'kubewire.yaml': `${config}  staging:\n    sources: [{directory: k8s/staging}]\n` })
  expect((await accept()).code).toBe(0)
  for (const listed of [
    'prod: {sources: [{directory: k8s}]}',
    'shop: {sources: [{directory: k8s/web}, {directory: k8s/staging}]}',
  ]) {
    writeFiles(after, { 'kubewire.yaml': `environments: {${listed}}\n` })
    expect((await accept()).code, listed).toBe(0)
  }
})
