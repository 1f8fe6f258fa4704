// The object that `createResolver` returns. It passes queries, as bytes or as objects of the npm package dns-packet, to
// a DNS server that runs in memory. They are decoded and encoded by the same code as in the real DNS server ("the
// daemon"), so that they behave as they would on the network.

import type { Problem } from '@kubewire/kube-model'
import dnsPacket, { type Answer, type DecodedPacket, type OptAnswer, type Packet } from 'dns-packet'
import { maxReplyBytesOf, type Query } from '../message/query.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { headerBytes } from '../wire/layout.ts'
import { encodeReply } from '../wire/writer.ts'
import type { OfflineServer } from './offline-server.ts'

/** A response as dns-packet decodes it. */
export interface ResponsePacket extends DecodedPacket {
  /** The response code, such as `NOERROR` or `NXDOMAIN`. */
  rcode: string
  answers: Exclude<Answer, OptAnswer>[]
}

/** The client that a query comes from. The default is 192.0.2.1, port 53000, over TCP. */
export interface ResolverClient {
  readonly address?: string
  readonly port?: number
  readonly transport?: 'udp' | 'tcp'
}

/**
 * Answers queries in wire format. Use it for sockets, because dns-packet neither compresses names nor preserves a dot
 * inside a label.
 */
export interface WireResolver {
  /** Returns the messages to send in response to a query: none, one, or several for a zone transfer over TCP. */
  answerBytes(query: Uint8Array, client?: ResolverClient): Promise<readonly Uint8Array[]>
}

/** Answers queries from the objects that it was created with. It has no sockets or timers, so it need not be closed. */
export interface Resolver {
  /**
   * Answers a query. Resolves to `undefined` if a server would send no response: the packet is not a query, or a plugin
   * drops it.
   *
   * @param client - With `transport: 'udp'`, the response is truncated until dns-packet's encoding of it fits.
   */
  answer(query: Packet, client?: ResolverClient): Promise<ResponsePacket | undefined>
  /** Errors and warnings about the input, such as objects that get no records and unserved parts of the Corefile. */
  readonly problems: readonly Problem[]
}

/** Wraps a running in-memory server as a resolver. */
export function buildResolver(server: OfflineServer, problems: readonly Problem[]): Resolver & WireResolver {
  return {
    problems,
    answerBytes: async (bytes, client = {}) =>
      (await answerMessage(server, bytes, client)).responses.map((message) => Buffer.from(message)),
    async answer(packet, client = {}) {
      if (typeof packet !== 'object' || packet instanceof Uint8Array)
        throw new Error(
          'expected a packet of dns-packet, such as { questions: [{ type, name }] } or the result of decode()',
        )
      // Pass a copy, because `encode` adds the missing sections to its argument.
      const { query, responses } = await answerMessage(server, dnsPacket.encode({ ...packet }), client)
      const [first, ...laterMessages] = responses.map(toPacket)
      if (first === undefined) return undefined
      // A zone transfer has several messages, whose answers are joined.
      const response = { ...first, answers: [first, ...laterMessages].flatMap(({ answers }) => answers) }
      return query?.transport === 'udp' ? truncatePacket(response, maxReplyBytesOf(query)) : response
    },
  }
}

/** Answers one message. If it is not a valid query, `query` is absent, and there is an error response or none. */
async function answerMessage(
  server: OfflineServer,
  bytes: Uint8Array,
  client: ResolverClient,
): Promise<{ query?: Query; responses: Uint8Array[] }> {
  const { address = '192.0.2.1', port = 53_000, transport = 'tcp' } = client
  const decoded = decodeQuery(bytes, {
    transport,
    client: { address, port },
    local: { address: '192.0.2.53', port: 53 },
  })
  if (decoded.kind !== 'query') return { responses: decoded.kind === 'refuse' ? [decoded.bytes] : [] }
  const { query } = decoded
  const replies = await server.answer(query)
  return { query, responses: replies.map((reply) => encodeReply(query, reply)) }
}

function toPacket(bytes: Uint8Array): ResponsePacket {
  // The type declarations of dns-packet lack `rcode`, and mark the sections as optional although they are always
  // present.
  return dnsPacket.decode(Buffer.from(bytes)) as ResponsePacket
}

/**
 * Truncates a UDP response until dns-packet's encoding of it fits. That encoding is larger than the daemon's, because
 * it does not compress names. The result has TC set, and keeps only the OPT record and the first answers that fit.
 */
function truncatePacket(packet: ResponsePacket, limitBytes: number): ResponsePacket {
  if (dnsPacket.encodingLength(packet) <= limitBytes) return packet
  const emptied = {
    ...packet,
    flags: (packet.flags ?? 0) | dnsPacket.TRUNCATED_RESPONSE,
    flag_tc: true,
    answers: [],
    authorities: [],
    additionals: packet.additionals?.filter(({ type }) => type === 'OPT'),
  }

  let remainingBytes = limitBytes - dnsPacket.encodingLength(emptied)
  const answers: ResponsePacket['answers'] = []
  for (const record of packet.answers) {
    const recordBytes = dnsPacket.encodingLength({ answers: [record] }) - headerBytes
    if (recordBytes > remainingBytes) break
    answers.push(record)
    remainingBytes -= recordBytes
  }
  return { ...emptied, answers }
}
