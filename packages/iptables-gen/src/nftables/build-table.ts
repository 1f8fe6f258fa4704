// Builds the nftables table `kube-proxy` from a list of Service ports with their endpoints. Both proxy modes use the
// same list, so it is taken from the result of the iptables builder (`BuiltRuleset`).
//
// A table has a shared part (the static chains, and the sets and maps to which all ports add elements) and per-port
// objects (the chains and session affinity sets of one port). table-content.ts generates both.
//
// `buildNftTable` builds one table, whose content is generated on first access. `createNftTableBuilder` builds a series
// of such tables, and derives the changes from each to the next in time proportional to the changed Services.

import { deepEqual } from '@kubewire/kube-model'
import { memoizeByIdentity, withoutUndefined } from '@kubewire/kube-model/internal'
import { type BuiltRuleset, findChangedPorts } from '../proxy/build-ruleset.ts'
import type { ProxyOptions } from '../proxy/options.ts'
import type { PortView } from '../proxy/sections/section.ts'
import type { NftChainsAndSets, NftChanges } from './changes.ts'
import type { NftTableLayout } from './layout.ts'
import type { NftOptions } from './nft-options.ts'
import { sharedSetMembers } from './service-elements.ts'
import { SharedElementIndex } from './shared-content.ts'
import type { NftTable } from './table.ts'
import { computeTableChanges } from './table-changes.ts'
import { buildSharedPart, layoutOf, lazyPerPortObjects, withPerPortObjects } from './table-content.ts'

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
