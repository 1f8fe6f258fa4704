// The last step of the proxy's startup. It waits for the initial lists of Services and EndpointSlices, runs the first
// sync of each IP family, and subscribes to the events that trigger later syncs. A sync writes the rules to the kernel.

import { zoneOf } from '../cluster/node.ts'
import type { WatchedObjects } from '../cluster/watch-objects.ts'
import { cleanUpNftables, type NftablesAccess } from '../kernel/cleanup.ts'
import { noCommitMonitor } from '../kernel/commit-monitor.ts'
import { createIpvsCleanup } from '../kernel/ipvs-cleanup.ts'
import { createNfacct } from '../kernel/nfacct.ts'
import type { UsableFamily } from '../kernel/platform.ts'
import { registerPacketCounters } from '../metrics/metrics.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { recordEvent } from '../report/events.ts'
import { createLeftoverRemoval } from '../sync/leftover-removal.ts'
import { type RunningFamily, startFamily } from './start-family.ts'
import { watchKernel } from './watch-kernel.ts'

/**
 * Starts syncing. No rule is written until both Services and EndpointSlices are fully listed. Resolves after the first
 * sync attempt.
 *
 * @param isTcpLiberal - whether the sysctl `nf_conntrack_tcp_be_liberal` is set
 */
export async function startProxying(
  context: ProxyContext,
  families: readonly UsableFamily[],
  { services, slices, serviceCidrs }: WatchedObjects,
  isTcpLiberal: boolean,
): Promise<void> {
  const { options, cluster } = context
  const { configuration, shutdown } = options
  // nfacct provides the kernel's named packet counters, which back two metrics in iptables mode.
  // `ensureCounters` reports whether they are available.
  const nfacct = createNfacct()
  const hasNfacct = configuration.mode === 'iptables' && (await nfacct.ensureCounters())
  if (hasNfacct) registerPacketCounters(context.metrics, nfacct)
  const runningFamilies = families.map((family) =>
    startFamily(context, family, { services, slices, serviceCidrs, isTcpLiberal, hasNfacct }),
  )
  let hasInitialLists = false
  // `events$` also replays the objects that were listed before this subscription.
  services.events$.subscribe((event) => {
    for (const { proxier, requestSync } of runningFamilies) {
      const needsSync = proxier.recordServiceChange(event.object, event.type === 'deleted')
      if (needsSync && hasInitialLists) requestSync()
    }
  })
  slices.events$.subscribe((event) => {
    for (const { proxier, requestSync } of runningFamilies) {
      const needsSync = proxier.recordSliceChange(event.object, event.type === 'deleted')
      if (needsSync && hasInitialLists) requestSync()
    }
  })
  serviceCidrs?.changes$.subscribe(() => {
    if (hasInitialLists) for (const { requestSync } of runningFamilies) requestSync()
  })
  await Promise.all([services.synced({ signal: shutdown.signal }), slices.synced({ signal: shutdown.signal })])
  hasInitialLists = true
  // Setting `hasSynced` makes `/healthz?synced` stop failing for lack of a sync.
  void Promise.all(runningFamilies.map(({ ready }) => ready)).then(() => {
    context.healthState.hasSynced = true
    options.log.info('Synced the rules with the cluster', {
      mode: configuration.mode,
      services: services.store.size,
      endpointSlices: slices.store.size,
    })
  })
  scheduleNodeCleanup(context, runningFamilies, families[0] ?? {})
  const firstSyncs = Promise.all(runningFamilies.map(({ syncNow }) => syncNow()))
  // The families take turns with nft. A later sync can be stalled by the other family's iptables leftovers, so it must
  // not get ahead of that family's first sync, which starts their removal.
  if (configuration.mode === 'nftables') for (const { holdSyncsUntil } of runningFamilies) holdSyncsUntil(firstSyncs)
  await firstSyncs
  // Resync when another program changes the rules, or the node's addresses change.
  watchKernel(context, families, runningFamilies)
  syncOnZoneChange(context, runningFamilies)
  if (configuration.isModeDefaulted)
    void recordEvent(cluster, context.nodeName, defaultModeEvent(context.nodeName), Date.now(), options.log)
  void recordEvent(cluster, context.nodeName, startingEvent(context.nodeName), Date.now(), options.log)
}

/**
 * Removes the leftovers (the state of an earlier proxy in another mode) that no running IP family removes itself. It
 * waits until each family has removed its own, because the iptables rules of IPVS mode reference that mode's ipsets.
 */
function scheduleNodeCleanup(
  context: ProxyContext,
  runningFamilies: readonly RunningFamily[],
  access: NftablesAccess,
): void {
  const { monitor = noCommitMonitor } = access
  const servesIpv6 = runningFamilies.some(({ family }) => family === 6)
  const cleanUpIpvs = createIpvsCleanup(context.options.configuration)
  const removal = createLeftoverRemoval(async () => {
    // If IPv6 is not served, no IPv6 sync removes an old IPv6 nftables table, so remove it here.
    const nftablesFailures = servesIpv6
      ? []
      : await monitor.sync(() => cleanUpNftables(6, undefined, access), 'cleanup')
    return [...nftablesFailures, ...(await cleanUpIpvs())]
  }, context)
  void Promise.all(runningFamilies.map(({ oldRulesInactive }) => oldRulesInactive)).then(removal.start)
}

/** Requests a sync when the Node's zone label changes, because topology-aware routing depends on it. */
function syncOnZoneChange(context: ProxyContext, runningFamilies: readonly RunningFamily[]): void {
  context.nodeInformer.changes$.subscribe((event) => {
    const before = event.type === 'updated' ? event.previous : undefined
    if (event.type === 'deleted' || zoneOf(before) === zoneOf(event.object)) return
    for (const { requestSync } of runningFamilies) requestSync()
  })
}

// The warning that kube-proxy records since 1.37 when no mode is set, because the default changes to nftables in 1.40.
function defaultModeEvent(nodeName: string) {
  return {
    type: 'Warning',
    reason: 'KubeProxyDefaultMode',
    action: 'StartKubeProxy',
    note: 'The default proxy mode will become nftables in 1.40; set the mode explicitly',
    regarding: { kind: 'Node', name: nodeName },
  } as const
}

function startingEvent(nodeName: string) {
  return {
    type: 'Normal',
    reason: 'Starting',
    action: 'StartKubeProxy',
    note: '',
    regarding: { kind: 'Node', name: nodeName },
  } as const
}
