// Which replies may be kept as ready answers, and what makes them stale.

import { repeatedZoneOf } from '../chain/covering-ancestor.ts'
import type { ServerFacts } from '../chain/plugin.ts'
import { labelsInZone, subjectOf } from '../kube/subjects.ts'
import type { Name } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import { opcode, rcode, rrClass, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'

/** Whether a reply has nothing of its own in header and OPT record, wherever it comes from. */
export function isPlainReply(query: Query, reply: Reply, maxUdpBytes: number | undefined): boolean {
  if (query.class !== rrClass.IN || query.opcode !== opcode.QUERY || reply.truncated) return false
  if (
    reply.ednsOptions !== undefined ||
    reply.repeatedOptions !== undefined ||
    (reply.udpSize !== undefined && reply.udpSize !== maxUdpBytes) ||
    reply.saysDnssecOk !== undefined
  )
    return false
  if (reply.recursionDesired !== undefined || reply.hasQuestion === false) return false
  return reply.rcode === rcode.NOERROR || reply.rcode === rcode.NXDOMAIN
}

/** Whether a plain reply of the kubernetes plugin, made without following an alias, depends on its own name alone. */
export function isClusterReply(query: Query, reply: Reply): boolean {
  if (!reply.authoritative) return false
  // Name servers depend on more than one object.
  const types: readonly number[] = [rrType.A, rrType.AAAA, rrType.SRV, rrType.PTR]
  if (reply.answer.length > 0) return reply.answer.every((r) => types.includes(r.type) && r.name === query.name)
  return query.type !== rrType.NS && reply.authority.length === 1 && reply.authority[0]?.type === rrType.SOA
}

type ClusterSource = NonNullable<ServerFacts['hot']>

/** The subject of a folded name; `undefined` when changes to its answer are not reported. */
export function watchedSubjectOf(name: Name, source: ClusterSource): string | undefined {
  const zone = repeatedZoneOf(name, source)
  if (zone === undefined) return undefined
  const [tree, second] = labelsInZone(name, zone)
  if (tree === 'pod' && source.options.podMode === 'verified') return undefined
  return tree === 'dns' && second === 'ns' ? undefined : subjectOf(name, source.options)
}
