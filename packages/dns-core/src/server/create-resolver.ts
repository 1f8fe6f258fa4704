// A packet of dns-packet in, a packet out. Both pass through the daemon's codec, so that they mean what they would on the wire.

import { type ClusterSnapshot, type KubeObject, type ObjectSource, type Problem, refOf } from '@kubewire/kube-model'
import { withApiDefaults } from '@kubewire/kube-model/infer'
import { misspeltOptions } from '@kubewire/kube-model/internal'
import {
  assumeNamespaces,
  completeProblems,
  indexObjects,
  type ReadObjects,
  readObjects,
} from '@kubewire/kube-model/internal/input'
import dnsPacket, { type Answer, type DecodedPacket, type OptAnswer, type Packet } from 'dns-packet'
import { type Query, replyLimit } from '../message/query.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { encodeReply } from '../wire/writer.ts'
import { KeptIndexes } from './kept-indexes.ts'
import { type OfflineOptions, type OfflineServer, startOfflineServer } from './offline-server.ts'
import { type PlainWorld, portsOfWorld } from './plain-ports.ts'
import { type Suspects, suspectsIn, unansweredServices } from './unanswered.ts'

/** The options of `createResolver`. */
export interface ResolverOptions extends OfflineOptions, Pick<PlainWorld, 'localAddresses'> {
  /** The text of a Corefile. The default serves `cluster.local` and the reverse zones, and refuses other names. */
  readonly corefile?: string
  /** Makes up the cluster IPs and endpoints that manifests lack. Such a result is not for real traffic. */
  readonly isPreview?: boolean
  /** Receives the log of the plugins, with the first exception that caused a SERVFAIL. */
  readonly log?: (level: string, message: string) => void
  /** Such as `Math.random`. With it `loadbalance` shuffles; without it the order of records is always the same. */
  readonly random?: () => number
  /**
   * An earlier result of this function. An object that it has by identity is not read again, so replace an object
   * instead of changing it, as an informer does.
   */
  readonly previous?: Resolver | undefined
}

/** A response as dns-packet decodes it. */
export interface ResponsePacket extends DecodedPacket {
  /** Such as `NOERROR` or `NXDOMAIN`. */
  rcode: string
  answers: Exclude<Answer, OptAnswer>[]
}

/** Who asks. The default is 192.0.2.1 over TCP. */
export interface ResolverClient {
  readonly address?: string
  readonly port?: number
  readonly transport?: 'udp' | 'tcp'
}

/** Answers without dns-packet, which neither compresses names nor keeps a dot inside a label. */
export interface WireResolver {
  /** The messages to send for one that was received: none, one, or several for a zone transfer over TCP. */
  answerBytes(query: Uint8Array, client?: ResolverClient): Promise<readonly Uint8Array[]>
}

/** Answers from the objects that it was created with. It holds no socket or timer, so it needs no closing. */
export interface Resolver {
  /**
   * The response, or `undefined` where a server sends none: for a packet that is not a query, and if a plugin drops it.
   *
   * @param client - With `transport: 'udp'`, the response is truncated until dns-packet's encoding of it fits.
   */
  answer(query: Packet, client?: ResolverClient): Promise<ResponsePacket | undefined>
  /** The objects that get no records, and the parts of the Corefile that are not served. */
  readonly problems: readonly Problem[]
}

const optionNames: readonly (keyof ResolverOptions)[] = [
  'corefile',
  'isPreview',
  'log',
  'random',
  'previous',
  'files',
  'env',
  'plugins',
  'localAddresses',
]

/** What the next resolver can take over. */
interface Memory {
  readonly input: ReadObjects
  readonly snapshot: ClusterSnapshot
  readonly indexes: KeptIndexes
  readonly assumed: readonly KubeObject[]
  readonly suspects: Suspects
}

const memories = new WeakMap<Resolver, Memory>()

const defaultCorefile = 'cluster.local in-addr.arpa ip6.arpa {\n kubernetes cluster.local in-addr.arpa ip6.arpa\n}'

/**
 * Creates cluster DNS for Services and EndpointSlices. Nothing is sent to a network, so a name that the Corefile forwards
 * gets SERVFAIL, and its clock stands still. When the objects change, create another one with this one as `previous`.
 *
 * @throws Error when the Corefile or a zone file is invalid. An invalid object is a problem.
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
export function createResolver(objects: ObjectSource, options: ResolverOptions = {}): Resolver & WireResolver {
  const { corefile = defaultCorefile, localAddresses = [], log, random, previous } = options
  const before = previous && memories.get(previous)
  const input = readObjects(objects, options, {}, before?.input)
  const assumed = before && input.hasSameNames ? before.assumed : assumeNamespaces(input.objects).map(withApiDefaults)
  const snapshot = indexObjects(input.objects.concat(assumed), before?.snapshot)
  const indexes = new KeptIndexes(snapshot, before?.indexes)
  const ports = {
    ...portsOfWorld({ localAddresses, snapshot, objects: input.objects.concat(input.others) }),
    sharedIndex: indexes.open.bind(indexes),
    ...(log && { log }),
    ...(random && { random }),
  }
  const server = startOfflineServer(corefile, ports, options)
  const suspects = suspectsIn(snapshot, before?.suspects)
  // A name needs no port, and programs that only resolve leave them out.
  const invalid = input.invalid.filter(({ path }) => path !== 'spec.ports')
  const problems = completeProblems({ ...input, invalid }, [
    ...input.problems,
    ...misspeltOptions(options, optionNames, 'DNS_NEEDS_OPTION'),
    ...unansweredServices(snapshot, suspects),
    ...missingNamespaces(snapshot, assumed),
    ...server.missing,
    ...server.unserved,
  ])
  const resolver = resolverOf(server, problems)
  memories.set(resolver, { input, snapshot, indexes, assumed, suspects })
  return resolver
}

function resolverOf(server: OfflineServer, problems: readonly Problem[]): Resolver & WireResolver {
  const exchange = async (
    bytes: Uint8Array,
    client: ResolverClient,
  ): Promise<{ query?: Query; responses: Uint8Array[] }> => {
    const { address = '192.0.2.1', port = 53_000, transport = 'tcp' } = client
    const decoded = decodeQuery(bytes, {
      transport,
      client: { address, port },
      local: { address: '192.0.2.53', port: 53 },
    })
    if (decoded.kind !== 'query') return { responses: decoded.kind === 'refuse' ? [decoded.bytes] : [] }
    const { query } = decoded
    return { query, responses: (await server.ask(query)).map((reply) => encodeReply(query, reply)) }
  }
  return {
    problems,
    answerBytes: async (bytes, client = {}) => (await exchange(bytes, client)).responses.map((one) => Buffer.from(one)),
    async answer(packet, client = {}) {
      if (typeof packet !== 'object' || packet instanceof Uint8Array)
        throw new Error(
          'expected a packet of dns-packet, such as { questions: [{ type, name }] } or the result of decode()',
        )
      // `encode` adds the missing sections to its argument.
      const { query, responses } = await exchange(dnsPacket.encode({ ...packet }), client)
      const [first, ...more] = responses.map(toPacket)
      if (first === undefined) return undefined
      const whole = { ...first, answers: [first, ...more].flatMap(({ answers }) => answers) }
      return query?.transport === 'udp' ? truncated(whole, replyLimit(query)) : whole
    },
  }
}

/** Objects without any Namespace are a selection of kinds. Among others, a missing one may be a mistake. */
function missingNamespaces({ namespaces }: ClusterSnapshot, assumed: readonly KubeObject[]): readonly Problem[] {
  if (namespaces.size === assumed.length) return []
  return assumed.map((namespace) => ({
    code: 'MODEL_ASSUMED',
    severity: 'warning',
    object: refOf(namespace),
    path: '',
    message: 'the objects have other Namespaces, but not this one',
    fallback: 'it is assumed to exist; a cluster would not answer for its Services',
  }))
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
