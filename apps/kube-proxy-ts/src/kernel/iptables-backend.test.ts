import { setImmediate as nextTurn } from 'node:timers/promises'
import { buildRuleset, emptyRuleset, planRestore, proxyOptions } from '@kubewire/iptables-gen'
import { printSaveRule } from '@kubewire/iptables-gen/internal'
import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, vi } from 'vitest'
import { AbandonedReadError } from './commit-monitor.ts'
import { unprintableChain } from './iptables.ts'
import { createIptablesBackend } from './iptables-backend.ts'

const stale = '*nat\n:KUBE-SVC-STALE - [0:0]\nCOMMIT\n'

function start(more = {}) {
  let written = ''
  const restore = async (pieces) => {
    written += [pieces].flat().join('')
  }
  const iptables = {
    save: vi.fn(async (table) => (table === 'nat' ? stale : '')),
    restore: vi.fn(restore),
    restoreInLongLivedProcess: vi.fn(restore),
    hasRule: vi.fn(async () => true),
    listChain: vi.fn(),
  }
  const [onFirstListing, onNatReadable, log] = [vi.fn(), vi.fn(), { info: vi.fn(), warn: vi.fn() }]
  const backend = createIptablesBackend({
    family: 4,
    iptables,
    variant: 'nft',
    log,
    clock: { nowMs: () => 0 },
    onNatReadable,
    onFirstListing,
    ...more,
  })
  /** Runs a sync, and resolves to the input that iptables-restore received. */
  const sync = async (endpoints, isFull = false, isRoutine = false) => {
    const addresses = Array.from({ length: endpoints }, (_, at) => `10.244.${1 + (at >> 8)}.${at & 255}`)
    const objects = [service('shop/tea', { clusterIP: '10.96.4.4' }), endpointSlice('shop/tea', addresses)]
    written = ''
    backend.prefetchInstalledRules(isFull)
    await backend.apply(
      buildRuleset(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'edge' })),
      undefined,
      isFull,
      isRoutine,
    )
    return written
  }
  return { iptables, backend, sync, onFirstListing, onNatReadable, log }
}

it('reads the kernel for the first sync and for full syncs, and otherwise writes only the difference', async () => {
  const { iptables, sync, onFirstListing } = start()
  expect(await sync(1)).toContain('-X KUBE-SVC-STALE')
  expect(await sync(1)).toBe('')
  expect(await sync(1, true)).toContain('10.244.1.0')
  expect([iptables.save.mock.calls.length, onFirstListing.mock.calls]).toEqual([4, [[stale]]])
})

it('reads the kernel again and rewrites the rules after a failed restore', async () => {
  const { iptables, backend, sync } = start()
  await sync(1)
  iptables.restore.mockRejectedValueOnce(new Error('line 3 failed'))
  await expect(sync(2)).rejects.toThrow('line 3')
  expect(await backend.audit()).toBeUndefined()
  expect(await sync(1)).toContain('10.244.1.0')
  expect(await sync(1)).toBe('')
})

it('writes no later step after one has failed', async () => {
  const { iptables, sync } = start()
  iptables.restore.mockRejectedValueOnce(new Error('line 3 failed'))
  await expect(sync(800)).rejects.toThrow('line 3')
  expect(iptables.restore).toHaveBeenCalledOnce()
})

it('writes only the difference if the read of a routine full sync is abandoned, and everything after damage', async () => {
  const { iptables, sync } = start()
  await sync(1)
  iptables.save.mockRejectedValue(new AbandonedReadError())
  expect(await sync(1, true, true)).toBe('')
  expect(await sync(1, true)).toContain('10.244.1.0')
})

it.each([
  { services: 20, endpoints: 250, idle: 0, batchRules: 2000 },
  { services: 300, endpoints: 12, idle: 5000, batchRules: 2000 },
  { services: 2500, endpoints: 2, idle: 0, batchRules: 5000 },
  { services: 6000, endpoints: 1, idle: 0, batchRules: 10_000 },
])(
  'rewrites $services Services of $endpoints endpoints, and $idle of none, in transactions of $batchRules rules',
  async ({ services, endpoints, idle, batchRules }) => {
    const { iptables, backend } = start()
    iptables.save.mockRejectedValue(new AbandonedReadError('restarted'))
    const addresses = Array.from({ length: endpoints }, (_, at) => `10.244.1.${at}`)
    const objects = Array.from({ length: services + idle }, (_, at) => [
      service(`shop/s${at}`, { clusterIP: `10.96.${at >> 8}.${at & 255}` }),
      endpointSlice(`shop/s${at}`, at < services ? addresses : []),
    ])
    const built = buildRuleset(snapshotOf(objects.flat()), proxyOptions({ family: 4, nodeName: 'edge' }))
    await backend.apply(built, undefined, true)
    const steps = planRestore(emptyRuleset(4), built.ruleset, { backend: 'nft', batchRules })
    expect(iptables.restore).toHaveBeenCalledTimes(steps.length)
  },
)

it('adds its rule to an existing KUBE-FIREWALL without flushing it, if the table cannot be read', async () => {
  const { iptables, sync } = start()
  iptables.save.mockRejectedValue(new Error('Parsing nftables rule failed'))
  iptables.listChain.mockResolvedValue('-N KUBE-FIREWALL\n-A KUBE-FIREWALL -m mark --mark 0x8000/0x8000 -j DROP\n')
  expect((await sync(1)).match(/^(?::|-. )KUBE-FIREWALL/gm)).toEqual(['-I KUBE-FIREWALL'])
})

const failures = [
  ['fails', () => Promise.reject(new Error('Parsing nftables rule failed'))],
  ['prints only a comment', async (table) => `# Table \`${table}' is incompatible, use 'nft' tool.\n`],
]

it.each(failures)('adds only the jumps that are missing if iptables-save %s', async (_name, save) => {
  const { iptables, sync } = start()
  iptables.save.mockImplementation(save)
  iptables.hasRule.mockImplementation(async (_table, chain) => chain !== 'PREROUTING')
  expect((await sync(1)).match(/(?<=^-[AI] )(?!KUBE)\w+/gm)).toEqual(['PREROUTING'])
})

it.each(failures)('deletes stale nat chains without a warning if iptables-save %s for filter', async (_name, save) => {
  const { iptables, sync, log } = start()
  iptables.save.mockImplementation(async (table) => (table === 'nat' ? stale : save(table)))
  expect(await sync(1)).toContain('-X KUBE-SVC-STALE')
  expect(log.warn).not.toHaveBeenCalled()
})

it.each(failures)(
  'warns once if iptables-save %s, and requests a sync only when nat is readable again',
  async (_name, save) => {
    const { iptables, backend, sync, log, onNatReadable } = start()
    iptables.save.mockImplementation(save)
    await sync(1)
    await sync(2)
    expect(iptables.save).toHaveBeenCalledTimes(2)
    await backend.audit()
    await sync(2, true)
    expect([log.warn.mock.calls.length, onNatReadable.mock.calls.length]).toEqual([1, 0])
    iptables.save.mockResolvedValue(stale)
    await backend.audit()
    await backend.audit()
    expect(onNatReadable).toHaveBeenCalledOnce()
  },
)

it.each([
  [false, 1, 'restore'],
  [true, 1, 'restoreInLongLivedProcess'],
  [true, 300, 'restore'],
])('with reusesRestoreProcess %s, writes %i endpoints with %s', async (reusesRestoreProcess, endpoints, method) => {
  const { iptables, sync } = start({ reusesRestoreProcess })
  await sync(endpoints)
  expect(iptables[method].mock.calls.join()).toContain('--to-destination 10.244.1.0')
})

/** Starts a backend on a kernel that has the rules of the last finished restore, and lists them through `edit`. */
async function startAudited(variant, services = 1) {
  const node = { nowMs: 0, largeReadMs: 0, edit: (text) => text, onRead() {} }
  const { iptables, backend } = start({
    variant,
    monitor: { epoch: () => node.epoch },
    clock: { nowMs: () => node.nowMs },
  })
  let inKernel = { tables: { filter: new Map(), nat: new Map() } }
  const print = ({ name, rules }) =>
    [`:${name} - [0:0]\n`, ...rules.map((rule) => `-A ${name} ${printSaveRule(rule, 4)}\n`)].join('')
  const read = async (table, names) => {
    await Promise.resolve()
    node.onRead()
    await nextTurn()
    if (table === 'nat' && names.includes('KUBE-SERVICES')) node.nowMs += node.largeReadMs
    return node.edit(names.map((name) => print(inKernel.tables[table].get(name))).join(''))
  }
  iptables.save.mockImplementation(
    async (table) => `*${table}\n${await read(table, [...inKernel.tables[table].keys()])}`,
  )
  iptables.listChain.mockImplementation((table, name) => read(table, [name]))
  let round = 0
  const sync = () => {
    round += 1
    const objects = Array.from({ length: services }, (_, i) => [
      service(`shop/s${i}`, { clusterIP: `10.${round}.${i >> 8}.${i & 255}` }),
      endpointSlice(`shop/s${i}`, ['10.244.1.5']),
    ])
    const built = buildRuleset(snapshotOf(objects.flat()), proxyOptions({ family: 4, nodeName: 'edge' }))
    iptables.restore.mockImplementation(async () => {
      inKernel = built.ruleset
    })
    return backend.apply(built)
  }
  await sync()
  /** Returns the number of periods until an audit finds a difference. */
  const periodsToFind = async () => {
    for (let periods = 1; periods < 20; periods++) {
      node.nowMs += 30_000
      if (await backend.audit()) return periods
    }
  }
  return Object.assign(node, { iptables, sync, audit: backend.audit, periodsToFind })
}

const withoutClusterIp = (text) => text.replace(/^-A KUBE-SERVICES .*\n/m, '')
const withoutJump = (text) => text.replace(/^-A PREROUTING .*\n/m, '')

describe.each(['nft', 'legacy'])('the audit with iptables-%s', (variant) => {
  it('finds a change to a shared chain or a jump in any turn with 501 Services', async () => {
    const node = await startAudited(variant, 501)
    expect(await node.audit()).toBeUndefined()
    node.edit = withoutClusterIp
    expect(await node.audit()).toContain('nat KUBE-SERVICES: a rule is missing')
    node.edit = withoutJump
    expect(await node.audit()).toContain('nat PREROUTING: a rule is missing')
  })

  it('finds only a foreign change if a sync starts during every read', async () => {
    const node = await startAudited(variant)
    node.onRead = node.sync
    expect(await node.audit()).toBeUndefined()
    node.edit = withoutClusterIp
    expect(await node.audit()).toContain('nat KUBE-SERVICES')
  })

  it.each([
    [999, 1],
    [2400, 3],
    [10_000, 4],
  ])('repeats a read that takes %i ms after %i periods', async (largeReadMs, periods) => {
    const node = Object.assign(await startAudited(variant), { largeReadMs })
    await node.audit()
    node.edit = withoutClusterIp
    expect(await node.periodsToFind()).toBe(periods)
  })

  it("reaches the last Service's chains although slow reads are skipped", async () => {
    const node = Object.assign(await startAudited(variant, 20), { largeReadMs: 1200 })
    node.edit = (text) => text.replace(/^-A KUBE-SEP-.*shop\/s9\b.*\n/m, '')
    expect(await node.periodsToFind()).toBe(variant === 'nft' ? 2 : 3)
  })
})

it('checks the jumps in every turn while a large chain is skipped', async () => {
  const node = Object.assign(await startAudited('nft'), { largeReadMs: 10_000 })
  await node.audit()
  node.edit = withoutJump
  expect(await node.periodsToFind()).toBe(1)
})

it('audits chain by chain if iptables-legacy-save fails', async () => {
  const node = await startAudited('legacy')
  node.iptables.save.mockRejectedValue(new Error("Can't find library for target"))
  expect(await node.audit()).toBeUndefined()
  node.edit = withoutJump
  expect(await node.audit()).toContain('nat PREROUTING')
})

it("accepts a native nft rule beside the jumps of a built-in chain, but not in the proxy's own chain", async () => {
  const node = await startAudited('nft')
  node.edit = (text) => (text.startsWith(':INPUT') ? unprintableChain : text)
  expect(await node.audit()).toBeUndefined()
  node.iptables.hasRule.mockResolvedValueOnce(false)
  expect(await node.audit()).toContain('a rule is missing')
  node.edit = (text) => (text.startsWith(':KUBE-SERVICES') ? unprintableChain : text)
  expect(await node.audit()).toContain('KUBE-SERVICES: unexpected')
})

it('lists no chain after a clean round, until another program commits', async () => {
  const node = Object.assign(await startAudited('nft', 20), { epoch: 1 })
  await node.audit()
  await node.audit()
  node.iptables.listChain.mockClear()
  expect(await node.periodsToFind()).toBeUndefined()
  expect(node.iptables.listChain).not.toHaveBeenCalled()
  Object.assign(node, { epoch: 2, edit: (text) => text.replace(/^-A KUBE-SEP-.*shop\/s0\b.*\n/m, '') })
  expect(await node.periodsToFind()).toBe(2)
})

it('takes a chain whose read was abandoned for neither missing nor intact', async () => {
  const node = Object.assign(await startAudited('nft'), { epoch: 1, edit: withoutClusterIp })
  node.onRead = () => {
    throw new AbandonedReadError()
  }
  expect(await node.audit()).toBeUndefined()
  node.onRead = () => {}
  expect(await node.audit()).toContain('nat KUBE-SERVICES')
})
