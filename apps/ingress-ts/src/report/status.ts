// Runs the leader election, and on the leader writes the controller's addresses to `status.loadBalancer` of the served
// Ingresses. It runs only if `--update-status` is on. The addresses come from `--publish-status-address` or
// `--publish-service`, or else from the Nodes that run the controller's Pods.
//
// A "full check" reads the addresses and compares them with the status of every Ingress. The leader makes one at the
// start of each `--status-update-interval`. In between, `scheduleReconcile` has it check the Ingresses that have changed.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath, runAsLeader, WatchError } from '@kubewire/informer'
import { Ingresses, Nodes, Pods, Services } from '@kubewire/informer/resources'
import {
  deepEqual,
  type Ingress,
  keyOf,
  type LoadBalancerIngress,
  type Node,
  objectKey,
  type Pod,
  refOf,
  type Service,
} from '@kubewire/kube-model'
import { statusAddresses } from '@kubewire/nginx-gen'
import { isLastReplica, replicaSelector } from '@kubewire/nginx-gen/internal'
import { limitParallel } from '../cluster/limit-parallel.ts'
import { createWriteQueue, type PendingApiWrite } from './write-queue.ts'

/** The settings and callbacks of the status writer. */
export interface IngressStatusWriterParts {
  readonly cluster: Cluster
  readonly pod: { readonly name: string; readonly namespace: string }
  /** Returns the Ingresses that are currently served, limited to `ingressKeys` if given. */
  readonly servedIngresses: (ingressKeys?: ReadonlySet<string>) => readonly Ingress[]
  /** The value of `--publish-status-address`, or empty. */
  readonly publishStatusAddress: string
  /** The `namespace/name` of `--publish-service`, or empty. */
  readonly publishService: string
  /** The value of `--report-node-internal-ip-address`. */
  readonly usesInternalAddresses: boolean
  readonly intervalMs: number
  /** The value of `--update-status-on-shutdown`. */
  readonly clearsOnShutdown: boolean
  /** The Lease's name and duration, or `undefined` if leader election is disabled. */
  readonly election: { readonly id: string; readonly ttlMs: number } | undefined
  readonly onLeadershipChange: (isLeader: boolean) => void
  readonly onAddresses?: ((addresses: readonly LoadBalancerIngress[]) => void) | undefined
  /** Called when the leader shuts down and no other replica is running. It removes the GatewayClass finalizers. */
  readonly onLastReplicaStopping?: (() => Promise<void>) | undefined
  readonly log: Log
}

export interface IngressStatusWriter {
  /**
   * Triggers a status check of these Ingresses. Without `ingressKeys`, reads the addresses again and checks all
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
  // The `namespace/name` of the Ingresses to check next, unless a full check is due.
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
            // No Ingress gets checked now, so the next check must be a full one too.
            isFullReconcileDue = true
            throw error
          })
          parts.onAddresses?.(addresses)
        }
        const writes = planStatusWrites(parts, addresses, writtenAddressesByUid, isFullReconcile ? undefined : keys)
        // Replace the pending writes of the Ingresses that were just checked. The queue keeps those of the others.
        queue.replacePending(writes, ({ namespace, name }) => isFullReconcile || keys.has(objectKey(namespace, name)))
        lastError = undefined
      } catch (error) {
        const level = String(error) === lastError ? 'debug' : 'warn'
        lastError = String(error)
        parts.log[level]('failed to update Ingress status, retrying at the next interval', { error: lastError })
      }
      await systemClock.sleep(
        Math.max(intervalEndMs - systemClock.nowMs(), 0),
        AbortSignal.any([signal, sleepInterrupter.signal]),
      )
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

async function runElection(
  parts: IngressStatusWriterParts,
  signal: AbortSignal,
  lead: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { election, cluster, pod } = parts
  if (election === undefined) return lead(signal)
  const seconds = election.ttlMs / 1000
  let lastError = { message: '', atMs: 0 }
  const onError = ({ message }: WatchError): void => {
    // Log a repeated error only at debug level. The election retries several times per TTL, so if the error recurs
    // after more than a TTL, an attempt succeeded in between, and the error counts as new.
    const isRepeat = message === lastError.message && systemClock.nowMs() - lastError.atMs < election.ttlMs
    lastError = { message, atMs: systemClock.nowMs() }
    parts.log[isRepeat ? 'debug' : 'error'](
      'failed to read or write the Lease, retrying; only its holder writes statuses',
      {
        lease: `${pod.namespace}/${election.id}`,
        error: message,
      },
    )
  }
  await runAsLeader(
    cluster,
    {
      name: election.id,
      namespace: pod.namespace,
      identity: pod.name,
      leaseDurationSeconds: seconds,
      renewDeadlineSeconds: seconds / 2,
      retryPeriodSeconds: seconds / 4,
      signal,
      onError,
    },
    lead,
  )
}

async function fetchStatusAddresses(parts: IngressStatusWriterParts): Promise<readonly LoadBalancerIngress[]> {
  // Without either flag, the addresses are those of the Nodes that run the controller's Pods.
  const needsPods = parts.publishStatusAddress === '' && parts.publishService === ''
  const [namespace = '', name = ''] = parts.publishService.split('/')
  const service =
    name === '' ? undefined : await getIfExists<Service>(parts.cluster, resourcePath(Services, { namespace, name }))
  // Fail instead of returning no addresses, so that the existing statuses, which may be correct, are kept.
  if (name !== '' && service === undefined) throw new Error(`the Service ${parts.publishService} does not exist`)
  const pods = needsPods ? await listControllerPods(parts) : []
  const nodes = pods.length === 0 ? [] : await listAll<Node>(parts.cluster, resourcePath(Nodes))
  return statusAddresses({
    published: parts.publishStatusAddress,
    service,
    pods,
    nodes,
    usesInternalAddresses: parts.usesInternalAddresses,
  })
}

// Returns the controller's replicas: the Pods with the same labels as its own, apart from revision labels such as
// `pod-template-hash`.
async function listControllerPods({ cluster, pod }: IngressStatusWriterParts): Promise<readonly Pod[]> {
  const ownPod = await getIfExists<Pod>(cluster, resourcePath(Pods, pod))
  if (ownPod === undefined) {
    const fix = 'correct POD_NAME and POD_NAMESPACE, or outside a Pod set --publish-status-address'
    throw new Error(`the controller's Pod ${pod.namespace}/${pod.name} does not exist; ${fix}`)
  }
  const labelSelector = replicaSelector(ownPod)
  if (labelSelector === undefined) return [ownPod]
  return listAll<Pod>(cluster, resourcePath(Pods, { namespace: pod.namespace }), { labelSelector })
}

/**
 * Returns a write for each served Ingress whose status differs from `addresses`. It skips an Ingress if `writtenAddressesByUid` shows
 * that it was already given these addresses. A write that succeeds records itself in `writtenAddressesByUid`.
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
        writeIngressStatus(parts, ingress, addresses).then(() => writtenAddressesByUid.set(idOf(ingress), fingerprint)),
    }))
}

/** The clusters where RBAC allows `update` but not `patch` on Ingress statuses, as the roles of ingress-nginx do. */
const clustersWithoutPatch = new WeakSet<Cluster>()

/** Sets the status with PATCH, or with GET and PUT if PATCH is forbidden. */
async function writeIngressStatus(
  parts: IngressStatusWriterParts,
  ingress: Ingress,
  addresses: readonly LoadBalancerIngress[],
): Promise<void> {
  const { name = '', namespace = '' } = ingress.metadata ?? {}
  const path = resourcePath(Ingresses, { namespace, name, subresource: 'status' })
  const status = { loadBalancer: { ingress: addresses } }
  const patchIfAllowed = async (): Promise<boolean> => {
    const contentType = 'application/merge-patch+json'
    try {
      await parts.cluster.request({ method: 'PATCH', path, contentType, body: { status } })
      return true
    } catch (error) {
      if (error instanceof WatchError && error.status?.code === 403) return false
      throw error
    }
  }
  try {
    if (!clustersWithoutPatch.has(parts.cluster)) {
      const isPatched = await patchIfAllowed()
      if (isPatched) return
    }
    const current = await parts.cluster.request<Ingress>({
      method: 'GET',
      path: resourcePath(Ingresses, { namespace, name }),
    })
    await parts.cluster.request({ method: 'PUT', path, body: { ...current, status } })
    clustersWithoutPatch.add(parts.cluster)
  } catch (error) {
    // The 403 for PATCH may have been temporary, so try PATCH again next time.
    clustersWithoutPatch.delete(parts.cluster)
    throw error
  }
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

async function getIfExists<T>(cluster: Cluster, path: string): Promise<T | undefined> {
  return cluster.request<T>({ method: 'GET', path }).catch((error: unknown) => {
    if (error instanceof WatchError && error.status?.code === 404) return undefined
    throw error
  })
}

async function listAll<T>(
  cluster: Cluster,
  path: string,
  query: { readonly labelSelector?: string } = {},
): Promise<readonly T[]> {
  const list = await cluster.request<{ readonly items?: readonly T[] }>({ method: 'GET', path, query })
  return list.items ?? []
}
