// Generates the nftables elements of each Service port for `--nftables-layout flat`. Upstream kube-proxy's layout has
// chains for each port. In the flat layout, a port consists only of elements in shared sets and maps, so the cost of a
// change does not depend on the cluster's size. The static rules that read them are in flat-static-chains.ts.
//
// The exception is a port with session affinity. It keeps kube-proxy's per-port chains, in which deleting an endpoint's
// affinity set releases all its clients atomically.
//
// A "destination" is an IP and port, or a NodePort. For example, the cluster IP 10.96.0.1:80 with two endpoints gets
// two numbered "slots" in the map `flat/endpoints-ips-tcp`, of which a static rule picks one at random:
//
//   10.96.0.1 . 80 . 0 : 10.244.1.5 . 8080
//   10.96.0.1 . 80 . 1 : 10.244.2.7 . 8080
//
// An external destination (external IP, load balancer IP or NodePort) is also added to a set that tells the static
// rules its traffic policy.
//
// `port.facts` are a port's settings from its Service, and `vips` its load balancer IPs.

import type { EndpointInfo } from '../proxy/endpoint.ts'
import type { PortView } from '../proxy/sections/section.ts'
import { sizeClassBits, sizeClassOf } from './flat-ladder.ts'
import {
  buildFlatSetsAndMaps,
  endpointMapName,
  handlingSetName,
  type NftDestinationKind,
  type NftEndpointPool,
  sizeClassSetName,
  sourceRangeSetName,
  sourceRestrictedSetName,
} from './flat-sets.ts'
import { orderEndpointsBySlot } from './flat-slots.ts'
import { buildFlatStaticChains } from './flat-static-chains.ts'
import { elementGroupId, elementGroupOf, kubeProxyLayout } from './kube-proxy-layout.ts'
import type { DestinationElementGroup, NftTableLayout, SetOrMapEntry } from './layout.ts'
import { printDisjointCidrs } from './list-ranges.ts'
import type { NftOptions } from './nft-options.ts'
import { allowedSourceRanges, buildDnatChainsAndSets } from './service-chains.ts'
import { dispatchEntries, noEndpointEntries } from './service-elements.ts'

/**
 * The flat layout. `elementGroups` returns a port's elements, in groups with an ID for each destination. If two
 * Services produce the same ID, only one group is installed. The IDs are those of kube-proxy's layout, so both layouts
 * pick the same one.
 */
export const flatLayout: NftTableLayout = {
  staticChains: buildFlatStaticChains,
  sharedSetsAndMaps: (options) => [...kubeProxyLayout.sharedSetsAndMaps(options), ...buildFlatSetsAndMaps()],
  hasPerPortObjects: hasAffinity,
  perPortObjects: buildDnatChainsAndSets,
  elementGroups: (port, options) => [
    ...(hasAffinity(port) ? affinityElementGroups(port) : endpointElementGroups(port)),
    ...noEndpointElementGroups(port),
    ...sourceRangeElementGroups(port, options),
  ],
}

/** An IP address and port, or a NodePort, at which clients reach a Service port. */
interface Destination {
  /** `ips` or `nodeports`, each of which has its own sets and maps. */
  readonly kind: NftDestinationKind
  readonly protocol: string
  /** The lookup key in nft syntax, such as `10.96.0.1 . tcp . 80`, or `tcp . 30080` for a NodePort. */
  readonly key: string
  /** The key without the protocol, for sets and maps that exist once per protocol. */
  readonly keyWithoutProtocol: string
}

function ipDestination({ facts: portInfo }: PortView, ip: string): Destination {
  const protocol = portInfo.protocol.toLowerCase()
  return {
    kind: 'ips',
    protocol,
    key: `${ip} . ${protocol} . ${portInfo.port}`,
    keyWithoutProtocol: `${ip} . ${portInfo.port}`,
  }
}

function externalDestinations(port: PortView): readonly Destination[] {
  const { externalIps, vips, nodePort } = port.facts
  const ips = [...externalIps, ...vips].map((ip) => ipDestination(port, ip.text))
  if (nodePort === undefined) return ips
  const protocol = port.facts.protocol.toLowerCase()
  return [
    ...ips,
    { kind: 'nodeports', protocol, key: `${protocol} . ${nodePort}`, keyWithoutProtocol: String(nodePort) },
  ]
}

function hasAffinity({ facts: portInfo }: PortView): boolean {
  return portInfo.affinitySeconds !== undefined
}

/**
 * Returns kube-proxy's verdict map elements for a port with session affinity, except those for source ranges, which
 * `sourceRangeElementGroups` handles for all ports.
 */
function affinityElementGroups(port: PortView): readonly DestinationElementGroup[] {
  return dispatchEntries(port)
    .filter(({ map }) => map !== 'firewall-ips')
    .map(elementGroupOf)
}

/** Returns the elements that lead each destination of a port without session affinity to its endpoints. */
function endpointElementGroups(port: PortView): readonly DestinationElementGroup[] {
  const { isInternalLocal, isExternalLocal, clusterIp } = port.facts
  const { cluster, local, hasEndpoints, hasInternal } = port.endpoints
  if (!hasEndpoints) return []
  const external = externalDestinations(port).map(
    (destination): DestinationElementGroup => ({
      id: elementGroupId(`service-${destination.kind}`, destination.key),
      entries: () => [
        [handlingSetName(isExternalLocal ? 'external-local' : 'external', destination.kind), destination.key],
        // Under the Local policy, traffic from Pods and from the node may still use all endpoints. So store two pools
        // of endpoints: all of them, and those on this node.
        ...buildSlotEntries(destination, 'endpoints', cluster),
        ...(isExternalLocal ? buildSlotEntries(destination, 'local', local) : []),
      ],
    }),
  )
  // `hasInternal` means that this node has an endpoint for traffic to the cluster IP.
  if (!hasInternal) return external
  const destination = ipDestination(port, clusterIp.text)
  return [
    {
      id: elementGroupId('service-ips', destination.key),
      entries: () => buildSlotEntries(destination, 'endpoints', isInternalLocal ? local : cluster),
    },
    ...external,
  ]
}

/**
 * Returns the elements for one pool of a destination's endpoints: the main pool (`endpoints`) or those on this node
 * (`local`). Each endpoint gets a numbered slot in a shared map.
 *
 * The static rules must know roughly how many slots to pick from. So a destination with more than four endpoints has a
 * "size class": 0 for up to 16 endpoints, 1 for up to 32, and so on. The class is stored in binary, with one set for
 * each bit. For example, a destination of class 5 is in the sets for the bits 4 and 1.
 */
function buildSlotEntries(
  destination: Destination,
  pool: NftEndpointPool,
  endpoints: readonly EndpointInfo[],
): readonly SetOrMapEntry[] {
  const map = endpointMapName(pool, destination.kind, destination.protocol)
  const entries = orderEndpointsBySlot(endpoints).map(
    ({ ip, port }, slot): SetOrMapEntry => [
      map,
      { key: `${destination.keyWithoutProtocol} . ${slot}`, address: ip.text, port },
    ],
  )
  const sizeClass = sizeClassOf(endpoints.length)
  if (sizeClass === undefined) return entries
  // Without a bit, `sizeClassSetName` names the set of all destinations that have a size class.
  entries.push([sizeClassSetName(pool, destination.kind), destination.key])
  for (const bit of sizeClassBits)
    if (sizeClass & bit) entries.push([sizeClassSetName(pool, destination.kind, bit), destination.key])
  return entries
}

/**
 * Returns the elements for traffic without a usable endpoint. Traffic to drop gets an element in kube-proxy's verdict
 * map. To reject traffic, that map would need a `goto` to a chain, and adding one makes the kernel validate the whole
 * table. So traffic to reject gets an element in a set, such as `flat/rejected-ips`, instead.
 */
function noEndpointElementGroups(port: PortView): readonly DestinationElementGroup[] {
  return noEndpointEntries(port).map((mapEntry) => {
    const { key, verdict } = mapEntry.element
    const set = handlingSetName('rejected', mapEntry.map === 'no-endpoint-nodeports' ? 'nodeports' : 'ips')
    const group = elementGroupOf(mapEntry)
    return verdict.kind === 'drop' ? group : { ...group, entries: () => [[set, key]] }
  })
}

/** Returns the elements that mark each load balancer IP as restricted, and list its allowed source ranges. */
function sourceRangeElementGroups(port: PortView, options: NftOptions): readonly DestinationElementGroup[] {
  const sources = allowedSourceRanges(port, options)
  if (sources.length === 0) return []
  return port.facts.vips.map((ip) => {
    const { key, keyWithoutProtocol, protocol } = ipDestination(port, ip.text)
    const entry = (prefix: string): SetOrMapEntry => [sourceRangeSetName(protocol), `${keyWithoutProtocol} . ${prefix}`]
    return {
      id: elementGroupId('firewall-ips', key),
      entries: () => [[sourceRestrictedSetName, key], ...printDisjointCidrs(sources).map(entry)],
    }
  })
}
