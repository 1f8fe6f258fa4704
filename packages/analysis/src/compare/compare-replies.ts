// Compares the reply of a running DNS server with Kubewire's reply to the same query.
//
// The verdict is `same`, `different` or `not compared`. The last two come with a `witness`: the query and both replies,
// as the report prints them.

import { type Reply, rcode } from '@kubewire/dns-core'
import type { VersionChange } from '../versions/version-changes.ts'
import {
  assumedDataCause,
  attributeToVersionChanges,
  type ComparedSample,
  type SampleResult,
  sameResult,
} from './comparison.ts'
import { printOtherSections, printRcode, printRecordsWithoutTtl, printReply } from './print-records.ts'
import { printSampleQuery, type SampleQuery } from './sample-query.ts'

/** The result of one query in one round. */
export interface QueryResult {
  readonly sampleQuery: SampleQuery
  readonly sampleResult: SampleResult
  /** How long the running server may keep serving this reply from its cache. */
  readonly ttlSeconds: number
}

/** Returns the result of a query that was sent to both servers. `runningReply` is an error message if no reply came. */
export function buildQueryResult(
  sampleQuery: SampleQuery,
  runningReply: Reply | string,
  kubewireReply: Reply,
  {
    hasAssumedData,
    versionChanges,
  }: { readonly hasAssumedData: boolean; readonly versionChanges: readonly VersionChange[] },
): QueryResult {
  if (typeof runningReply === 'string') {
    const witness = buildComparedSample(sampleQuery, 'no reply', printReply(kubewireReply))
    return {
      sampleQuery,
      sampleResult: { verdict: 'not compared', cause: 'the server does not reply', witness },
      ttlSeconds: 0,
    }
  }
  const sampleResult = compareReplies(sampleQuery, runningReply, kubewireReply, hasAssumedData)
  const symptom = sampleResult.verdict === 'different' ? symptomOf(runningReply, kubewireReply) : undefined
  const explainingChanges =
    symptom === undefined ? [] : versionChanges.filter(({ symptoms }) => symptoms?.test(symptom))
  return {
    sampleQuery,
    sampleResult: { ...sampleResult, ...attributeToVersionChanges(explainingChanges) },
    ttlSeconds: longestTtl(runningReply),
  }
}

/**
 * Handles a query that needs an upstream server, and is therefore not sent to the running server. Returns a
 * `not compared` result if the query is for a record of a cluster zone, and `undefined` otherwise.
 */
export function resultForForwardedQuery(sampleQuery: SampleQuery): QueryResult | undefined {
  if (!sampleQuery.isClusterRecord) return undefined
  const witness = buildComparedSample(sampleQuery, 'not asked', 'not known')
  const sampleResult = { verdict: 'not compared', cause: 'the answer depends on another server', witness } as const
  return { sampleQuery, sampleResult, ttlSeconds: 0 }
}

/**
 * Compares two replies. `hasAssumedData` means that the Service's address or endpoints were inferred, so that a
 * different answer proves nothing.
 */
function compareReplies(
  sampleQuery: SampleQuery,
  runningReply: Reply,
  kubewireReply: Reply,
  hasAssumedData: boolean,
): SampleResult {
  const disagreement = (verdict: 'different' | 'not compared', cause: string, print = printReply): SampleResult => ({
    verdict,
    cause,
    witness: buildComparedSample(sampleQuery, print(runningReply), print(kubewireReply)),
  })
  if (runningReply.truncated || kubewireReply.truncated)
    return disagreement('not compared', 'the answer is too large for DNS', printRcode)
  if (printReply(runningReply) !== printReply(kubewireReply))
    return hasAssumedData
      ? disagreement('not compared', assumedDataCause)
      : disagreement('different', describeDifference(runningReply, kubewireReply))
  if (printOtherSections(runningReply) !== printOtherSections(kubewireReply))
    return disagreement('different', 'other authority or additional records', printOtherSections)
  // The server's TTL is not printed, because it counts down and the result must be equal in two rounds.
  const printTtl = (reply: Reply): string =>
    reply === kubewireReply ? `TTL ${longestTtl(kubewireReply)}` : 'a higher TTL'
  return longestTtl(runningReply) > longestTtl(kubewireReply)
    ? disagreement('different', 'the TTL is higher on the server', printTtl)
    : sameResult
}

function describeDifference(runningReply: Reply, kubewireReply: Reply): string {
  if (runningReply.rcode !== rcode.NOERROR && runningReply.rcode !== rcode.NXDOMAIN)
    return `the server answers ${printRcode(runningReply)}`
  if (runningReply.answer.length > 0)
    return kubewireReply.answer.length > 0 ? 'other records' : 'only the server has records'
  return kubewireReply.answer.length > 0 ? 'only Kubewire has records' : 'the name exists on one side only'
}

/**
 * Recognizes the two differences that a change between CoreDNS versions can explain. Both concern endpoint names that
 * are derived from an IP address, such as `10-0-0-1`. A `VersionChange` explains the difference if its `symptoms`
 * pattern matches the returned text.
 */
function symptomOf(runningReply: Reply, kubewireReply: Reply): 'endpoint name' | 'endpoint PTR' | undefined {
  const runningRecords = new Set(printRecordsWithoutTtl(runningReply.answer))
  const kubewireRecords = printRecordsWithoutTtl(kubewireReply.answer)
  const onlyInKubewire = kubewireRecords.filter((line) => !runningRecords.has(line))
  if (onlyInKubewire.length === 0 || runningReply.rcode === rcode.REFUSED) return undefined
  // Kubewire names the endpoint `fd00::` as `fd00--0`. Older CoreDNS omits the final 0.
  if (onlyInKubewire.every((line) => line.includes('--0.'))) return 'endpoint name'
  // Some CoreDNS versions have no PTR record for an endpoint without a hostname. All other records must agree.
  const isRunningSubset = runningRecords.size + onlyInKubewire.length === kubewireRecords.length
  const ptrToDashedIp = / PTR [\da-f]*(?:-[\da-f]*){2,}\.[^.]+\.[^.]+\.svc\./
  return isRunningSubset && onlyInKubewire.every((line) => ptrToDashedIp.test(line)) ? 'endpoint PTR' : undefined
}

/** Returns the example that the report shows: the query, and what each server replied. */
function buildComparedSample(sampleQuery: SampleQuery, running: string, kubewire: string): ComparedSample {
  return {
    subject: sampleQuery.service ?? sampleQuery.name,
    question: printSampleQuery(sampleQuery),
    running,
    kubewire,
  }
}

function longestTtl({ answer, authority }: Reply): number {
  return [...answer, ...authority].reduce((max, { ttlSeconds }) => Math.max(max, ttlSeconds), 0)
}
