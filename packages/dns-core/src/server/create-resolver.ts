// A packet of dns-packet in, a packet out. Both pass through the daemon's codec, so that they mean what they would on the wire.

import { type ObjectSource, type Problem, snapshotOf } from '@kubewire/kube-model'
import { assumeNamespaces, readObjects } from '@kubewire/kube-model/internal/input'
import dnsPacket, { type Answer, type DecodedPacket, type OptAnswer, type Packet } from 'dns-packet'
import { replyLimit } from '../message/query.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { encodeReply } from '../wire/writer.ts'
import { startOfflineServer } from './offline-server.ts'
import { plainPorts } from './plain-ports.ts'
import type { QueryDnsOptions } from './query-dns.ts'

/** The options of `createResolver`. */
export interface ResolverOptions extends Pick<QueryDnsOptions, 'files' | 'plugins'> {
  /** The text of a Corefile. The default serves `cluster.local` and the reverse zones, and refuses other names. */
  readonly corefile?: string
  /** Makes up the cluster IPs and endpoints that manifests lack. Such a result is not for real traffic. */
  readonly isPreview?: boolean
  /** Receives the log of the plugins, with the first exception that caused a SERVFAIL. */
  readonly log?: (level: string, message: string) => void
}

/** A response as dns-packet decodes it. */
export interface ResponsePacket extends DecodedPacket {
  /** Such as `NOERROR` or `NXDOMAIN`. */
  rcode: string
  answers: Exclude<Answer, OptAnswer>[]
}

/** Answers from the objects that it was created with. It holds no socket or timer, so it needs no closing. */
export interface Resolver {
  /**
   * The response, or `undefined` where a server sends none: for a packet that is not a query, and if a plugin drops it.
   *
   * @param client - With `transport: 'udp'`, the response is truncated until dns-packet's encoding of it fits.
   */
  answer(
    query: Packet,
    client?: { readonly address?: string; readonly port?: number; readonly transport?: 'udp' | 'tcp' },
  ): Promise<ResponsePacket | undefined>
  /** The objects that get no records, and why. */
  readonly problems: readonly Problem[]
}

const defaultCorefile = 'cluster.local in-addr.arpa ip6.arpa {\n kubernetes cluster.local in-addr.arpa ip6.arpa\n}'

/**
 * Creates cluster DNS for Services and EndpointSlices. Nothing is sent to a network, so a name that the Corefile forwards
 * gets SERVFAIL, and its clock stands still. When the objects change, create another one.
 *
 * @throws Error when the Corefile is invalid. An invalid object is a problem.
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs'
 * import { createResolver } from '@kubewire/dns-core'
 *
 * const resolver = createResolver(readFileSync('cluster.yaml', 'utf8'))
 * const response = await resolver.answer({ questions: [{ type: 'A', name: 'tea.shop.svc.cluster.local' }] })
 * console.log(response?.rcode, response?.answers)
 * ```
 */
export function createResolver(objects: ObjectSource, options: ResolverOptions = {}): Resolver {
  const { corefile = defaultCorefile, files = {}, plugins, log } = options
  const input = readObjects(objects, options)
  const snapshot = snapshotOf([...input.objects, ...assumeNamespaces(input.objects)])
  const ports = plainPorts({ snapshot, objects: input.objects, files })
  const server = startOfflineServer(corefile, { ...ports, ...(log && { log }) }, plugins)
  return {
    problems: [...input.problems, ...(ports.problems ?? [])],
    async answer(packet, { address = '192.0.2.1', port = 53_000, transport = 'tcp' } = {}) {
      if (typeof packet !== 'object' || packet instanceof Uint8Array)
        throw new Error(
          'expected a packet of dns-packet, such as { questions: [{ type, name }] } or the result of decode()',
        )
      const arrival = { transport, client: { address, port }, local: { address: '192.0.2.53', port: 53 } }
      // `encode` adds the missing sections to its argument.
      const decoded = decodeQuery(dnsPacket.encode({ ...packet }), arrival)
      if (decoded.kind !== 'query') return decoded.kind === 'refuse' ? toPacket(decoded.bytes) : undefined
      const { query } = decoded
      const [first, ...more] = (await server.ask(query)).map((reply) => toPacket(encodeReply(query, reply)))
      if (first === undefined) return undefined
      const whole = { ...first, answers: [first, ...more].flatMap(({ answers }) => answers) }
      return transport === 'udp' ? truncated(whole, replyLimit(query)) : whole
    },
  }
}

function toPacket(bytes: Uint8Array): ResponsePacket {
  // The types of dns-packet omit `rcode`, and that the sections are always there.
  return dnsPacket.decode(Buffer.from(bytes)) as ResponsePacket
}

/** dns-packet does not compress names, so it needs more room than our codec did. */
function truncated(packet: ResponsePacket, limitBytes: number): ResponsePacket {
  if (dnsPacket.encodingLength(packet) <= limitBytes) return packet
  const short = {
    ...packet,
    flags: (packet.flags ?? 0) | dnsPacket.TRUNCATED_RESPONSE,
    flag_tc: true,
    answers: [],
    authorities: [],
    additionals: packet.additionals?.filter(({ type }) => type === 'OPT'),
  }
  const headerBytes = 12
  let room = limitBytes - dnsPacket.encodingLength(short)
  const answers = packet.answers.filter((record) => {
    room -= dnsPacket.encodingLength({ answers: [record] }) - headerBytes
    return room >= 0
  })
  return { ...short, answers }
}
