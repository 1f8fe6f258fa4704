import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { processEnvAndFiles, readCorefile } from './corefile-files.ts'

describe('reading a Corefile and its imports', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corefile-'))
  afterAll(() => rmSync(dir, { recursive: true, force: true }))
  mkdirSync(join(dir, 'custom'))
  for (const name of ['b.server', 'a.server', '.hidden.server', 'c.override'])
    writeFileSync(join(dir, 'custom', name), name)

  it('expands globs relative to the importing file, sorted by name and including hidden files', () => {
    const read = (pattern: string): string[] =>
      processEnvAndFiles.files.read(pattern, join(dir, 'Corefile')).map(({ text }) => text)
    expect(read('custom/*.server')).toEqual(['.hidden.server', 'a.server', 'b.server'])
    expect(read('custom/?.override')).toEqual(['c.override'])
    expect(read('custom/none*')).toEqual([])
    expect(read('custom/a.server')).toEqual(['a.server'])
    expect(read('custom/none')).toEqual([])
  })

  it('throws for an unreadable import, but not for a matched directory or a glob without matches', () => {
    const read = (pattern) => processEnvAndFiles.files.read(pattern, join(dir, 'Corefile'))
    symlinkSync('loop', join(dir, 'loop'))
    for (const pattern of ['loop', 'lo*', 'loop/*']) expect(() => read(pattern)).toThrow(join(dir, 'loop'))
    expect([read('cust*'), read('none/*')]).toEqual([[], []])
  })

  it("reports a missing Corefile with CoreDNS's error message", () => {
    expect(() => readCorefile(join(dir, 'nope'), 53)).toThrow(
      `loading Caddyfile via flag: open ${join(dir, 'nope')}: no such file or directory`,
    )
  })
})
