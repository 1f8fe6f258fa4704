import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { DemoError } from './netns.ts'
import { withProxyLog } from './proxy-failure.ts'

/** What iptables-restore 1.8.9 prints for a rule with `-m nonexistent`. */
const stderrOf = (program, variant) =>
  [
    `${program} v1.8.9 (${variant}): Couldn't load match \`nonexistent':No such file or directory`,
    '',
    'Error occurred at line: 3',
    `Try \`${program} -h' or '${program} --help' for more information.`,
  ].join('\n')

it.each([
  [stderrOf('iptables-restore', 'legacy'), /lacks the extension "nonexistent"/],
  [stderrOf('iptables-nft-restore', 'nf_tables'), /lacks the extension "nonexistent"/],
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
