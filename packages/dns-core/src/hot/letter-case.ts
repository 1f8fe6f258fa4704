// Handles the letter case of the kubernetes plugin's replies, for create-response-entry.ts. A client may spell a name
// in any case, and the response repeats its spelling. The server stores one encoded response in lower case, and must
// know whether that can answer the other spellings too. `foldName` converts a name to lower case.

import { foldName, isUnder, joinName } from '../message/name.ts'
import type { Query } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import type { Reply } from '../message/reply.ts'

/** Reports whether the encoded reply is valid only for a question in the same letter case. */
export function dependsOnLetterCase({ name }: Query, reply: Reply): boolean {
  // Records other than addresses may have names in their data, which compression can point at the question.
  if (reply.answer.length > 0) return !reply.answer.every(({ data }) => data.kind === 'address')
  // A negative reply has a SOA with the names `ns.dns.ZONE` and `hostmaster.ZONE`. If the question is under `dns.ZONE`
  // or `hostmaster.ZONE`, compression points those labels at the question, and they would take on its letter case.
  const zone = foldName(reply.authority[0]?.name ?? '.')
  return ['dns', 'hostmaster'].some((label) => isUnder(joinName(label, zone), foldName(name)))
}

/**
 * Returns the reply that a lower-case question would get. Only owner names and the names in a SOA depend on the
 * question's case.
 */
export function lowerCaseReply(reply: Reply): Reply {
  return { ...reply, answer: reply.answer.map(lowerCaseRecord), authority: reply.authority.map(lowerCaseRecord) }
}

function lowerCaseRecord(record: DnsRecord): DnsRecord {
  const { name, data } = record
  if (data.kind !== 'soa') return { ...record, name: foldName(name) }
  return {
    ...record,
    name: foldName(name),
    data: { ...data, mname: foldName(data.mname), rname: foldName(data.rname) },
  }
}
