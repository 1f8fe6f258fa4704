// Computes the values that the `log` plugin reports as CoreDNS does, for log.ts: the type and class of a reply, and the
// sizes of the query and the reply. The sizes can differ from those of the messages on the wire.

import type { Outcome } from '../../message/outcome.ts'
import { estimateQuerySizeBytes, type Query } from '../../message/query.ts'
import { opcode, rcode, rrType } from '../../message/record-types.ts'
import { hasAnswers, type Reply } from '../../message/reply.ts'
import { encodeReply } from '../../wire/writer.ts'

/** The values of the `class` property, which selects the replies to log. */
export type LogClass = 'success' | 'denial' | 'error' | 'all'

type ReplyType = 'NOERROR' | 'DELEGATION' | 'NXDOMAIN' | 'NODATA' | 'SERVERERROR' | 'META' | 'OTHERERROR'

/** The class of each type of reply. */
export const classByReplyType: { readonly [type in ReplyType]: LogClass } = {
  NOERROR: 'success',
  DELEGATION: 'success',
  NXDOMAIN: 'denial',
  NODATA: 'denial',
  SERVERERROR: 'error',
  META: 'error',
  OTHERERROR: 'error',
}

/** Classifies a reply, with the type names of CoreDNS (plugin/pkg/response). */
export function replyType(query: Query, reply: Reply | undefined): ReplyType {
  if (reply === undefined) return 'OTHERERROR'
  if (query.opcode === opcode.NOTIFY || query.type === rrType.AXFR || query.type === rrType.IXFR) return 'META'
  const hasAnswer = hasAnswers(reply)
  // A wire-format reply without answers always consists of one SOA record.
  const authorityHas = (type: number): boolean =>
    reply.encoded === undefined ? reply.authority.some((record) => record.type === type) : type === rrType.SOA
  switch (reply.rcode) {
    case rcode.NOERROR:
      if (hasAnswer) return 'NOERROR'
      if (authorityHas(rrType.SOA)) return 'NODATA'
      return authorityHas(rrType.NS) ? 'DELEGATION' : 'NOERROR'
    case rcode.NXDOMAIN:
      return hasAnswer ? 'OTHERERROR' : 'NXDOMAIN'
    case rcode.SERVFAIL:
    case rcode.NOTIMP:
      return 'SERVERERROR'
    default:
      return 'OTHERERROR'
  }
}

/**
 * Returns the query size that CoreDNS would log. COMPAT: if the reply has no OPT record, CoreDNS attaches the query's
 * OPT record to it, and removes from that shared record the options that it does not echo (request.SizeAndDo). The
 * query is measured afterwards, so those options do not count.
 *
 * @param rewrittenQuery - the query as the `rewrite` plugin passed it on, or else `query` itself
 */
export function loggedQueryBytes(query: Query, rewrittenQuery: Query, outcome: Outcome): number {
  // The bytes of the query apart from its header, question and OPT record.
  const otherRecordBytes = query.sizeBytes - estimateQuerySizeBytes(query)
  const { edns } = rewrittenQuery
  if (edns === undefined || outcome.kind === 'fail' || outcome.kind === 'drop')
    return otherRecordBytes + estimateQuerySizeBytes(rewrittenQuery)
  const reply = outcome.kind === 'reply' ? outcome.reply : undefined
  const replyHasOpt = reply?.ednsOptions !== undefined
  const echoedOptions = reply?.repeatedOptions ?? []
  const options = replyHasOpt ? edns.options : echoedOptions
  return otherRecordBytes + estimateQuerySizeBytes({ name: rewrittenQuery.name, edns: { ...edns, options } })
}

/** Returns the size of a reply without compression, truncation or the OPT record that the server adds. */
export function untruncatedLength(query: Query, reply: Reply): number {
  const { edns: _edns, ...queryWithoutEdns } = query
  const { repeatedOptions: _options, ...replyWithoutEcho } = reply
  return encodeReply({ ...queryWithoutEdns, transport: 'tcp' }, replyWithoutEcho).length
}
