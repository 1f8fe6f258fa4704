// Looks up the EndpointSlices of a Service and selects their usable endpoints, for `explain`, `diff` and `lint`. For a
// Service without slices, it provides the fields that would determine its endpoints.

import {
  type ClusterSnapshot,
  type Endpoint,
  type EndpointSlice,
  type Service,
  serviceNameLabel,
} from '@kubewire/kube-model'

/** Returns the EndpointSlices of a Service, in no particular order. */
export function endpointSlicesOf(snapshot: ClusterSnapshot, service: Service): readonly EndpointSlice[] {
  const { namespace, name } = service.metadata ?? {}
  return slicesByService(snapshot).get(`${namespace}/${name}`) ?? []
}

const sliceIndexCache = new WeakMap<ClusterSnapshot, ReadonlyMap<string, readonly EndpointSlice[]>>()

/** Groups the slices of a snapshot by the `namespace/name` of their Service. The result is cached. */
function slicesByService(snapshot: ClusterSnapshot): ReadonlyMap<string, readonly EndpointSlice[]> {
  const cached = sliceIndexCache.get(snapshot)
  if (cached !== undefined) return cached
  const index = new Map<string, EndpointSlice[]>()
  for (const slice of snapshot.endpointSlices) {
    const key = `${slice.metadata?.namespace}/${slice.metadata?.labels?.[serviceNameLabel]}`
    const group = index.get(key) ?? []
    group.push(slice)
    index.set(key, group)
  }
  sliceIndexCache.set(snapshot, index)
  return index
}

/**
 * Returns the endpoints that kube-proxy sends traffic to: the ready ones or, if there are none, those that are
 * terminating but still serving (KEP-1669). An absent `serving` condition means true.
 */
export function usableEndpoints(slices: readonly EndpointSlice[]): readonly Endpoint[] {
  const ready = readyEndpoints(slices)
  if (ready.length > 0) return ready
  return slices
    .flatMap(({ endpoints = [] }) => endpoints)
    .filter(({ conditions }) => conditions?.terminating === true && conditions.serving !== false)
}

/** Returns the ready endpoints. An absent condition means ready (discovery.k8s.io/v1 EndpointConditions). */
export function readyEndpoints(slices: readonly EndpointSlice[]): readonly Endpoint[] {
  return slices.flatMap(({ endpoints = [] }) => endpoints).filter(({ conditions }) => conditions?.ready !== false)
}

/**
 * Returns the fields that determine a Service's endpoints, so that `diff` can compare them when its Pods are not in the
 * input. Returns an empty object if the Service has slices or no selector.
 */
export function endpointDeterminingFields(snapshot: ClusterSnapshot, service: Service | undefined): object {
  if (service?.spec?.selector === undefined || endpointSlicesOf(snapshot, service).length > 0) return {}
  const { selector, ports = [], publishNotReadyAddresses } = service.spec
  const targetPort = Object.fromEntries(
    ports.map(({ port, protocol = 'TCP', targetPort = port }) => [`${port}/${protocol}`, targetPort]),
  )
  // `false` is the default, so it becomes `undefined` and compares equal to an omitted field.
  return { selector, targetPort, publishNotReadyAddresses: publishNotReadyAddresses || undefined }
}
