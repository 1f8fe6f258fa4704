// The phrases with which explain.ts describes a traced DNS query to the user, such as `passes the query on` or
// `NXDOMAIN`. A result of the kind `stream` is a zone transfer.

import type { Outcome } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode, rcodeName, typeName } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { printRecord } from '../zone/print-record.ts'
import type { Answer } from './answer-query.ts'

/** Formats a query's type and name, such as `A example.org.`. */
export function questionText(query: Query): string {
  return `${typeName(query.type)} ${query.name}`
}

/** Describes what the server finally sends. */
export function answerText(answer: Answer): string {
  switch (answer.kind) {
    case 'none':
      return 'no reply'
    case 'stream': {
      const recordCount = answer.replies.reduce((sum, reply) => sum + reply.answer.length, 0)
      return `${recordCount} records in ${answer.replies.length} messages`
    }
    case 'reply':
      return replyText(answer.reply)
  }
}

/** Describes a query that these upstreams would answer if there were a network. */
export function forwardedText(upstreams: readonly string[]): string {
  return `forwarded to ${upstreams.join(' or ')}, the response is not known offline`
}

/** Describes what one plugin returned. */
export function outcomeText(outcome: Outcome): string {
  switch (outcome.kind) {
    case 'next':
      return 'passes the query on'
    case 'drop':
      return 'drops the query'
    case 'fail':
      return `${rcodeName(outcome.rcode)}${outcome.error === undefined ? '' : `: ${outcome.error}`}`
    case 'stream':
      return `sends ${outcome.replies.length} messages`
    case 'reply':
      return replyText(outcome.reply)
  }
}

function replyText(reply: Reply): string {
  const records = reply.answer.map((record) => printRecord(record))
  const code = rcodeName(reply.rcode)
  if (records.length > 0) return `${code}, ${records.join(' | ')}`
  return reply.rcode === rcode.NOERROR ? 'NODATA (the name exists, the type has no records)' : code
}
