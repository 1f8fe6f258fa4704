import { fakeClock } from '@kubewire/daemon-kit'
import { buildNftTable, createRulesetBuilder, proxyOptions } from '@kubewire/iptables-gen'
import { listNftTable } from '@kubewire/iptables-gen/internal'
import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { AbandonedReadError } from './commit-monitor.ts'
import { createNftBackend } from './nft-backend.ts'
import type { RuleBackend } from './rule-backend.ts'

const options = proxyOptions({ family: 4, nodeName: 'node-a' })
const web = service('shop/web', { clusterIP: '10.96.4.4' })
const slice = (...addresses: readonly string[]) => endpointSlice('shop/web', addresses)

/** A fake nft that records the transactions it is given. */
class NotedNft {
  readonly loads: string[] = []
  listing: string | undefined
  refuses = false
  /** If set, only the transactions that match are rejected. */
  rejects: RegExp | undefined
  isMute = false
  epoch: number | undefined
  async load(text: string, after?: Promise<void>): Promise<void> {
    await after
    if (this.refuses || this.rejects?.test(text)) throw new Error('refused')
    this.loads.push(text)
  }
  async createTable(): Promise<void> {}
  async listTable(): Promise<string | undefined> {
    if (this.isMute) throw new Error('no answer')
    return this.listing
  }
  take(): string {
    return this.loads.splice(0).join('')
  }
}

describe('the nftables backend', () => {
  let nft: NotedNft
  let clock: ReturnType<typeof fakeClock>
  let backend: RuleBackend
  let cleanupFailures: number
  let formatting: string[]
  let apply: (isFull: boolean, ...objects: readonly KubeObject[]) => Promise<unknown>
  const start = (canDeleteChainsImmediately: boolean): void => {
    nft = new NotedNft()
    clock = fakeClock()
    const common = { family: 4, nft, clock, supportsInlineRules: true, serviceCidrs: () => [] } as const
    cleanupFailures = 0
    formatting = []
    backend = createNftBackend({
      ...common,
      monitor: { epoch: () => nft.epoch },
      canDeleteChainsImmediately,
      onCleanupFailure: () => cleanupFailures++,
      onFormatting: (found) => formatting.push(found),
    })
    const builder = createRulesetBuilder()
    apply = (isFull, ...objects) => backend.apply(builder.build(snapshotOf(objects), options), options, isFull)
  }
  beforeEach(() => start(true))

  it('creates a missing table, and then loads only what changed', async () => {
    await apply(true, web, slice('10.244.1.5'))
    expect(nft.take()).toMatch(/^add table ip kube-proxy\nadd set /)
    await apply(false, web, slice('10.244.1.6'))
    expect(nft.take()).toMatch(
      /^flush chain \S+ \S+ (\S+)\nadd chain ip kube-proxy \1 \{ .* dnat to 10\.244\.1\.6:8080; \}\n$/,
    )
    await apply(false, web, slice('10.244.1.6'))
    expect(nft.take()).toBe('')
  })

  it("deletes the counters of kube-proxy's NodePorts on loopback, and no others", async () => {
    const counters = ['localhost-nodeport-rejected-udp', 'mine'].map((name) => `\tcounter ${name} {\n\t}\n`)
    nft.listing = `table ip kube-proxy {\n${counters.join('')}}\n`
    await apply(true, web)
    expect(nft.loads.at(-1)).toBe('delete counter ip kube-proxy localhost-nodeport-rejected-udp\n')
  })

  it('refills the table after nft rejected a transaction, regardless of the listing', async () => {
    nft.listing = 'table ip kube-proxy {\n}\n'
    nft.refuses = true
    await expect(apply(true, web)).rejects.toThrow('refused')
    nft.refuses = false
    await apply(true, web)
    expect(nft.loads).toEqual([expect.stringMatching(/^add table ip kube-proxy\nflush table ip kube-proxy\n/)])
    expect(nft.take()).not.toContain('delete')
  })

  it('replaces the table if nft rejects the refill, but not if nft was killed', async () => {
    vi.spyOn(nft, 'listTable').mockRejectedValue(new AbandonedReadError())
    vi.spyOn(nft, 'load').mockRejectedValueOnce(new Error('killed', { cause: 'SIGKILL' }))
    await expect(apply(true, web)).rejects.toThrow('killed')
    expect(nft.take()).toBe('')
    nft.rejects = /^flush table/m
    await apply(true, web)
    expect(nft.take()).toMatch(/^add table ip kube-proxy\ndelete table ip kube-proxy\nadd table /)
  })

  it('refills the table after it could not be listed', async () => {
    nft.isMute = true
    await expect(apply(true, web)).rejects.toThrow('no answer')
    await apply(true, web)
    expect(nft.take()).toContain('flush table ip kube-proxy\n')
  })

  it.each(['refuses', 'isMute'])('refills the table only once after a failure (%s)', async (fault) => {
    nft[fault] = true
    await expect(apply(true, web)).rejects.toThrow()
    nft[fault] = false
    const refilled = []
    for (const isFull of [true, false, true]) {
      await apply(isFull, web)
      refilled.push(nft.take().includes('flush table'))
    }
    expect(refilled).toEqual([true, false, false])
  })

  it('flushes an unused chain and deletes it a second later, without canDeleteChainsImmediately', async () => {
    start(false)
    await apply(true, web, slice('10.244.1.5'))
    nft.take()
    await apply(false, web)
    const emptied = /flush chain \S+ \S+ (\S+)\n/.exec(nft.loads.join(''))?.[1]
    expect(nft.take()).not.toContain('delete chain')
    await apply(false, web)
    expect(nft.take()).toBe('')
    await clock.advance(1000)
    await apply(false, web)
    expect(nft.take()).toBe(`delete chain ip kube-proxy ${emptied}\n`)
  })

  it('counts a rejected deletion of flushed chains as a cleanup failure, but not a rejected sync', async () => {
    start(false)
    await apply(true, web, slice('10.244.1.5'))
    await apply(false, web)
    await clock.advance(1000)
    nft.refuses = true
    await expect(apply(false, web)).rejects.toThrow('refused')
    expect(cleanupFailures).toBe(1)
    await expect(apply(true, web)).rejects.toThrow('refused')
    expect(cleanupFailures).toBe(1)
  })

  it('does not delete a flushed chain that is needed again', async () => {
    start(false)
    await apply(true, web, slice('10.244.1.5'))
    await apply(false, web)
    await clock.advance(1000)
    nft.take()
    await apply(false, web, slice('10.244.1.5'))
    expect(nft.take()).not.toContain('delete chain')
  })

  it('keeps the table if the listing of a routine full sync is abandoned, and refills it after damage', async () => {
    await apply(true, web, slice('10.244.1.5'))
    nft.take()
    vi.spyOn(nft, 'listTable').mockRejectedValue(new AbandonedReadError())
    expect(await backend.audit()).toBeUndefined()
    await backend.apply(
      createRulesetBuilder().build(snapshotOf([web, slice('10.244.1.6')]), options),
      options,
      true,
      true,
    )
    expect(nft.take()).toMatch(/^flush chain .*\nadd chain .*10\.244\.1\.6.*\n$/)
    await apply(true, web)
    expect(nft.take()).toContain('flush table')
  })

  it('finds a difference although one sync is running and another starts during the audit', async () => {
    await apply(true, web)
    const [, difference] = await Promise.all([
      apply(false, web, slice('10.244.1.5')),
      backend.audit(),
      apply(false, web),
    ])
    expect(difference).toBe('the table is missing')
  })

  it('postpones the audit by two minutes after a listing that took one', async () => {
    await apply(true, web)
    vi.spyOn(nft, 'listTable').mockImplementationOnce(() => clock.advance(60_000))
    await backend.audit()
    await apply(true, web)
    await clock.advance(119_000)
    expect(await backend.audit()).toBeUndefined()
    await clock.advance(1000)
    expect(await backend.audit()).toBe('the table is missing')
  })

  it('reports a missing table in every audit', async () => {
    for (let i = 0; i < 3; i++) {
      await apply(true, web)
      expect(await backend.audit?.()).toBe('the table is missing')
    }
  })

  const differs = (name: string): string => `chain ${name} has different rules`
  /** Runs a full sync. The table is listed as `before` at its start, and as `after` from then on. */
  const repair = (before: string, after: string) => {
    vi.spyOn(nft, 'listTable').mockResolvedValueOnce(before)
    nft.listing = after
    return apply(true, web, slice('10.244.1.5'))
  }
  /** Runs an audit after a foreign commit. */
  const audit = (listing: string) => {
    nft.listing = listing
    if (nft.epoch !== undefined) nft.epoch += 1
    return backend.audit()
  }
  const [intact, changed] = [listingWith(), listingWith('masquerading')]

  it('does not list the table again in the same epoch', async () => {
    nft.epoch = 1
    await repair(intact, intact)
    expect(await audit(intact)).toBeUndefined()
    nft.listing = changed
    expect(await backend.audit()).toBeUndefined()
  })

  it.each([1, undefined])('reports the same damage after each repair, in the epoch %s', async (epoch) => {
    nft.epoch = epoch
    await repair(intact, intact)
    for (let i = 0; i < 3; i++) {
      expect(await audit(changed)).toBe(differs('masquerading'))
      await repair(changed, intact)
    }
    expect(formatting).toEqual([])
  })

  it('ignores a difference that is still there directly after a repair, but no other difference', async () => {
    nft.epoch = 1
    await repair(changed, changed)
    expect(await audit(changed)).toBe(differs('masquerading'))
    await repair(changed, changed)
    expect([await audit(changed), formatting]).toEqual([undefined, [differs('masquerading')]])
    expect(await audit(listingWith('masquerading', 'reject-chain'))).toBe(differs('reject-chain'))
    await repair(changed, changed)
    expect(await audit(changed.replace(' accept\n', ' drop\n'))).toBe(differs('masquerading'))
  })

  it.each([
    ['is formatted as before', 'dnat ip to 10.244.1.6:8080', false],
    ['has another endpoint', 'dnat ip to 10.244.1.7:8080', true],
    ['has lost its rule', 'accept', true],
  ])('after a sync has changed a formatted chain, checks whether it %s', async (_name, rule, isReported) => {
    const formatted = intact.replace('dnat to 10.244.1.5:8080', 'dnat ip to 10.244.1.5:8080')
    nft.epoch = 1
    await repair(formatted, formatted)
    await audit(formatted)
    await repair(formatted, formatted)
    expect(formatting).toHaveLength(1)
    await apply(false, web, slice('10.244.1.6'))
    const listing = intact.replace('dnat to 10.244.1.5:8080', rule).replaceAll('10.244.1.5', '10.244.1.6')
    expect(await audit(listing)).toBe(isReported ? formatting[0] : undefined)
  })

  it('ignores a difference only after two repairs if another program commits meanwhile', async () => {
    nft.epoch = 1
    await repair(changed, changed)
    for (let i = 0; i < 2; i++) {
      expect(await audit(changed)).toBe(differs('masquerading'))
      nft.epoch += 1
      await repair(changed, changed)
    }
    expect(await audit(changed)).toBeUndefined()
  })

  it.each([
    ['an empty chain', '', undefined, 'delete chain ip kube-proxy old\n'],
    ['a chain with a rule', '\t\tdrop\n', 'old is unexpected', ''],
  ])(
    'after a refill, reports %s that is not wanted only if it is foreign',
    async (_name, rules, difference, removal) => {
      vi.spyOn(nft, 'listTable').mockRejectedValueOnce(new AbandonedReadError())
      await apply(true, web, slice('10.244.1.5'))
      nft.take()
      const listing = intact.replace('\n', `\n\tchain old {\n${rules}\t}\n`)
      expect([await audit(listing), nft.take()]).toEqual([difference, removal])
      if (difference === undefined) expect(await audit(listing)).toBe('old is unexpected')
    },
  )
})

/** Returns the listing of the table for `web` with one endpoint, in which the rules of `changedChains` differ. */
function listingWith(...changedChains: readonly string[]): string {
  const { ports } = createRulesetBuilder().build(snapshotOf([web, slice('10.244.1.5')]), options)
  const { chains, sets, maps } = listNftTable(buildNftTable(ports, { ...options, serviceCidrs: [] }))
  const blocks = [
    ...Object.entries(sets).map(([name, { type, elements }]) => block('set', name, type, elements)),
    ...Object.entries(maps).map(([name, { type, elements }]) => block('map', name, type, elements)),
    ...Object.entries(chains).map(([name, rules]) => {
      const lines = rules.map((rule) => `\t\t${rule}${changedChains.includes(name) ? ' accept' : ''}\n`)
      return `\tchain ${name} {\n${lines.join('')}\t}\n`
    }),
  ]
  return `table ip kube-proxy {\n${blocks.join('')}}\n`
}

function block(kind: 'set' | 'map', name: string, type: string, elements: readonly string[]): string {
  const list = elements.length === 0 ? '' : `\t\telements = { ${elements.join(', ')} }\n`
  return `\t${kind} ${name} {\n\t\ttype ${type}\n${list}\t}\n`
}
