// Checks the incremental builder against a fresh build. After any sequence of changes, the planned transactions must
// give the same table, and a model of the kernel must accept each of them.
// Files covered here: 'build-table', 'shared-content', 'changes', 'diff-tables', 'nft-load-model', 'changing-cluster'.

import { parseCidr } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ChangingCluster, decodeMutation, mutationCount } from '../fixtures/changing-cluster.ts'
import { applyNftLoad, emptyNftLoadModel, type NftLoadModel, printNftLoadModel } from '../fixtures/nft-load-model.ts'
import { buildRuleset, createRulesetBuilder } from '../proxy/build-ruleset.ts'
import { proxyOptions } from '../proxy/options.ts'
import { buildNftTable, createNftTableBuilder } from './build-table.ts'
import { auditNftListing, diffFromNothing } from './diff-listing.ts'
import { listNftTable } from './list-table.ts'
import { planNft, planNftLoad } from './plan-load.ts'

const detector = { kind: 'cidr', cidr: parseCidr('10.244.0.0/16') as never } as const
const defaults = { ...proxyOptions({ family: 4, nodeName: 'edge-1', detector }), serviceCidrs: [] }

const change = fc.nat(mutationCount - 1).map(decodeMutation)
const rounds = fc.array(fc.array(change, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 6 })

function loaded(model: NftLoadModel, ...texts: readonly string[]): string {
  for (const text of texts) applyNftLoad(model, text)
  return printNftLoadModel(model)
}

describe('the incremental nftables table builder', () => {
  it.each([
    ['kube-proxy', true],
    ['kube-proxy', false],
    ['flat', true],
    ['flat', false],
  ] as const)(
    'gives the same table as a fresh build after random changes (layout %s, rules in chains: %s)',
    async (layout, takesRulesInChains) => {
      const options = { ...defaults, layout }
      const plan = { family: 4, takesRulesInChains, batchPorts: 1 } as const
      await fc.assert(
        fc.property(rounds, (sequence) => {
          const cluster = new ChangingCluster()
          const [rulesets, tables] = [createRulesetBuilder(), createNftTableBuilder()]
          let table = tables.build(rulesets.build(cluster.snapshot(), options), options)
          const model = emptyNftLoadModel()
          loaded(model, ...planNft(diffFromNothing(table), plan).map((step) => step.text()))
          for (const changes of sequence) {
            const services = changes.map((one) => cluster.apply(one))
            const changed = { services, slicesOf: (key: string) => cluster.slicesOf(key) }
            const next = tables.build(rulesets.build(cluster.snapshot(), options, { changed }), options)
            const wanted = buildNftTable(buildRuleset(cluster.snapshot(), options).ports, options)
            const difference = next.changesSince(table)
            expect(difference).toBeDefined()
            if (difference === undefined) return
            const state = loaded(model, ...planNft(difference, plan).map((step) => step.text()))
            expect(state).toBe(loaded(emptyNftLoadModel(), planNftLoad(undefined, wanted)))
            expect(auditNftListing(listNftTable(next), wanted)).toEqual([])
            table = next
          }
        }),
        { numRuns: (layout === 'flat' ? 15 : 40) / (process.env.KUBEWIRE_THOROUGH ? 1 : 5) },
      )
    },
  )

  it('returns changes only since its previous table, and none after the options change', () => {
    const options = defaults
    const cluster = new ChangingCluster()
    const [rulesets, tables] = [createRulesetBuilder(), createNftTableBuilder()]
    const shape = {
      type: 'NodePort',
      hasLocalPolicy: false,
      hasSessionAffinity: false,
      hasTwoPorts: false,
      endpointOctets: [1],
    } as const
    const build = (more = {}) => tables.build(rulesets.build(cluster.snapshot(), options), { ...options, ...more })
    const first = build()
    cluster.apply({ ...shape, serviceIndex: 1, kind: 'service' })
    const second = build()
    expect(second.changesSince(first)?.fresh).toHaveLength(1)
    expect(second.changesSince(second)).toBeUndefined()
    expect(build({ masqueradeBit: 3 }).changesSince(second)).toBeUndefined()
  })
})
