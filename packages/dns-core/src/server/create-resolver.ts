// `createResolver`, the library's main entry point, which answers DNS queries from Kubernetes objects without a
// network. Queries and responses are dns-packet objects. They are encoded and decoded by the same code as in the real
// DNS server ("the daemon"), so that they behave as they would on the network.

import { type ClusterSnapshot, type KubeObject, type ObjectSource, type Problem, refOf } from '@kubewire/kube-model'
import { withApiDefaults } from '@kubewire/kube-model/infer'
import { misspeltOptionWarnings } from '@kubewire/kube-model/internal'
import {
  addWarningsAndPositions,
  assumeNamespaces,
  indexObjects,
  type ReadObjectsResult,
  readObjects,
} from '@kubewire/kube-model/internal/input'
import dnsPacket, { type Answer, type DecodedPacket, type OptAnswer, type Packet } from 'dns-packet'
import { normalizeAddress, type Query, replyLimit } from '../message/query.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { headerBytes } from '../wire/layout.ts'
import { encodeReply } from '../wire/writer.ts'
import { type OfflineOptions, type OfflineServer, startOfflineServer } from './offline-server.ts'
import { offlinePorts, type PlainWorld } from './plain-ports.ts'
import { ReusableIndexes } from './reusable-indexes.ts'
import { findCandidates, type RecordlessCandidates, unansweredServices } from './unanswered.ts'

/** The options of `createResolver`. */
export interface ResolverOptions extends OfflineOptions, Pick<PlainWorld, 'localAddresses'> {
  /** The text of a Corefile. The default serves `cluster.local` and the reverse zones, and refuses other names. */
  readonly corefile?: string | undefined
  /**
   * Whether to invent the cluster IPs and endpoints that manifests lack. The default is false. Do not serve real
   * traffic with it.
   */
  readonly isPreview?: boolean | undefined
  /**
   * Receives the plugins' log messages, and the first exception that caused a SERVFAIL. By default they are discarded.
   */
  readonly log?: ((level: string, message: string) => void) | undefined
  /**
   * A source of randomness, such as `Math.random`, with which `loadbalance` shuffles records. Without it, their order
   * is deterministic.
   */
  readonly random?: (() => number) | undefined
  /**
   * An earlier result of `createResolver`, whose work is reused. Objects are compared by identity, so replace a changed
   * object, as an informer does, instead of mutating it.
   */
  readonly previous?: Resolver | undefined
}

/** A response as dns-packet decodes it. */
export interface ResponsePacket extends DecodedPacket {
  /** The response code, such as `NOERROR` or `NXDOMAIN`. */
  rcode: string
  answers: Exclude<Answer, OptAnswer>[]
}

/** The client that a query comes from. The default is 192.0.2.1, port 53000, over TCP. */
export interface ResolverClient {
  /** The client's IP address, in any form that a socket reports, such as `::ffff:10.244.0.5`. */
  readonly address?: string | undefined
  /** The client's source port. */
  readonly port?: number | undefined
  /** Over `udp`, large responses are truncated and zone transfers are refused. */
  readonly transport?: 'udp' | 'tcp' | undefined
}

/** `Uint8Array<ArrayBuffer>`, which TypeScript before 5.7 cannot parse. */
type MessageBytes = ReturnType<Uint8Array['slice']>

/**
 * Answers queries in wire format. Use it for sockets, because dns-packet neither compresses names nor preserves a dot
 * inside a label.
 */
export interface WireResolver {
  /** Returns the messages to send in response to a query: none, one, or several for a zone transfer over TCP. */
  answerBytes(query: Uint8Array, client?: ResolverClient): Promise<readonly MessageBytes[]>
}

/** Answers queries from the objects that it was created with. It has no sockets or timers, so it need not be closed. */
export interface Resolver extends WireResolver {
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

/** The state that a later resolver reuses through the `previous` option. */
interface ReusableState {
  /** The parsed and validated objects. */
  readonly input: ReadObjectsResult
  /** The same objects and the assumed Namespaces, by kind and name. */
  readonly snapshot: ClusterSnapshot
  /** The lookup tables from which the plugins answer. */
  readonly indexes: ReusableIndexes
  /** The Namespaces that objects refer to but the input lacks, which are assumed to exist. */
  readonly assumedNamespaces: readonly KubeObject[]
  /** The Services and EndpointSlices that might get no DNS records. Only these are examined for a warning about it. */
  readonly recordlessCandidates: RecordlessCandidates
}

const reusableStates = new WeakMap<Resolver, ReusableState>()

const defaultCorefile = 'cluster.local in-addr.arpa ip6.arpa {\n kubernetes cluster.local in-addr.arpa ip6.arpa\n}'

/**
 * Creates a resolver that answers as CoreDNS would in a cluster with these objects. `objects` may be YAML or JSON text,
 * a list of objects or an informer's store (see `ObjectSource`).
 *
 * The resolver has no network, so a name that the Corefile forwards gets SERVFAIL. It has no clock and never changes:
 * when the objects change, create a new one and pass this one as `previous`.
 *
 * @throws Error when the Corefile or a zone file is invalid, or an informer has not synced. An invalid object is
 * reported in `problems` instead.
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
  const { corefile = defaultCorefile, localAddresses = [], log, random, previous } = options
  const previousState = previous && reusableStates.get(previous)
  // Parse and validate the objects. `{}` means that no checks are added to the standard ones.
  const input = readObjects(objects, options, {}, previousState?.input)
  // Names resolve only in Namespaces that exist, so assume those that objects refer to but the input lacks. If no
  // object was added or removed (`hasOnlyUpdates`), they are the same as before.
  const assumedNamespaces =
    previousState && input.hasOnlyUpdates
      ? previousState.assumedNamespaces
      : assumeNamespaces(input.objects).map(withApiDefaults)
  const snapshot = indexObjects(input.objects.concat(assumedNamespaces), previousState?.snapshot)
  const indexes = new ReusableIndexes(snapshot, previousState?.indexes)
  // `ports` are not network ports, but the plugins' interface to the outside: clock, files, cluster objects and log.
  // `input.lookalikeResources` are custom resources that share their kind with a built-in one, such as Knative Services.
  const ports = {
    ...offlinePorts({ localAddresses, snapshot, objects: input.objects.concat(input.lookalikeResources) }),
    // The kubernetes plugin gets its lookup table from here, instead of building one from a watch.
    sharedIndex: indexes.open.bind(indexes),
    ...(log && { log }),
    ...(random && { random }),
  }
  const server = startOfflineServer(corefile, ports, options)
  const recordlessCandidates = findCandidates(snapshot, previousState?.recordlessCandidates)
  // Accept a Service without ports. Its name resolves anyway, and programs that only need DNS often omit them.
  const validationWarnings = input.validationWarnings.filter(({ path }) => path !== 'spec.ports')
  const problems = addWarningsAndPositions({ ...input, validationWarnings }, [
    ...input.problems,
    ...misspeltOptionWarnings(options, optionNames, 'DNS_NEEDS_OPTION'),
    ...unansweredServices(snapshot, recordlessCandidates),
    ...missingNamespaces(snapshot, assumedNamespaces),
    ...server.missing, // Files and variables that the Corefile names but the options lack.
    ...server.unserved, // Parts of the Corefile that do not work offline.
  ])
  const resolver = resolverOf(server, problems)
  reusableStates.set(resolver, { input, snapshot, indexes, assumedNamespaces, recordlessCandidates })
  return resolver
}

/**
 * Warns about each assumed Namespace, but only if the input has other Namespaces. An input without any has probably
 * omitted that kind on purpose.
 */
function missingNamespaces(
  { namespaces }: ClusterSnapshot,
  assumedNamespaces: readonly KubeObject[],
): readonly Problem[] {
  // `namespaces` includes the assumed ones, so equal counts mean that the input had none.
  if (namespaces.size === assumedNamespaces.length) return []
  return assumedNamespaces.map((namespace) => ({
    code: 'MODEL_ASSUMED',
    severity: 'warning',
    object: refOf(namespace),
    path: '',
    message: 'the objects have other Namespaces, but not this one',
    fallback: 'it is assumed to exist; a cluster would not answer for its Services',
  }))
}

function resolverOf(server: OfflineServer, problems: readonly Problem[]): Resolver {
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
      return query?.transport === 'udp' ? truncatePacket(response, replyLimit(query)) : response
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
    // The size limit of a UDP response depends on the client's IP family.
    client: { address: normalizeAddress(address), port },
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
