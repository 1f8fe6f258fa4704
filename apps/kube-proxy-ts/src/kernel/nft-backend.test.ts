import { fakeClock } from '@kubewire/daemon-kit'
import { buildNftTable, createRulesetBuilder, listNftTable, proxyOptions } from '@kubewire/iptables-gen'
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
  isMute = false
  epoch: number | undefined
  async load(text: string, after?: Promise<void>): Promise<void> {
    await after
    if (this.refuses) throw new Error('refused')
    this.loads.push(text)
  }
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
  let apply: (isFull: boolean, ...objects: readonly KubeObject[]) => Promise<unknown>
  const start = (canDeleteChainsImmediately: boolean): void => {
    nft = new NotedNft()
    clock = fakeClock()
    const common = { family: 4, nft, clock, supportsInlineRules: true, serviceCidrs: () => [] } as const
    cleanupFailures = 0
    backend = createNftBackend({
      ...common,
      monitor: { epoch: () => nft.epoch },
      canDeleteChainsImmediately,
      onCleanupFailure: () => cleanupFailures++,
    })
    const builder = createRulesetBuilder()
    apply = (isFull, ...objects) => backend.apply(builder.build(snapshotOf(objects), options), options, isFull)
  }
  beforeEach(() => start(true))

  it('creates a missing table, and then loads only what changed', async () => {
    await apply(true, web, slice('10.244.1.5'))
    expect(nft.take()).toMatch(/^add table ip kube-proxy \{ comment/)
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

  it('replaces the table after nft rejected a transaction, regardless of the listing', async () => {
    nft.listing = 'table ip kube-proxy {\n}\n'
    nft.refuses = true
    await expect(apply(true, web)).rejects.toThrow('refused')
    nft.refuses = false
    await apply(true, web)
    expect(nft.take()).toMatch(/^add table ip kube-proxy\ndelete table ip kube-proxy\nadd table /)
  })

  it('replaces the table after it could not be listed', async () => {
    nft.isMute = true
    await expect(apply(true, web)).rejects.toThrow('no answer')
    await apply(true, web)
    expect(nft.take()).toContain('delete table ip kube-proxy\n')
  })

  it.each(['refuses', 'isMute'])('replaces the table only once after a failure (%s)', async (fault) => {
    nft[fault] = true
    await expect(apply(true, web)).rejects.toThrow()
    nft[fault] = false
    const replaced = []
    for (const isFull of [true, false, true]) {
      await apply(isFull, web)
      replaced.push(nft.take().includes('delete table'))
    }
    expect(replaced).toEqual([true, false, false])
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

  it('keeps the table if the listing of a routine full sync is abandoned, and replaces it after damage', async () => {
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
    expect(nft.take()).toContain('delete table')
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

  it('ignores a difference that survives a resync, but still reports other differences', async () => {
    const builder = createRulesetBuilder()
    const { ports } = builder.build(snapshotOf([web, slice('10.244.1.5')]), options)
    const { chains, sets, maps } = listNftTable(buildNftTable(ports, { ...options, serviceCidrs: [] }))
    const chain = (name: string): string => `chain ${name} has different rules`
    const listing = (...others: readonly string[]): string => {
      const blocks = [
        ...Object.entries(sets).map(([name, { type, elements }]) => block('set', name, type, elements)),
        ...Object.entries(maps).map(([name, { type, elements }]) => block('map', name, type, elements)),
        ...Object.entries(chains).map(([name, rules]) => {
          const lines = rules.map((rule) => `\t\t${rule}${others.includes(name) ? ' accept' : ''}\n`)
          return `\tchain ${name} {\n${lines.join('')}\t}\n`
        }),
      ]
      return `table ip kube-proxy {\n${blocks.join('')}}\n`
    }
    const repair = () => apply(true, web, slice('10.244.1.5'))
    await repair()
    nft.listing = listing()
    nft.epoch = 1
    expect(await backend.audit?.()).toBeUndefined()
    nft.listing = listing('masquerading')
    // The table is not listed again in the same epoch.
    expect(await backend.audit?.()).toBeUndefined()
    nft.epoch = undefined
    expect(await backend.audit?.()).toBe(chain('masquerading'))
    await repair()
    await expect(backend.audit?.()).rejects.toThrow('ignored from now on')
    expect(await backend.audit?.()).toBeUndefined()
    nft.listing = listing('masquerading', 'reject-chain')
    expect(await backend.audit?.()).toBe(chain('reject-chain'))
    await repair()
    nft.listing = listing('masquerading')
    expect(await backend.audit?.()).toBeUndefined()
    nft.listing = listing('masquerading', 'reject-chain')
    expect(await backend.audit?.()).toBe(chain('reject-chain'))
  })
})

function block(kind: 'set' | 'map', name: string, type: string, elements: readonly string[]): string {
  const list = elements.length === 0 ? '' : `\t\telements = { ${elements.join(', ')} }\n`
  return `\t${kind} ${name} {\n\t\ttype ${type}\n${list}\t}\n`
}
