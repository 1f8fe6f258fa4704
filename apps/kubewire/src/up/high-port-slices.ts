// `kubewire up` runs a demo cluster whose Pods are mock servers. Without root it cannot assign Pod addresses, so this
// file maps them to loopback. For example, the Pod 10.244.1.11:8080 listens at 127.244.1.11 on an unprivileged port.

import { type EndpointSlice, joinHostPort } from '@kubewire/kube-model'
import { podPortCount } from './high-port.ts'
import { buildPodEndpoints, isIpv4Slice, type PodEndpoints } from './pod-endpoints.ts'

/** The mapping from Pod endpoints to loopback endpoints. */
export interface LoopbackPodMapping {
  /**
   * Rewrites a slice to the loopback addresses and ports that nginx must use. Only IPv4 Pods and TCP ports are kept.
   */
  rewriteSlice(slice: EndpointSlice): EndpointSlice
  /**
   * Returns the loopback endpoints on which the mock Pods must listen. Each has the Pod's original address and port in
   * `shownAs`, for its replies. `addresses` is empty, because loopback addresses need not be assigned to an interface.
   */
  endpointsFor(slices: Iterable<EndpointSlice>): PodEndpoints
}

/**
 * Creates the mapping. Distinct port numbers get consecutive ports from `firstPort`, in order of first use, and keep
 * them. Only `podPortCount` ports are reserved, so further port numbers are dropped.
 */
export function createLoopbackPodMapping(firstPort: number): LoopbackPodMapping {
  const highPorts = new Map<number, number>()

  // Returns a copy with the unprivileged port as a one-element list, or an empty list if the port is dropped.
  function withHighPort<T extends { readonly port?: number; readonly protocol?: string }>(original: T): readonly T[] {
    const { port, protocol = 'TCP' } = original
    if (port === undefined || protocol !== 'TCP') return []
    if (!highPorts.has(port) && highPorts.size < podPortCount) highPorts.set(port, firstPort + highPorts.size)
    return highPorts.has(port) ? [{ ...original, port: highPorts.get(port) }] : []
  }

  function rewriteSlice(slice: EndpointSlice): EndpointSlice {
    // Only mock Pods are kept, which excludes addresses such as the API server's.
    const podAddresses = buildPodEndpoints([slice].filter(isIpv4Slice)).addresses
    const endpoints = (slice.endpoints ?? [])
      .map((endpoint) => ({
        ...endpoint,
        addresses: (endpoint.addresses ?? []).filter((ip) => podAddresses.includes(ip)).map(toLoopbackAddress),
      }))
      .filter(({ addresses }) => addresses.length > 0)
    return { ...slice, endpoints, ports: (slice.ports ?? []).flatMap(withHighPort) }
  }

  function endpointsFor(slices: Iterable<EndpointSlice>): PodEndpoints {
    const endpoints = buildPodEndpoints([...slices].filter(isIpv4Slice)).endpoints.flatMap((endpoint) =>
      withHighPort({
        ...endpoint,
        address: toLoopbackAddress(endpoint.address),
        shownAs: joinHostPort(endpoint.address, endpoint.port),
      }),
    )
    return { addresses: [], endpoints }
  }

  return { rewriteSlice, endpointsFor }
}

function toLoopbackAddress(address: string): string {
  return address.replace(/^\d+/, '127')
}
