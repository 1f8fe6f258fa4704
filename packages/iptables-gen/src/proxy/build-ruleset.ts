// Builds the desired iptables ruleset of one IP family from Services and EndpointSlices. The daemon and `generateRules`
// use the incremental builder, which recomputes only the Services that changed since its last build. A property test
// checks that it gives the same result as a fresh build.
//
// A build finds the changed Services, resolves each into its ports and their endpoints (a `ResolvedService`), and
// updates the filter and nat tables. Each table is a `PartTable`, which stores the resolved Services as its `parts` and
// generates their rules on demand.

import { deepEqual, type Problem } from '@kubewire/kube-model'
import { type PartChange, PartTable } from '../ruleset/part-table.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import {
  findChangedInputs,
  lookUpReportedInputs,
  type ProxySnapshot,
  type ServiceInput,
  type ServicesChanged,
} from './changed-inputs.ts'
import type { ProxyOptions } from './options.ts'
import { haveSameSlices, type ResolvedService, type ResolvedServiceDraft, resolveService } from './resolve-service.ts'
import type { PortView } from './sections/section.ts'
import { serviceRuleGenerators } from './service-rules.ts'
import { findService, mergeServices } from './sorted-services.ts'
import { buildStaticTables, type StaticTables } from './static-chains.ts'
import { emptyServiceTotals, type ServiceTotals, totalsAfterChanges } from './tally.ts'

/** The result of a build: the ruleset, the resolved Service ports, and statistics about them. */
export interface BuiltRuleset extends ServiceTotals {
  /** All of kube-proxy's chains, and the built-in chains with its jumps. */
  readonly ruleset: Ruleset
  /** The invalid objects and values that were skipped, and why. */
  readonly problems: readonly Problem[]
  /** All Service ports, in the order of their rules. */
  readonly ports: readonly PortView[]
  /**
   * The total number of endpoints of all Service ports, including endpoints that get no traffic, such as unready ones.
   */
  readonly endpointCount: number
  /**
   * True if `endpointCount` exceeds `largeClusterEndpoints`. Per-endpoint rules are then generated without comments.
   */
  readonly isLargeCluster: boolean
}

/** The ports of one Service before and after a change. A list is empty if the Service did not exist on that side. */
export interface PortsChange {
  readonly before: readonly PortView[]
  readonly after: readonly PortView[]
}

/** Builds successive rulesets, reusing the work for Services that did not change. */
export interface RulesetBuilder {
  /**
   * Builds the ruleset for the current objects.
   *
   * @param how.rewritesAll - also recomputes unchanged Services, as in a full sync
   * @param how.changed - limits the work to these Services. It is ignored in the first build, with `rewritesAll`, and
   * after a change of an option that affects the Services' chains.
   */
  build(
    snapshot: ProxySnapshot,
    options: ProxyOptions,
    how?: { readonly rewritesAll?: boolean; readonly changed?: ServicesChanged },
  ): BuiltRuleset
}

/**
 * Builds kube-proxy's rules for these objects in one IP family, with a new builder. Invalid values do not throw. They
 * are skipped and reported as `IPT_SERVICE_*`, `IPT_SOURCE_RANGE` or `IPT_ENDPOINT_*` problems.
 *
 * @see kube-proxy 1.37 pkg/proxy/iptables/proxier.go
 * @example
 * buildRuleset(snapshotOf(objects), proxyOptions({ family: 4, nodeName: 'node-a' })).ruleset
 */
export function buildRuleset(snapshot: ProxySnapshot, options: ProxyOptions): BuiltRuleset {
  return createRulesetBuilder().build(snapshot, options)
}

/** Returns the old and new ports of each Service that changed between two results of one builder. */
export function findChangedPorts(before: BuiltRuleset, after: BuiltRuleset): readonly PortsChange[] {
  return findChangedServices(before, after).map((change) => ({
    before: change.before?.ports ?? [],
    after: change.after?.ports ?? [],
  }))
}

/** Returns the Services that were added, removed or recomputed between two results of one builder. */
export function findChangedServices(before: BuiltRuleset, after: BuiltRuleset): readonly PartChange<ResolvedService>[] {
  const natTableOf = ({ ruleset }: BuiltRuleset) => ruleset.tables.nat as PartTable<ResolvedService> | undefined
  const oldTable = natTableOf(before)
  const newTable = natTableOf(after)
  return oldTable === undefined || newTable === undefined ? [] : newTable.changesSince(oldTable)
}

/** Creates an incremental ruleset builder with empty caches. Most programs should call `generateRules`. */
export function createRulesetBuilder(): RulesetBuilder {
  let state: BuilderState | undefined
  return {
    build(snapshot, options, { rewritesAll = false, changed } = {}) {
      const hasSameOptions = state !== undefined && canReuseServiceChains(state.options, options)
      const reusableState = hasSameOptions && !rewritesAll ? state : undefined
      const inputs =
        changed === undefined || reusableState === undefined
          ? findChangedInputs(snapshot, options, reusableState?.services)
          : lookUpReportedInputs(changed, snapshot)
      state = buildNextState(reusableState, inputs, options)
      return toBuiltRuleset(state)
    },
  }
}

// The builder's state. Each build replaces it as a whole.
interface BuilderState {
  readonly options: ProxyOptions
  /** Sorted by `namespace/name`, which is the order of their rules. */
  readonly services: readonly ResolvedService[]
  readonly endpointCount: number
  readonly isLargeCluster: boolean
  /** The static chains of each table, which do not depend on any Service. */
  readonly staticTables: StaticTables
  readonly tables: { readonly filter: PartTable<ResolvedService>; readonly nat: PartTable<ResolvedService> }
  readonly totals: ServiceTotals
}

/** A resolved Service before and after a change. `before` is absent if it is new, and `after` if it was removed. */
type ServiceChange = PartChange<ResolvedService>

// Reports whether the resolved Services can be reused under the new options. A change of `nodePortAddresses` affects
// only shared chains, and a change of `largeClusterEndpoints` applies only to Services that change later.
function canReuseServiceChains(a: ProxyOptions, b: ProxyOptions): boolean {
  return deepEqual(
    { ...a, nodePortAddresses: undefined, largeClusterEndpoints: 0 },
    { ...b, nodePortAddresses: undefined, largeClusterEndpoints: 0 },
  )
}

/** Applies the changed Services to the previous state, and returns the new state. */
function buildNextState(
  previousState: BuilderState | undefined,
  inputs: readonly ServiceInput[],
  options: ProxyOptions,
): BuilderState {
  const previousServices = previousState?.services ?? []
  let endpointCount = previousState?.endpointCount ?? 0
  // Resolve all changed Services first, because the total number of endpoints decides whether their rules get comments.
  const resolvedServices = inputs.map(({ key, service, slices }) => {
    const previous = findService(previousServices, key)
    const resolved = service && resolveService(key, service, slices, options)
    endpointCount += (resolved?.endpointCount ?? 0) - (previous?.endpointCount ?? 0)
    return { previous, resolved }
  })
  const isLargeCluster = endpointCount > options.largeClusterEndpoints
  const changes: ServiceChange[] = []
  for (const { previous, resolved } of resolvedServices) {
    const after = resolved && finishDraft(previous, resolved, isLargeCluster)
    if (after !== undefined) changes.push(previous === undefined ? { after } : { before: previous, after })
    else if (previous !== undefined) changes.push({ before: previous })
  }
  const services = mergeServices(previousServices, changes)
  const staticTables = buildStaticTables(
    { options, masqueradeMark: 2 ** options.masqueradeBit, isLargeCluster },
    previousState?.staticTables,
  )
  // Reuses an unchanged table. A changed one is derived from its predecessor, which lets the two be compared cheaply.
  const buildOrReuseTable = (name: 'filter' | 'nat'): PartTable<ResolvedService> => {
    const table = previousState?.tables[name]
    if (table === undefined) return new PartTable(serviceRuleGenerators(name, options), staticTables[name], services)
    if (table.parts === services && table.staticChains === staticTables[name]) return table
    return table.withChanges(staticTables[name], services, changes)
  }
  const tables = { filter: buildOrReuseTable('filter'), nat: buildOrReuseTable('nat') }
  const totals = totalsAfterChanges(previousState?.totals ?? emptyServiceTotals, changes)
  return { options, services, endpointCount, isLargeCluster, staticTables, tables, totals }
}

// Sets `draft.isLargeCluster` in place, which decides whether its per-endpoint rules omit their comments. A Service
// whose ports and slices are unchanged keeps its previous setting, so that crossing the threshold does not rewrite its
// rules.
function finishDraft(
  before: ResolvedService | undefined,
  draft: ResolvedServiceDraft,
  isLargeCluster: boolean,
): ResolvedService {
  const isUnchanged =
    before !== undefined && haveSameSlices(before.slices, draft.slices) && deepEqual(before.ports, draft.ports)
  draft.isLargeCluster = isUnchanged ? before.isLargeCluster : isLargeCluster
  return draft
}

// `ports` and `problems` are computed on access. That takes milliseconds for ten thousand Services, and an incremental
// sync needs neither.
function toBuiltRuleset({
  options,
  services,
  tables,
  endpointCount,
  isLargeCluster,
  totals,
}: BuilderState): BuiltRuleset {
  const ruleset: Ruleset = { family: options.family, tables }
  let ports: readonly PortView[] | undefined
  return {
    ruleset,
    endpointCount,
    isLargeCluster,
    ...totals,
    get ports() {
      ports ??= services.flatMap((service) => service.ports)
      return ports
    },
    get problems() {
      return services.flatMap((service) => service.problems)
    },
  }
}
