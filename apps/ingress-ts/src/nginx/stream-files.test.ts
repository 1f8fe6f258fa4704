import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { createStreamFiles } from './stream-files.ts'

it('removes the table of a port at once, and that of a backend one change later', () => {
  const dir = mkdtempSync(join(tmpdir(), 'stream-files-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const files = createStreamFiles(dir)
  const after = (...names: string[]) => {
    files.writeTables(new Map(names.map((name) => [name, 'row\n'])))
    return readdirSync(join(dir, 'streams/tables'))
  }
  expect(after('a', 'tcp-1')).toEqual(['a', 'tcp-1'])
  expect(after('b', 'tcp-2')).toEqual(['a', 'b', 'tcp-2'])
  expect(after('b', 'tcp-1')).toEqual(['b', 'tcp-1'])
})

it('rewrites every table after invalidateTableCache, and removes stale sockets', () => {
  const dir = mkdtempSync(join(tmpdir(), 'stream-files-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const [files, tables] = [createStreamFiles(dir), new Map([['a', 'row\n']])]
  files.writeTables(tables)
  createStreamFiles(dir).writeTables(new Map())
  writeFileSync(files.statusSocket, '')
  files.invalidateTableCache()
  files.writeTables(tables)
  files.removeSockets()
  expect(['tables', 'control'].map((name) => readdirSync(join(files.runDir, name)))).toEqual([['a'], []])
})

it('makes a table world-readable even if it was created with mode 0600', () => {
  const dir = mkdtempSync(join(tmpdir(), 'stream-files-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const files = createStreamFiles(dir)
  // Simulates umask 077, which a worker thread cannot set.
  writeFileSync(join(files.runDir, `tables/.${process.pid}`), '', { mode: 0o600 })
  files.writeTables(new Map([['a', 'row\n']]))
  expect(statSync(join(files.runDir, 'tables/a')).mode & 0o777).toBe(0o644)
})

it('removes the keys that are no longer listed', () => {
  const dir = mkdtempSync(join(tmpdir(), 'stream-files-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const files = createStreamFiles(dir)
  const [old, renewed] = ['old', 'renewed'].map((name) => ({ name, content: 'key', isSecret: true }))
  files.writeKeys([old, renewed])
  files.removeKeysExcept([renewed])
  expect(readdirSync(join(files.runDir, 'keys'))).toEqual(['renewed'])
})
