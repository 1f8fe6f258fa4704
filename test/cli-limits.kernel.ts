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

const times = (count, text) => Array.from({ length: count }, (_, at) => text(at)).join('')
const nginxConf = (depth) => `http { server { ${'location / {'.repeat(depth)}${'}'.repeat(depth + 2)}`
const iptables = (count, rules) =>
  `*nat\n:PREROUTING ACCEPT [0:0]\n${times(count + 1, (at) => `:C${at} - [0:0]\n`)}-A PREROUTING -j C0\n${times(count, rules)}COMMIT\n`
const fourJumps = (at) => `-A C${at} -j C${at + 1}\n`.repeat(4)
const nftables = (count, jumps) =>
  `table ip kube-proxy {\n\tchain in {\n\t\ttype nat hook prerouting priority -100; policy accept;\n\t\tjump c0\n\t}\n${times(count, (at) => `\tchain c${at} {\n${at + 1 < count ? `\t\tjump c${at + 1}\n`.repeat(jumps) : ''}\t}\n`)}}\n`
const request = 'ingress explain http://a.example/ --config'
const packet = 'proxy explain --from 192.0.2.1 --to 10.96.0.1:80 --rules'
const query = 'dns explain a.example -f examples/shop --corefile'

it.each([
  ['an nginx.conf nested 20,000 deep', request, nginxConf(20_000), '1250 levels'],
  ['an nginx.conf at the limit', request, nginxConf(1248), undefined],
  ['a loop of chains', packet, iptables(1, () => '-A C0 -j C0\n'), 'form a loop'],
  ['14 chains of four jumps', packet, iptables(14, fourJumps), 'more than 500000 rules'],
  ['8 chains of four jumps', packet, iptables(8, fourJumps), 'too long to explain'],
  ['6 chains of four jumps', packet, iptables(6, fourJumps), undefined],
  ['14 nftables chains of four jumps', packet, nftables(14, 4), 'more than 100000 chains'],
  ['5,000 nested nftables chains', packet, nftables(5000, 1), 'deeper than'],
  ['6 nftables chains of four jumps', packet, nftables(6, 4), undefined],
  [
    'a large snippet, imported 9,000 times',
    query,
    `(a) {\n${'log\n'.repeat(9000)}}\n. {\n${'import a\n'.repeat(9000)}}`,
    'imports expand',
  ],
])('%s', (_, command, text, message) => {
  const file = join(dir, 'input')
  writeFileSync(file, text)
  const args = ['--cpu=10', process.execPath, '--max-old-space-size=192', main, ...command.split(' '), file]
  expect(spawnSync('prlimit', args, { encoding: 'utf8', maxBuffer: 1e8 })).toMatchObject(
    message === undefined ? { status: 0 } : { status: 3, stderr: expect.stringContaining(message) },
  )
})
