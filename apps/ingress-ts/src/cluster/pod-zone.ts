// Reads the zone of the controller's Node, for topology-aware routing.

import { type Log, type Shutdown, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, resourcePath } from '@kubewire/informer'
import { Nodes, Pods } from '@kubewire/informer/resources'
import type { Node, Pod } from '@kubewire/kube-model'

interface PodZoneParts {
  readonly cluster: Cluster
  readonly pod: { readonly name: string; readonly namespace: string }
  readonly log: Log
  readonly shutdown: Shutdown
}

const zoneLabel = 'topology.kubernetes.io/zone'

/**
 * Returns the zone, or `undefined` if the Pod has no Node or the Node has no zone label. If either cannot be read, it
 * also returns `undefined`, retries in the background, and passes the result to `onLateZone`.
 */
export async function fetchPodZone(
  { cluster, pod, log, shutdown }: PodZoneParts,
  onLateZone: (zone: string | undefined) => void,
): Promise<string | undefined> {
  const retry = async (delayMs: number): Promise<void> => {
    await systemClock.sleep(delayMs, shutdown.signal)
    if (shutdown.signal.aborted) return
    readZone(cluster, pod).then(onLateZone, () => retry(Math.min(2 * delayMs, 60_000)))
  }
  try {
    return await readZone(cluster, pod)
  } catch (error) {
    log.warn('failed to read the zone of the Node, retrying; topology hints are ignored', { error: String(error) })
    void retry(1000)
    return undefined
  }
}

async function readZone(cluster: Cluster, pod: PodZoneParts['pod']): Promise<string | undefined> {
  const { spec } = await cluster.request<Pod>({ method: 'GET', path: resourcePath(Pods, pod) })
  const name = spec?.nodeName
  if (name === undefined || name === '') return undefined
  const node = await cluster.request<Node>({ method: 'GET', path: resourcePath(Nodes, { name }) })
  return node.metadata?.labels?.[zoneLabel]
}
