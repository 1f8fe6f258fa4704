// `queryDns`, the simplest entry point: it answers one query from a Corefile and manifests, without a cluster or a
// network.

import type { AnyObject, Problem } from '@kubewire/kube-model'
import { appliedObjects, manifestSnapshot } from '@kubewire/kube-model/infer'
import { misspeltOptionWarnings, normalizeObjects } from '@kubewire/kube-model/internal'
import { parseManifests } from '@kubewire/kube-model/manifest'
import type { Ports } from '../chain/ports.ts'
import { absoluteName, isValidName } from '../message/name.ts'
import { type Query, queryOf } from '../message/query.ts'
import { rcodeName, typeNumber } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { upstreamReply } from '../wire/upstream-reply.ts'
import { encodeReply } from '../wire/writer.ts'
import { printRecord } from '../zone/print-record.ts'
import { type OfflineOptions, startOfflineServer } from './offline-server.ts'
import { plainPorts } from './plain-ports.ts'

/** The query to answer, and the Corefile and objects to answer it from. */
export interface QueryDnsOptions extends OfflineOptions {
  /** The full name to look up. No search list is applied. */
  readonly name: string
  /** The record type. The default is `A`. */
  readonly type?: string | undefined
  /** The text of a Corefile. Its listener on port 53 is queried, or else its first one for plain DNS. */
  readonly corefile: string
  /** YAML or JSON text, or parsed objects. Missing cluster IPs, Namespaces and EndpointSlices are inferred. */
  readonly manifests?: string | readonly AnyObject[] | undefined
  /** The client's IP address. The default is `192.0.2.1`. */
  readonly client?: string | undefined
}

/** A DNS response. Records are lines of a zone file, such as `web.example. 30 IN A 192.0.2.7`. */
export interface DnsResponse {
  /** The response code, such as `NOERROR` or `NXDOMAIN`, or `DROPPED` if the server sends no response. */
  readonly rcode: string
  readonly answer: readonly string[]
  readonly authority: readonly string[]
  readonly additional: readonly string[]
  /** Present if objects were skipped, an option is misspelt, or the Corefile names missing files or variables. */
  readonly problems?: readonly Problem[]
}

const optionNames = ['name', 'type', 'corefile', 'manifests', 'client', 'files', 'env', 'plugins']

/**
 * Answers one query as the cluster's DNS server would. Nothing is sent to a network, so a name that the Corefile
 * forwards gets SERVFAIL. To answer more than one query, use `createResolver`.
 *
 * @throws Error when the Corefile, the manifests or the query are invalid, or when a plugin throws
 * @example
 * ```ts
 * import { queryDns } from '@kubewire/dns-core'
 *
 * const corefile = '. {\n hosts {\n 192.0.2.7 nas.example.org\n }\n}'
 * const { rcode, answer } = await queryDns({ corefile, name: 'nas.example.org' })
 * ```
 */
export async function queryDns(options: QueryDnsOptions): Promise<DnsResponse> {
  const { name, type = 'A', corefile, manifests = [], client = '192.0.2.1' } = options
  const typeCode = typeNumber(type)
  if (typeCode === undefined) throw new Error(`expected a record type such as A or SRV, got ${JSON.stringify(type)}`)
  if (!isValidName(name)) throw new Error(`expected a DNS name, got ${JSON.stringify(name)}`)
  const { objects, problems: skippedObjectProblems } = normalizeObjects(objectsOf(manifests))
  // `ports` are the plugins' interfaces to their environment, such as the cluster, files and clock, not network ports.
  // These are in memory. `snapshot` has the objects plus those that a cluster would add, such as EndpointSlices, and
  // `objects` has only the given ones, with API defaults.
  const ports = plainPorts({ snapshot: manifestSnapshot(objects).snapshot, objects: appliedObjects(objects) })
  const { log, countMetric, throwIfPluginThrew } = createExceptionDetector()
  const metrics = { ...ports.metrics, add: countMetric }
  const server = startOfflineServer(corefile, { ...ports, log, metrics }, options)
  const problems = [
    ...skippedObjectProblems,
    // The last argument is the problem code of the warnings.
    ...misspeltOptionWarnings(options, optionNames, 'DNS_NEEDS_OPTION'),
    ...server.missing,
  ]
  try {
    // Use TCP, so that a large response is not truncated.
    const query = queryOf(absoluteName(name), typeCode, { transport: 'tcp', client: { address: client, port: 53000 } })
    // The server sends one message, none if it drops the query, or possibly several for a zone transfer.
    const sent = await server.answer(query)
    throwIfPluginThrew()
    const replies = sent.map((reply) => asReceived(query, reply))
    const lines = (section: 'answer' | 'authority' | 'additional'): string[] =>
      replies.flatMap((reply) => reply[section].map((record) => printRecord(record)))
    const rcode = replies[0] === undefined ? 'DROPPED' : rcodeName(replies[0].rcode)
    return {
      rcode,
      answer: lines('answer'),
      authority: lines('authority'),
      additional: lines('additional'),
      ...(problems.length > 0 && { problems }),
    }
  } finally {
    server.close()
  }
}

/**
 * Lets `queryDns` throw when a plugin does. The server catches a plugin's exception, logs it, counts it in
 * `coredns_panics_total` and answers SERVFAIL. So the server is given `log` and `countMetric`, which record this. If
 * that metric was counted, `throwIfPluginThrew` throws the logged errors.
 */
function createExceptionDetector(): {
  readonly log: Ports['log']
  readonly countMetric: (metric: string) => void
  readonly throwIfPluginThrew: () => void
} {
  const errors: string[] = []
  let hasThrown = false
  return {
    log(level, message) {
      if (level === 'error') errors.push(message)
    },
    countMetric(metric) {
      hasThrown ||= metric === 'coredns_panics_total'
    },
    throwIfPluginThrew() {
      if (hasThrown) throw new Error(errors.join('\n'))
    },
  }
}

/** Encodes and decodes a reply, to get exactly what a client would receive. */
function asReceived(query: Query, reply: Reply): Reply {
  const message = decodeMessage(encodeReply(query, reply))
  if (message === undefined) throw new Error('the response is malformed on the wire: a record does not fit its type')
  // `upstreamReply` only converts a decoded message to a `Reply`. No upstream is involved.
  return upstreamReply(message)
}

function objectsOf(manifests: string | readonly AnyObject[]): readonly AnyObject[] {
  if (typeof manifests !== 'string') return manifests
  const { objects, problems } = parseManifests(manifests, 'manifests')
  const errors = problems.filter(({ severity }) => severity === 'error')
  if (errors.length > 0) throw new Error(errors.map(({ message }) => `manifests: ${message}`).join('\n'))
  return objects
}
