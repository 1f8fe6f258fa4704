// The most frequent change: only EndpointSlices differ. As in the daemon, the backends then get their new endpoints, and
// no Ingress is translated again.

import { type ClusterSnapshot, objectKey, serviceNameLabel } from '@kubewire/kube-model'
import { changedObjects } from '@kubewire/kube-model/internal/input'
import { errorHandling } from '../read/annotations/default-backend.ts'
import { featureOf } from '../read/model/annotation.ts'
import type { Model } from '../read/model/model.ts'
import { withEndpoints } from '../read/translate/backends.ts'
import { indexSlices } from '../read/translate/endpoints.ts'

/** The model of `before` with the slices of `snapshot`; `undefined` if more than endpoints may depend on them. */
export function followEndpoints(model: Model, before: ClusterSnapshot, snapshot: ClusterSnapshot): Model | undefined {
  const { options } = model
  const { gone, added } = changedObjects(before.endpointSlices, snapshot.endpointSlices)
  const changed = new Set<string>(
    [...gone, ...added].map(({ metadata }) =>
      objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
    ),
  )
  if (options.tcpServices || options.udpServices || options.sslPassthrough) return undefined
  // A default backend answers only while it has endpoints, and while the usual backend has none.
  const substitutes = substitutesIn(model)
  if ([options.defaultBackendService ?? '', ...substitutes].some((key) => changed.has(key))) return undefined

  const slicesOf = indexSlices(snapshot)
  const backends = [...model.backends]
  for (const [at, old] of model.backends.entries()) {
    if (old.service === undefined || !changed.has(objectKey(old.service.namespace, old.service.name))) continue
    const now = withEndpoints(old, { snapshot, options }, slicesOf)
    if (substitutes.size > 0 && (old.endpoints.length === 0) !== (now.endpoints.length === 0)) return undefined
    // `withEndpoints` takes an endpoint with the cluster IP for a sign of service-upstream, but a slice may have listed it.
    if (now === old && listsAddress(before, old.endpoints[0]?.address ?? '')) return undefined
    backends[at] = now
  }
  return { ...model, backends }
}

function substitutesIn({ servers }: Model): ReadonlySet<string> {
  const keys = new Set<string>()
  for (const { locations } of servers)
    for (const { features, route } of locations) {
      const { service } = featureOf(features, errorHandling)
      if (service !== undefined) keys.add(objectKey(route.ingress?.namespace, service))
    }
  return keys
}

function listsAddress({ endpointSlices }: ClusterSnapshot, address: string): boolean {
  return [...endpointSlices].some(({ endpoints }) => endpoints?.some(({ addresses }) => addresses?.includes(address)))
}
