// Helpers for this package's unit tests. They start an in-memory DNS server from a Corefile and Kubernetes objects, and
// query it with plain text. They are not published.

import { type KubeObject, snapshotOf } from '@kubewire/kube-model'
import type { AnyPluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import { printCorefileProblem } from '../corefile/corefile-problem.ts'
import { noSurroundings } from '../corefile/parse.ts'
import { type Query, queryOf } from '../message/query.ts'
import { className, classNumber, rcodeName, typeNumber } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { serverPlans } from '../plan/server-plans.ts'
import { createDnsServer, type DnsServer } from '../server/dns-server.ts'
import { type PlainWorld, plainPorts } from '../server/plain-ports.ts'
import { printRecord } from '../zone/print-record.ts'

/** The Kubernetes objects and custom plugins of a test server. `PlainWorld` adds its files and other simulated I/O. */
export interface TestFixture extends Omit<PlainWorld, 'snapshot'> {
  readonly objects?: readonly KubeObject[]
  readonly plugins?: readonly AnyPluginDefinition[]
  /** Overrides individual members of `Ports`, the interface through which plugins do all I/O. */
  readonly ports?: Partial<Ports>
}

/** Returns the problems of a Corefile, as the daemon prints them. */
export function problemsOf(corefile: string): string[] {
  return planOf(corefile).problems.map(printCorefileProblem)
}

/** Starts a server. Throws if the Corefile has any problem. */
export function testServer(corefile: string, fixture: TestFixture = {}): DnsServer {
  const { value, problems } = planOf(corefile, fixture.plugins)
  if (problems.length > 0) throw new Error(problems.map(printCorefileProblem).join('\n'))
  const ports = { ...plainPorts({ ...fixture, snapshot: snapshotOf(fixture.objects ?? []) }), ...fixture.ports }
  return createDnsServer(value, ports)
}

/**
 * Sends the query `NAME [TYPE [CLASS]]` to the first listener. A missing or unknown type is A, and such a class is IN;
 * both have the number 1. `extra` overrides fields of the query.
 *
 * Returns the reply's code, flags and records as one line, or `no reply`. The messages of a zone transfer are separated
 * by ` // `.
 */
export async function queryServer(server: DnsServer, queryText: string, extra: Partial<Query> = {}): Promise<string> {
  const [name = '', type = 'A', classText = 'IN'] = queryText.split(' ')
  const query = queryOf(name, typeNumber(type) ?? 1, { class: classNumber(classText) ?? 1, ...extra })
  const answer = await server.listeners[0]?.answer(query)
  if (answer === undefined || answer.kind === 'none') return 'no reply'
  if (answer.kind === 'stream') return answer.replies.map(printReply).join(' // ')
  return printReply(answer.reply)
}

function planOf(corefile: string, plugins?: TestFixture['plugins']): ReturnType<typeof serverPlans> {
  return serverPlans(corefile, {
    fileName: 'Corefile',
    root: '/etc',
    defaultPort: 53,
    surroundings: noSurroundings,
    plugins,
  })
}

/** Prints the response code and flags, and then each record without its class, separated by ` | `. */
function printReply(reply: Reply): string {
  const flags = [
    rcodeName(reply.rcode),
    ...(reply.authoritative ? ['aa'] : []),
    ...(reply.truncated ? ['tc'] : []),
    ...(reply.recursionAvailable ? ['ra'] : []),
  ]
  const sections = [
    ['', reply.answer],
    ['authority: ', reply.authority],
    ['additional: ', reply.additional],
  ] as const
  const texts = sections.flatMap(([title, records]) =>
    records.map((record) => `${title}${printRecord(record).replace(` ${className(record.class)} `, ' ')}`),
  )
  return [flags.join(' '), ...texts].join(' | ')
}
