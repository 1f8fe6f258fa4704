// The plugin of docs/adding-a-dns-plugin.md in the command line and the chart.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { hasHelm, one, render, root } from '../deploy/render-chart.ts'
import { bundleDaemon } from '../harness/daemon.ts'

const guide = readFileSync(join(root, 'docs/adding-a-dns-plugin.md'), 'utf8')
const dir = mkdtempSync(join(tmpdir(), 'kwtest-extension-'))
afterAll(() => rmSync(dir, { recursive: true }))
const guidePlugin = /```js\n(.*?)```/s.exec(guide)[1]
writeFileSync(join(dir, 'extension.mjs'), guidePlugin)
writeFileSync(join(dir, 'Corefile'), /```text\n(\.:53.*?)```/s.exec(guide)[1])
const plugin = (body) => `export default ({ definePlugin }) =>\n  definePlugin({ name: 'sinkhole', ${body} })`
writeFileSync(join(dir, 'throws.mjs'), plugin("create: () => ({ handle() { throw new Error('no list') } })"))
writeFileSync(join(dir, 'syntax.mjs'), plugin('create: () => ]'))
writeFileSync(join(dir, 'flat.mjs'), plugin('handle() {}'))
writeFileSync(join(dir, 'named.mjs'), 'export const sinkhole = {}')
writeFileSync(
  join(dir, 'extension.mts'),
  `import type { PluginKit } from '@kubewire/dns-core'\n${guidePlugin.replace('(dns)', '(dns: PluginKit)')}`,
)
writeFileSync(join(dir, 'syntax.mts'), `const a: number = 1\n${plugin('create: () => ]')}`)
writeFileSync(join(dir, 'enum.mts'), `const a: number = 1\nenum A {}\n${plugin('create() {}')}`)
writeFileSync(join(dir, 'throws.mts'), `const a: number = 1\nnull.a\n${plugin('create() {}')}`)
const rejects = "async () => { throw new Error('no list') }"
writeFileSync(join(dir, 'async-export.mjs'), `export default ${rejects}`)
writeFileSync(join(dir, 'async-configure.mjs'), guidePlugin.replace('configure:', 'configure: async'))
writeFileSync(join(dir, 'async-create.mjs'), plugin(`create: ${rejects}`))
const shop = join(root, 'examples/shop')

it.each([
  [
    'explain www.ads.example -f SHOP --extension extension.mjs',
    0,
    'plugin sinkhole: NOERROR, www.ads.example. 60 IN A',
  ],
  ['render -f SHOP --extension extension.mjs', 0, 'tea.shop.svc.cluster.local.'],
  ['explain www.ads.example -f SHOP --extension extension.mts', 0, 'plugin sinkhole: NOERROR'],
  ['render -f SHOP --extension syntax.mts', 'failure', 'syntax.mts: line 3: syntax error'],
  ['diff SHOP SHOP --extension extension.mjs', 0, ''],
  ['explain www.ads.example -f SHOP', 'failure', "Unknown directive 'sinkhole'; if it is a plugin of your own"],
  ['explain www.ads.example -f SHOP --extension throws.mjs', 0, 'exception: plugin/sinkhole: no list'],
  ['render -f SHOP --extension syntax.mjs', 'failure', "syntax.mjs: line 2: syntax error: Unexpected token ']'"],
  ['render -f SHOP --extension flat.mjs', 'failure', 'flat.mjs: line 2: expected a create function'],
  ['render -f SHOP --extension named.mjs', 'failure', 'found no default export; write: export default'],
  ['explain a.example -f SHOP --extension async-export.mjs', 'failure', 'the default export returns a promise'],
  ['explain a.example -f SHOP --extension async-configure.mjs', 'failure', 'configure returns a promise'],
  ['explain a.example -f SHOP --extension async-create.mjs', 0, 'SERVFAIL: plugin/sinkhole: create returns a promise'],
  ['render -f SHOP --extension absent.mjs', 'failure', 'failed to load the extension absent.mjs'],
])('kubewire dns %s', async (line, status, text) => {
  const words = line.split(' ').map((word) => (word === 'SHOP' ? shop : word))
  const args = [await bundleDaemon('kubewire'), 'dns', ...words, '--corefile', 'Corefile']
  const run = spawnSync(process.execPath, args, { cwd: dir, encoding: 'utf8' })
  expect([run.status === 0 ? 0 : 'failure', run.stdout + run.stderr]).toEqual([status, expect.stringContaining(text)])
})

it('coredns-ts names the flag when the Corefile has a plugin that is not loaded', async () => {
  const args = [await bundleDaemon('coredns-ts'), '-conf', 'Corefile']
  const run = spawnSync(process.execPath, args, { cwd: dir, encoding: 'utf8', timeout: 60_000 })
  expect([run.status, run.stdout + run.stderr]).toEqual([1, expect.stringContaining('load its file with -extension')])
})

it.each([
  ['syntax.mts', 'line 3: syntax error'],
  ['enum.mts', 'line 2: syntax error: TypeScript enum'],
  ['throws.mts', 'line 2: Cannot read'],
])('coredns-ts names the line of the mistake in %s, and prints no warning', async (file, message) => {
  const args = [await bundleDaemon('coredns-ts'), '-conf', 'Corefile', '-extension', file]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: dir, encoding: 'utf8', timeout: 60_000 })
  expect([status, stdout + stderr]).toEqual([1, expect.stringContaining(`${file}: ${message}`)])
  expect(stdout + stderr).not.toContain('Warning')
})

it.each([
  ['async-export.mjs', 'the default export returns a promise'],
  ['async-configure.mjs', 'plugin/sinkhole: configure returns a promise'],
  ['async-create.mjs', 'plugin/sinkhole: create returns a promise'],
])('coredns-ts does not start with %s, and names the mistake', async (file, message) => {
  writeFileSync(join(dir, 'Corefile.own'), '.:53 {\n bind 127.0.0.1\n sinkhole ads.example\n}')
  const args = [await bundleDaemon('coredns-ts'), '-conf', 'Corefile.own', '-extension', file]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: dir, encoding: 'utf8', timeout: 60_000 })
  expect([status, stdout + stderr]).toEqual([1, expect.stringContaining(message)])
  expect(stdout + stderr).not.toContain('no list')
})

it.skipIf(!hasHelm)('the chart mounts the ConfigMap where the flag points, and only if one is named', () => {
  const podOf = (values) => one(render('coredns-ts', values), 'Deployment').spec.template.spec
  const { containers, volumes } = podOf({ extension: { configMapName: 'mine' } })
  const { mountPath } = containers[0].volumeMounts.find(({ name }) => name === 'extension')
  expect(containers[0].args).toContain(`-extension=${mountPath}/extension.mjs`)
  expect(volumes).toContainEqual({ name: 'extension', configMap: { name: 'mine' } })
  // An upgrade with --reuse-values has no such key.
  expect(podOf({ extension: null }).containers[0].args).toEqual(['-conf', '/etc/coredns/Corefile'])
})
