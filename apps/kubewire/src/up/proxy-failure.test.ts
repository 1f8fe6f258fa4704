import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { DemoError } from './netns.ts'
import { withProxyLog } from './proxy-failure.ts'

it.each([
  [
    "iptables-restore v1.8.9 (legacy): Couldn't load match `recent':No such file or directory",
    /lacks the extension "recent"/,
  ],
  ['Warning: Extension recent revision 0 not supported, missing kernel module?', /lacks the extension "recent"/],
  ['Synced', /^no name resolves/],
])('names the cause and keeps the log: %s', async (log, cause) => {
  const directory = mkdtempSync(join(tmpdir(), 'demo-'))
  writeFileSync(join(directory, 'log'), log)
  const { message } = await withProxyLog(new DemoError('no name resolves'), join(directory, 'log'))
  rmSync(directory, { recursive: true })
  const [, copy] = message.split('kept in ')
  expect(message).toMatch(cause)
  expect(readFileSync(copy, 'utf8')).toBe(log)
  rmSync(dirname(copy), { recursive: true })
})
