import { parseIp, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { ChangingCluster, decodeMutation, mutationCount } from '../fixtures/changing-cluster.ts'
import { applyNftLoad, emptyNftLoadModel, printNftLoadModel } from '../fixtures/nft-load-model.ts'
import { buildRuleset } from '../proxy/build-ruleset.ts'
import { proxyOptions } from '../proxy/options.ts'
import { buildNftTable } from './build-table.ts'
import { diffFromNothing } from './diff-listing.ts'
import { drawSizesForClass, sizeClassOf } from './flat-ladder.ts'
import { planNft, planNftLoad } from './plan-load.ts'
import { simulateNftPacket } from './simulate.ts'
import type { NftTable } from './table.ts'

const options = { ...proxyOptions({ family: 4, nodeName: 'edge-1' }), serviceCidrs: [], layout: 'flat' } as const
const withEndpoints = (count: number, missing = -1) => {
  const addresses = Array.from({ length: count }, (_, i) => `10.244.${i >> 8}.${i & 255}`).filter(
    (_, i) => i !== missing,
  )
  const objects = [service('shop/web', { clusterIP: '10.96.4.4' }), endpointSlice('shop/web', addresses)]
  return buildNftTable(buildRuleset(snapshotOf(objects), options).ports, options)
}
const send = (table: NftTable, to: string) =>
  simulateNftPacket(
    table,
    {
      entry: 'arriving',
      protocol: 'tcp',
      source: parseIp('203.0.113.9')!,
      destination: parseIp(to)!,
      destinationPort: 80,
    },
    { localAddresses: [] },
  )

describe('the flat layout', () => {
  it.each([1, 2, 4, 5, 7, 16, 17, 32, 33, 65, 129, 257, 1000, 2049, 4097])(
    'gives each of %i endpoints an even share',
    (count) => {
      const outcomes = send(withEndpoints(count), '10.96.4.4')
      expect(new Set(outcomes.map(({ packet }) => packet.destination.text)).size).toBe(count)
      for (const { probability } of outcomes) expect(probability * count).toBeCloseTo(1, count <= 16 ? 12 : 3)
    },
  )

  it('sends fewer than 0.05% of packets to the non-uniform last draw, with up to 150,000 endpoints', () => {
    // The worst counts are just above a power of two.
    for (const count of Array.from({ length: 14 }, (_, i) => 2 ** (i + 4) + 1)) {
      const rungs = drawSizesForClass(sizeClassOf(count))
      expect(rungs.reduce((miss, slots) => (slots < count ? miss : miss * (1 - count / slots)), 1)).toBeLessThan(0.0005)
      expect(rungs.at(-1)).toBeLessThan(count)
    }
  })

  it.each([
    [3000, 0],
    [3000, 1500],
    [3000, 2999],
    [2049, 0],
  ])('moves fewer than 50 of %i endpoints when the one at index %i is removed', (count, missing) => {
    const moved = planNftLoad(withEndpoints(count), withEndpoints(count, missing)).match(/^delete element/gm)
    expect(moved.length).toBeLessThan(50)
  })

  it('changes only elements without a jump or goto when Services without affinity change', () => {
    const cluster = new ChangingCluster()
    const build = () => buildNftTable(buildRuleset(cluster.snapshot(), options).ports, options)
    let text = ''
    for (let i = 0, before = build(); i < 60; i++) {
      cluster.apply({ ...decodeMutation((i * 104_729) % mutationCount), hasSessionAffinity: false })
      const after = build()
      text += planNftLoad(before, after)
      before = after
    }
    expect(new Set(text.match(/^\w+ \w+/gm))).toEqual(new Set(['add element', 'delete element']))
    expect(text).not.toMatch(/goto|jump/)
  })

  it.each(['None', 'ClientIP'] as const)(
    'sends all traffic for a shared external IP to the last Service when the first has affinity %s',
    (sessionAffinity) => {
      const objects = [
        service('shop/a', { clusterIP: '10.96.4.4', externalIPs: ['192.0.2.200'], sessionAffinity }),
        endpointSlice('shop/a', ['10.244.1.1', '10.244.1.2']),
        service('shop/b', { clusterIP: '10.96.4.5', externalIPs: ['192.0.2.200'] }),
        endpointSlice('shop/b', ['10.244.2.1']),
      ]
      const table = buildNftTable(buildRuleset(snapshotOf(objects), options).ports, options)
      expect(send(table, '192.0.2.200').map(({ packet }) => packet.destination.text)).toEqual(['10.244.2.1'])
    },
  )

  it('loads many endpoints in batches, before any base chain exists', () => {
    const table = withEndpoints(10_001)
    const texts = planNft(diffFromNothing(table), { family: 4, takesRulesInChains: false }).map((step) => step.text())
    expect(texts.map((text) => text.includes(' hook '))).toEqual([false, false, true])
    const [batched, whole] = [emptyNftLoadModel(), emptyNftLoadModel()]
    for (const text of texts) applyNftLoad(batched, text)
    applyNftLoad(whole, planNftLoad(undefined, table))
    expect(printNftLoadModel(batched)).toBe(printNftLoadModel(whole))
  })
})
