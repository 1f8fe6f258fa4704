// The flat layout: a Service port is only elements of shared sets and maps, so a change costs the same in any cluster.
// Ports with session affinity keep kube-proxy's chains, where deleting an endpoint's set releases its clients atomically.

import type { EndpointFacts } from '../proxy/endpoint.ts'
import type { PortView } from '../proxy/sections/section.ts'
import {
  type Addressing,
  endpointMap,
  flatChains,
  flatContainers,
  type Pool,
  restrictedSet,
  sizeSet,
  sourceRangeSet,
  traitSet,
} from './flat-frame.ts'
import { sizeBits, sizeClassOf } from './flat-ladder.ts'
import { inSlotOrder } from './flat-slots.ts'
import { claimOf, kubeProxyLayout } from './kube-proxy-layout.ts'
import type { Claim, Entry, Layout } from './layout.ts'
import { listDisjointPrefixes } from './list-ranges.ts'
import type { NftOptions } from './nft-options.ts'
import { allowedSources, natParts, served, unserved } from './service-chains.ts'

/** Its claims have the ids of kube-proxy's layout, so the same Service wins a contested address in both. */
export const flatLayout: Layout = {
  chains: flatChains,
  containers: (options) => [...kubeProxyLayout.containers(options), ...flatContainers()],
  hasOwnParts: hasAffinity,
  ownParts: natParts,
  claims: (port, options) => [
    ...(hasAffinity(port) ? affinityClaims(port) : endpointClaims(port)),
    ...noEndpointClaims(port),
    ...sourceRangeClaims(port, options),
  ],
}

interface Destination {
  readonly addressing: Addressing
  readonly protocol: string
  readonly key: string
  /** The key in sets and maps of one protocol. */
  readonly shortKey: string
}

function ipDestination({ facts }: PortView, ip: string): Destination {
  const protocol = facts.protocol.toLowerCase()
  return { addressing: 'ips', protocol, key: `${ip} . ${protocol} . ${facts.port}`, shortKey: `${ip} . ${facts.port}` }
}

function externalDestinations(port: PortView): readonly Destination[] {
  const { externalIps, vips, nodePort } = port.facts
  const ips = [...externalIps, ...vips].map((ip) => ipDestination(port, ip.text))
  if (nodePort === undefined) return ips
  const protocol = port.facts.protocol.toLowerCase()
  return [...ips, { addressing: 'nodeports', protocol, key: `${protocol} . ${nodePort}`, shortKey: String(nodePort) }]
}

function hasAffinity({ facts }: PortView): boolean {
  return facts.affinitySeconds !== undefined
}

function affinityClaims(port: PortView): readonly Claim[] {
  return served(port)
    .filter(({ map }) => map !== 'firewall-ips')
    .map(claimOf)
}

function endpointClaims(port: PortView): readonly Claim[] {
  const { isInternalLocal, isExternalLocal, clusterIp } = port.facts
  const { cluster, local, hasEndpoints, hasInternal } = port.endpoints
  if (!hasEndpoints) return []
  const external = externalDestinations(port).map(
    (to): Claim => ({
      id: `service-${to.addressing} ${to.key}`,
      entries: () => [
        [traitSet(isExternalLocal ? 'external-local' : 'external', to.addressing), to.key],
        ...slotEntries(to, cluster, isExternalLocal ? local : []),
      ],
    }),
  )
  if (!hasInternal) return external
  const to = ipDestination(port, clusterIp.text)
  return [
    { id: `service-ips ${to.key}`, entries: () => slotEntries(to, isInternalLocal ? local : cluster, []) },
    ...external,
  ]
}

function slotEntries(
  to: Destination,
  endpoints: readonly EndpointFacts[],
  local: readonly EndpointFacts[],
): readonly Entry[] {
  return [...slotsOf(to, 'endpoints', endpoints), ...slotsOf(to, 'local', local)]
}

function slotsOf(to: Destination, pool: Pool, endpoints: readonly EndpointFacts[]): readonly Entry[] {
  const map = endpointMap(pool, to.addressing, to.protocol)
  const entries = inSlotOrder(endpoints).map(
    ({ ip, port }, slot): Entry => [map, { key: `${to.shortKey} . ${slot}`, address: ip.text, port }],
  )
  const sizeClass = sizeClassOf(endpoints.length)
  if (sizeClass !== undefined)
    for (const bit of [undefined, ...sizeBits.filter((one) => sizeClass & one)])
      entries.push([sizeSet(pool, to.addressing, bit), to.key])
  return entries
}

function noEndpointClaims(port: PortView): readonly Claim[] {
  return unserved(port).map((placed) => {
    const { key, verdict } = placed.element
    const set = traitSet('rejected', placed.map === 'no-endpoint-nodeports' ? 'nodeports' : 'ips')
    return verdict.kind === 'drop' ? claimOf(placed) : { ...claimOf(placed), entries: () => [[set, key]] }
  })
}

function sourceRangeClaims(port: PortView, options: NftOptions): readonly Claim[] {
  const sources = allowedSources(port, options)
  if (sources.length === 0) return []
  return port.facts.vips.map((ip) => {
    const { key, shortKey, protocol } = ipDestination(port, ip.text)
    const entry = (prefix: string): Entry => [sourceRangeSet(protocol), `${shortKey} . ${prefix}`]
    return {
      id: `firewall-ips ${key}`,
      entries: () => [[restrictedSet, key], ...listDisjointPrefixes(sources).map(entry)],
    }
  })
}
