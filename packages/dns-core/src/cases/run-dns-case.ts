// Runs one DNS test case, for `kubewire test` and the conformance suites. A case has initial queries, followed by
// steps. A step applies or deletes cluster objects, and then sends its own queries.
//
// A "bench" is the factory that starts the server under test, either in this process or as a real daemon. Each query
// yields one `ProbeResult`, whose `probe` field is a label such as `steps[0].queries[1] example.org. A`.

import type { CaseFile, ProbeResult } from '@kubewire/kube-model/cases'
import { checkExpectBlock } from '@kubewire/kube-model/internal'
import type { CaseServer, CaseServerBench } from './case-server.ts'
import { compareReply, type SeenReply, serialOf } from './compare-reply.ts'
import { type DnsCaseQuery, expectKeys, readDnsCase } from './dns-case.ts'

/**
 * Runs a case file on a new server from `bench`, and returns one result for each query. If the server does not start,
 * every query fails. `bench.live` is set only for a real server, whose answers reflect a change after a delay.
 */
export async function runDnsCase(
  bench: CaseServerBench,
  file: Pick<CaseFile, 'data'>,
): Promise<readonly ProbeResult[]> {
  const dnsCase = readDnsCase(file.data)
  let server: CaseServer
  try {
    server = await bench.start(dnsCase)
  } catch (cause) {
    const detail = `the server did not start: ${cause instanceof Error ? cause.message : String(cause)}`
    const allQueries = [...dnsCase.queries, ...dnsCase.steps.flatMap((step) => step.queries ?? [])]
    return allQueries.map((query, i) => ({
      probe: `queries[${i}] ${query.q}`,
      outcome: 'failed',
      detail,
    }))
  }
  try {
    // A query can expect the SOA serial to have increased or stayed the same since the last reply to the same question.
    // This map holds those last serials by `q`, the question in the form `NAME TYPE`.
    const serials = new Map<string, number | undefined>()
    const results = await runQueries(server, dnsCase.queries, '', serials)
    for (const [stepIndex, step] of dnsCase.steps.entries()) {
      await bench.live?.pause(stepTimes.pauseBeforeChangeMs)
      await server.change(step)
      results.push(...(await runStepQueries(bench, server, step.queries ?? [], `steps[${stepIndex}].`, serials)))
    }
    return results
  } finally {
    await server.close()
  }
}

/** The timing of a step on a real server. */
const stepTimes = {
  /** A SOA serial is the time of the last change in seconds, so a change within the same second would not raise it. */
  pauseBeforeChangeMs: 1100,
  firstQueryDelayMs: 1000,
  retryIntervalMs: 100,
  /** How long after the change a failed attempt is still retried. */
  retryDeadlineMs: 2000,
}

/** Sends the queries of a step. On a real server, all of them are retried until they pass or the time is up. */
async function runStepQueries(
  bench: CaseServerBench,
  server: CaseServer,
  queries: readonly DnsCaseQuery[],
  prefix: string,
  serials: Map<string, number | undefined>,
): Promise<ProbeResult[]> {
  const { live } = bench
  const beginMs = live?.nowMs() ?? 0
  await live?.pause(stepTimes.firstQueryDelayMs)
  for (;;) {
    // Each attempt works on a copy, so that a retry still compares with the serials from before the change.
    const attemptSerials = new Map(serials)
    const results = await runQueries(server, queries, prefix, attemptSerials)
    const isAsExpected = results.every((result) => result.outcome === 'passed')
    const canRetry = live !== undefined && live.nowMs() - beginMs <= stepTimes.retryDeadlineMs
    if (isAsExpected || !canRetry) {
      for (const [key, value] of attemptSerials) serials.set(key, value)
      return results
    }
    await live.pause(stepTimes.retryIntervalMs)
  }
}

/** Sends the queries in order. `prefix` starts their labels, and is empty or a step's path such as `steps[0].`. */
async function runQueries(
  server: CaseServer,
  queries: readonly DnsCaseQuery[],
  prefix: string,
  serials: Map<string, number | undefined>,
): Promise<ProbeResult[]> {
  const results: ProbeResult[] = []
  for (const [i, query] of queries.entries()) {
    results.push(await runQuery(server, query, `${prefix}queries[${i}]`, serials))
  }
  return results
}

async function runQuery(
  server: CaseServer,
  query: DnsCaseQuery,
  queryPath: string,
  serials: Map<string, number | undefined>,
): Promise<ProbeResult> {
  const label = `${queryPath} ${query.q}${query.transport === 'tcp' ? ' over tcp' : ''}`
  // A malformed `expect`, such as one with only unknown keys, fails without sending the query.
  const problem = checkExpectBlock(query.expect, expectKeys)
  if (problem !== undefined) return { probe: label, outcome: 'failed', detail: problem }
  let reply: SeenReply | undefined
  try {
    reply = await server.ask(query)
  } catch (cause) {
    return {
      probe: label,
      outcome: 'failed',
      detail: cause instanceof Error ? (cause.stack ?? cause.message) : String(cause),
    }
  }
  const serial = serialOf(reply)
  const differences = [...compareReply(query.expect, reply), ...compareSerial(query, serials.get(query.q), serial)]
  serials.set(query.q, serial)
  if (differences.length === 0) return { probe: label, outcome: 'passed' }
  return { probe: label, outcome: 'failed', detail: differences.join('; ') }
}

function compareSerial(query: DnsCaseQuery, before: number | undefined, now: number | undefined): string[] {
  const wanted = query.expect.serial
  if (wanted === undefined) return []
  if (before === undefined) return ['serial: no earlier reply to this query has one to compare with']
  const isAsExpected = wanted === 'same' ? now === before : now !== undefined && now > before
  return isAsExpected ? [] : [`serial: expected ${wanted}, was ${before} and is ${now}`]
}
