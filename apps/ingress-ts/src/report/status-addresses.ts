// Finds the addresses that status.ts publishes in Ingress statuses. They come from `--publish-status-address` or
// `--publish-service`, or else from the Nodes that run the controller's Pods.

import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { Nodes, Pods, Services } from '@kubewire/informer/resources'
import type { LoadBalancerIngress, Node, Pod, Service } from '@kubewire/kube-model'
import { replicaSelector, statusAddresses } from '@kubewire/nginx-gen/internal'

export interface StatusAddressParts {
  readonly cluster: Cluster
  readonly pod: { readonly name: string; readonly namespace: string }
  /** The value of `--publish-status-address`, or empty. */
  readonly publishStatusAddress: string
  /** The `namespace/name` of `--publish-service`, or empty. */
  readonly publishService: string
  /** The value of `--report-node-internal-ip-address`. */
  readonly usesInternalAddresses: boolean
}

export async function fetchStatusAddresses(parts: StatusAddressParts): Promise<readonly LoadBalancerIngress[]> {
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
export async function listControllerPods({ cluster, pod }: StatusAddressParts): Promise<readonly Pod[]> {
  const ownPod = await getIfExists<Pod>(cluster, resourcePath(Pods, pod))
  if (ownPod === undefined) {
    const fix = 'correct POD_NAME and POD_NAMESPACE, or outside a Pod set --publish-status-address'
    throw new Error(`the controller's Pod ${pod.namespace}/${pod.name} does not exist; ${fix}`)
  }
  const labelSelector = replicaSelector(ownPod)
  if (labelSelector === undefined) return [ownPod]
  return listAll<Pod>(cluster, resourcePath(Pods, { namespace: pod.namespace }), { labelSelector })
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
