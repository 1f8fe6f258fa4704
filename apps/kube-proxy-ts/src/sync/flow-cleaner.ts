// Deletes stale UDP conntrack entries, which would keep sending a client's packets to an endpoint that is gone. The
// proxier triggers it after a sync. It runs in a separate loop, so that a large conntrack table never delays a sync.

import { type Clock, createSyncLoop, type Log, type SyncLoop } from '@kubewire/daemon-kit'
import type { TrackedFlow, UdpFlowTracker } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import type { Conntrack } from '../kernel/conntrack.ts'
import type { ProxyMetrics } from '../metrics/metrics.ts'

/** Returns the name of the Service port for a stale flow (a conntrack entry), and `undefined` for any other flow. */
type StaleFlowCheck = (flow: TrackedFlow) => string | undefined

interface FlowCleanerOptions {
  readonly family: IpFamily
  readonly conntrack: Conntrack
  readonly metrics: ProxyMetrics
  readonly clock: Clock
  readonly log: Log
}

/**
 * Creates the cleanup loop. Calling its `markDirty` requests a run, which calls `snapshot`, `plan` and `apply` in turn,
 * and passes the result of each to the next.
 *
 * @param flowTracker - knows the UDP destinations (Service addresses and ports) of the installed rules, and remembers
 * the removed ones, so that their flows can still be recognized as stale
 * @param waitForCurrentSync - must resolve once any rule sync in progress has finished, so that `flowTracker` knows
 * every rule that the kernel may have
 */
export function createFlowCleaner(
  { family, conntrack, metrics, clock, log }: FlowCleanerOptions,
  flowTracker: Pick<UdpFlowTracker, 'beginCleanUp'> & {
    createStaleFlowCheck(): StaleFlowCheck
  },
  waitForCurrentSync: () => Promise<unknown>,
): SyncLoop {
  const ip_family = `IPv${family}`
  const loop = createSyncLoop({
    clock,
    retriesOnChange: true,
    // `beginCleanUp` returns a function that makes the tracker forget the destinations removed so far. `apply` calls it
    // once all stale flows are deleted.
    snapshot: () => flowTracker.beginCleanUp(),
    async plan(forgetRemovedDestinations) {
      await waitForCurrentSync()
      const checkBeforeListing = flowTracker.createStaleFlowCheck()
      const listed = await conntrack.list(family, isStaleBy(checkBeforeListing))
      // Check the flows again, because a flow to an endpoint that was added during the listing is not stale.
      await waitForCurrentSync()
      const staleServicePortOf = flowTracker.createStaleFlowCheck()
      return {
        stale: listed.filter(isStaleBy(staleServicePortOf)),
        staleServicePortOf,
        forgetRemovedDestinations,
      }
    },
    async apply({ stale, staleServicePortOf, forgetRemovedDestinations }) {
      const deleted = await conntrack.remove(family, stale)
      const entries = deleted.reduce((sum, { count }) => sum + count, 0)
      const servicePorts = new Set(deleted.map(staleServicePortOf)).size
      metrics.conntrackEntriesDeleted.inc({ ip_family }, entries)
      if (entries > 0) log.info('Deleted stale UDP conntrack entries', { family: ip_family, entries, servicePorts })
      // `remove` may limit its work per call, so run again if it left some flows.
      if (deleted.length < stale.length) loop.markDirty()
      else forgetRemovedDestinations()
    },
    onSuccess: ({ durationMs }) => metrics.conntrackSeconds.observe({ ip_family }, durationMs / 1000),
    onFailure: (error) =>
      log.error('Failed to delete stale UDP conntrack entries; retrying', { family: ip_family, err: String(error) }),
  })
  return loop
}

function isStaleBy(check: StaleFlowCheck): (flow: TrackedFlow) => boolean {
  return (flow) => check(flow) !== undefined
}
