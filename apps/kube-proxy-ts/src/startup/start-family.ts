// Creates and connects the components that proxy one IP family. In a sync, the proxier generates the rules from the
// Services and EndpointSlices, and the backend installs them in the kernel. The runner schedules the syncs. The health
// check node ports of the family are also served from here.

import { hash } from 'node:crypto'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import type { ProxyOptions } from '@kubewire/iptables-gen'
import { familyOptions } from '@kubewire/iptables-gen/config'
import { createUdpFlowTracker } from '@kubewire/iptables-gen/internal'
import { deepEqual, type IpFamily, objectKey } from '@kubewire/kube-model'
import type { WatchedObjects } from '../cluster/watch-objects.ts'
import { withSyncQueued, withSyncSucceeded } from '../health/proxy-health.ts'
import { chooseConntrack } from '../kernel/choose-conntrack.ts'
import { createCommandQueue } from '../kernel/command-queue.ts'
import { readInterfaceAddresses } from '../kernel/interface-addresses.ts'
import { lacksNfacctMatch } from '../kernel/nfacct.ts'
import { familyName, type UsableFamily } from '../kernel/platform.ts'
import type { RuleBackend } from '../kernel/rule-backend.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { createFamilyProxier, type FamilyProxier } from '../sync/family-proxier.ts'
import { createSyncRunner, type SyncRunner } from '../sync/runner.ts'
import { createBackend } from './create-backend.ts'
import { startHealthPorts } from './start-health-ports.ts'

/** The longest time between two syncs, even if nothing changes. */
const maxSyncIntervalMs = 3_600_000
/** The hash from which chain names are derived. Node.js's native SHA-256 is faster than the rule generator's own. */
const chainNameDigest = (text: string): string => hash('sha256', text, 'binary')

/** The informers, plus the kernel features that affect the rules. */
export interface FamilyInputs extends WatchedObjects {
  /** Whether the sysctl `nf_conntrack_tcp_be_liberal` is set. */
  readonly isTcpLiberal: boolean
  /** Whether the kernel's nfacct packet counters are available. */
  readonly hasNfacct: boolean
}

/** A handle on the running components of one IP family. */
export interface RunningFamily {
  readonly family: IpFamily
  readonly proxier: FamilyProxier
  readonly runner: SyncRunner
  /** Syncs as soon as no other sync is running, without the rate limit. If the sync fails, the runner retries it. */
  readonly syncNow: () => Promise<void>
  /** Delays the syncs that have not begun until `promise` has resolved. */
  readonly holdSyncsUntil: (promise: Promise<unknown>) => void
  /**
   * Resolves after the first successful sync and the first attempt to remove leftovers, or after a failed sync if the
   * family has no Services.
   */
  readonly ready: Promise<void>
  /**
   * Resolves when the rules of other proxy modes and iptables variants are inactive, or after a failed sync if the
   * family has no Services.
   */
  readonly oldRulesInactive: Promise<void>
  /** Requests a sync, subject to the runner's rate limit. */
  readonly requestSync: () => void
  /** Reports whether the NodePort addresses have changed since the last sync. */
  readonly haveAddressesChanged: () => boolean
  /** Checks that the kernel still has the rules that the backend installed. Absent if the backend cannot check that. */
  readonly audit: RuleBackend['audit']
}

/** Creates the components of one IP family. The caller starts the first sync with `syncNow` or `requestSync`. */
export function startFamily(context: ProxyContext, usableFamily: UsableFamily, inputs: FamilyInputs): RunningFamily {
  const { options, clock, metrics, healthState } = context
  const { configuration, log, shutdown } = options
  const { family } = usableFamily
  const familyLabel = familyName(family)
  // `syncRules` turns this off if the kernel has the counters but not the iptables match for them.
  let { hasNfacct } = inputs
  const generatorOptions = (): ProxyOptions =>
    readGeneratorOptions(context, family, { isTcpLiberal: inputs.isTcpLiberal, hasNfacct })
  // The addresses that serve NodePorts, as of the latest sync.
  let nodePortAddresses = generatorOptions().nodePortAddresses
  const healthPorts = startHealthPorts(context, family, () => nodePortAddresses)
  // Tracks which UDP conntrack entries the rule changes make stale. `proxier.flowCleaner` deletes those entries.
  const flowTracker = createUdpFlowTracker()
  // `leftoverRemoval` removes the rules that other proxy modes and iptables variants left behind. The backend calls
  // the two callbacks only during a sync or an audit, when `proxier` and `runner` below exist.
  const { backend, leftoverRemoval } = createBackend(context, usableFamily, {
    serviceCidrInformer: inputs.serviceCidrs,
    flowTracker,
    onStaleFlows: () => proxier.flowCleaner.markDirty(),
    // While iptables-save cannot print the nat table, stale chains stay in it. Once it can, run a full sync, which
    // reads the table back from the kernel and deletes them.
    onNatReadable: () => {
      proxier.scheduleFullSync()
      runner.request()
    },
  })
  const firstSuccess = createLatch()
  // Readiness does not wait for a family that fails to sync but has no Services.
  const failureWithoutServices = createLatch()
  const proxier: FamilyProxier = createFamilyProxier({
    family,
    backend,
    isNftables: usableFamily.kind === 'nftables',
    conntrack: chooseConntrack(),
    flowTracker,
    healthPorts,
    metrics,
    clock,
    log,
    snapshot: () => ({ services: inputs.services.store, endpointSlices: inputs.slices.store }),
    getGeneratorOptions: () => {
      const current = generatorOptions()
      nodePortAddresses = current.nodePortAddresses
      return current
    },
    onSyncSuccess: () => {
      firstSuccess.open()
      healthState.health = withSyncSucceeded(healthState.health, familyLabel, clock.nowMs())
    },
  })
  shutdown.defer(`conntrack clean-up ${familyLabel}`, () => proxier.flowCleaner.close())
  // Resolves to whether the rules were installed. If the kernel lacks the nfacct match, retries once without counters.
  const syncRules = async (): Promise<boolean> => {
    if (await proxier.sync()) return true
    // Probe for the nfacct match only after a failure, so that nodes that have it do not pay for the probe.
    if (!hasNfacct || usableFamily.kind !== 'iptables') return false
    if (!(await lacksNfacctMatch(usableFamily.iptables))) return false
    log.warn('The kernel lacks the nfacct match (xt_nfacct); installing the rules without counters', {
      family: familyLabel,
    })
    hasNfacct = false
    return proxier.sync()
  }
  // `/healthz` fails once a sync has been pending for too long, unless the family has no Services.
  const markSyncPending = (): void => {
    const isUnused = !proxier.hasServices()
    healthState.health = withSyncQueued(healthState.health, familyLabel, clock.nowMs(), isUnused)
  }
  // Resolves to false if the sync must be retried.
  const syncOnce = async (): Promise<boolean> => {
    // A health check node port that could not be opened counts as a failure, so that the runner retries.
    if (await syncRules()) return healthPorts.areAllPortsOpen
    // Count the failed sync as pending. A periodic sync or `syncNow` did not go through `requestSync`, which does that.
    markSyncPending()
    if (!proxier.hasServices()) failureWithoutServices.open()
    return false
  }
  const syncQueue = createCommandQueue()
  const sync = (): Promise<boolean> => syncQueue.enqueue(syncOnce)
  const { minSyncPeriodMs: minIntervalMs, syncPeriodMs: retryMs } = configuration
  const runner = createSyncRunner(sync, { minIntervalMs, retryMs, maxIntervalMs: maxSyncIntervalMs }, clock)
  shutdown.defer(`sync loop ${familyLabel}`, () => runner.close())
  // The family counts as healthy when it starts, before its first sync.
  healthState.health = withSyncSucceeded(healthState.health, familyLabel, clock.nowMs())
  // Initialize the metric for the time of the last sync request, because the first sync does not use `requestSync`.
  metrics.lastQueuedTimestamp.set({ ip_family: familyLabel }, wallClockMs(clock) / 1000)
  const requestSync = (): void => {
    markSyncPending()
    metrics.lastQueuedTimestamp.set({ ip_family: familyLabel }, wallClockMs(clock) / 1000)
    runner.request()
  }
  return {
    family,
    proxier,
    runner,
    ready: Promise.race([firstSuccess.opened.then(leftoverRemoval.start), failureWithoutServices.opened]),
    requestSync,
    audit: backend.audit,
    holdSyncsUntil: (promise) => void syncQueue.enqueue(() => promise),
    async syncNow() {
      if (!(await sync())) runner.request()
    },
    haveAddressesChanged: () => !deepEqual(generatorOptions().nodePortAddresses, nodePortAddresses),
    oldRulesInactive: Promise.race([leftoverRemoval.oldRulesInactive, failureWithoutServices.opened]),
  }
}

/** Returns the rule generator's options for the current Node object and the node's current addresses. */
function readGeneratorOptions(
  { options: { configuration }, nodeInformer, nodeIps, nodeName }: ProxyContext,
  family: IpFamily,
  { isTcpLiberal, hasNfacct }: Pick<FamilyInputs, 'isTcpLiberal' | 'hasNfacct'>,
): ProxyOptions {
  const node = nodeInformer.store.getByKey(objectKey(undefined, nodeName))
  const nodeIp = family === 4 ? nodeIps.v4 : nodeIps.v6
  const interfaceAddresses = readInterfaceAddresses(configuration.nodePortAddresses, nodeIp)
  return familyOptions(
    configuration,
    { nodeName, node, nodeIps, interfaceAddresses, isTcpLiberal, hasNfacct, digest: chainNameDigest },
    family,
  )
}

/** Creates a promise that resolves at the first call of `open`. */
function createLatch(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => {
    open = resolve
  })
  return { opened, open }
}
