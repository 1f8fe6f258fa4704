// What an upstream does with a query. The replies are built without the codec under test.

import { questionEnd, replyTo, wireRecord } from '../../dns/mock-upstream.ts'

/** The reaction to one query. Without `reply` and `hangsUp`, the upstream stays silent. */
export interface Reaction {
  readonly reply?: Buffer
  readonly delayMs?: number
  /** Closes the connection. Over UDP, that is silence. */
  readonly hangsUp?: boolean
  readonly httpStatus?: number
  /** Whether the reply is one that the sender must ignore, or comes after its timeout. */
  readonly isUseless?: boolean
}

/** The circumstances of one query. */
export interface Circumstances {
  readonly isDatagram: boolean
  /** How long the sender waits for a reply to this query. */
  readonly timeoutMs: number
}

const truncatedFlag = 0x0200

/** Builds a response with QR and RA set, which copies RD and CD from the query. */
export function respond(query: Buffer, records: readonly Buffer[], flags = 0): Buffer {
  return replyTo(query, records, 0x8080 | (query.readUInt16BE(2) & 0x0110) | flags)
}

const answer = (query: Buffer): Buffer => respond(query, [wireRecord(1, [192, 0, 2, 2])])
const withCode = (query: Buffer, code: number): Buffer => respond(query, [], code)

function withByte(message: Buffer, at: number, change: (byte: number) => number): Buffer {
  message.writeUInt8(change(message.readUInt8(at)), at)
  return message
}

/** The owner of its record is a compression pointer to itself. */
function undecodable(query: Buffer): Buffer {
  const reply = answer(query)
  reply.writeUInt16BE(0xc000 | questionEnd(query), questionEnd(query))
  return reply
}

/** A port that is `closed` has no listener, so it receives no query. */
export const behaviours = {
  healthy: (query) => ({ reply: answer(query) }),
  slow: (query) => ({ reply: answer(query), delayMs: 200 }),
  late: (query, { timeoutMs }) => ({ reply: answer(query), delayMs: timeoutMs + 1000, isUseless: true }),
  silent: () => ({}),
  closed: () => ({}),
  hangsUp: () => ({ hangsUp: true }),
  servfail: (query) => ({ reply: withCode(query, 2) }),
  refused: (query) => ({ reply: withCode(query, 5) }),
  truncated: (query, { isDatagram }) => ({ reply: isDatagram ? respond(query, [], truncatedFlag) : answer(query) }),
  alwaysTruncated: (query) => ({ reply: respond(query, [], truncatedFlag) }),
  cutOff: (query) => ({ reply: answer(query).subarray(0, -2) }),
  undecodable: (query) => ({ reply: undecodable(query) }),
  tooShort: (query, { isDatagram }) => ({ reply: query.subarray(0, 5), isUseless: isDatagram }),
  headerOnly: (query) => ({ reply: withCode(query, 1).subarray(0, 12).fill(0, 4) }),
  missingRecord: (query) => ({ reply: withByte(answer(query), 7, (count) => count + 1) }),
  echo: (query) => ({ reply: Buffer.from(query) }),
  otherQuestion: (query) => ({ reply: withByte(answer(query), questionEnd(query) - 3, (type) => type + 1) }),
  otherId: (query) => ({ reply: withByte(answer(query), 0, (id) => id ^ 1), isUseless: true }),
  noise: (query, { isDatagram }) => ({
    reply: withByte(undecodable(query), 0, (id) => id ^ 1),
    isUseless: isDatagram,
  }),
  servfailWithStatus: (query) => ({ reply: withCode(query, 2), httpStatus: 503 }),
  errorPage: () => ({ reply: Buffer.from('<html>Bad Gateway</html>'), httpStatus: 502 }),
} satisfies { readonly [name: string]: (query: Buffer, circumstances: Circumstances) => Reaction }

export type Behaviour = keyof typeof behaviours
