// Builds the table of nftables mode from the Service ports that the iptables ruleset builder has resolved. Called by
// the daemon and by `generateRules`.
//
// A built table stores only the ports, and creates its chains and elements on first access. The builder also derives
// the changes since its previous table, in time proportional to the changed Services.
//
// A "container" is a set or a map. A table has a shared part (the static chains, and the containers to which all ports
// add elements), and the "own parts" of each port: its chains and affinity sets. A `TableLayout` generates both.

import { deepEqual } from '@kubewire/kube-model'
import { definedOptions } from '@kubewire/kube-model/internal'
import { oncePer } from '../once-per.ts'
import { type BuiltRuleset, changedPorts, type PortsChange } from '../proxy/build-ruleset.ts'
import type { ProxyOptions } from '../proxy/options.ts'
import type { PortView } from '../proxy/sections/section.ts'
import {
  type AnyElement,
  type ElementChange,
  isEndpointMap,
  type NewParts,
  type NftChanges,
  type NftContainer,
} from './changes.ts'
import { diffElements } from './diff-tables.ts'
import { flatLayout } from './flat-layout.ts'
import { kubeProxyLayout } from './kube-proxy-layout.ts'
import type { ContainerEntry, ElementGroup, TableLayout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { printNftElement } from './print-rule.ts'
import { sharedMembers } from './service-chains.ts'
import { type ContentChange, SharedContent } from './shared-content.ts'
import type { NftChain, NftMap, NftSet, NftTable } from './table.ts'

/** An nftables table that also exposes its shared and per-port parts, so that it can be loaded incrementally. */
export interface BuiltNftTable extends NftTable {
  /**
   * Returns the changes from `before` to this table, if `before` is the previous table of the same builder. Otherwise
   * returns `undefined`.
   */
  changesSince(before: NftTable): NftChanges | undefined
  /** The part that all Service ports share: the static chains, and the shared sets and maps with their elements. */
  readonly frame: NftTable
  /**
   * One function for each Service port that has chains or sets of its own. Calling it generates those chains and sets.
   */
  readonly lots: readonly (() => NewParts)[]
}

/** Builds successive nftables tables, in time proportional to what changed. */
export interface NftTableBuilder {
  /**
   * Builds the table for the current Service ports.
   *
   * @param built - must come from the same `RulesetBuilder` in every call
   */
  build(built: BuiltRuleset, options: NftOptions): BuiltNftTable
  /** Builds the index that the next `build` needs, ahead of time. Call it while waiting for the kernel. */
  prepare(): void
}

/** The inputs and result of one build. */
interface Build {
  readonly built: BuiltRuleset
  readonly options: NftOptions
  readonly table: NftTable
}

/** The previous table of a builder, and the changes since then. */
interface TableLink {
  readonly from: NftTable
  readonly changes: NftChanges
}

/** Creates an incremental table builder with empty caches. For a single table, use `buildNftTable`. */
export function createNftTableBuilder(): NftTableBuilder {
  let lastBuild: Build | undefined
  // Records which ports need each element of the shared sets and maps. It is created when first needed, and then
  // updated by each build.
  let content: SharedContent | undefined
  const sharedContentOf = ({ built, options }: Build): SharedContent => {
    content ??= new SharedContent(built.ports, (port) => layoutOf(options).elementGroups(port, options))
    return content
  }
  return {
    prepare() {
      if (lastBuild !== undefined) sharedContentOf(lastBuild)
    },
    build(built, options) {
      let link: TableLink | undefined
      if (lastBuild !== undefined && deepEqual(lastBuild.options, options)) {
        const changes = computeTableChanges(changedPorts(lastBuild.built, built), sharedContentOf(lastBuild), options)
        link = { from: lastBuild.table, changes }
      } else {
        // With different options nothing can be reused, so the table is built as if it were the first.
        content = undefined
      }
      const table = tableOf(() => built.ports, options, link)
      lastBuild = { built, options, table }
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
  return tableOf(() => ports, { serviceCidrs: [], ...definedOptions(options) })
}

/**
 * Returns a function that builds complete tables, and caches the chains and elements of each port object between calls.
 */
export function createCachingTableBuilder(options: NftOptions): (ports: readonly PortView[]) => NftTable {
  const baseLayout = layoutOf(options)
  const layout: TableLayout = {
    ...baseLayout,
    ownParts: oncePer((port: PortView) => baseLayout.ownParts(port, options)),
    elementGroups: oncePer((port: PortView) => baseLayout.elementGroups(port, options)),
  }
  const membersOf = oncePer(sharedMembers)
  return (ports) => withOwnParts(buildSharedPart(ports, options, layout, membersOf), ports, options, layout)
}

/** Creates a table whose contents are computed lazily. */
function tableOf(portsOf: () => readonly PortView[], options: NftOptions, link?: TableLink): BuiltNftTable {
  // These are computed on first access and held weakly, so they can be garbage-collected when no caller uses them.
  const sharedPart = weakMemo(() => buildSharedPart(portsOf(), options))
  const fullTable = weakMemo(() => withOwnParts(sharedPart(), portsOf(), options))
  // No closure may capture `link`, or each table would keep all earlier tables alive.
  const from = link && new WeakRef(link.from)
  const changes = link?.changes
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
      return portsOf()
        .filter(layoutOf(options).hasOwnParts)
        .map((port) => lazyOwnParts([port], options))
    },
    changesSince: (before) => (from?.deref() === before ? changes : undefined),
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

function layoutOf({ layout }: NftOptions): TableLayout {
  return layout === 'flat' ? flatLayout : kubeProxyLayout
}

/** Builds the shared part of the table: the static chains, and the sets and maps with the elements of all ports. */
function buildSharedPart(
  ports: readonly PortView[],
  options: NftOptions,
  layout = layoutOf(options),
  membersOf = sharedMembers,
): Required<NftTable> {
  const groups = new Map<string, ElementGroup>()
  // If several ports use the same address and port, their groups have the same ID, and the last one wins.
  for (const port of ports) for (const group of layout.elementGroups(port, options)) groups.set(group.id, group)
  const elementsByContainer = new Map<string, AnyElement[]>()
  for (const group of groups.values()) groupByContainer(group.entries(), elementsByContainer)
  for (const port of ports) groupByContainer(membersOf(port), elementsByContainer)
  const containers = layout.containers(options).map((container) => {
    const elements = elementsByContainer.get(container.name) ?? container.elements
    return {
      ...container,
      elements: container.kind === 'set' ? [...new Set(elements)].sort() : elements,
    } as NftContainer
  })
  return {
    family: options.family,
    chains: byName(layout.chains(options)),
    sets: byName(containers.filter((container) => container.kind === 'set')),
    maps: byName(
      containers.filter((container): container is NftMap => container.kind === 'map' && !isEndpointMap(container)),
    ),
    endpointMaps: byName(containers.filter(isEndpointMap)),
  }
}

/** Groups elements by the name of their set or map, appending to `content`. */
function groupByContainer(
  entries: readonly ContainerEntry[],
  content = new Map<string, AnyElement[]>(),
): Map<string, AnyElement[]> {
  for (const [name, element] of entries) {
    const elements = content.get(name)
    if (elements === undefined) content.set(name, [element])
    else elements.push(element)
  }
  return content
}

/** Adds each port's own chains and affinity sets to the shared part of the table. */
function withOwnParts(
  sharedPart: NftTable,
  ports: readonly PortView[],
  options: NftOptions,
  layout?: TableLayout,
): NftTable {
  const { chains, sets } = buildOwnParts(ports, options, layout)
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
function buildOwnParts(ports: readonly PortView[], options: NftOptions, layout = layoutOf(options)): NewParts {
  const parts = ports.filter(layout.hasOwnParts).map((port) => layout.ownParts(port, options))
  return { chains: parts.flatMap((part) => part.chains), sets: parts.flatMap((part) => part.sets) }
}

function lazyOwnParts(ports: readonly PortView[], options: NftOptions): () => NewParts {
  return () => buildOwnParts(ports, options)
}

// Computes the table changes for the changed Services. Chains and affinity sets belong to a single port, so each
// Service is compared only with its own previous version.
function computeTableChanges(
  services: readonly PortsChange[],
  content: SharedContent,
  options: NftOptions,
): NftChanges {
  // One function for each new Service, which generates its chains and sets.
  const newServiceParts: (() => NewParts)[] = []
  const draft = {
    containers: new Map<string, NftSet>(),
    chains: [] as { readonly chain: NftChain; readonly isNew: boolean }[],
    removedChains: [] as string[],
    removedSets: [] as string[],
  }
  for (const { before, after } of services) {
    // A new Service has nothing to compare with, so its chains are generated only when they are printed.
    if (before.length === 0) {
      if (after.some(layoutOf(options).hasOwnParts)) newServiceParts.push(lazyOwnParts(after, options))
      continue
    }
    const oldParts = buildOwnParts(before, options)
    const newParts = buildOwnParts(after, options)
    const oldChains = new Map(byName(oldParts.chains))
    const oldSets = new Map(byName(oldParts.sets))
    let hasChangedChain = false
    for (const chain of newParts.chains) {
      const old = oldChains.get(chain.name)
      oldChains.delete(chain.name)
      if (old !== undefined && deepEqual(old, chain)) continue
      draft.chains.push({ chain, isNew: old === undefined })
      hasChangedChain = true
    }
    for (const set of newParts.sets) {
      // A transaction also declares the sets that its rules refer to. So if a chain has changed, all the Service's sets
      // are included, even unchanged ones.
      if (hasChangedChain || !deepEqual(oldSets.get(set.name), set)) draft.containers.set(set.name, set)
      oldSets.delete(set.name)
    }
    // What remains in these maps is no longer needed.
    draft.removedChains.push(...oldChains.keys())
    draft.removedSets.push(...oldSets.keys())
  }
  // Update the index of shared elements. It returns the old and new versions of the affected ones.
  const changed = content.replace(
    services.flatMap((service) => service.before),
    services.flatMap((service) => service.after),
  )
  return {
    isNewTable: false,
    ...draft,
    containers: [...draft.containers.values()],
    fresh: newServiceParts,
    elements: elementChanges(changed, options),
  }
}

function elementChanges(change: ContentChange, options: NftOptions): readonly ElementChange[] {
  const [before, after] = [groupByContainer(change.before), groupByContainer(change.after)]
  return layoutOf(options)
    .containers(options)
    .filter(({ name }) => before.has(name) || after.has(name))
    .flatMap((container) =>
      diffElements(
        container,
        before.get(container.name)?.map(printNftElement),
        after.get(container.name)?.map(printNftElement),
      ),
    )
}
