import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readPathState } from './watch-paths.ts'

it.each([
  ['notes.txt', false],
  ['.a.yaml.swp', false],
  ['chart/ui.log', false],
  ['chart/templates/.a.yaml.swp', false],
  ['chart/files/.ports', true],
  ['b.yaml', true],
  ['Kustomization', true],
  ['main.jsonnet', true],
  ['.sourceignore', true],
  ['more/a.yaml', true],
  ['chart/files/ports.txt', true],
  ['chart/templates/a.log', true],
])('writing to %s is a change: %s', (name, isChange) => {
  const root = mkdtempSync(join(tmpdir(), 'kubewire-watch-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  mkdirSync(join(root, 'chart/templates'), { recursive: true })
  for (const file of ['Chart.yaml', 'ui.log', 'templates/a.log']) writeFileSync(join(root, 'chart', file), '')
  const before = readPathState(root).fingerprint
  mkdirSync(dirname(join(root, name)), { recursive: true })
  appendFileSync(join(root, name), 'text')
  expect(readPathState(root).fingerprint !== before).toBe(isChange)
})
