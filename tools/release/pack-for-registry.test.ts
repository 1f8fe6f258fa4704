import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const script = 'tools/release/pack-for-registry.mjs'

it('the release workflow packs with this script, and not with pnpm pack', () => {
  const workflow = readFileSync('.github/workflows/release.yml', 'utf8')
  expect(workflow).toContain(`node ${script} release`)
  expect(workflow).not.toMatch(/\bp?npm .*\bpack\b/)
})

it('rejects an existing directory, and keeps its files', () => {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-pack-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'notes.txt'), '')
  const { status, stderr } = spawnSync(process.execPath, [script, directory], { encoding: 'utf8' })
  expect(stderr).toContain(`${directory} already exists`)
  expect([status, readdirSync(directory)]).toEqual([1, ['notes.txt']])
})
