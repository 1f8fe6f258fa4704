// Builds the nftables table `kube-proxy` from a list of Service ports with their endpoints. Both proxy modes use the
// same list, so it is taken from the result of the iptables builder (`BuiltRuleset`).
//
// A table has two kinds of content, which a `NftTableLayout` generates according to `--nftables-layout`:
//
// - The shared part: the static chains, and the sets and maps ("containers") to which all ports add elements, such as
//   `service-ips`. The elements for one destination, such as 10.96.0.1 TCP 80, form an `DestinationElementGroup`.
// - The "own parts" of each port: its chains, such as `service-…`, and its session affinity sets.
//
// `buildNftTable` builds one table, whose content is generated on first access. `createNftTableBuilder` builds a series
// of such tables, and derives the changes from each to the next in time proportional to the changed Services.

import { deepEqual } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { memoizeByIdentity } from '../once-per.ts'
import { type BuiltRuleset, findChangedPorts, type PortsChange } from '../proxy/build-ruleset.ts'
import type { ProxyOptions } from '../proxy/options.ts'
import type { PortView } from '../proxy/sections/section.ts'
import {
  type ElementChange,
  isEndpointMap,
  type NftChainsAndSets,
  type NftChanges,
  type NftSetOrMap,
  type NftSetOrMapElement,
} from './changes.ts'
import { diffElements } from './diff-tables.ts'
import { flatLayout } from './flat-layout.ts'
import { kubeProxyLayout } from './kube-proxy-layout.ts'
import type { DestinationElementGroup, NftTableLayout, SetOrMapEntry } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { printNftElement } from './print-rule.ts'
import { sharedSetMembers } from './service-chains.ts'
import { type SharedElementChange, SharedElementIndex } from './shared-content.ts'
import type { NftChain, NftSet, NftTable, NftVerdictMap } from './table.ts'

/** An nftables table that also exposes its shared and per-port parts, so that it can be loaded incrementally. */
export interface BuiltNftTable extends NftTable {
  /**
   * Returns the changes from `before` to this table, if `before` is the previous table of the same builder and was
   * built with the same options. Otherwise returns `undefined`.
   */
  changesSince(before: NftTable): NftChanges | undefined
  /** The part that all Service ports share: the static chains, and the shared sets and maps with their elements. */
  readonly frame: NftTable
  /**
   * One function for each Service port that has chains or sets of its own. Calling it generates those chains and sets.
   */
  readonly lots: readonly (() => NftChainsAndSets)[]
}

/** Builds successive nftables tables, in time proportional to what changed. */
export interface NftTableBuilder {
  /**
   * Builds the table for the current Service ports.
   *
   * @param built - must come from the same `RulesetBuilder` in every call
   */
  build(built: BuiltRuleset, options: NftOptions): BuiltNftTable
  /**
   * Indexes the last table's set and map elements, which the next `build` would otherwise do first. It is optional, and
   * best called while waiting for the kernel to load that table.
   */
  prepare(): void
}

/** The inputs and result of one build. */
interface CompletedBuild {
  readonly builtRuleset: BuiltRuleset
  readonly options: NftOptions
  readonly table: NftTable
}

/** The previous table of a builder, and the changes since then. */
interface Predecessor {
  readonly table: NftTable
  readonly changes: NftChanges
}

/** Creates an incremental table builder with empty caches. For a single table, use `buildNftTable`. */
export function createNftTableBuilder(): NftTableBuilder {
  let lastBuild: CompletedBuild | undefined
  // Records which ports need each element of the shared sets and maps. It is created when first needed, and then
  // updated by each build.
  let elementIndex: SharedElementIndex | undefined
  const elementIndexOf = ({ builtRuleset, options }: CompletedBuild): SharedElementIndex => {
    elementIndex ??= new SharedElementIndex(builtRuleset.ports, (port) =>
      layoutOf(options).elementGroups(port, options),
    )
    return elementIndex
  }
  return {
    prepare() {
      if (lastBuild !== undefined) elementIndexOf(lastBuild)
    },
    build(builtRuleset, options) {
      let predecessor: Predecessor | undefined
      if (lastBuild !== undefined && deepEqual(lastBuild.options, options)) {
        const changes = computeTableChanges(
          findChangedPorts(lastBuild.builtRuleset, builtRuleset),
          elementIndexOf(lastBuild),
          options,
        )
        predecessor = { table: lastBuild.table, changes }
      } else {
        // With different options nothing can be reused, so the table is built as if it were the first.
        elementIndex = undefined
      }
      const table = createLazyTable(() => builtRuleset.ports, options, predecessor)
      lastBuild = { builtRuleset, options, table }
      return table
    },
  }
}

/**
 * Builds the table that kube-proxy installs in nftables mode. Most programs should call `generateRules`, which returns
 * loadable text.
 *
 * @param ports - the `ports` from `buildRuleset`, which are the same in both modes
 * @see kube-proxy 1.37 pkg/proxy/nftables/proxier.go
 * @example
 * buildNftTable(buildRuleset(snapshot, options).ports, options)
 */
export function buildNftTable(ports: readonly PortView[], options: ProxyOptions & Partial<NftOptions>): BuiltNftTable {
  return createLazyTable(() => ports, { serviceCidrs: [], ...withoutUndefined(options) })
}

/**
 * Returns a function that generates a whole table at once, without tracking changes. It caches the chains and elements
 * of each port by object identity, so a caller that passes unchanged port objects again avoids regenerating them.
 */
export function createCachingTableBuilder(options: NftOptions): (ports: readonly PortView[]) => NftTable {
  const baseLayout = layoutOf(options)
  const layout: NftTableLayout = {
    ...baseLayout,
    perPortObjects: memoizeByIdentity((port: PortView) => baseLayout.perPortObjects(port, options)),
    elementGroups: memoizeByIdentity((port: PortView) => baseLayout.elementGroups(port, options)),
  }
  const setMembersOf = memoizeByIdentity(sharedSetMembers)
  return (ports) => withPerPortObjects(buildSharedPart(ports, options, layout, setMembersOf), ports, options, layout)
}

/** Creates a table whose contents are computed lazily. */
function createLazyTable(
  getPorts: () => readonly PortView[],
  options: NftOptions,
  predecessor?: Predecessor,
): BuiltNftTable {
  // These are computed on first access and held weakly, so they can be garbage-collected when no caller uses them.
  const sharedPart = weakMemo(() => buildSharedPart(getPorts(), options))
  const fullTable = weakMemo(() => withPerPortObjects(sharedPart(), getPorts(), options))
  // The previous table is referenced weakly, and the functions here must not mention `predecessor`. Otherwise each
  // table would keep all earlier tables in memory.
  const previousTable = predecessor && new WeakRef(predecessor.table)
  const changes = predecessor?.changes
  return {
    family: options.family,
    get chains() {
      return fullTable().chains
    },
    get sets() {
      return fullTable().sets
    },
    get maps() {
      return sharedPart().maps
    },
    get endpointMaps() {
      return sharedPart().endpointMaps
    },
    get frame() {
      return sharedPart()
    },
    get lots() {
      return getPorts()
        .filter(layoutOf(options).hasPerPortObjects)
        .map((port) => lazyPerPortObjects([port], options))
    },
    changesSince: (before) => (previousTable?.deref() === before ? changes : undefined),
  }
}

/** Memoizes `make` with a weak reference, and calls it again if the value has been garbage-collected. */
function weakMemo<T extends object>(make: () => T): () => T {
  let reference: WeakRef<T> | undefined
  return () => {
    const cached = reference?.deref()
    if (cached !== undefined) return cached
    const value = make()
    reference = new WeakRef(value)
    return value
  }
}

function layoutOf({ layout }: NftOptions): NftTableLayout {
  return layout === 'flat' ? flatLayout : kubeProxyLayout
}

/** Builds the shared part of the table: the static chains, and the sets and maps with the elements of all ports. */
function buildSharedPart(
  ports: readonly PortView[],
  options: NftOptions,
  layout = layoutOf(options),
  setMembersOf = sharedSetMembers,
): Required<NftTable> {
  const elementsByContainer = collectSharedElements(ports, options, layout, setMembersOf)
  const containers = layout.sharedSetsAndMaps(options).map((container) => {
    // A container to which no port adds anything keeps the elements that the layout gave it.
    const elements = elementsByContainer.get(container.name) ?? container.elements
    return {
      ...container,
      elements: container.kind === 'set' ? [...new Set(elements)].sort() : elements,
    } as NftSetOrMap
  })
  return {
    family: options.family,
    chains: byName(layout.staticChains(options)),
    sets: byName(containers.filter((container) => container.kind === 'set')),
    maps: byName(
      containers.filter(
        (container): container is NftVerdictMap => container.kind === 'map' && !isEndpointMap(container),
      ),
    ),
    endpointMaps: byName(containers.filter(isEndpointMap)),
  }
}

/** Returns the elements that the ports add to each shared set or map. A set's list may contain duplicates. */
function collectSharedElements(
  ports: readonly PortView[],
  options: NftOptions,
  layout: NftTableLayout,
  setMembersOf: typeof sharedSetMembers,
): ReadonlyMap<string, NftSetOrMapElement[]> {
  const groups = new Map<string, DestinationElementGroup>()
  // If several ports use the same address and port, their groups have the same ID, and the last one wins.
  for (const port of ports) for (const group of layout.elementGroups(port, options)) groups.set(group.id, group)
  const elementsByContainer = new Map<string, NftSetOrMapElement[]>()
  for (const group of groups.values()) appendByContainer(elementsByContainer, group.entries())
  // The members of the sets `cluster-ips` and `hairpin-connections` belong to no group, because several ports may add
  // the same one.
  for (const port of ports) appendByContainer(elementsByContainer, setMembersOf(port))
  return elementsByContainer
}

/** Appends each element to the list under the name of its set or map. */
function appendByContainer(
  elementsByContainer: Map<string, NftSetOrMapElement[]>,
  entries: readonly SetOrMapEntry[],
): void {
  for (const [name, element] of entries) {
    const elements = elementsByContainer.get(name)
    if (elements === undefined) elementsByContainer.set(name, [element])
    else elements.push(element)
  }
}

/** Adds each port's own chains and affinity sets to the shared part of the table. */
function withPerPortObjects(
  sharedPart: NftTable,
  ports: readonly PortView[],
  options: NftOptions,
  layout?: NftTableLayout,
): NftTable {
  const { chains, sets } = buildPerPortObjects(ports, options, layout)
  return {
    ...sharedPart,
    chains: byName([...sharedPart.chains.values(), ...chains]),
    sets: byName([...sharedPart.sets.values(), ...sets]),
  }
}

function byName<T extends { readonly name: string }>(list: readonly T[]): ReadonlyMap<string, T> {
  return new Map(list.map((item) => [item.name, item]))
}

/** Generates the chains and sets that belong to these ports alone. */
function buildPerPortObjects(
  ports: readonly PortView[],
  options: NftOptions,
  layout = layoutOf(options),
): NftChainsAndSets {
  const parts = ports.filter(layout.hasPerPortObjects).map((port) => layout.perPortObjects(port, options))
  return { chains: parts.flatMap((part) => part.chains), sets: parts.flatMap((part) => part.sets) }
}

function lazyPerPortObjects(ports: readonly PortView[], options: NftOptions): () => NftChainsAndSets {
  return () => buildPerPortObjects(ports, options)
}

// Computes the table changes for the changed Services, and updates `elementIndex`. Chains and affinity sets belong to a
// single port, so each Service is compared only with its own previous version.
function computeTableChanges(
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

/** Turns the old and new versions of the affected elements into deletions and additions for each shared container. */
function diffSharedElements(change: SharedElementChange, options: NftOptions): readonly ElementChange[] {
  const before = new Map<string, NftSetOrMapElement[]>()
  const after = new Map<string, NftSetOrMapElement[]>()
  appendByContainer(before, change.before)
  appendByContainer(after, change.after)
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
