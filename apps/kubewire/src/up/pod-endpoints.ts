// Which addresses and listeners the demo's pods need, from the EndpointSlices: the part of a kubelet that the demo has.

import { contains, type EndpointSlice, parseCidr, parseIp, serviceNameLabel } from '@kubewire/kube-model'
import type { EchoEndpoint } from './echo-child.ts'
import { demoNetwork } from './plan.ts'

/** What the `pods` namespace shall look like. */
export interface PodEndpoints {
  /** Addresses that exist, sorted. */
  readonly addresses: readonly string[]
  /** What answers there, sorted; DNS server and ingress controller answer for themselves. */
  readonly endpoints: readonly EchoEndpoint[]
}

/** Addresses outside the pod networks (an API server's, for example) are left to whoever has them. */
export function podEndpoints(slices: Iterable<EndpointSlice>): PodEndpoints {
  const networks = demoNetwork.podNetworks.map(parseCidr)
  const own = new Set<string>([demoNetwork.dnsPod, demoNetwork.ingressPod])
  const addresses = new Set<string>()
  const endpoints = new Map<string, EchoEndpoint>()
  for (const slice of slices) {
    const name = slice.metadata?.labels?.[serviceNameLabel] ?? slice.metadata?.name ?? 'nobody'
    for (const address of (slice.endpoints ?? []).flatMap((endpoint) => endpoint.addresses ?? [])) {
      const ip = parseIp(address)
      if (ip === undefined || !networks.some((network) => network !== undefined && contains(network, ip))) continue
      if (own.has(address)) continue
      addresses.add(address)
      for (const { port, protocol = 'TCP' } of slice.ports ?? []) {
        if (port === undefined || (protocol !== 'TCP' && protocol !== 'UDP')) continue
        // A Pod cannot tell through which of its Services a request came, so it names them all.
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

/** Whether a slice has IPv4 addresses. */
export function isIpv4(slice: EndpointSlice): boolean {
  return slice.addressType === 'IPv4'
}
