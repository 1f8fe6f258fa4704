// `kubewire diff` compares two sets of manifests by simulating sample requests. This file generates the samples that
// arrive through a proxy: a load balancer that terminates ("offloads") TLS and sets `X-Forwarded-Proto`.

import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { rangesContain } from '../../engine/clients/client.ts'
import { sampleAddressesForCidrs, uniqueByJsonKey } from './clients.ts'
import type { HostRequests } from './sample-requests.ts'

const schemeHeader = 'x-forwarded-proto'

/**
 * Returns sample addresses of proxies whose `X-Forwarded-Proto` is trusted in at least one of `models`, the ingress
 * controllers' configurations. Addresses that are in exactly the same lists of trusted CIDRs share one sample.
 */
export function sampleTrustedProxies(models: readonly Model[]): readonly string[] {
  // Each list has the trusted CIDRs of one controller ConfigMap or one Gateway.
  const lists = models.flatMap(({ settings, gateway }) => [
    ...(settings['use-forwarded-headers'] ? [settings['proxy-real-ip-cidr']] : []),
    ...(gateway?.ports ?? []).flatMap(({ parameters }) =>
      parameters?.usesForwardedProto ? [parameters.trustedProxies ?? []] : [],
    ),
  ])
  return sampleAddressesForCidrs(lists).filter((address) => lists.some((list) => rangesContain(list, address)))
}

/**
 * Adds a copy of each request as each of the proxies would forward it. A sample that already has `X-Forwarded-Proto`,
 * because a route matches on that header, is sent only through the proxies.
 */
export function withOffloadedRequests(hostRequests: HostRequests, proxies: readonly string[]): HostRequests {
  if (proxies.length === 0) return hostRequests
  const direct = hostRequests.requests.filter(({ headers }) => headers?.[schemeHeader] === undefined)
  const offloaded = proxies.flatMap((proxyAddress) =>
    hostRequests.requests.map((request) => {
      const scheme = request.headers?.[schemeHeader] ?? 'https'
      const forwarded = { [schemeHeader]: scheme, 'x-forwarded-port': scheme === 'https' ? '443' : '80' }
      return { ...request, headers: { ...forwarded, ...request.headers }, proxyAddress }
    }),
  )
  // `uniqueByJsonKey` removes duplicates, which arise if two samples differ only in the headers that were just added.
  return { ...hostRequests, requests: [...direct, ...uniqueByJsonKey(offloaded, (request) => request)] }
}

/** Reports whether the request comes through a proxy to which the client connected with HTTPS. */
export function isTlsOffloaded({ proxyAddress, headers }: SimulatedRequest): boolean {
  return proxyAddress !== undefined && headers?.[schemeHeader] === 'https'
}
