// Input beyond the limits is rejected by the real command line, under a cap on its heap and its CPU time.

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { bundleDaemon } from './harness/daemon.ts'

const dir = mkdtempSync(join(tmpdir(), 'kwtest-limits-'))
afterAll(() => rmSync(dir, { recursive: true }))
const main = await bundleDaemon('kubewire')

const doubling = (value) =>
  `a0: &a0 {a: b}\n${Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} ${value(`*a${i}`)}`).join('\n')}`

it.each([
  ['a file of 300 MiB', undefined, 'limit of 256 MiB'],
  ['deep block YAML', '- '.repeat(1e6), '200 levels'],
  ['deep flow YAML', '['.repeat(1e6), '200 levels'],
  ['deep JSON', '{"a":'.repeat(1e6), '200 levels'],
  ['a List that holds itself', '&a {apiVersion: v1, kind: List, items: [*a]}', 'contains itself'],
  ['doubling aliases', doubling((alias) => `[${alias}, ${alias}]`), 'aliases expand'],
  ['doubling merges', doubling((alias) => `{<<: [${alias}, ${alias}]}`), 'aliases expand'],
])('%s', (_, text, message) => {
  const file = join(dir, 'input.yaml')
  writeFileSync(file, text ?? '')
  if (text === undefined) truncateSync(file, 300 * 2 ** 20)
  const args = ['--cpu=5', process.execPath, '--max-old-space-size=96', main, 'lint', '-f', file]
  expect(spawnSync('prlimit', args, { encoding: 'utf8' })).toMatchObject({
    status: 3,
    stderr: expect.stringContaining(message),
  })
})
