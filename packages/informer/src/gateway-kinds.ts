// Which Gateway API kinds a cluster serves. Their CRDs may be absent, or of an older release.

import { type GatewayKind, gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import type { Cluster } from './api/source.ts'
import { WatchError } from './api/watch-error.ts'

/** The newest served version of each kind. */
export async function discoverGatewayKinds(cluster: Cluster): Promise<ReadonlyMap<GatewayKind, string>> {
  const versions = new Map<GatewayKind, string>()
  for (const version of ['v1alpha2', 'v1alpha3', 'v1beta1', 'v1']) {
    const list = await cluster
      .request<{ readonly resources?: readonly { readonly kind: string }[] }>({
        method: 'GET',
        path: `/apis/${gatewayGroup}/${version}`,
      })
      .catch((error: unknown) => {
        if (!(error instanceof WatchError && error.status?.code === 404)) throw error
      })
    // Other kinds had another schema in v1alpha2.
    for (const kind of Object.keys(gatewayKinds) as GatewayKind[])
      if (
        list?.resources?.some((one) => one.kind === kind) &&
        (version !== 'v1alpha2' || /^(?:TLS|TCP|UDP)Route$/.test(kind))
      )
        versions.set(kind, version)
  }
  return versions
}
