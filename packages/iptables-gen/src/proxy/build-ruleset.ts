// Builds the desired iptables ruleset of one IP family from Services and EndpointSlices. The daemon and `generateRules`
// use the incremental builder, which recomputes only the Services that changed since its last build. A property test
// checks that it gives the same result as a fresh build.
//
// To "resolve" a Service is to compute its ports and their endpoints. The result is a `ResolvedService`. Each table of the
// ruleset is a `PartTable`, which stores one such "part" for each Service and generates its rules on demand. The
// `ServiceTotals` holds totals over all Services, for metrics and health checks.

import {
  type ClusterSnapshot,
  compareText,
  deepEqual,
  type EndpointSlice,
  keyOf,
  type Problem,
  type Service,
} from '@kubewire/kube-model'
import { type PartChange, PartTable } from '../ruleset/part-table.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { sliceServiceKey } from './merge-slices.ts'
import type { ProxyOptions } from './options.ts'
import type { PortView } from './sections/section.ts'
import { isProxiedService } from './service-port.ts'
import {
  haveSameSlices,
  type ResolvedService,
  type ResolvedServiceDraft,
  resolveService,
  serviceRuleGenerators,
} from './service-rules.ts'
import { buildStaticTables, type StaticTables } from './static-chains.ts'
import { emptyServiceTotals, type ServiceTotals, totalsAfterChanges } from './tally.ts'

/** The cluster objects from which rules are generated. */
export type ProxySnapshot = Pick<ClusterSnapshot, 'services' | 'endpointSlices'>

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

/** Tells a builder which Services changed since its last build, so that it need not scan all of them. */
export interface ServicesChanged {
  /** The `namespace/name` of every Service that changed, or whose EndpointSlices changed. */
  readonly services: Iterable<string>
  /** Returns the current EndpointSlices of one of those Services, in the builder's IP family. */
  slicesOf(service: string): readonly EndpointSlice[]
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
          ? findChangedInputs(snapshot, options, reusableState)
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

/** The current objects of a Service to resolve again. `service` is absent if it was deleted or is not proxied. */
interface ServiceInput {
  readonly key: string
  readonly service?: Service
  readonly slices: readonly EndpointSlice[]
}

const noSlices: readonly EndpointSlice[] = []

/** Looks up the current objects of the Services that the caller reported as changed. */
function lookUpReportedInputs(changed: ServicesChanged, { services }: ProxySnapshot): readonly ServiceInput[] {
  return [...new Set(changed.services)].map((key) => {
    const slash = key.indexOf('/')
    const namespace = key.slice(0, slash)
    const name = key.slice(slash + 1)
    const service = services.get(name, namespace)
    if (service === undefined || !isProxiedService(service)) return { key, slices: noSlices }
    return { key, service, slices: changed.slicesOf(key) }
  })
}

// Finds the changed Services by comparing the identity of their objects with the previous build.
function findChangedInputs(
  snapshot: ProxySnapshot,
  options: ProxyOptions,
  previousState: BuilderState | undefined,
): readonly ServiceInput[] {
  const slicesByKey = new Map<string, EndpointSlice[]>()
  for (const slice of snapshot.endpointSlices) {
    const key = sliceServiceKey(slice, options.family)
    if (key !== undefined) addToGroup(slicesByKey, key, slice)
  }
  // The Services of the previous build. Those left after the loop were deleted or are no longer proxied.
  const unvisitedServices = new Map(previousState?.services.map((previous) => [previous.key, previous] as const))
  const inputs: ServiceInput[] = []
  for (const service of snapshot.services) {
    if (!isProxiedService(service)) continue
    const key = keyOf(service)
    const slices = slicesByKey.get(key) ?? noSlices
    const previous = unvisitedServices.get(key)
    unvisitedServices.delete(key)
    if (previous?.service !== service || !haveSameSlices(previous.slices, slices)) inputs.push({ key, service, slices })
  }
  for (const key of unvisitedServices.keys()) inputs.push({ key, slices: noSlices })
  return inputs
}

function addToGroup<T>(groups: Map<string, T[]>, key: string, item: T): void {
  const group = groups.get(key)
  if (group === undefined) groups.set(key, [item])
  else group.push(item)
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
    const after = resolved && withCommentSetting(previous, resolved, isLargeCluster)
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

// Sets `isLargeCluster` on `draft`, which decides whether its per-endpoint rules omit their comments. A Service whose
// ports and slices are unchanged keeps its previous setting, so that crossing the threshold does not rewrite its rules.
function withCommentSetting(
  before: ResolvedService | undefined,
  draft: ResolvedServiceDraft,
  isLargeCluster: boolean,
): ResolvedService {
  const isUnchanged =
    before !== undefined && haveSameSlices(before.slices, draft.slices) && deepEqual(before.ports, draft.ports)
  draft.isLargeCluster = isUnchanged ? before.isLargeCluster : isLargeCluster
  return draft
}

/** Returns a copy of the sorted list of Services with the changes applied, or the list itself if there are none. */
function mergeServices(
  before: readonly ResolvedService[],
  changes: readonly ServiceChange[],
): readonly ResolvedService[] {
  if (changes.length === 0) return before
  const [first] = changes
  // Fast path for one new Service. Inserting into a copy would copy the list a second time.
  if (changes.length === 1 && first?.after !== undefined && first.before === undefined)
    return before.toSpliced(sortedIndexOf(before, first.after.key), 0, first.after)
  const merged = [...before]
  const added: ResolvedService[] = []
  for (const { before: previous, after } of changes) {
    if (previous === undefined) {
      if (after !== undefined) added.push(after)
      continue
    }
    const index = sortedIndexOf(merged, previous.key)
    if (after === undefined) merged.splice(index, 1)
    else merged[index] = after
  }
  // Insert a few new Services one by one. For many, as at startup, sorting is faster.
  if (added.length > 32) return merged.concat(added).sort((a, b) => compareText(a.key, b.key))
  for (const service of added) merged.splice(sortedIndexOf(merged, service.key), 0, service)
  return merged
}

function findService(services: readonly ResolvedService[], key: string): ResolvedService | undefined {
  const found = services[sortedIndexOf(services, key)]
  return found?.key === key ? found : undefined
}

/** Returns the index at which a key is, or would be inserted, in the sorted list. */
function sortedIndexOf(services: readonly ResolvedService[], key: string): number {
  let low = 0
  let high = services.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareText(services[middle]?.key ?? '', key) < 0) low = middle + 1
    else high = middle
  }
  return low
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
