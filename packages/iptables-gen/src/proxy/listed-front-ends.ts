// Extracts the UDP Service addresses and NodePorts ("front ends") from the rules that a previous run left in the
// kernel. Their Services may have been deleted since, in which case these rules are the only record of which conntrack
// entries to delete.

import { joinHostPort } from '@kubewire/kube-model'
import type { UdpDestinationKey, UdpFrontEndIndex } from './stale-flows.ts'

const addressPatterns = [
  // iptables: `-A KUBE-SERVICES -d 10.96.0.10/32 -p udp … --dport 53 -j KUBE-SVC-…`
  /^-A KUBE-SERVICES -d (\S+)\/\d+ -p udp .*--dport (\d+) -j KUBE-/gm,
  // An element of an nftables verdict map: `10.96.0.10 . udp . 53 : goto service-…`
  /\s([\da-f.:]+) \. udp \. (\d+) : goto (?:service|external)-/g,
]

const nodePortPatterns = [
  // iptables: `-A KUBE-NODEPORTS -p udp … --dport 30053 -j KUBE-EXT-…`
  /^-A KUBE-NODEPORTS -p udp .*--dport (\d+) -j KUBE-/gm,
  // An element of an nftables verdict map: `udp . 30053 : goto external-…`
  /[{,]\s+udp \. (\d+) : goto external-/g,
]

/**
 * A UDP map of `--nftables-layout flat`, such as `flat/endpoints-ips-udp`. That layout has one map element for each
 * endpoint of a front end, and tells them apart by a number, the "slot".
 */
const flatMapPattern = /map flat\/\w+-\w+-udp \{[^}]*/g

/** An element of a flat map, whose key is `address . port . slot`, or `port . slot` for a NodePort. */
const flatElementPattern = /[{,]\s+(?:(\S+) \. )?(\d+) \. \d+ : /g

/**
 * The address and port of a DNAT target, in one of three forms. An IPv6 address may be in brackets.
 * - An iptables rule: `--to-destination 10.244.1.5:53`
 * - An nftables rule: `dnat to 10.244.1.5:53`
 * - The value of an nftables map element: `0 : 10.244.1.5 . 53`
 */
const endpointPattern = /(?:--to-destination|dnat to|\d :) \[?([\da-f.:]+?)\]?(?::| \. )(\d+)(?=[\s,])/g

/**
 * Returns the UDP front ends in the output of `iptables-save` or `nft list table`. It does not work out which endpoint
 * belongs to which front end. All share one `servingEndpoints` set, which has every DNAT target in the listing if there
 * is a UDP NodePort, and is otherwise empty.
 */
export function parseUdpFrontEnds(listing: string): UdpFrontEndIndex {
  const destinations = parseUdpDestinations(listing)
  // Another program may DNAT the same port number as a NodePort, so the caller needs the endpoints to recognize a
  // NodePort's conntrack entries. It does not need them for Service addresses, and most clusters have no UDP NodePort.
  const endpoints = destinations.some((key) => typeof key === 'number') ? [...listing.matchAll(endpointPattern)] : []
  const servingEndpoints = new Set(endpoints.map(hostPortOf))
  // The Service's name is unknown, so the destination is used instead.
  return new Map(destinations.map((key) => [key, [{ servicePort: String(key), servingEndpoints }]]))
}

/** Returns the `address:port` of each UDP Service address in the listing, and the number of each UDP NodePort. */
function parseUdpDestinations(listing: string): readonly UdpDestinationKey[] {
  const destinations: UdpDestinationKey[] = []
  for (const pattern of addressPatterns)
    for (const match of listing.matchAll(pattern)) destinations.push(hostPortOf(match))
  for (const pattern of nodePortPatterns)
    for (const [, port] of listing.matchAll(pattern)) destinations.push(Number(port))
  for (const [map] of listing.matchAll(flatMapPattern))
    for (const [, address, port] of map.matchAll(flatElementPattern))
      destinations.push(address === undefined ? Number(port) : joinHostPort(address, Number(port)))
  return destinations
}

function hostPortOf([, address, port]: RegExpMatchArray): string {
  return joinHostPort(String(address), Number(port))
}
