// Compares today's code with 0.3.0 and the latest release. The nightly workflow runs more seeds, and every case.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { toolOptions } from '../../tools/test/tool-options.mjs'
import { whyNoOriginals } from '../harness/api-server.ts'
import { whyNoNetns } from '../harness/netns.ts'
import { hasHistory, releases, root } from '../packages/released-files.ts'

const canRun = hasHistory() && (whyNoNetns() ?? whyNoOriginals('server', 'kube-apiserver')) === undefined

function against(...args) {
  const words = ['--import', 'tsx', '--conditions=@kubewire/source', 'test/releases/main.ts', ...args]
  return spawnSync(process.execPath, words, { cwd: root, env: { ...process.env, ...toolOptions }, encoding: 'utf8' })
}

it.runIf(canRun)('every difference from them is corrected', { timeout: 900_000 }, () => {
  const { status, stdout, stderr } = against('--release=5ae877ea', `--release=${releases().at(-1)}`)
  expect(stdout.match(/→ today: \d+ of \d{4,} results differ/g), stderr).toHaveLength(2)
  expect(status, stdout).toBe(0)
  // The default seeds must be untidy enough to find what 0.3.0 broke.
  for (const kind of ['a blank Helm value', "another controller's Ingress", 'a Pod without `ports`', 'empty fields'])
    expect(stdout).toMatch(new RegExp(`^corrected: ${kind} .*\\n  seed `, 'm'))
})

it.runIf(canRun)(
  'an empty directory fails the run, and one with only a Corefile or JSON does not',
  { timeout: 300_000 },
  () => {
    const [empty, dns, json] = [1, 2, 3].map(() => mkdtempSync(join(tmpdir(), 'kwtest-against-')))
    for (const directory of [empty, dns, json]) onTestFinished(() => rmSync(directory, { recursive: true }))
    writeFileSync(join(dns, 'Corefile'), 'example.org {\n  whoami\n}\n')
    writeFileSync(join(json, 'a.json'), '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}')
    const { status, stdout } = against('--no-examples', '--seeds=0', '--release=5ae877ea', empty, dns, json)
    expect([status, stdout.match(/(?<=^not compared: )\S+/gm)]).toEqual([1, [empty]])
  },
)

it.runIf(canRun)(
  'lists the corrections for an internal Gateway and for a probe with an undeclared port name',
  { timeout: 300_000 },
  () => {
    const directories = ['internal-gateway', 'undeclared-probe-port'].map((name) => `test/releases/fixtures/${name}`)
    const { status, stdout } = against('--no-examples', '--seeds=0', '--release=5ae877ea', ...directories)
    expect(status, stdout).toBe(0)
    expect(stdout.match(/(?<=^corrected: ).*(?= \(results)/gm)).toEqual([
      "a probe's undeclared port name",
      'an internal Ingress or Gateway',
    ])
  },
)
