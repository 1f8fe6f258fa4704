// Determines which Services the incremental ruleset builder must recompute, and collects their current objects. Either
// the builder's caller reports the changed Services, or all Services are compared with the previous build.

import { type ClusterSnapshot, type EndpointSlice, keyOf, type Service } from '@kubewire/kube-model'
import { sliceServiceKey } from './merge-slices.ts'
import type { ProxyOptions } from './options.ts'
import { haveSameSlices, type ResolvedService } from './resolve-service.ts'
import { isProxiedService } from './service-port.ts'

/** The cluster objects from which rules are generated. */
export type ProxySnapshot = Pick<ClusterSnapshot, 'services' | 'endpointSlices'>

/** Tells a builder which Services changed since its last build, so that it need not scan all of them. */
export interface ServicesChanged {
  /** The `namespace/name` of every Service that changed, or whose EndpointSlices changed. */
  readonly services: Iterable<string>
  /** Returns the current EndpointSlices of one of those Services, in the builder's IP family. */
  slicesOf(service: string): readonly EndpointSlice[]
}

/** The current objects of a Service to recompute. `service` is absent if it was deleted or is not proxied. */
export interface ServiceInput {
  readonly key: string
  readonly service?: Service
  readonly slices: readonly EndpointSlice[]
}

const noSlices: readonly EndpointSlice[] = []

/** Looks up the current objects of the Services that the caller reported as changed. */
export function lookUpReportedInputs(changed: ServicesChanged, { services }: ProxySnapshot): readonly ServiceInput[] {
  return [...new Set(changed.services)].map((key) => {
    const slash = key.indexOf('/')
    const namespace = key.slice(0, slash)
    const name = key.slice(slash + 1)
    const service = services.get(name, namespace)
    if (service === undefined || !isProxiedService(service)) return { key, slices: noSlices }
    return { key, service, slices: changed.slicesOf(key) }
  })
}

/** Finds the changed Services by comparing the identity of their objects with those of the previous build. */
export function findChangedInputs(
  snapshot: ProxySnapshot,
  options: ProxyOptions,
  previousServices: readonly ResolvedService[] | undefined,
): readonly ServiceInput[] {
  const slicesByKey = new Map<string, EndpointSlice[]>()
  for (const slice of snapshot.endpointSlices) {
    const key = sliceServiceKey(slice, options.family)
    if (key !== undefined) addToGroup(slicesByKey, key, slice)
  }
  // The Services of the previous build. Those left after the loop were deleted or are no longer proxied.
  const unvisitedServices = new Map(previousServices?.map((previous) => [previous.key, previous] as const))
  const inputs: ServiceInput[] = []
  for (const service of snapshot.services) {
    if (!isProxiedService(service)) continue
    const key = keyOf(service)
    const slices = slicesByKey.get(key) ?? noSlices
    const previous = unvisitedServices.get(key)
    unvisitedServices.delete(key)
    if (previous?.service !== service || !haveSameSlices(previous.slices, slices)) inputs.push({ key, service, slices })
  }
  for (const key of unvisitedServices.keys()) inputs.push({ key, slices: noSlices })
  return inputs
}

function addToGroup<T>(groups: Map<string, T[]>, key: string, item: T): void {
  const group = groups.get(key)
  if (group === undefined) groups.set(key, [item])
  else group.push(item)
}
