// Ranks how specifically an entry point (an Ingress class or Gateway) matches the host of a request. If several serve
// the host, entry-points.ts sends the request to those with the lowest rank: `shop.example.org` beats `*.example.org`,
// which beats a rule without a host.

import { anyHostname, coveringHostnames, type ResolvedGateway, servedHostnames } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { ControllerSimulation } from '@kubewire/nginx-gen/internal'
import type { AccessPath } from './access-path.ts'

/** How specifically an entry point matches a host. The values agree with those of `rankHostMatch`. */
export const hostRanks: Readonly<Record<'exact' | 'wildcard' | 'anyHost' | 'unmatched', number>> = {
  exact: 0,
  wildcard: 1,
  anyHost: 2,
  unmatched: 3,
}

/** An Ingress class or Gateway, with the network paths that a request may take through it. */
export interface RankedEntryPoint {
  readonly name: string
  /** One of `hostRanks`. Public DNS is assumed to point at the entry point with the lowest rank. */
  readonly rank: number
  readonly paths: readonly AccessPath[]
}

/** Returns the rank of the Gateway listener or nginx server that received a simulated request. */
export function simulatedRank({ gatewayTrace, branches: [{ decision }] }: ControllerSimulation, host: string): number {
  if (gatewayTrace !== undefined) return routeRank({ listeners: [gatewayTrace.listener] }, host)
  const { server, location } = decision
  if (server === undefined) return decision.kind === 'redirected' ? hostRanks.exact : hostRanks.unmatched
  // `_` is nginx's catch-all server.
  if (server.host === '_') return location === undefined ? hostRanks.unmatched : hostRanks.anyHost
  return server.host === host || server.aliases.includes(host) ? hostRanks.exact : hostRanks.wildcard
}

/** Returns the hostnames that the routes of a listener serve. */
export const routeHostnames: (listener: ResolvedGateway['listeners'][number]) => ReadonlySet<string> =
  memoizeByIdentity(
    ({ routes, hostname }: ResolvedGateway['listeners'][number]): ReadonlySet<string> =>
      new Set(routes.flatMap(({ hostnames }) => servedHostnames(hostnames, hostname))),
  )

/** Returns the rank of the route hostname that matches `host` most specifically on any of the listeners. */
export function routeRank({ listeners }: Pick<ResolvedGateway, 'listeners'>, host: string): number {
  const name = coveringHostnames(host).find((one) => listeners.some((listener) => routeHostnames(listener).has(one)))
  if (name === undefined) return hostRanks.unmatched
  if (name === host) return hostRanks.exact
  return name === anyHostname ? hostRanks.anyHost : hostRanks.wildcard
}
