// A fast path of `generateNginx`, which turns Ingresses into an nginx configuration. It handles the most frequent
// change, in which only EndpointSlices differ from the previous call. The backends in the model (the translated
// Ingresses) get their new endpoints, and no Ingress is translated again.

import { type ClusterSnapshot, objectKey, serviceNameLabel } from '@kubewire/kube-model'
import { changedObjects } from '@kubewire/kube-model/internal/input'
import { errorHandling } from '../read/annotations/default-backend.ts'
import { featureOf } from '../read/model/annotation.ts'
import type { Model } from '../read/model/model.ts'
import { withCurrentEndpoints } from '../read/translate/backend-endpoints.ts'
import { indexEndpointSlices } from '../read/translate/endpoints.ts'

/**
 * Updates `model`, which was built from `previousSnapshot`, with the EndpointSlices of `snapshot`. Returns `undefined`
 * if the change may affect more than endpoints, so that a full translation is needed.
 */
export function updateModelEndpoints(
  model: Model,
  previousSnapshot: ClusterSnapshot,
  snapshot: ClusterSnapshot,
): Model | undefined {
  const { options } = model
  const { removed, added } = changedObjects(previousSnapshot.endpointSlices, snapshot.endpointSlices)
  // The `namespace/name` of each Service whose EndpointSlices changed.
  const changedServices = new Set<string>(
    [...removed, ...added].map(({ metadata }) =>
      objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
    ),
  )
  // These features have endpoints outside `model.backends`.
  if (options.tcpServices || options.udpServices || options.sslPassthrough) return undefined
  // The Service of a `default-backend` annotation is used only while it has endpoints and the main backend has none.
  const defaultBackendServices = defaultBackendServicesIn(model)
  if ([options.defaultBackendService ?? '', ...defaultBackendServices].some((key) => changedServices.has(key)))
    return undefined

  const slicesOf = indexEndpointSlices(snapshot)
  const backends = [...model.backends]
  for (const [index, old] of model.backends.entries()) {
    if (old.service === undefined || !changedServices.has(objectKey(old.service.namespace, old.service.name))) continue
    const updated = withCurrentEndpoints(old, { snapshot, options }, slicesOf)
    const hadEndpoints = old.endpoints.length > 0
    const hasEndpoints = updated.endpoints.length > 0
    // Gaining the first endpoint or losing the last may switch a path from or to its `default-backend` Service.
    if (defaultBackendServices.size > 0 && hadEndpoints !== hasEndpoints) return undefined
    // With the `service-upstream` annotation, a backend's only endpoint is its Service's cluster IP. So
    // `withCurrentEndpoints` returns a backend unchanged if its first endpoint is that IP. But if an EndpointSlice
    // listed the address, the annotation may be absent, and only a full translation can tell.
    if (updated === old && listsAddress(previousSnapshot, old.endpoints[0]?.address ?? '')) return undefined
    backends[index] = updated
  }
  return { ...model, backends }
}

/** Returns the `namespace/name` of each Service that a `default-backend` annotation refers to. */
function defaultBackendServicesIn({ servers }: Model): ReadonlySet<string> {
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
