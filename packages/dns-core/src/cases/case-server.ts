// The interface through which the test runner `runDnsCase` starts and queries a DNS server, and the encoding of its
// queries. The interface is implemented for this library, for the coredns-ts daemon and for CoreDNS, so that one test
// case (a cluster, a Corefile, and queries with their expected replies) runs against all three.

import { type EdnsOption, queryOf } from '../message/query.ts'
import { classNumber, typeNumber } from '../message/record-types.ts'
import { Buffer } from '../wire/buffer.ts'
import { encodeQuery } from '../wire/encode-query.ts'
import type { SeenReply } from './compare-reply.ts'
import type { DnsCase, DnsCaseQuery, DnsCaseStep } from './dns-case.ts'

/** A server that was started for one test case. */
export interface CaseServer {
  /** Sends a query and returns the reply, or `undefined` if there is no well-formed one. */
  ask(query: DnsCaseQuery): Promise<SeenReply | undefined>
  /** Applies and deletes the Kubernetes objects that a step of the test case lists. */
  change(step: DnsCaseStep): Promise<void>
  close(): Promise<void>
}

/** Starts a new server for each test case. */
export interface CaseServerBench {
  start(scenario: DnsCase): Promise<CaseServer>
  /**
   * A real clock, for waiting until a cluster change shows in the answers. It is absent if the server reflects changes
   * at once.
   */
  readonly live?: { nowMs(): number; pause(ms: number): Promise<void> }
  close(): Promise<void>
}

/** Parses EDNS options written as `CODE:HEX`. */
function optionsOf(texts: readonly string[] = []): EdnsOption[] {
  return texts.map((text) => {
    const [code = '', hex = ''] = text.split(':')
    return { code: Number(code), data: Uint8Array.from(Buffer.from(hex, 'hex')) }
  })
}

/**
 * Encodes the query of a test case as a complete DNS message. `query.q` has the form `NAME TYPE [CLASS]`, such as
 * `example.org. A`. Recursion Desired is the only header flag that is set.
 */
export function questionBytes(query: DnsCaseQuery, id: number): Uint8Array {
  const [name = '.', typeText = 'A', classText = 'IN'] = query.q.split(/\s+/)
  const type = typeNumber(typeText)
  const classValue = classNumber(classText)
  if (type === undefined || classValue === undefined) throw new Error(`expected NAME TYPE [CLASS], got ${query.q}`)
  const { edns } = query
  return encodeQuery({
    ...queryOf(name, type, { id, class: classValue }),
    ...(edns === undefined
      ? {}
      : {
          edns: {
            udpSize: edns.udpSize ?? 1232,
            version: edns.version ?? 0,
            dnssecOk: edns.do ?? false,
            options: optionsOf(edns.options),
          },
        }),
  })
}
