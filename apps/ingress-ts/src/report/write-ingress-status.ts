// Sends the API requests that set `status.loadBalancer` of one Ingress, for status.ts.

import { type Cluster, resourcePath, WatchError } from '@kubewire/informer'
import { Ingresses } from '@kubewire/informer/resources'
import type { Ingress, LoadBalancerIngress } from '@kubewire/kube-model'

/** The clusters where RBAC allows `update` but not `patch` on Ingress statuses, as the roles of ingress-nginx do. */
const clustersWithoutPatch = new WeakSet<Cluster>()

/** Sets the status with PATCH, or with GET and PUT if PATCH is forbidden. */
export async function writeIngressStatus(
  cluster: Cluster,
  ingress: Ingress,
  addresses: readonly LoadBalancerIngress[],
): Promise<void> {
  const { name = '', namespace = '' } = ingress.metadata ?? {}
  const path = resourcePath(Ingresses, { namespace, name, subresource: 'status' })
  const status = { loadBalancer: { ingress: addresses } }
  const patchIfAllowed = async (): Promise<boolean> => {
    const contentType = 'application/merge-patch+json'
    try {
      await cluster.request({ method: 'PATCH', path, contentType, body: { status } })
      return true
    } catch (error) {
      if (error instanceof WatchError && error.status?.code === 403) return false
      throw error
    }
  }
  try {
    if (!clustersWithoutPatch.has(cluster)) {
      const isPatched = await patchIfAllowed()
      if (isPatched) return
    }
    const current = await cluster.request<Ingress>({
      method: 'GET',
      path: resourcePath(Ingresses, { namespace, name }),
    })
    await cluster.request({ method: 'PUT', path, body: { ...current, status } })
    clustersWithoutPatch.add(cluster)
  } catch (error) {
    // The 403 for PATCH may have been temporary, so try PATCH again next time.
    clustersWithoutPatch.delete(cluster)
    throw error
  }
}
