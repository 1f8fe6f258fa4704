// Implements `kubewire dns compare`. It sends sample queries to a running DNS server, and compares the replies with
// those of Kubewire's DNS server, simulated with the same Corefile and Kubernetes objects. Each query gets a verdict:
// `same`, `different` or `not compared`.

import { type Query, queryOf, type Reply, rcode, rrType } from '@kubewire/dns-core'
import { parseCorefile } from '@kubewire/dns-core/corefile'
import { type Corefile, createParserEnvironment, defaultCorefileName } from '../cluster/corefile.ts'
import { createClusterDns, forwardLookupZones, plainDnsListener } from '../cluster/dns-server.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { InputError } from '../errors.ts'
import type { Input } from '../input/input.ts'
import { applicableVersionChanges, detectRunningVersions, printVersion } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'
import { buildQueryResult, type QueryResult, resultForForwardedQuery } from './compare-replies.ts'
import { buildComparison, type Comparison, findServicesWithAssumedData, type SampleResult } from './comparison.ts'
import { printReply } from './print-records.ts'
import { dnsSampleQueries } from './sample-queries.ts'
import type { SampleQuery } from './sample-query.ts'

/** The I/O that `compareDns` needs from its caller. */
export interface DnsCompareIo {
  /** Reads the current objects and Corefile. */
  readInput(): Promise<{ readonly input: Input; readonly corefile: Corefile }>
  /** Sends a query to the running server, and returns its reply or an error message. Several calls run concurrently. */
  sendQuery(query: Query): Promise<Reply | string>
  sleep(ms: number): Promise<void>
  /** Reports progress. `isSlow` marks a step that takes seconds. */
  progress(text: string, isSlow?: boolean): void
}

const maxRounds = 4
const maxWaitSeconds = 30
const concurrentQueries = 8

/** What the comparison cannot detect. Every report lists these limitations. */
const limitations = [
  'names that the server forwards, and so its upstreams and stub domains',
  'the records in zone files, and other names than one example of each pattern of rewrite and template',
  'the order of records, header flags, EDNS sizes, cache settings, logs, metrics and health checks',
  "the zones' NS records, which name the server's own Service",
  'answers that depend on the address of the client, as with acl, autopath and view',
  'a TTL that is lower on the server, since cached answers count down',
  'a name that only the server has, as from a hosts, rewrite or template line that this Corefile lacks, and a change that its cache still hides',
]

/**
 * Compares the running server's replies with Kubewire's. A difference is reported only if two consecutive rounds give
 * the same result. Between rounds, the function waits for the server's cache to expire (at most 31 seconds) and reads
 * the objects again.
 *
 * @throws InputError if the Corefile has no cluster zone, or the server does not serve one of its cluster zones
 */
export async function compareDns(io: DnsCompareIo, runningVersion?: string): Promise<Comparison> {
  const initialInput = await io.readInput()
  const { text, fileName } = initialInput.corefile
  const [version] = detectRunningVersions('CoreDNS', initialInput.input.objects, runningVersion)
  const { files } = resolveCluster(initialInput.input).dns()
  // The known differences between this CoreDNS version and Kubewire, which may explain a differing reply.
  const versionChanges = applicableVersionChanges('CoreDNS', version, [text, ...Object.values(files)].join('\n'))
  const inputNotes = [
    fileName === defaultCorefileName
      ? `no Corefile was found, so ${fileName} is assumed; pass --corefile`
      : `the Corefile is from ${fileName}`,
    printVersion('CoreDNS', version),
    ...noteListing('files from its ConfigMap and coredns-custom', Object.keys(files)),
  ]
  const { results, notes } = await runRound(io, initialInput, versionChanges)
  return buildComparison('queries', await confirmDifferences(io, results, versionChanges), {
    limits: limitations,
    read: [...inputNotes, ...notes],
    // Each entry is `[change, affectedObjects?]`. No affected objects are named here.
    changes: version ? versionChanges.map((change) => [change]) : [],
  })
}

/**
 * Repeats each query whose verdict is not `same`, until two consecutive rounds give the same result or `maxRounds` is
 * reached. Returns the final result of every query.
 */
async function confirmDifferences(
  io: DnsCompareIo,
  firstResults: readonly QueryResult[],
  versionChanges: readonly VersionChange[],
): Promise<readonly SampleResult[]> {
  const finalResults: SampleResult[] = []
  let results = firstResults
  // The results of the previous round, as JSON.
  let previousResults = new Map<SampleQuery, string>()
  for (let round = 1; ; round++) {
    const unconfirmed: QueryResult[] = []
    for (const result of results) {
      const { sampleQuery, sampleResult } = result
      const isConfirmed = previousResults.get(sampleQuery) === JSON.stringify(sampleResult)
      if (sampleResult.verdict === 'same' || isConfirmed) finalResults.push(sampleResult)
      else if (round < maxRounds) unconfirmed.push(result)
      else finalResults.push({ ...sampleResult, verdict: 'not compared', cause: 'the answers keep changing' })
    }
    if (unconfirmed.length === 0) return finalResults
    await waitForCacheExpiry(io, unconfirmed)
    previousResults = new Map(
      unconfirmed.map(({ sampleQuery, sampleResult }) => [sampleQuery, JSON.stringify(sampleResult)]),
    )
    const queriesToRepeat = unconfirmed.map(({ sampleQuery }) => sampleQuery)
    results = (await runRound(io, await io.readInput(), versionChanges, queriesToRepeat)).results
  }
}

async function waitForCacheExpiry(io: DnsCompareIo, results: readonly QueryResult[]): Promise<void> {
  const maxTtlSeconds = results.reduce((max, { ttlSeconds }) => Math.max(max, ttlSeconds), 0)
  const seconds = 1 + Math.min(maxTtlSeconds, maxWaitSeconds)
  const isSlow = true
  io.progress(`${results.length} answers differ; asking again in ${seconds} s`, isSlow)
  await io.sleep(seconds * 1000)
}

function noteListing(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}: ${[...new Set(names)].join(', ')}`]
}

/**
 * Sends one round of queries to the running server and to Kubewire's simulated one. `queriesToRepeat` has the queries
 * to repeat. In the first round it is undefined, and all sample queries are sent.
 */
async function runRound(
  io: DnsCompareIo,
  { input, corefile }: Awaited<ReturnType<DnsCompareIo['readInput']>>,
  versionChanges: readonly VersionChange[],
  queriesToRepeat?: readonly SampleQuery[],
): Promise<{ readonly results: readonly QueryResult[]; readonly notes: readonly string[] }> {
  const { files } = resolveCluster(input).dns()
  // `missingInputs` names the imports, files and environment variables that the Corefile uses and that were not
  // available.
  const { server, missingInputs } = createClusterDns(input.snapshot, { ...corefile, files })
  try {
    const listener = plainDnsListener(server)
    // The cluster zones, such as `cluster.local.`. "Forward" is the opposite of reverse here, not the plugin.
    const zones = forwardLookupZones(server)
    if (zones.length === 0) throw new InputError(`${corefile.fileName}: no kubernetes plugin serves a cluster zone`)
    const isFirstRound = queriesToRepeat === undefined
    if (isFirstRound) for (const { zone } of zones) await assertZoneServed(io, zone)
    const { blocks } = parseCorefile(corefile.text, corefile.fileName, createParserEnvironment(files))
    const sampleQueries = queriesToRepeat ?? dnsSampleQueries(zones, [...input.snapshot.services], blocks, files)
    // The Services whose cluster IP or endpoints are not in the input, and were inferred.
    const servicesWithAssumedData = findServicesWithAssumedData(input)
    const resultsOrSkipped = await mapConcurrently(sampleQueries, async (sampleQuery, index) => {
      io.progress(`asking ${index + 1} of ${sampleQueries.length} queries`)
      const query = queryOf(sampleQuery.name, sampleQuery.type, { transport: 'tcp' })
      const answer = await listener.answer(query)
      if (answer.kind !== 'reply' || needsUpstream(sampleQuery, answer.reply))
        return resultForForwardedQuery(sampleQuery)
      const hasAssumedData = servicesWithAssumedData.has(sampleQuery.service ?? '')
      return buildQueryResult(sampleQuery, await io.sendQuery(query), answer.reply, { hasAssumedData, versionChanges })
    })
    const results = resultsOrSkipped.filter((result) => result !== undefined)
    const namesWithResult = new Set(results.map(({ sampleQuery }) => sampleQuery.name))
    // The names from a Service or the Corefile for which every query was skipped.
    const forwardedNames = sampleQueries
      .filter(({ name, isConfiguredName }) => isConfiguredName && !namesWithResult.has(name))
      .map(({ name }) => name)
    const notes = [
      ...noteListing('not read, and taken as empty', [...missingInputs]),
      ...noteListing('not asked, because they would be forwarded', forwardedNames),
    ]
    return { results, notes }
  } finally {
    server.close()
  }
}

/** Maps the items with up to `concurrentQueries` calls at a time. The results are in the order of the items. */
async function mapConcurrently<T, R>(items: readonly T[], map: (item: T, index: number) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  // The workers share this iterator, so each item is taken once.
  const remaining = items.entries()
  const work = async (): Promise<void> => {
    for (const [index, item] of remaining) results[index] = await map(item, index)
  }
  await Promise.all(Array.from({ length: concurrentQueries }, work))
  return results
}

/**
 * Reports whether the complete answer would need an upstream server. The simulated server does not forward, so such a
 * query gets SERVFAIL or ends at a CNAME. A CNAME that is itself a record of a cluster zone counts as complete.
 */
function needsUpstream({ type, isClusterRecord }: SampleQuery, reply: Reply): boolean {
  if (reply.rcode === rcode.SERVFAIL) return true
  const endsAtCname = type !== rrType.CNAME && reply.answer.at(-1)?.type === rrType.CNAME
  return endsAtCname && !isClusterRecord
}

/**
 * Checks that the server has the zone's SOA record, so that Service names are never sent to a server outside the
 * cluster.
 */
async function assertZoneServed(io: DnsCompareIo, zone: string): Promise<void> {
  const reply = await io.sendQuery(queryOf(zone, rrType.SOA))
  if (typeof reply !== 'string' && reply.answer.some(({ type }) => type === rrType.SOA)) return
  const replyText = typeof reply === 'string' ? reply : printReply(reply)
  throw new InputError(`the server does not serve the zone ${zone}: expected its SOA record, found ${replyText}`)
}
