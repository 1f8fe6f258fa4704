// Tests how the proxy interprets the exit status and output of iptables and nft. PATH contains only stub scripts.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { detectNodeIps, withDefaults } from '@kubewire/iptables-gen/config'
import { invalidCounter } from '@kubewire/iptables-gen/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { findRestartObstacles } from '../startup/restart-obstacles.ts'
import { cleanUpEverything, cleanUpNftables, cleanUpOtherModes, listsObsoleteChains } from './cleanup.ts'
import { AbandonedReadError } from './commit-monitor.ts'
import { createConntrackProgram } from './conntrack-program.ts'
import { createIptables, unprintableChain } from './iptables.ts'
import { detectKubeletVariant } from './iptables-variant.ts'
import { createNfacct, lacksNfacctMatch } from './nfacct.ts'
import { createNft } from './nft.ts'
import { detectUsableFamilies } from './platform.ts'

/**
 * Installs stub scripts as the only programs on PATH. Returns a function that gives their command lines so far, with
 * any input that they read.
 */
function install(scripts) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-programs-'))
  const calls = join(directory, 'calls')
  writeFileSync(calls, '')
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(directory, name), `#!/bin/sh\ncalls=${calls}\necho ${name} "$@" >> $calls\n${script}`, {
      mode: 0o755,
    })
  vi.stubEnv('PATH', directory)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
  })
  return () => readFileSync(calls, 'utf8')
}
const failing = (status, text = 'no') => `echo "${text}" >&2; exit ${status}`
const reading = 'while read -r line; do echo "$line" >> $calls; done'
const saving = (...chains) => `echo '*nat\n${chains.map((name) => `:${name} - [0:0]\n`).join('')}COMMIT'`
const working = { iptables: 'echo "iptables v1.8.9 (nf_tables)"' }
const log = { info() {}, warn() {} }

it.each([
  ['hasChain', '', true],
  ['hasChain', failing(1), false],
  ['hasChain', failing(4), 'IPT_LOCK'],
  ['hasChain', failing(4, 'Permission denied'), 'IPT_COMMAND'],
  ['ensureChain', '', true],
  ['ensureChain', failing(1), false],
  ['ensureChain', failing(3), 'IPT_COMMAND'],
  ['listChain', 'echo rules', 'rules\n'],
  ['listChain', failing(1), undefined],
  ['listChain', failing(1, 'chain is incompatible'), unprintableChain],
  ['listChain', failing(3, 'Parsing nftables rule failed'), unprintableChain],
  ['listChain', failing(2), 'IPT_COMMAND'],
  ['hasRule', '', true],
  ['hasRule', failing(1), false],
  ['hasRule', failing(2, 'Chain does not exist'), false],
  ['hasRule', failing(2), 'IPT_COMMAND'],
  ['hasRule', failing(3, 'Parsing nftables rule failed'), true],
  ['deleteRule', failing(1), undefined],
  ['deleteRule', failing(2), undefined],
  ['deleteRule', failing(3), 'IPT_COMMAND'],
  ['assertUsable', failing(3), 'IPT_COMMAND'],
  ['assertUsable', failing(1, 'chain is incompatible'), undefined],
  ['save', failing(1, 'Failed to initialize nft: Protocol not supported'), 'IPT_UNSUPPORTED'],
  ['save', `echo half; ${failing(1)}`, 'IPT_SAVE'],
])('%s, when iptables runs the script %j, gives %s', async (method, script, expected) => {
  install({ iptables: script, 'iptables-save': script, nft: 'echo " jump KUBE-SERVICES # handle 7"' })
  expect(
    await createIptables(4)
      [method]('nat', 'OUTPUT', ['-j', 'KUBE-SERVICES'])
      .catch(({ code }) => code),
  ).toBe(expected)
})

it("deletes its own jump, and no other program's, from a chain with native rules", async () => {
  const calls = install({
    iptables: failing(3, 'Parsing nftables rule failed'),
    nft: 'echo " jump OTHER # handle 3\n jump KUBE-SERVICES # handle 17"',
  })
  for (const target of ['KUBE-ABSENT', 'KUBE-SERVICES'])
    await createIptables(4).deleteRule('nat', 'OUTPUT', ['-j', target])
  expect(calls().match(/delete rule.*/g)).toEqual(['delete rule ip nat OUTPUT handle 17'])
})

describe.each(['restore', 'restoreInLongLivedProcess'])('%s', (method) => {
  const restoring = (onBad) => `while read -r line; do case $line in '#'*) echo "$line";; bad) ${onBad};; esac; done`

  it.each([
    [failing(1), 'IPT_RESTORE'],
    [failing(4), 'IPT_LOCK'],
    ['kill -9 $$', 'IPT_RESTORE'],
  ])('rejects when iptables-restore runs %j, and succeeds on the next call', async (onBad, code) => {
    const calls = install({ 'ip6tables-nft-restore': restoring(onBad) })
    const iptables = createIptables(6, 'nft')
    for (let round = 0; round < 2; round++) {
      await iptables[method]('good\n')
      await expect(iptables[method]('bad\n')).rejects.toMatchObject({ code })
    }
    expect(calls()).toContain('-w 5 --noflush')
  })
})

it.each([
  ['KUBE-IPTABLES-HINT', 'nft'],
  ['KUBE-KUBELET-CANARY', 'nft'],
  ['KUBE-PROXY-CANARY', undefined],
])('while the lock is held, the chain %s in one IP family gives the variant %s', async (chain, expected) => {
  const calls = install({ 'ip6tables-nft': failing(4), 'ip6tables-nft-save': saving(chain) })
  expect(await detectKubeletVariant([4, 6])).toBe(expected)
  expect(calls()).toContain('-t mangle')
})

it("finds the kubelet's hint in a mangle table that iptables-save cannot print", async () => {
  install({ 'iptables-nft-save': failing(3, 'Parsing nftables rule failed'), 'iptables-nft': '' })
  expect(await detectKubeletVariant([4])).toBe('nft')
})

it.each([
  ['Another app is currently holding the xtables lock.', 4, 'fulfilled'],
  ['Could not fetch rule set generation id: Permission denied', 4, 'rejected'],
  ['Table does not exist', 3, 'rejected'],
])('when iptables prints "%s" and exits with %i at startup, the family check is %s', async (text, exitCode, status) => {
  install({ iptables: `[ $1 = --version ] && ${working.iptables} && exit; ${failing(exitCode, text)}` })
  const families = detectUsableFamilies('iptables', detectNodeIps([], '192.0.2.1'), log)
  expect(await Promise.allSettled([families])).toMatchObject([{ status }])
})

it.each([
  ['accepts the match', 'never', 1, false],
  ['rejects only the match', '*nfacct*', 1, true],
  ['rejects everything', '*', 1, false],
  ['finds the lock held for the match', '*nfacct*', 4, false],
])('if iptables-restore %s (%s, status %i), the nfacct match is missing: %s', async (_name, line, status, expected) => {
  install({ 'iptables-restore': `while read -r line; do case $line in ${line}) exit ${status};; esac; done` })
  expect(await lacksNfacctMatch(createIptables(4))).toBe(expected)
})

it("uses the variant that the kubelet hints at, and rejects if the node's primary IP family is unsupported", async () => {
  install({ 'iptables-nft-save': saving('KUBE-IPTABLES-HINT'), 'iptables-nft': working.iptables })
  const families = (address) => detectUsableFamilies('iptables', detectNodeIps([], address), log)
  expect(await families('192.0.2.1')).toMatchObject([
    { kind: 'iptables', family: 4, variant: 'nft', reusesRestoreProcess: true },
  ])
  await expect(families('2001:db8::1')).rejects.toThrow('no support for IPv6')
})

describe('the cleanup', () => {
  const variant = (name, ...more) => ({
    [name]: `[ $1 = --version ] && ${working.iptables}`,
    [`${name}-save`]: `[ $2 = nat ] || exit 0; ${saving('KUBE-SERVICES', 'DOCKER', ...more)}`,
    [`${name}-restore`]: reading,
  })
  const cleaned = (calls) => calls().match(/^\S+(?=-restore)|delete table \w+/gm)

  it.each([
    ['iptables', 'nft', ['delete table ip']],
    ['iptables', 'legacy', ['delete table ip', 'iptables-nft']],
    ['nftables', undefined, ['iptables-nft']],
  ])('in mode %s (variant %s) removes only the rules of other modes and variants', async (kind, used, expected) => {
    const calls = install({ ...variant('iptables'), ...variant('iptables-nft'), nft: `echo table; ${reading}` })
    const onListed = vi.fn()
    expect(await cleanUpOtherModes({ kind, variant: used, family: 4, iptables: createIptables(4) }, onListed)).toEqual(
      [],
    )
    expect(cleaned(calls)).toEqual(expected)
    expect(onListed.mock.calls).toEqual(expected.map(() => [expect.stringMatching(/table|KUBE/)]))
    expect(calls()).not.toMatch(/DOCKER|-j KUBE-FIREWALL/)
  })

  it('runs no plain iptables on a node that has the programs of both variants', async () => {
    const calls = install({ ...variant('iptables'), ...variant('iptables-nft'), ...variant('iptables-legacy') })
    expect(await cleanUpOtherModes({ kind: 'nftables', family: 4 })).toEqual([])
    expect(cleaned(calls)).toEqual(['iptables-nft'])
    expect(calls()).not.toMatch(/^iptables(-save)? /m)
  })

  it('deletes nothing on a node without rules of other modes', async () => {
    const calls = install({ ...variant('iptables'), 'iptables-save': saving('DOCKER'), nft: failing(1) })
    expect([await cleanUpOtherModes({ kind: 'nftables', family: 4 }), await cleanUpNftables(4)]).toEqual([[], []])
    expect(calls()).not.toMatch(/-D|delete/)
  })

  it('of IPVS mode keeps the chains that iptables mode shares', async () => {
    const calls = install({ ...variant('iptables', 'KUBE-NODE-PORT'), iptables: '' })
    await cleanUpOtherModes({ kind: 'iptables', variant: 'nft', family: 4, iptables: createIptables(4) })
    expect(new Set(calls().match(/-X .*/g))).toEqual(new Set(['-X KUBE-NODE-PORT']))
  })

  it('does not look for chains of IPVS mode if the first listing of nat had none', async () => {
    const calls = install({ ...variant('iptables'), iptables: '' })
    const used = { kind: 'iptables', variant: 'nft', family: 4, iptables: createIptables(4) }
    await cleanUpOtherModes(used, undefined, listsObsoleteChains('*nat\n:KUBE-SERVICES - [0:0]\n'))
    expect(calls()).not.toContain('KUBE-LOAD-BALANCER')
    await cleanUpOtherModes(used, undefined, listsObsoleteChains('*nat\n:KUBE-LOAD-BALANCER - [0:0]\n'))
    expect(calls()).toContain('-S KUBE-LOAD-BALANCER')
  })

  it('with --cleanup covers both IP families', async () => {
    const calls = install({
      ...variant('iptables'),
      ...variant('ip6tables'),
      ...variant('ip6tables-nft'),
      nft: reading,
    })
    expect(await cleanUpEverything()).toEqual([])
    expect(cleaned(calls)).toEqual(['iptables', 'delete table ip', 'ip6tables-nft', 'delete table ip6'])
  })

  it('continues after an error, and reports it', async () => {
    const calls = install({
      ...variant('iptables-nft'),
      iptables: failing(4, 'busy'),
      nft: `case "$*" in -c*|*list*) ;; *) ${failing(1, 'busy')};; esac`,
    })
    const busy = { reason: expect.stringContaining('busy') }
    const used = { kind: 'iptables', variant: 'legacy', family: 4, iptables: createIptables(4) }
    expect(await cleanUpOtherModes(used)).toEqual([busy, busy])
    expect(calls()).toContain('-X KUBE-SERVICES')
  })

  // A stub iptables whose nat table has the chain KUBE-SERVICES, and one jump to it until that jump is deleted.
  const withOldJump = `case "$*" in
    *nat\\ -S\\ KUBE-SERVICES) ;; *nat\\ -C\\ OUTPUT*) [ ! -e $calls.gone ];; *-D*) : > $calls.gone;; *) exit 1;; esac`

  it.each([
    ['iptables-save fails', { 'iptables-nft-save': failing(3, 'no listing') }, 'no listing', true],
    ['a chain cannot be deleted', { 'iptables-nft-restore': failing(1, 'in use') }, 'in use', undefined],
  ])('deletes the jumps and reports the chains if %s', async (_name, scripts, reason, isUnreferenced) => {
    const calls = install({ ...variant('iptables-nft'), 'iptables-nft': withOldJump, ...scripts })
    expect(await cleanUpOtherModes({ kind: 'nftables', family: 4 })).toEqual([
      { reason: expect.stringContaining(reason), isUnreferenced },
    ])
    expect(calls().match(/\w+ -D \w+/g)).toEqual(['nat -D OUTPUT'])
  })

  it('reports nothing for an unreadable table without chains of the proxy', async () => {
    install({ ...variant('iptables-nft'), 'iptables-nft-save': failing(3) })
    expect(await cleanUpOtherModes({ kind: 'nftables', family: 4 })).toEqual([])
  })
})

it.each([
  [{ healthzBindAddress: '127.0.0.1:1' }, {}, /^$/],
  [
    { bindAddressHardFail: true, healthzBindAddress: '127.0.0.1:1', metricsBindAddress: '127.0.0.1:2' },
    {},
    /HardFail.*healthz.*metrics/,
  ],
  [{ 'conntrack.min': 7 }, {}, /new conntrack/],
  [{ mode: 'ipvs' }, {}, /ipvs/i],
  [{ mode: 'nftables' }, {}, /nft/],
  [{ 'clientConnection.kubeconfig': '/does/not/exist' }, {}, /no kubeconfig/],
  [{ detectLocalMode: 'NodeCIDR' }, undefined, /no Pod CIDR/],
  [{ detectLocalMode: 'NodeCIDR' }, { spec: { podCIDRs: ['10.244.1.0/24'] } }, /^$/],
  [{ detectLocalMode: 'NodeCIDR' }, { spec: { podCIDRs: ['2001:db8::/64'] } }, /IPv[46]/],
  [undefined, {}, /not YAML/],
])('the obstacles to a restart with %j on the Node %j match %s', async (values, node, expected) => {
  install(working)
  const problems = [{ severity: 'error', object: { kind: 'File', name: 'config' }, path: '', message: 'not YAML' }]
  const loadConfigFromText = async () => ({
    configuration: values && withDefaults(new Map(Object.entries(values))),
    problems,
  })
  const running = { configuration: withDefaults(new Map()), loadConfigFromText, master: 'http://api.invalid' }
  expect(String(await findRestartObstacles('', running, node).catch((error) => error))).toMatch(expected)
})

describe('nft', () => {
  const missing = failing(1, 'No such file or directory')
  const crashing = 'ulimit -c 0; kill -SEGV $$'

  it.each([
    ['load', failing(1), 'IPT_NFT'],
    ['load', 'kill -9 $$', 'IPT_NFT'],
    ['listTable', 'echo table', 'table\n'],
    ['listTable', missing, undefined],
    ['listTable', failing(1, 'Operation not permitted'), 'IPT_NFT'],
    ['deleteTable', missing, undefined],
    ['supportsInlineRules', '', false],
    ['supportsInlineRules', failing(1), false],
    ['supportsInlineRules', 'read a; read b; case "$1 $b" in -c*accept*) ;; *) exit 1;; esac', true],
  ])('%s, when nft runs the script %j, gives %j', async (method, nft, expected) => {
    install({ nft, 'nft-fallback': '' })
    expect(
      await createNft()
        [method](method === 'load' ? 'rules\n' : 4)
        .catch(({ code }) => code),
    ).toBe(expected)
  })

  it('loads one transaction at a time, and none whose predecessor failed', async () => {
    const calls = install({ nft: reading })
    const nft = createNft()
    await expect(nft.load('step 0\n', Promise.reject(new Error('refused')))).rejects.toThrow()
    const bothRun = vi.waitUntil(() => calls().match(/^nft/gm)?.length >= 2, 60_000)
    await Promise.all([nft.load('step 1\n', bothRun), nft.load('step 2\n'), nft.listTable(4)])
    expect(calls().match(/step \d|list/g)).toEqual(['step 1', 'step 2', 'list'])
  })

  it('is permanently replaced by nft-fallback after a crash', async () => {
    const calls = install({ nft: crashing, 'nft-fallback': reading })
    const nft = createNft()
    for (const text of ['one\n', 'two\n']) await nft.load(text)
    expect(calls().match(/^\S+/gm)).toEqual(['nft', 'nft-fallback', 'one', 'nft-fallback', 'two'])
    install({ nft: crashing })
    await expect(createNft().load('one\n')).rejects.toThrow('upgrade nft')
  })

  it('loads small element changes in the interactive session, and uses nft -f for errors and other changes', async () => {
    const described = 'payload expression, datatype inet_service (internet network service) (basetype integer), 16 bits'
    const calls = install({
      sh: 'exec /bin/sh "$@"',
      nft: `[ $1 = -f ] && exit 1
        while read -r line; do case $line in
          describe*) echo '${described}';; *bad*) echo Error >&2;; *quit*) exit;; *) echo "$line" >> $calls;;
        esac; done`,
    })
    const nft = createNft(undefined, { usesSession: true })
    await vi.waitFor(() => nft.load('add element a\ndelete element b\n'), 60_000)
    await expect(nft.load('add element c\n', Promise.reject(new Error('refused')))).rejects.toThrow()
    for (const text of [
      'add element bad',
      'add element a\nadd rule b',
      `add element ${'a'.repeat(4000)}`,
      'add element quit',
    ])
      await expect(nft.load(`${text}\n`)).rejects.toThrow('nft -f')
    expect(calls().match(/^add.*/gm)).toEqual(['add element a; delete element b'])
  })
})

it.each([
  [{}, false, undefined],
  [{ nfacct: failing(1) }, false, undefined],
  [{ nfacct: `echo '{ pkts = 012, bytes = 840 } = ${invalidCounter};'; [ "$2" != ${invalidCounter} ]` }, true, 12],
])('with the stub programs %j, nfacct counters are available: %s', async (scripts, isUsable, packets) => {
  install(scripts)
  const nfacct = createNfacct()
  expect([await nfacct.ensureCounters(), await nfacct.readPacketCount(invalidCounter)]).toEqual([isUsable, packets])
})

it.each([
  ['0 flow entries have been deleted', 'done'],
  ['Operation not permitted', 'IPT_CONNTRACK'],
])('when conntrack exits with 1 and prints "%s", the result is %s', async (text, expected) => {
  const calls = install({ conntrack: failing(1, text) })
  const conntrack = createConntrackProgram()
  const flow = { destination: 'fd00::1', destinationPort: 53, replySource: 'fd00::2', replySourcePort: 53 }
  for (const call of [() => conntrack.list(6, () => true), () => conntrack.remove(6, [flow])])
    expect(
      await call().then(
        () => 'done',
        ({ code }) => code,
      ),
    ).toBe(expected)
  expect(calls().match(/-p udp -f ipv6/g)).toHaveLength(2)
})

it('removes a table that nft cannot list', async () => {
  const calls = install({ nft: 'case "$1" in -c|flush|delete) ;; *) kill -KILL $$;; esac' })
  const onListed = vi.fn()
  expect([await cleanUpNftables(4, onListed), onListed.mock.calls]).toEqual([[], [['']]])
  expect(calls()).toContain('nft delete table ip ')
})

it('flushes a table whose deletion is abandoned, and reports it as inactive', async () => {
  const calls = install({ nft: '' })
  const monitor = { read: () => Promise.reject(new AbandonedReadError('restarted')) }
  expect(await cleanUpNftables(4, undefined, { monitor })).toEqual([
    { reason: 'restarted', isUnreferenced: true, isAbandoned: true },
  ])
  expect(calls()).toContain('nft flush table ip ')
})

it('reports no leftovers on a node without the programs of the other mode', async () => {
  install({})
  expect([await cleanUpNftables(4), await cleanUpOtherModes({ kind: 'nftables', family: 4 })]).toEqual([[], []])
})
