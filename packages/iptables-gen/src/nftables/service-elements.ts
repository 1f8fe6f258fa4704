// Generates the elements that one Service port adds to the shared nftables sets and verdict maps, for the table
// layouts. A verdict map sends a packet to a chain, or drops it, by its destination. service-chains.ts generates those
// chains.
//
// The input is a `PortView`. Its `facts` (here also `portInfo`) are the port's settings from its Service, in which
// `vips` are the load balancer IPs.

import type { Ip } from '@kubewire/kube-model'
import type { EndpointInfo } from '../proxy/endpoint.ts'
import type { PortView } from '../proxy/sections/section.ts'
import { nftServicePortName } from './names.ts'
import { goto, protocolOf } from './service-chains.ts'
import type { NftVerdict, NftVerdictMapElement } from './table.ts'

/** An element, with the name of the verdict map that it goes into. */
export interface VerdictMapEntry {
  readonly map: string
  readonly element: NftVerdictMapElement
}

/** Returns the port's elements in the shared verdict maps. Another port may need the same key. */
export function verdictMapEntries(port: PortView): readonly VerdictMapEntry[] {
  return [...dispatchEntries(port), ...noEndpointEntries(port)]
}

/**
 * Returns the port's members of the shared sets `cluster-ips` and `hairpin-connections`. Other ports may add the same
 * members.
 */
export function sharedSetMembers(port: PortView): readonly (readonly [set: string, member: string])[] {
  const members: (readonly [string, string])[] = [['cluster-ips', port.facts.clusterIp.text]]
  // `reachable` are the endpoints that either traffic policy, Cluster or Local, may use.
  for (const endpoint of port.endpoints.reachable)
    if (endpoint.isLocal) members.push(['hairpin-connections', hairpinKey(port, endpoint)])
  return members
}

/**
 * Returns the key of a connection from an endpoint to itself. Such a connection must be masqueraded, or its reply would
 * bypass the NAT.
 */
function hairpinKey({ facts: portInfo }: PortView, { ip, port }: EndpointInfo): string {
  return `${ip.text} . ${ip.text} . ${portInfo.protocol.toLowerCase()} . ${port}`
}

/** Returns the verdict map key for one IP of a Service port, such as `10.96.0.1 . tcp . 80`. */
function ipKey(port: PortView, ip: Ip): string {
  return `${ip.text} . ${protocolOf(port)} . ${port.facts.port}`
}

/** Returns the verdict map elements that dispatch to the chains of a Service port. */
export function dispatchEntries(port: PortView): readonly VerdictMapEntry[] {
  const { facts: portInfo, endpoints } = port
  const name = nftServicePortName(portInfo)
  const protocol = protocolOf(port)
  const entries: VerdictMapEntry[] = []
  const add = (map: string, key: string, chain: string): void => {
    entries.push({ map, element: { key, verdict: goto(chain) } })
  }
  // `hasInternal`: the internal traffic policy leaves this node an endpoint to send to.
  if (endpoints.hasInternal) {
    const chain = portInfo.isInternalLocal ? `local-${name}` : `service-${name}`
    add('service-ips', ipKey(port, portInfo.clusterIp), chain)
  }
  // `hasEndpoints`: any node has a usable endpoint.
  if (endpoints.hasEndpoints) {
    for (const ip of [...portInfo.externalIps, ...portInfo.vips])
      add('service-ips', ipKey(port, ip), `external-${name}`)
    if (portInfo.nodePort !== undefined)
      add('service-nodeports', `${protocol} . ${portInfo.nodePort}`, `external-${name}`)
  }
  if (portInfo.sourceRanges.length > 0)
    for (const ip of portInfo.vips) add('firewall-ips', ipKey(port, ip), `firewall-${name}`)
  return entries
}

/**
 * Returns the verdict map elements for traffic without a usable endpoint. It is rejected if the Service has no
 * endpoints at all, and dropped if it only lacks local ones.
 */
export function noEndpointEntries(port: PortView): readonly VerdictMapEntry[] {
  const { facts: portInfo, endpoints } = port
  const protocol = protocolOf(port)
  const verdict: NftVerdict = endpoints.hasEndpoints ? { kind: 'drop' } : goto('reject-chain')
  const entry = (map: string, key: string): VerdictMapEntry => ({
    map,
    element: { key, verdict, comment: portInfo.id },
  })
  // `hasInternal` and `hasExternal`: the internal or external traffic policy leaves this node an endpoint to send to.
  const entries = endpoints.hasInternal ? [] : [entry('no-endpoint-services', ipKey(port, portInfo.clusterIp))]
  if (endpoints.hasExternal) return entries
  for (const ip of [...portInfo.externalIps, ...portInfo.vips])
    entries.push(entry('no-endpoint-services', ipKey(port, ip)))
  if (portInfo.nodePort !== undefined)
    entries.push(entry('no-endpoint-nodeports', `${protocol} . ${portInfo.nodePort}`))
  return entries
}
