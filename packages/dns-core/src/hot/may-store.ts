// The checks with which `HotAnswers` decides whether a reply may be stored, and which cluster changes evict it.
// `HotAnswers` keeps pre-encoded responses, and resends them without running the plugins.

import { type ClusterSource, preEncodedZoneOf } from '../chain/covering-ancestor.ts'
import { evictionKeyOf, labelsInZone } from '../kube/eviction-keys.ts'
import type { Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import { opcode, rcode, rrClass, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'

/**
 * Reports whether a reply is a complete NOERROR or NXDOMAIN to a standard IN query, and overrides nothing in the header
 * or OPT record.
 */
export function isPlainReply(query: Query, reply: Reply, maxUdpBytes: number | undefined): boolean {
  const isStandardQuery = query.class === rrClass.IN && query.opcode === opcode.QUERY
  if (!isStandardQuery || reply.truncated) return false
  const overridesOptions = reply.ednsOptions !== undefined || reply.repeatedOptions !== undefined
  const overridesDoBit = reply.saysDnssecOk !== undefined
  const overridesUdpSize = reply.udpSize !== undefined && reply.udpSize !== maxUdpBytes
  const overridesHeader = reply.recursionDesired !== undefined || reply.hasQuestion === false
  if (overridesOptions || overridesDoBit || overridesUdpSize || overridesHeader) return false
  return reply.rcode === rcode.NOERROR || reply.rcode === rcode.NXDOMAIN
}

/**
 * Reports whether a reply of the kubernetes plugin depends only on the queried name. Replies that follow a CNAME do
 * not.
 */
export function isClusterReply(query: Query, reply: Reply): boolean {
  if (!reply.authoritative) return false
  // NS records are excluded, because they depend on more than one object.
  const types: readonly number[] = [rrType.A, rrType.AAAA, rrType.SRV, rrType.PTR]
  if (reply.answer.length > 0) return reply.answer.every((r) => types.includes(r.type) && r.name === query.name)
  const hasOnlySoa = reply.authority.length === 1 && reply.authority[0]?.type === rrType.SOA
  return hasOnlySoa && query.type !== rrType.NS
}

/**
 * Returns the key under which a cluster change evicts the response for a lower-case name, such as `shop/tea` for
 * `tea.shop.svc.cluster.local.` Returns `undefined` if responses for the name's zone may not be pre-encoded, or if the
 * cluster index does not report changes to its answer: that of `ns.dns.ZONE`, and of Pod names with `pods verified`.
 */
export function watchedEvictionKeyOf(name: Name, source: ClusterSource): string | undefined {
  const zone = preEncodedZoneOf(name, source)
  if (zone === undefined) return undefined
  const [kindLabel, secondLabel] = labelsInZone(name, zone)
  if (kindLabel === 'pod' && source.options.podMode === 'verified') return undefined
  const isNameServer = kindLabel === 'dns' && secondLabel === 'ns'
  return isNameServer ? undefined : evictionKeyOf(name, source.options)
}
