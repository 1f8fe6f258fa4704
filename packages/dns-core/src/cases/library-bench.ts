// Runs DNS test cases in this process, without sockets or an API server. A case (`DnsCase`) has Kubernetes objects, a
// Corefile, queries with their expected replies, and steps that change the objects. A "bench" is the factory with which
// the test runner starts a DNS server for each case.
//
// The case's objects are fed directly to the plugins. There are no real upstreams: `forward . 192.0.2.1:5353` sends its
// queries to this same server's block on port 5353, whatever the address.

import { type KubeObject, keyOf, objectKey, snapshotOf } from '@kubewire/kube-model'
import type { ObjectSink, Ports } from '../chain/ports.ts'
import { printCorefileProblem } from '../corefile/corefile-problem.ts'
import { HotAnswers } from '../hot/hot-answers.ts'
import type { WatchedKind, WatchedResource, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'
import type { Query } from '../message/query.ts'
import { serverPlans } from '../plan/server-plans.ts'
import { type Answer, createDnsServer, type DnsServer, type Listener } from '../server/dns-server.ts'
import { mountedImports } from '../server/given-files.ts'
import { applyToSink, fillSink, isOfResource } from '../server/plain-objects.ts'
import { applyObject, isWatched, plainPorts, watchedObjects } from '../server/plain-ports.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { upstreamReply } from '../wire/upstream-reply.ts'
import { encodeReply } from '../wire/writer.ts'
import { type CaseServer, type CaseServerBench, questionBytes } from './case-server.ts'
import { readReply, type SeenReply } from './compare-reply.ts'
import { type DnsCase, type DnsCaseQuery, type DnsCaseStep, fillCorefile } from './dns-case.ts'

/** The values of the Corefile placeholders `{{port}}` and `{{port2}}`. */
const listenerPorts = { port: 53, port2: 5353 }

/**
 * Creates a bench whose servers run in this process, with a simulated clock.
 *
 * @param stepSeconds - how far each step advances the clock
 */
export function createLibraryBench(stepSeconds = 3): CaseServerBench {
  return { start: async (dnsCase) => startLibrary(dnsCase, stepSeconds), close: async () => {} }
}

/** The watch of one kubernetes plugin: which objects it wants, and the index of DNS names that they are fed into. */
interface IndexWatch {
  readonly request: WatchRequest
  readonly index: ZoneIndex
}

function startLibrary(dnsCase: DnsCase, stepSeconds: number): CaseServer {
  const objects = new Map<string, KubeObject>(dnsCase.cluster.map((object) => [idOf(object), object]))
  // The kubernetes plugin receives objects through a zone index, which `watches` records. Other plugins receive them
  // through an `ObjectSink`, which `sinks` maps to the resource that it watches.
  const watches: IndexWatch[] = []
  const sinks = new Map<ObjectSink, WatchedResource>()
  // The simulated clock starts at an arbitrary time, and advances only when a step changes the objects.
  const clock = { nowMs: 1_700_000_000_000 }
  const corefile = fillCorefile(dnsCase.corefile, { ...listenerPorts, kubeconfig: '/kubeconfig', dir: '/case' })
  const plans = serverPlans(corefile, {
    fileName: 'Corefile',
    root: '/case',
    defaultPort: 53,
    surroundings: {
      environment: (name) => dnsCase.env[name],
      files: mountedImports(dnsCase.files),
    },
  })
  if (plans.problems.length > 0) throw new Error(plans.problems.map(printCorefileProblem).join('\n'))
  // The fast path: stored response bytes, with which the real server answers repeated queries without running plugins.
  const preEncoded = new HotAnswers()
  // The server needs its I/O, and the I/O needs the server's listeners to forward queries, so it is assigned below.
  let server: DnsServer | undefined
  const listenerAt = (port: number): Listener | undefined => server?.listeners.find((l) => l.port === port)
  // `Ports` are the plugins' I/O interface, not port numbers. `plainPorts` is its in-memory implementation.
  const inMemoryIo: Ports = {
    ...plainPorts({
      localAddresses: dnsCase.serverAddresses,
      files: Object.fromEntries(
        Object.entries(dnsCase.files).map(([name, text]) => [name.startsWith('/') ? name : `/case/${name}`, text]),
      ),
    }),
    nowMs: () => clock.nowMs,
    watchCluster: (request, index) => {
      watches.push({ request, index })
      if (!dnsCase.noApiServer) fillIndex(request, index, objects.values(), clock.nowMs)
      return { close: () => {} }
    },
    watchObjects(resource, sink) {
      sinks.set(sink, resource)
      if (!dnsCase.noApiServer) fillSink(resource, sink, snapshotOf(objects.values()), objects.values())
      return { close: () => {} }
    },
    // An upstream on port 53 is another server. Sending its queries here would loop.
    exchange: async ({ port }, query) =>
      exchangeInProcess(port === listenerPorts.port ? undefined : listenerAt(port), query),
  }
  server = createDnsServer(plans.value, inMemoryIo)
  // A Service may map port 53 to another.
  const mainListener = listenerAt(listenerPorts.port) ?? server.listeners.find(({ scheme }) => scheme === 'dns')
  return {
    ask: (query) => queryListener(mainListener, preEncoded, query),
    async change(step) {
      // SOA serials are timestamps in seconds, so time must pass for a change to increase the serial.
      clock.nowMs += stepSeconds * 1000
      for (const change of changesOf(step, objects)) {
        updateSinks(sinks, change)
        updateIndexes(watches, change, clock.nowMs)
      }
    },
    close: async () => server?.close(),
  }
}

function fillIndex(request: WatchRequest, index: ZoneIndex, objects: Iterable<KubeObject>, nowMs: number): void {
  for (const [kind, object] of watchedObjects(snapshotOf(objects), request)) {
    const { namespace = '', name = '' } = object.metadata ?? {}
    index.apply({ kind, namespace, name, object }, nowMs)
  }
  index.markSynced()
}

/** A created or updated object or, without `object`, a deletion. */
interface ObjectChange {
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly object?: KubeObject
}

/** Applies a step to `objects`, and yields each change. */
function* changesOf(step: DnsCaseStep, objects: Map<string, KubeObject>): Iterable<ObjectChange> {
  for (const { kind, namespace = '', name } of step.delete ?? []) {
    objects.delete(`${kind} ${objectKey(namespace, name)}`)
    yield { kind, namespace, name }
  }
  for (const object of step.apply ?? []) {
    objects.set(idOf(object), object)
    const { namespace = '', name = '' } = object.metadata ?? {}
    yield { kind: object.kind ?? '', namespace, name, object }
  }
}

function updateSinks(sinks: ReadonlyMap<ObjectSink, WatchedResource>, change: ObjectChange): void {
  const { kind, namespace, name, object } = change
  for (const [sink, resource] of sinks) {
    if (isOfResource(resource, object ?? { kind })) applyToSink(resource, sink, objectKey(namespace, name), object)
  }
}

function updateIndexes(watches: readonly IndexWatch[], change: ObjectChange, nowMs: number): void {
  const { kind, namespace, name, object } = change
  for (const { request, index } of watches) {
    for (const watchedKind of watchedKindsOf(kind)) {
      // An object that the watch does not select is applied as a deletion, because it may have been selected before.
      const isSelected = object !== undefined && isWatched(request, watchedKind, object)
      applyObject(index, request, watchedKind, isSelected ? { namespace, name, object } : { namespace, name }, nowMs)
    }
  }
}

/** Returns the kinds under which the kubernetes plugin may index an object of this Kubernetes kind. */
function watchedKindsOf(kind: string): readonly WatchedKind[] {
  // An `ImportedSlice` is an EndpointSlice of a multicluster ServiceImport. `isWatched` tells the two apart by labels.
  if (kind === 'EndpointSlice') return ['EndpointSlice', 'ImportedSlice']
  const indexedKinds: readonly string[] = ['Service', 'Namespace', 'Pod', 'ServiceImport']
  return indexedKinds.includes(kind) ? [kind as WatchedKind] : []
}

/**
 * Sends a query through the plugin chain, and then once more through the daemon's fast path, which answers repeated
 * queries from stored bytes. If the fast path has a response, it is returned instead, so that test cases cover that
 * path too.
 */
async function queryListener(
  listener: Listener | undefined,
  preEncoded: HotAnswers,
  query: DnsCaseQuery,
): Promise<SeenReply | undefined> {
  // The message ID and the client's port are arbitrary.
  const bytes = questionBytes(query, 4711)
  const client = { address: query.client ?? '127.0.0.1', port: 40000 }
  const local = { address: '127.0.0.1', port: listenerPorts.port }
  const transport = query.transport ?? 'udp'
  const decoded = decodeQuery(bytes, { transport, client, local })
  if (decoded.kind === 'ignore' || listener === undefined) return undefined
  // An invalid query gets a ready-made error response, such as FORMERR.
  if (decoded.kind === 'refuse') return readReply([decoded.bytes])
  const answer = await listener.answer(decoded.query)
  preEncoded.learn(decoded.query, answer)
  const messages = encodeAnswer(decoded.query, answer)
  const out = new Uint8Array(65_535)
  const family = client.address.includes(':') ? 6 : 4
  // The number of bytes written to `out`, if the fast path has a response.
  const length = preEncoded.answer(bytes, bytes.length, { isDatagram: transport === 'udp', family }, out)
  if (length > 0) return readReply([out.subarray(0, length)])
  return messages.length === 0 ? undefined : readReply(messages)
}

function encodeAnswer(query: Query, answer: Answer): Uint8Array[] {
  if (answer.kind === 'none') return []
  const replies = answer.kind === 'reply' ? [answer.reply] : answer.replies
  return replies.map((reply) => encodeReply(query, reply))
}

/** Simulates a query to an upstream. A missing listener refuses the connection, and a missing reply is a timeout. */
async function exchangeInProcess(listener: Listener | undefined, query: Query): ReturnType<Ports['exchange']> {
  if (listener === undefined) return { kind: 'error', error: 'connection refused', isTimeout: false, wasCached: false }
  const [bytes] = encodeAnswer(query, await listener.answer(query))
  const message = bytes && decodeMessage(bytes)
  const [question] = message?.questions ?? []
  if (message === undefined || question === undefined)
    return { kind: 'error', error: 'i/o timeout', isTimeout: true, wasCached: false }
  return { kind: 'reply', reply: upstreamReply(message), question }
}

function idOf(object: KubeObject): string {
  return `${object.kind} ${keyOf(object)}`
}
