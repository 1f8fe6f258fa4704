import { buildRuleset, proxyOptions } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it, vi } from 'vitest'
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
  const sync = async (endpoints, isFull = false) => {
    const addresses = Array.from({ length: endpoints }, (_, at) => `10.244.${1 + (at >> 8)}.${at & 255}`)
    const objects = [service('shop/tea', { clusterIP: '10.96.4.4' }), endpointSlice('shop/tea', addresses)]
    written = ''
    backend.prefetchInstalledRules(isFull)
    await backend.apply(
      buildRuleset(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'edge' })),
      undefined,
      isFull,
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

it('reports a missing chain in an audit, unless a sync ran during the listing', async () => {
  const { iptables, backend, sync } = start()
  await sync(1)
  expect(await backend.audit()).toMatch(/^(?:nat|filter) /)
  iptables.listChain.mockImplementationOnce(async () => void (await sync(2)))
  expect(await backend.audit()).toBeUndefined()
})

it('audits an unprintable chain by checking its rules individually', async () => {
  const { iptables, backend, sync } = start()
  await sync(1)
  iptables.listChain.mockResolvedValue(unprintableChain)
  expect(await backend.audit()).toBeUndefined()
  iptables.hasRule.mockResolvedValue(false)
  expect(await backend.audit()).toContain('a rule is missing')
})
