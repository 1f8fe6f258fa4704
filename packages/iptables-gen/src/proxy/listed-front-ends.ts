// Extracts the UDP Service addresses and NodePorts ("front ends") from the rules that a previous run left in the
// kernel. Their Services may have been deleted since, in which case these rules are the only record of which conntrack
// entries to delete. Called by the UDP flow tracker.

import { joinHostPort } from '@kubewire/kube-model'
import type { FrontEnds } from './stale-flows.ts'

// Patterns for iptables and for kube-proxy's nftables layout. `flatMaps` covers the other nftables layout
// (`--nftables-layout flat`), which stores endpoints in numbered slots of maps that are named after the protocol.
const addressPatterns = [
  /^-A KUBE-SERVICES -d (\S+)\/\d+ -p udp .*--dport (\d+) -j KUBE-/gm,
  /\s([\da-f.:]+) \. udp \. (\d+) : goto (?:service|external)-/g,
]
const nodePortPatterns = [
  /^-A KUBE-NODEPORTS -p udp .*--dport (\d+) -j KUBE-/gm,
  /[{,]\s+udp \. (\d+) : goto external-/g,
]
const flatMaps = /map flat\/\w+-\w+-udp \{[^}]*/g
/** An element of a flat map, whose key is `address . port . slot`, or `port . slot` for a NodePort. */
const flatElements = /[{,]\s+(?:(\S+) \. )?(\d+) \. \d+ : /g
/**
 * The address and port of a DNAT target: in an iptables rule, in an nftables rule, or as the value of a map element.
 */
const endpointPattern = /(?:--to-destination|dnat to|\d :) \[?([\da-f.:]+?)\]?(?::| \. )(\d+)(?=[\s,])/g

/**
 * Parses the output of `iptables-save` or `nft list table`. It does not work out which endpoint belongs to which
 * destination, so all destinations share one set of endpoints.
 */
export function listedFrontEnds(listing: string): FrontEnds {
  // A key is `address:port`, or the number of a NodePort.
  const keys: (string | number)[] = []
  for (const pattern of addressPatterns) for (const match of listing.matchAll(pattern)) keys.push(addressKey(match))
  for (const pattern of nodePortPatterns) for (const [, port] of listing.matchAll(pattern)) keys.push(Number(port))
  for (const [map] of listing.matchAll(flatMaps))
    for (const [, address, port] of map.matchAll(flatElements))
      keys.push(address === undefined ? Number(port) : joinHostPort(address, Number(port)))
  // Another program may DNAT the same port number as a NodePort, so the tracker recognizes a NodePort's conntrack
  // entries by their endpoints. Endpoints are parsed only for that, and most clusters have no UDP NodePort.
  const endpoints = keys.some((key) => typeof key === 'number') ? [...listing.matchAll(endpointPattern)] : []
  const serving = new Set(endpoints.map(addressKey))
  // The Service's name is unknown, so the key is used instead.
  return new Map(keys.map((key) => [key, [{ servicePort: String(key), serving }]]))
}

function addressKey([, address, port]: RegExpMatchArray): string {
  return joinHostPort(String(address), Number(port))
}
