// Computes the changes to the nftables table from the Services that changed, without generating the whole table.
//
// A Service port has chains and session affinity sets of its own (per-port objects), and elements in the sets and maps
// that all ports share. `SharedElementIndex` records which ports need each shared element. In the result, `containers`
// are the sets to declare, and `fresh` has a generator for the chains and sets of each new Service.

import { deepEqual } from '@kubewire/kube-model'
import type { PortsChange } from '../proxy/build-ruleset.ts'
import type { ElementChange, NftChainsAndSets, NftChanges, NftSetOrMapElement } from './changes.ts'
import { diffElements } from './diff-tables.ts'
import type { NftOptions } from './nft-options.ts'
import { printNftElement } from './print-rule.ts'
import type { SharedElementChange, SharedElementIndex } from './shared-content.ts'
import type { NftChain, NftSet } from './table.ts'
import { appendBySetOrMap, buildPerPortObjects, byName, layoutOf, lazyPerPortObjects } from './table-content.ts'

// Computes the table changes for the changed Services, and updates `elementIndex`. Chains and affinity sets belong to a
// single port, so each Service is compared only with its own previous version.
export function computeTableChanges(
  changedServices: readonly PortsChange[],
  elementIndex: SharedElementIndex,
  options: NftOptions,
): NftChanges {
  // A new Service has nothing to compare with, so its chains and sets are generated only when they are printed.
  const newServiceGenerators: (() => NftChainsAndSets)[] = []
  const draft: PerPortObjectChanges = { containers: new Map(), chains: [], removedChains: [], removedSets: [] }
  // `before` and `after` are the old and new ports of one Service.
  for (const { before, after } of changedServices) {
    if (before.length > 0)
      diffPerPortObjects(buildPerPortObjects(before, options), buildPerPortObjects(after, options), draft)
    else if (after.some(layoutOf(options).hasPerPortObjects))
      newServiceGenerators.push(lazyPerPortObjects(after, options))
  }
  // `replacePorts` returns the old and new versions of the affected elements.
  const changedElements = elementIndex.replacePorts(
    changedServices.flatMap((service) => service.before),
    changedServices.flatMap((service) => service.after),
  )
  return {
    isNewTable: false,
    ...draft,
    containers: [...draft.containers.values()],
    fresh: newServiceGenerators,
    elements: diffSharedElements(changedElements, options),
  }
}

/** The changes to per-port chains and sets that have been found so far. */
interface PerPortObjectChanges {
  /** The affinity sets to declare, by name. */
  readonly containers: Map<string, NftSet>
  readonly chains: { readonly chain: NftChain; readonly isNew: boolean }[]
  readonly removedChains: string[]
  readonly removedSets: string[]
}

/** Compares the old and new chains and sets of one Service, and adds the differences to `draft`. */
function diffPerPortObjects(before: NftChainsAndSets, after: NftChainsAndSets, draft: PerPortObjectChanges): void {
  const oldChains = new Map(byName(before.chains))
  const oldSets = new Map(byName(before.sets))
  let hasChangedChain = false
  for (const chain of after.chains) {
    const old = oldChains.get(chain.name)
    oldChains.delete(chain.name)
    if (old !== undefined && deepEqual(old, chain)) continue
    draft.chains.push({ chain, isNew: old === undefined })
    hasChangedChain = true
  }
  for (const set of after.sets) {
    // The nft transaction that writes a chain also declares the sets that its rules refer to. So if a chain has
    // changed, all the Service's sets are included, even unchanged ones.
    if (hasChangedChain || !deepEqual(oldSets.get(set.name), set)) draft.containers.set(set.name, set)
    oldSets.delete(set.name)
  }
  // What remains in these maps is no longer needed.
  draft.removedChains.push(...oldChains.keys())
  draft.removedSets.push(...oldSets.keys())
}

/** Turns the old and new versions of the affected elements into deletions and additions for each shared set or map. */
function diffSharedElements(change: SharedElementChange, options: NftOptions): readonly ElementChange[] {
  const before = new Map<string, NftSetOrMapElement[]>()
  const after = new Map<string, NftSetOrMapElement[]>()
  appendBySetOrMap(before, change.before)
  appendBySetOrMap(after, change.after)
  return layoutOf(options)
    .sharedSetsAndMaps(options)
    .filter(({ name }) => before.has(name) || after.has(name))
    .flatMap((container) =>
      diffElements(
        container,
        before.get(container.name)?.map(printNftElement),
        after.get(container.name)?.map(printNftElement),
      ),
    )
}
