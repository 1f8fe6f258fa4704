// Runs the leader election, and on the leader writes the controller's addresses to `status.loadBalancer` of the served
// Ingresses. It runs only if `--update-status` is on. The addresses come from `--publish-status-address` or
// `--publish-service`, or else from the Nodes that run the controller's Pods.
//
// A "full check" reads the addresses and compares them with the status of every Ingress. The leader makes one at the
// start of each `--status-update-interval`. In between, `wake` has it check the Ingresses that have changed.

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
import { createWriteQueue, type Write } from './write-queue.ts'

/** The settings and callbacks of the status writer. */
export interface StatusWriterParts {
  readonly cluster: Cluster
  readonly pod: { readonly name: string; readonly namespace: string }
  /** Returns the Ingresses that are currently served, limited to `keysToCheck` if given. */
  readonly served: (keysToCheck?: ReadonlySet<string>) => readonly Ingress[]
  /** The value of `--publish-status-address`, or empty. */
  readonly published: string
  /** The `namespace/name` of `--publish-service`, or empty. */
  readonly publishService: string
  /** The value of `--report-node-internal-ip-address`. */
  readonly usesInternalAddresses: boolean
  readonly intervalMs: number
  /** The value of `--update-status-on-shutdown`. */
  readonly clearsOnShutdown: boolean
  /** The Lease's name and duration, or `undefined` if leader election is disabled. */
  readonly election: { readonly id: string; readonly ttlMs: number } | undefined
  readonly onLeader: (isLeader: boolean) => void
  readonly onAddresses?: ((addresses: readonly LoadBalancerIngress[]) => void) | undefined
  /** Called when the leader shuts down and no other replica is running. It removes the GatewayClass finalizers. */
  readonly onLastReplica?: (() => Promise<void>) | undefined
  readonly log: Log
}

export interface StatusWriter {
  /**
   * Triggers a status check of these Ingresses. Without `keysToCheck`, reads the addresses again and checks all
   * Ingresses.
   */
  wake(keysToCheck?: readonly string[]): void
  /**
   * Gives up leadership. A leader that is the last replica first clears the statuses, if `clearsOnShutdown` is set and
   * there is exactly one address, and calls `onLastReplica`.
   */
  close(): Promise<void>
}

/** Starts the leader election. If that is disabled, this replica acts as the leader at once. */
export function createStatusWriter(parts: StatusWriterParts): StatusWriter {
  const closing = new AbortController()
  let isLeader = false
  // `wake` aborts this controller to end the leader's sleep early.
  let waker = new AbortController()
  let isFullCheckDue = true
  // The `namespace/name` of the Ingresses to check next, unless a full check is due.
  let changedKeys = new Set<string>()
  // Runs while this replica is the leader.
  const lead = async (signal: AbortSignal): Promise<void> => {
    isLeader = true
    parts.onLeader(true)
    // Maps the UID of each Ingress to the addresses (as JSON) that were written to it in this interval. The same
    // addresses are written only once per interval, to avoid a write loop with another controller of the same
    // IngressClass.
    const written = new Map<string, string>()
    const queue = createWriteQueue('Ingress status', parts.log)
    let intervalEndMs = 0
    let lastError: string | undefined
    let addresses: readonly LoadBalancerIngress[] = []
    isFullCheckDue = true
    while (!signal.aborted) {
      // The sleep below lasts until the end of the interval, unless `wake` ends it early.
      const wasWoken = waker.signal.aborted
      const isNewInterval = !wasWoken || systemClock.nowMs() >= intervalEndMs
      if (isNewInterval) {
        written.clear()
        isFullCheckDue = true
        intervalEndMs = systemClock.nowMs() + parts.intervalMs
      }
      waker = new AbortController()
      const isFullCheck = isFullCheckDue
      const keys = changedKeys
      isFullCheckDue = false
      changedKeys = new Set()
      try {
        if (isFullCheck) {
          addresses = await currentAddresses(parts).catch((error: unknown) => {
            // No Ingress gets checked now, so the next check must be a full one too.
            isFullCheckDue = true
            throw error
          })
          parts.onAddresses?.(addresses)
        }
        const writes = dueWrites(parts, addresses, written, isFullCheck ? undefined : keys)
        // Replace the pending writes of the Ingresses that were just checked. The queue keeps those of the others.
        queue.replace(writes, ({ namespace, name }) => isFullCheck || keys.has(objectKey(namespace, name)))
        lastError = undefined
      } catch (error) {
        const level = String(error) === lastError ? 'debug' : 'warn'
        lastError = String(error)
        parts.log[level]('failed to update Ingress status, retrying at the next interval', { error: lastError })
      }
      await systemClock.sleep(Math.max(intervalEndMs - systemClock.nowMs(), 0), AbortSignal.any([signal, waker.signal]))
    }
    isLeader = false
    parts.onLeader(false)
    await queue.close()
  }
  const running = runElection(parts, closing.signal, lead)
  return {
    wake: (keys) => {
      if (keys === undefined || !isLeader) isFullCheckDue = true
      else for (const key of keys) changedKeys.add(key)
      waker.abort()
    },
    close: async () => {
      if (isLeader && parts.clearsOnShutdown)
        await clearIfAlone(parts).catch((error: unknown) =>
          parts.log.warn('failed to clear Ingress status on shutdown', { error: String(error) }),
        )
      if (isLeader && parts.onLastReplica)
        await notifyIfAlone(parts).catch((error: unknown) =>
          parts.log.warn('failed to remove the finalizer of a GatewayClass on shutdown', { error: String(error) }),
        )
      closing.abort()
      await running
    },
  }
}

async function runElection(
  parts: StatusWriterParts,
  signal: AbortSignal,
  lead: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { election, cluster, pod } = parts
  if (election === undefined) return lead(signal)
  const seconds = election.ttlMs / 1000
  let last = { message: '', atMs: 0 }
  const onError = ({ message }: WatchError): void => {
    // Log a repeated error only at debug level. The election retries several times per TTL, so if the error recurs
    // after more than a TTL, an attempt succeeded in between, and the error counts as new.
    const isRepeat = message === last.message && systemClock.nowMs() - last.atMs < election.ttlMs
    last = { message, atMs: systemClock.nowMs() }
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

async function currentAddresses(parts: StatusWriterParts): Promise<readonly LoadBalancerIngress[]> {
  // Without either flag, the addresses are those of the Nodes that run the controller's Pods.
  const needsPods = parts.published === '' && parts.publishService === ''
  const [namespace = '', name = ''] = parts.publishService.split('/')
  const service =
    name === '' ? undefined : await getIfExists<Service>(parts.cluster, resourcePath(Services, { namespace, name }))
  // Fail instead of returning no addresses, so that the existing statuses, which may be correct, are kept.
  if (name !== '' && service === undefined) throw new Error(`the Service ${parts.publishService} does not exist`)
  const pods = needsPods ? await controllerPods(parts) : []
  const nodes = pods.length === 0 ? [] : await listAll<Node>(parts.cluster, resourcePath(Nodes))
  return statusAddresses({
    published: parts.published,
    service,
    pods,
    nodes,
    usesInternalAddresses: parts.usesInternalAddresses,
  })
}

// Returns the controller's replicas: the Pods with the same labels as its own, apart from revision labels such as
// `pod-template-hash`.
async function controllerPods({ cluster, pod }: StatusWriterParts): Promise<readonly Pod[]> {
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
 * Returns a write for each served Ingress whose status differs from `addresses`. It skips an Ingress if `written` shows
 * that it was already given these addresses. A write that succeeds records itself in `written`.
 */
function dueWrites(
  parts: StatusWriterParts,
  addresses: readonly LoadBalancerIngress[],
  written: Map<string, string>,
  keysToCheck?: ReadonlySet<string>,
): readonly Write[] {
  const content = JSON.stringify(addresses)
  const idOf = (ingress: Ingress): string => ingress.metadata?.uid ?? keyOf(ingress)
  return parts
    .served(keysToCheck)
    .filter((ingress) => !deepEqual(ingress.status?.loadBalancer?.ingress ?? [], addresses))
    .filter((ingress) => written.get(idOf(ingress)) !== content)
    .map((ingress) => ({
      object: refOf(ingress, 'Ingress'),
      content,
      send: () => writeIngressStatus(parts, ingress, addresses).then(() => written.set(idOf(ingress), content)),
    }))
}

/** The clusters where RBAC allows `update` but not `patch` on Ingress statuses, as the roles of ingress-nginx do. */
const clustersWithoutPatch = new WeakSet<Cluster>()

/** Sets the status with PATCH, or with GET and PUT if PATCH is forbidden. */
async function writeIngressStatus(
  parts: StatusWriterParts,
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
async function clearIfAlone(parts: StatusWriterParts): Promise<void> {
  const addresses = await currentAddresses(parts)
  if (addresses.length !== 1 || !(await isAlone(parts))) return
  const limit = limitParallel(10)
  // Writing an empty list of addresses clears a status. The empty map makes sure that no write is skipped as a repeat.
  const clearingWrites = dueWrites(parts, [], new Map())
  await Promise.allSettled(clearingWrites.map(({ send }) => limit(send)))
}

async function notifyIfAlone(parts: StatusWriterParts): Promise<void> {
  if (await isAlone(parts)) await parts.onLastReplica?.()
}

async function isAlone(parts: StatusWriterParts): Promise<boolean> {
  return isLastReplica(parts.pod.name, await controllerPods(parts))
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
