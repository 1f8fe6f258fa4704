// Writes the controller's addresses to `status.loadBalancer` of the served Ingresses, while this replica is the leader.
// It runs only if `--update-status` is on.
//
// A full reconcile reads the addresses and compares them with the status of every Ingress. The leader makes one at the
// start of each `--status-update-interval`. In between, it reconciles only the Ingresses passed to `scheduleReconcile`.

import { systemClock } from '@kubewire/daemon-kit'
import { deepEqual, type Ingress, keyOf, type LoadBalancerIngress, objectKey, refOf } from '@kubewire/kube-model'
import { isLastReplica } from '@kubewire/nginx-gen/internal'
import { limitParallel } from '../cluster/limit-parallel.ts'
import { type ElectionParts, runElection } from './leader-election.ts'
import { fetchStatusAddresses, listControllerPods, type StatusAddressParts } from './status-addresses.ts'
import { writeIngressStatus } from './write-ingress-status.ts'
import { createWriteQueue, type PendingApiWrite } from './write-queue.ts'

/** The settings and callbacks of the status writer. */
export interface IngressStatusWriterParts extends StatusAddressParts, ElectionParts {
  /** Returns the Ingresses that are currently served, limited to `ingressKeys` if given. */
  readonly servedIngresses: (ingressKeys?: ReadonlySet<string>) => readonly Ingress[]
  readonly intervalMs: number
  /** The value of `--update-status-on-shutdown`. */
  readonly clearsOnShutdown: boolean
  readonly onLeadershipChange: (isLeader: boolean) => void
  readonly onAddresses?: ((addresses: readonly LoadBalancerIngress[]) => void) | undefined
  /** Called when the leader shuts down and no other replica is running. It removes the GatewayClass finalizers. */
  readonly onLastReplicaStopping?: (() => Promise<void>) | undefined
}

export interface IngressStatusWriter {
  /**
   * Reconciles the status of these Ingresses. Without `ingressKeys`, reads the addresses again and reconciles all
   * Ingresses.
   */
  scheduleReconcile(ingressKeys?: readonly string[]): void
  /**
   * Gives up leadership. A leader that is the last replica first clears the statuses, if `clearsOnShutdown` is set and
   * there is exactly one address, and calls `onLastReplicaStopping`.
   */
  close(): Promise<void>
}

/** Starts the leader election. If that is disabled, this replica acts as the leader at once. */
export function createIngressStatusWriter(parts: IngressStatusWriterParts): IngressStatusWriter {
  const closing = new AbortController()
  let isLeader = false
  // `scheduleReconcile` aborts this controller to end the leader's sleep early.
  let sleepInterrupter = new AbortController()
  let isFullReconcileDue = true
  // The `namespace/name` of the Ingresses to reconcile next, unless a full reconcile is due.
  let changedKeys = new Set<string>()
  // Runs while this replica is the leader.
  const lead = async (signal: AbortSignal): Promise<void> => {
    isLeader = true
    parts.onLeadershipChange(true)
    // Maps the UID of each Ingress to the addresses (as JSON) that were written to it in this interval. The same
    // addresses are written only once per interval, to avoid a write loop with another controller of the same
    // IngressClass.
    const writtenAddressesByUid = new Map<string, string>()
    const queue = createWriteQueue('Ingress status', parts.log)
    let intervalEndMs = 0
    let lastError: string | undefined
    let addresses: readonly LoadBalancerIngress[] = []
    isFullReconcileDue = true
    signal.addEventListener('abort', () => sleepInterrupter.abort(), { once: true })
    while (!signal.aborted) {
      // The sleep below lasts until the end of the interval, unless `scheduleReconcile` ends it early.
      const wasWoken = sleepInterrupter.signal.aborted
      const isNewInterval = !wasWoken || systemClock.nowMs() >= intervalEndMs
      if (isNewInterval) {
        writtenAddressesByUid.clear()
        isFullReconcileDue = true
        intervalEndMs = systemClock.nowMs() + parts.intervalMs
      }
      sleepInterrupter = new AbortController()
      const isFullReconcile = isFullReconcileDue
      const keys = changedKeys
      isFullReconcileDue = false
      changedKeys = new Set()
      try {
        if (isFullReconcile) {
          addresses = await fetchStatusAddresses(parts).catch((error: unknown) => {
            // No Ingress is reconciled now, so the next reconcile must be a full one too.
            isFullReconcileDue = true
            throw error
          })
          parts.onAddresses?.(addresses)
        }
        const writes = planStatusWrites(parts, addresses, writtenAddressesByUid, isFullReconcile ? undefined : keys)
        // Replace the pending writes of the Ingresses that were just reconciled. The queue keeps those of the others.
        queue.replacePending(writes, ({ namespace, name }) => isFullReconcile || keys.has(objectKey(namespace, name)))
        lastError = undefined
      } catch (error) {
        const level = String(error) === lastError ? 'debug' : 'warn'
        lastError = String(error)
        parts.log[level]('failed to update Ingress status, retrying at the next interval', { error: lastError })
      }
      await systemClock.sleep(Math.max(intervalEndMs - systemClock.nowMs(), 0), sleepInterrupter.signal)
    }
    isLeader = false
    parts.onLeadershipChange(false)
    await queue.close()
  }
  const electionDone = runElection(parts, closing.signal, lead)
  return {
    scheduleReconcile: (keys) => {
      if (keys === undefined || !isLeader) isFullReconcileDue = true
      else for (const key of keys) changedKeys.add(key)
      sleepInterrupter.abort()
    },
    close: async () => {
      if (isLeader && parts.clearsOnShutdown)
        await clearStatusesIfLastReplica(parts).catch((error: unknown) =>
          parts.log.warn('failed to clear Ingress status on shutdown', { error: String(error) }),
        )
      if (isLeader && parts.onLastReplicaStopping)
        await notifyIfLastReplica(parts).catch((error: unknown) =>
          parts.log.warn('failed to remove the finalizer of a GatewayClass on shutdown', { error: String(error) }),
        )
      closing.abort()
      await electionDone
    },
  }
}

/**
 * Returns a write for each served Ingress whose status differs from `addresses`. It skips an Ingress if
 * `writtenAddressesByUid` shows that it was already given these addresses. A write that succeeds records itself in
 * `writtenAddressesByUid`.
 */
function planStatusWrites(
  parts: IngressStatusWriterParts,
  addresses: readonly LoadBalancerIngress[],
  writtenAddressesByUid: Map<string, string>,
  ingressKeys?: ReadonlySet<string>,
): readonly PendingApiWrite[] {
  const fingerprint = JSON.stringify(addresses)
  const idOf = (ingress: Ingress): string => ingress.metadata?.uid ?? keyOf(ingress)
  return parts
    .servedIngresses(ingressKeys)
    .filter((ingress) => !deepEqual(ingress.status?.loadBalancer?.ingress ?? [], addresses))
    .filter((ingress) => writtenAddressesByUid.get(idOf(ingress)) !== fingerprint)
    .map((ingress) => ({
      objectRef: refOf(ingress, 'Ingress'),
      fingerprint,
      send: () =>
        writeIngressStatus(parts.cluster, ingress, addresses).then(() =>
          writtenAddressesByUid.set(idOf(ingress), fingerprint),
        ),
    }))
}

// COMPAT: statuses are cleared only if there is exactly one address and no other replica (ingress-nginx 1.15
// status.go).
async function clearStatusesIfLastReplica(parts: IngressStatusWriterParts): Promise<void> {
  const addresses = await fetchStatusAddresses(parts)
  if (addresses.length !== 1 || !(await checkIsLastReplica(parts))) return
  const limit = limitParallel(10)
  // Writing an empty list of addresses clears a status. The empty map makes sure that no write is skipped as a repeat.
  const clearingWrites = planStatusWrites(parts, [], new Map())
  await Promise.allSettled(clearingWrites.map(({ send }) => limit(send)))
}

async function notifyIfLastReplica(parts: IngressStatusWriterParts): Promise<void> {
  if (await checkIsLastReplica(parts)) await parts.onLastReplicaStopping?.()
}

async function checkIsLastReplica(parts: IngressStatusWriterParts): Promise<boolean> {
  return isLastReplica(parts.pod.name, await listControllerPods(parts))
}
