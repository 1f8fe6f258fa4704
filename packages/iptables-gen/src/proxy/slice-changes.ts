// Tracks which Services have changed EndpointSlices, so that the proxy rebuilds only their rules. `update` records a
// change as pending, and `accept` takes over all pending changes when the proxy syncs its rules. Whole objects are
// compared, so any difference counts, even if it does not affect rules. Source: kube-proxy 1.36
// pkg/proxy/endpointslicecache.go.

import { deepEqual, type EndpointSlice, type IpFamily, keyOf } from '@kubewire/kube-model'
import { sliceServiceKey } from './merge-slices.ts'

/** The result of `SliceChanges.accept`: the `namespace/name` of each Service whose slices changed. */
export interface AcceptedSlices {
  readonly services: readonly string[]
  /** True if one of those Services had or has UDP endpoints, so that conntrack entries may be stale. */
  readonly touchesUdp: boolean
}

/** Tracks the pending EndpointSlice changes in one IP family. */
export interface SliceChanges {
  /** Reports whether the slice is of this IP family and belongs to a Service that is not headless. */
  concerns(slice: EndpointSlice): boolean
  /**
   * Records a slice's current state, or its deletion with `isDeleted`. Returns whether that changed anything. A slice
   * for which `concerns` is false is ignored.
   */
  update(slice: EndpointSlice, isDeleted?: boolean): boolean
  /** The number of Services with pending slice changes. */
  readonly pending: number
  /** Returns the slices of a Service (`namespace/name`) as of the last `accept`. */
  slicesOf(service: string): readonly EndpointSlice[]
  /**
   * Marks the pending changes as accepted. They are not reported again, so a caller that then fails to install the
   * rules must rebuild those of all Services.
   */
  accept(): AcceptedSlices
}

/** Creates a tracker in which no EndpointSlice has been accepted yet. */
export function createSliceChanges(family: IpFamily): SliceChanges {
  // The accepted slices by Service. Most Services have one slice, for which an array takes less memory than a map.
  const acceptedSlices = new Map<string, readonly EndpointSlice[]>()
  /** Changed slices by Service and then by the slice's `namespace/name`. `undefined` marks a deleted slice. */
  const pending = new Map<string, Map<string, EndpointSlice | undefined>>()
  return {
    concerns: (slice) => sliceServiceKey(slice, family) !== undefined,
    update(slice, isDeleted = false) {
      const service = sliceServiceKey(slice, family)
      if (service === undefined) return false
      const sliceKey = keyOf(slice)
      const changes = pending.get(service) ?? new Map<string, EndpointSlice | undefined>()
      const previous = changes.has(sliceKey)
        ? changes.get(sliceKey)
        : acceptedSlices.get(service)?.find((old) => keyOf(old) === sliceKey)
      const isUnchanged = isDeleted ? previous === undefined : deepEqual(previous, slice)
      if (isUnchanged) return false
      pending.set(service, changes.set(sliceKey, isDeleted ? undefined : slice))
      return true
    },
    get pending() {
      return pending.size
    },
    slicesOf(service) {
      return acceptedSlices.get(service) ?? noSlices
    },
    accept() {
      const services = [...pending.keys()]
      let touchesUdp = false
      for (const [service, changes] of pending) {
        const before = acceptedSlices.get(service) ?? noSlices
        touchesUdp ||= before.some(hasUdpEndpoints) || [...changes.values()].some(hasUdpEndpoints)
        const after = applyChanges(before, changes)
        if (after.length === 0) acceptedSlices.delete(service)
        else acceptedSlices.set(service, after)
      }
      pending.clear()
      return { services, touchesUdp }
    },
  }
}

const noSlices: readonly EndpointSlice[] = []

function applyChanges(
  before: readonly EndpointSlice[],
  changes: ReadonlyMap<string, EndpointSlice | undefined>,
): readonly EndpointSlice[] {
  const slices = new Map<string, EndpointSlice>(before.map((slice) => [keyOf(slice), slice]))
  for (const [sliceKey, slice] of changes) {
    if (slice === undefined) slices.delete(sliceKey)
    else slices.set(sliceKey, slice)
  }
  return [...slices.values()]
}

function hasUdpEndpoints(slice: EndpointSlice | undefined): boolean {
  return (
    slice !== undefined &&
    (slice.endpoints ?? []).some((endpoint) => (endpoint.addresses ?? []).length > 0) &&
    (slice.ports ?? []).some((port) => port.protocol === 'UDP')
  )
}
