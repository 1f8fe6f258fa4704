// The demo cluster of `kubewire up` has mock Pods: echo servers that listen on the endpoints of the EndpointSlices and
// reply with their Service's name. This module computes the addresses and listeners that they need.

import { contains, type EndpointSlice, parseCidr, parseIp, serviceNameLabel } from '@kubewire/kube-model'
import type { EchoEndpoint } from './echo-child.ts'
import { demoNetwork } from './plan.ts'

/** The addresses and listeners of all mock Pods. */
export interface PodEndpoints {
  /** The addresses to assign, sorted. */
  readonly addresses: readonly string[]
  /** The echo listeners, sorted. Only TCP and UDP ports get one. */
  readonly endpoints: readonly EchoEndpoint[]
}

/**
 * Returns the addresses and listeners for the slices. Addresses outside the Pod networks, such as the API server's, are
 * ignored. So are those of the DNS server and the ingress controller, which are real daemons.
 */
export function buildPodEndpoints(slices: Iterable<EndpointSlice>): PodEndpoints {
  const networks = demoNetwork.podNetworks.map(parseCidr)
  const daemonAddresses = new Set<string>([demoNetwork.dnsPodIp, demoNetwork.ingressPodIp])
  const addresses = new Set<string>()
  const endpoints = new Map<string, EchoEndpoint>()
  for (const slice of slices) {
    const name = slice.metadata?.labels?.[serviceNameLabel] ?? slice.metadata?.name ?? 'nobody'
    for (const address of (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? [])) {
      const ip = parseIp(address)
      if (ip === undefined || !networks.some((network) => network !== undefined && contains(network, ip))) continue
      if (daemonAddresses.has(address)) continue
      addresses.add(address)
      for (const { port, protocol = 'TCP' } of slice.ports ?? []) {
        if (port === undefined || (protocol !== 'TCP' && protocol !== 'UDP')) continue
        // A Pod cannot tell through which of its Services a request came, so its replies name all of them.
        const key = `${protocol} ${address} ${port}`
        const names = new Set(endpoints.get(key)?.name.split(',')).add(name)
        endpoints.set(key, { name: [...names].sort().join(','), protocol, address, port })
      }
    }
  }
  return {
    addresses: [...addresses].sort(),
    endpoints: [...endpoints].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, endpoint]) => endpoint),
  }
}

export function isIpv4Slice(slice: EndpointSlice): boolean {
  return slice.addressType === 'IPv4'
}
