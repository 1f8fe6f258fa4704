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
import type { WatchedResource } from '../kube/cluster-view.ts'
import type { Query } from '../message/query.ts'
import { serverPlans } from '../plan/server-plans.ts'
import type { Answer } from '../server/answer-query.ts'
import { createDnsServer, type DnsServer, type Listener } from '../server/dns-server.ts'
import { simulateInitialList } from '../server/plain-objects.ts'
import { plainPorts } from '../server/plain-ports.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { decodeQuery } from '../wire/decode-query.ts'
import { upstreamReply } from '../wire/upstream-reply.ts'
import { encodeReply } from '../wire/writer.ts'
import { type CaseServer, type CaseServerBench, questionBytes } from './case-server.ts'
import { readReply, type SeenReply } from './compare-reply.ts'
import { type DnsCase, type DnsCaseQuery, type DnsCaseStep, fillCorefile } from './dns-case.ts'
import { fillIndex, type IndexWatch, type ObjectChange, updateIndexes, updateSinks } from './feed-watches.ts'

/** The values of the Corefile placeholders `{{port}}` and `{{port2}}`. */
const listenerPorts = { port: 53, port2: 5353 }

/** Creates a bench whose servers run in this process, as a library rather than a daemon, with a simulated clock. */
export function createLibraryBench(): CaseServerBench {
  return { start: async (dnsCase) => startInProcessServer(dnsCase), close: async () => {} }
}

function startInProcessServer(dnsCase: DnsCase): CaseServer {
  const objects = new Map<string, KubeObject>(dnsCase.cluster.map((object) => [idOf(object), object]))
  // The watches that the plugins start: those of the kubernetes plugin, and those of other plugins.
  const indexWatches: IndexWatch[] = []
  const resourceBySink = new Map<ObjectSink, WatchedResource>()
  // The simulated clock starts at an arbitrary time, and advances only when a step changes the objects.
  const clock = { nowMs: 1_700_000_000_000 }
  const corefile = fillCorefile(dnsCase.corefile, { ...listenerPorts, kubeconfig: '/kubeconfig', dir: '/case' })
  const plans = serverPlans(corefile, {
    fileName: 'Corefile',
    root: '/case',
    defaultPort: 53,
    surroundings: { environment: (name) => dnsCase.env[name], files: { read: () => [] } },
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
      files: Object.fromEntries(Object.entries(dnsCase.files).map(([name, text]) => [`/case/${name}`, text])),
    }),
    nowMs: () => clock.nowMs,
    watchCluster: (request, index) => {
      indexWatches.push({ request, index })
      if (!dnsCase.noApiServer) fillIndex(request, index, objects.values(), clock.nowMs)
      return { close: () => {} }
    },
    watchObjects(resource, sink) {
      resourceBySink.set(sink, resource)
      if (!dnsCase.noApiServer) simulateInitialList(resource, sink, snapshotOf(objects.values()), objects.values())
      return { close: () => {} }
    },
    exchange: async (upstream, query) => exchangeInProcess(listenerAt(upstream.port), query),
  }
  server = createDnsServer(plans.value, inMemoryIo)
  return {
    ask: (query) => queryListener(listenerAt(listenerPorts.port), preEncoded, query),
    async change(step) {
      // SOA serials are timestamps in seconds, so time must pass for a change to increase the serial.
      clock.nowMs += 3000
      for (const change of applyStepToObjects(step, objects)) {
        updateSinks(resourceBySink, change)
        updateIndexes(indexWatches, change, clock.nowMs)
      }
    },
    close: async () => server?.close(),
  }
}

/** Applies a step to `objects`, and yields each change. */
function* applyStepToObjects(step: DnsCaseStep, objects: Map<string, KubeObject>): Iterable<ObjectChange> {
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
  const fastPathLength = preEncoded.answer(bytes, bytes.length, { isDatagram: transport === 'udp', family }, out)
  if (fastPathLength > 0) return readReply([out.subarray(0, fastPathLength)])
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
