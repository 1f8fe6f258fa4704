// Maps mock Pods to loopback for the demo without root, where they cannot have their own addresses. For example,
// 10.244.1.11:8080 listens at 127.244.1.11 on an unprivileged port.

import { type EndpointSlice, joinHostPort } from '@kubewire/kube-model'
import { endpointPortCount } from './high-port.ts'
import { isIpv4, type PodEndpoints, podEndpoints } from './pod-endpoints.ts'

/** The mapping from Pod endpoints to loopback endpoints. */
export interface LoopbackPods {
  /**
   * Rewrites a slice to the loopback addresses and ports that nginx must use. Only IPv4 Pods and TCP ports are kept.
   */
  rewriteSlice(slice: EndpointSlice): EndpointSlice
  /** Returns the loopback endpoints on which the mock Pods must listen. */
  listeners(slices: Iterable<EndpointSlice>): PodEndpoints
}

/**
 * Creates the mapping. Each distinct port number gets the next free port from `firstPort`, and keeps it. Ports beyond
 * the first `endpointPortCount` are dropped.
 */
export function loopbackPods(firstPort: number): LoopbackPods {
  const highPorts = new Map<number, number>()

  function withHighPort<T extends { readonly port?: number; readonly protocol?: string }>(given: T): readonly T[] {
    const { port, protocol = 'TCP' } = given
    if (port === undefined || protocol !== 'TCP') return []
    if (!highPorts.has(port) && highPorts.size < endpointPortCount) highPorts.set(port, firstPort + highPorts.size)
    return highPorts.has(port) ? [{ ...given, port: highPorts.get(port) }] : []
  }

  function rewriteSlice(slice: EndpointSlice): EndpointSlice {
    const podAddresses = podEndpoints([slice].filter(isIpv4)).addresses
    const endpoints = (slice.endpoints ?? [])
      .map((endpoint) => ({
        ...endpoint,
        addresses: (endpoint.addresses ?? []).filter((ip) => podAddresses.includes(ip)).map(onLoopback),
      }))
      .filter(({ addresses }) => addresses.length > 0)
    return { ...slice, endpoints, ports: (slice.ports ?? []).flatMap(withHighPort) }
  }

  function listeners(slices: Iterable<EndpointSlice>): PodEndpoints {
    const endpoints = podEndpoints([...slices].filter(isIpv4)).endpoints.flatMap((endpoint) =>
      withHighPort({
        ...endpoint,
        address: onLoopback(endpoint.address),
        shownAs: joinHostPort(endpoint.address, endpoint.port),
      }),
    )
    return { addresses: [], endpoints }
  }

  return { rewriteSlice, listeners }
}

function onLoopback(address: string): string {
  return address.replace(/^\d+/, '127')
}
