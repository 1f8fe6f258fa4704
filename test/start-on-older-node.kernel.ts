// The executables and the README's commands on a Node that reports another version.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { executables } from '../tools/build/bundle-entry.mjs'
import { bundleDaemon } from './harness/daemon.ts'

const root = dirname(import.meta.dirname)
const directory = mkdtempSync(join(tmpdir(), 'kwtest-older-node-'))
afterAll(() => rmSync(directory, { recursive: true }))
const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const stopped = {
  status: 2,
  stdout: '',
  stderr: expect.stringMatching(/^Kubewire needs Node 26\.9 .*nodejs\.org.*\n$/),
}

function runAs(version, args) {
  const preload = join(directory, `${version}.cjs`)
  writeFileSync(preload, `Object.defineProperty(process.versions, 'node', { value: '${version}' })`)
  return spawnSync(process.execPath, ['-r', preload, ...args], { cwd: root, encoding: 'utf8', timeout: 60_000 })
}

it.each(Object.keys(executables))('%s prints one line on Node 26.8, and runs on 26.9', async (name) => {
  const args = [await bundleDaemon(name), '--help']
  expect(runAs('26.8.2', args)).toMatchObject(stopped)
  expect(runAs('26.9.0', args)).toMatchObject({ status: 0 })
})

it.each(['demo', 'test', 'pack'])('npm run %s prints one line on Node 24', (name) => {
  expect(runAs('24.21.0', scripts[name].split(' ').slice(1))).toMatchObject(stopped)
})

it.each(['26.10.0', '27.0.0'])('Node %s passes the check', (version) => {
  expect(runAs(version, ['tools/require-node.cjs'])).toMatchObject({ status: 0, stderr: '' })
})
