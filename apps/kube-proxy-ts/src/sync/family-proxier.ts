// Performs the syncs of one IP family. It tracks which Services have changed, generates their rules, applies them
// through the backend, and then updates the metrics, the health check node ports and the conntrack cleanup.
// A dual-stack node has two independent proxiers.
//
// A partial sync regenerates only the rules of the changed Services. A full sync regenerates all rules, and compares
// them with the kernel's. A UDP flow is "stale" if its conntrack entry no longer matches the rules, such as when its
// endpoint was removed.

import type { Clock, Log, SyncLoop } from '@kubewire/daemon-kit'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import { type BuiltRuleset, createRulesetBuilder, type ProxyOptions, type ProxySnapshot } from '@kubewire/iptables-gen'
import {
  createServiceChanges,
  createSliceChanges,
  createUdpFlowTracker,
  findNewProblems,
  nodePortAddressPredicate,
  type UdpFlowTracker,
} from '@kubewire/iptables-gen/internal'
import { deepEqual, type EndpointSlice, type IpFamily, keyOf, type Service } from '@kubewire/kube-model'
import { type HealthPorts, localEndpointCountsOf } from '../health/health-ports.ts'
import type { Conntrack } from '../kernel/conntrack.ts'
import { createLocalAddressPredicate } from '../kernel/interface-addresses.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyMetrics } from '../metrics/metrics.ts'
import { createFlowCleaner } from './flow-cleaner.ts'
import { recordFailure, recordSuccess } from './sync-metrics.ts'
import { createTriggerTimes } from './trigger-times.ts'

/** The dependencies of a proxier. */
export interface FamilyProxierOptions {
  readonly family: IpFamily
  /** Installs the rules with iptables or nftables. */
  readonly backend: RuleBackend
  readonly isNftables?: boolean
  readonly conntrack: Conntrack
  /** Tracks which UDP flows are stale. The caller may pass one that knows the rules of a previous process. */
  readonly flowTracker?: UdpFlowTracker
  readonly healthPorts: Pick<HealthPorts, 'setServices' | 'setLocalEndpointCounts'>
  readonly metrics: ProxyMetrics
  readonly clock: Clock
  readonly log: Log
  /** Returns the current Services and EndpointSlices. */
  readonly snapshot: () => ProxySnapshot
  /** Returns the rule generator's options for the node's current state. */
  readonly getGeneratorOptions: () => ProxyOptions
  readonly onSyncSuccess: () => void
}

/** The proxier of one IP family. Calls to `sync` must not overlap. */
export interface FamilyProxier {
  /** Records a Service event, and returns whether a sync is needed. */
  recordServiceChange(service: Service, isDeleted: boolean): boolean
  /** Records an EndpointSlice event, and returns whether a sync is needed. */
  recordSliceChange(slice: EndpointSlice, isDeleted: boolean): boolean
  /** Reports whether any Service has a cluster IP of this family. */
  hasServices(): boolean
  /** Makes the next sync a full one, which reads the rules back from the kernel and regenerates every chain. */
  forceFullSync(): void
  /** Like `forceFullSync`, but for rules that are not known to be damaged. */
  scheduleFullSync(): void
  /** Updates the kernel's rules to match the cluster. Never rejects, and resolves to false on failure. */
  sync(): Promise<boolean>
  /** The background loop that deletes stale conntrack entries. A sync triggers it, but does not wait for it. */
  readonly flowCleaner: Pick<SyncLoop, 'markDirty' | 'idle' | 'close'>
}

const fullSyncPeriodMs = 3_600_000

/** Creates a proxier whose first sync is a full one. */
export function createFamilyProxier(options: FamilyProxierOptions): FamilyProxier {
  const { family, flowTracker = createUdpFlowTracker(), metrics, clock, log } = options
  const ip_family = family === 4 ? 'IPv4' : 'IPv6'
  const services = createServiceChanges(family)
  const slices = createSliceChanges(family)
  // The `last-change-trigger-time` annotations of changed EndpointSlices, for the network programming latency metric.
  // `clock` is monotonic, so its difference from `wallClockMs` is how far the system time has been adjusted.
  const triggerTimes = createTriggerTimes(clock.nowMs(), () => wallClockMs(clock) - clock.nowMs())
  // The keys of the Services that have a cluster IP of this family.
  const familyServiceKeys = new Set<string>()
  const builder = createRulesetBuilder()
  // False before the first sync, after a failed one and after `forceFullSync`.
  let allowsPartialSync = false
  let isFullSyncScheduled = false
  let lastFullSyncMs = 0
  // Resolves when the current or last `backend.apply` has ended. The conntrack cleanup waits for it, so that it judges
  // flows by the rules that are in the kernel.
  let applySettled: Promise<unknown> = Promise.resolve()
  // The ruleset of the last successful `backend.apply`, and the options that it was generated with.
  let installed: BuiltRuleset | undefined
  let installedOptions: ProxyOptions | undefined
  // Returns a function that identifies stale UDP flows. The tracker needs a predicate that says whether an address
  // serves NodePorts. Before any rules are installed, no address does.
  const createStaleFlowCheck = () =>
    flowTracker.createStaleFlowCheck(
      installedOptions ? nodePortAddressPredicate(installedOptions, createLocalAddressPredicate(family)) : () => false,
    )
  const flowCleaner = createFlowCleaner(
    options,
    { beginCleanUp: flowTracker.beginCleanUp, createStaleFlowCheck },
    () => applySettled,
  )
  // Records newly installed rules, and triggers the conntrack cleanup if they may have made UDP flows stale.
  const trackStaleFlows = (built: BuiltRuleset, generatorOptions: ProxyOptions, isFullSync: boolean): void => {
    const hasNewAddresses =
      installedOptions !== undefined &&
      !deepEqual(installedOptions.nodePortAddresses, generatorOptions.nodePortAddresses)
    installedOptions = generatorOptions
    const mayHaveStaleFlows = flowTracker.recordInstalledRules(built, isFullSync)
    if (mayHaveStaleFlows || hasNewAddresses) flowCleaner.markDirty()
  }
  // Returns the Services that changed or whose EndpointSlices changed, and clears the pending changes (`accept`). If
  // the sync fails, the next one is a full sync, so no change is lost.
  const takeChanges = () => {
    const changedServices = services.accept()
    const { services: withChangedSlices } = slices.accept()
    metrics.serviceChangesPending.set(0)
    metrics.endpointChangesPending.set(0)
    return { services: [...changedServices, ...withChangedSlices], slicesOf: slices.slicesOf }
  }
  return {
    flowCleaner,
    hasServices: () => familyServiceKeys.size > 0,
    recordServiceChange(service, isDeleted) {
      if (!isDeleted && hasClusterIp(service, family)) familyServiceKeys.add(keyOf(service))
      else familyServiceKeys.delete(keyOf(service))
      metrics.serviceChanges.inc()
      const isPending = services.update(service, isDeleted)
      metrics.serviceChangesPending.set(services.pending)
      return isPending
    },
    recordSliceChange(slice, isDeleted) {
      // Ignore EndpointSlices of the other IP family.
      if (!slices.concerns(slice)) return false
      metrics.endpointChanges.inc()
      const isChanged = slices.update(slice, isDeleted)
      if (!isChanged) return false
      triggerTimes.record(slice, isDeleted)
      metrics.endpointChangesPending.inc()
      return true
    },
    forceFullSync() {
      allowsPartialSync = false
    },
    scheduleFullSync() {
      isFullSyncScheduled = true
    },
    async sync() {
      const startMs = clock.nowMs()
      // Clusters with very many endpoints skip the periodic full sync.
      const isFullSyncDue = startMs - lastFullSyncMs >= fullSyncPeriodMs && !installed?.isLargeCluster
      const isRoutine = allowsPartialSync
      const isFullSync = !isRoutine || isFullSyncDue || isFullSyncScheduled
      isFullSyncScheduled = false
      const changed = takeChanges()
      try {
        const generatorOptions = options.getGeneratorOptions()
        // Lets the backend read the kernel's rules while the new ones are generated.
        options.backend.prefetchInstalledRules(isFullSync)
        const buildScope = isFullSync ? { rewritesAll: true } : { changed }
        const built = builder.build(options.snapshot(), generatorOptions, buildScope)
        // Set this before awaiting, so that a `forceFullSync` during the apply is not overwritten.
        allowsPartialSync = true
        const applying = options.backend.apply(built, generatorOptions, isFullSync, isRoutine)
        // A failure is ignored in this branch, because the `await` below handles it.
        applySettled = applying.then(
          () => trackStaleFlows(built, generatorOptions, isFullSync),
          () => {},
        )
        const writtenRuleCounts = await applying
        if (isFullSync) lastFullSyncMs = startMs
        // Log the problems in Services and EndpointSlices that the previous ruleset did not have.
        for (const { object, path, message, fallback } of findNewProblems(installed, built, isFullSync))
          log.warn(`${object.kind} ${object.namespace ?? ''}/${object.name} ${path}: ${message}; ${fallback}`)
        installed = built
        recordSuccess({ built, isFullSync, startMs, writtenRuleCounts, ip_family }, options)
        options.onSyncSuccess()
        for (const ms of triggerTimes.take())
          metrics.networkProgrammingSeconds.observe({ ip_family }, Math.max(0, wallClockMs(clock) - ms) / 1000)
        await updateHealthPorts(built, options)
        return true
      } catch (error) {
        recordFailure(error, isFullSync, ip_family, options)
        allowsPartialSync = false
        return false
      } finally {
        const seconds = (clock.nowMs() - startMs) / 1000
        metrics.syncSeconds.observe({ ip_family }, seconds)
        log.debug('sync ended', { family: ip_family, seconds })
      }
    },
  }
}

function hasClusterIp({ spec }: Service, family: IpFamily): boolean {
  const isOfFamily = (text = ''): boolean => text.includes(family === 4 ? '.' : ':')
  return isOfFamily(spec?.clusterIP) || (spec?.clusterIPs ?? []).some(isOfFamily)
}

async function updateHealthPorts(built: BuiltRuleset, { healthPorts }: FamilyProxierOptions): Promise<void> {
  await healthPorts.setServices(built.healthChecks)
  healthPorts.setLocalEndpointCounts(localEndpointCountsOf(built.healthChecks))
}
