// Decides whether a DNS reply may be "pre-encoded": stored as bytes that the server resends without running the
// plugins. Also finds the key by which a change in the cluster evicts a stored reply. hot-answers.ts does the storing.

import { type ClusterSource, preEncodedZoneOf } from '../chain/covering-ancestor.ts'
import { evictionKeyOf, labelsInZone } from '../kube/eviction-keys.ts'
import type { Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import { opcode, rcode, rrClass, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'

/**
 * Reports whether a reply is an untruncated NOERROR or NXDOMAIN to a standard IN query, in which no plugin has
 * overridden what is normally derived from the query: the RD flag, the question and the EDNS OPT record.
 *
 * @param maxUdpBytes - the UDP size limit that the `bufsize` plugin sets, if any. It does not count as an override.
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
 * Reports whether a reply of the kubernetes plugin depends only on the cluster objects behind the queried name. It must
 * be authoritative, and be either negative or consist of A, AAAA, SRV or PTR records of that name, without a CNAME.
 */
export function isClusterReply(query: Query, reply: Reply): boolean {
  if (!reply.authoritative) return false
  // Replies to NS queries are excluded, here and below, because they depend on more than one object.
  const types: readonly number[] = [rrType.A, rrType.AAAA, rrType.SRV, rrType.PTR]
  if (reply.answer.length > 0) return reply.answer.every((r) => types.includes(r.type) && r.name === query.name)
  const hasOnlySoa = reply.authority.length === 1 && reply.authority[0]?.type === rrType.SOA
  return hasOnlySoa && query.type !== rrType.NS
}

/**
 * Returns the key under which a cluster change evicts the response for a lower-case name. For example,
 * `tea.shop.svc.cluster.local.` gives `shop/tea`, the namespace and name of its Service.
 *
 * Returns `undefined` if responses for the name's zone may not be pre-encoded. It also does so for two kinds of names
 * whose answers can change without notice: the zone's name server `ns.dns.ZONE`, and Pod names if the Corefile has
 * `pods verified`.
 */
export function watchedEvictionKeyOf(name: Name, source: ClusterSource): string | undefined {
  const zone = preEncodedZoneOf(name, source)
  if (zone === undefined) return undefined
  // The labels are listed from right to left: `ns.dns.ZONE` gives `dns`, `ns`.
  const [kindLabel, secondLabel] = labelsInZone(name, zone)
  if (kindLabel === 'pod' && source.options.podMode === 'verified') return undefined
  const isNameServer = kindLabel === 'dns' && secondLabel === 'ns'
  return isNameServer ? undefined : evictionKeyOf(name, source.options)
}
