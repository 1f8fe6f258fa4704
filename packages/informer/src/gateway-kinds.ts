// Discovers which Gateway API kinds a cluster serves. Their CRDs may be missing or from an older release.

import { type GatewayKind, gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import type { Cluster } from './api/source.ts'
import { WatchError } from './api/watch-error.ts'

/**
 * Returns the newest API version of each Gateway API kind that the cluster serves. For example, `HTTPRoute` may map
 * to `v1`. To watch a kind, pass it and its version to `gatewayResource`.
 */
export async function discoverGatewayKinds(cluster: Cluster): Promise<ReadonlyMap<GatewayKind, string>> {
  const versions = new Map<GatewayKind, string>()
  // The oldest version comes first, so that a newer one overwrites it.
  for (const version of ['v1alpha2', 'v1alpha3', 'v1beta1', 'v1']) {
    const list = await cluster
      .request<{ readonly resources?: readonly { readonly kind: string }[] }>({
        method: 'GET',
        path: `/apis/${gatewayGroup}/${version}`,
      })
      .catch((error: unknown) => {
        // 404 means that this version is not served. Every failed request is a `WatchError`, not only a watch.
        if (!(error instanceof WatchError && error.status?.code === 404)) throw error
      })
    const servedKinds = list?.resources?.map((resource) => resource.kind) ?? []
    for (const kind of Object.keys(gatewayKinds) as GatewayKind[]) {
      // Accept v1alpha2 only for these three routes. The other kinds had a different schema in that version.
      if (version === 'v1alpha2' && !['TLSRoute', 'TCPRoute', 'UDPRoute'].includes(kind)) continue
      if (servedKinds.includes(kind)) versions.set(kind, version)
    }
  }
  return versions
}
