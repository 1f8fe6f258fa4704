// Implements `kubewire dns compare`. It sends sample queries to a running DNS server, and compares the replies with
// those of Kubewire's DNS server, simulated with the same Corefile and Kubernetes objects. In this file, `theirs` is
// the running server's reply and `ours` is Kubewire's. Each query gets a verdict: `same`, `different` or
// `not compared`. The last two come with a `witness`: the query and both replies, as the report prints them.

import {
  type DnsRecord,
  printRecord,
  type Query,
  queryOf,
  type Reply,
  rcode,
  rcodeName,
  rrType,
} from '@kubewire/dns-core'
import { parseCorefile } from '@kubewire/dns-core/corefile'
import { InputError } from '../errors.ts'
import {
  assumedCorefile,
  type Corefile,
  forwardZones,
  mountedFiles,
  parserEnvironmentOf,
  plainListener,
  startClusterDns,
} from '../input/cluster-dns.ts'
import type { Input } from '../input/input.ts'
import { applicableChanges, printVersion, runningVersions } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'
import {
  assumedCause,
  assumedServices,
  type ComparedSample,
  type Comparison,
  comparisonOf,
  knownAs,
  type SampleResult,
  sameResult,
} from './comparison.ts'
import { dnsSampleQueries, printSampleQuery, type SampleQuery } from './sample-queries.ts'

/** The I/O that `compareDns` needs from its caller. */
export interface DnsComparePorts {
  /** Reads the current objects and Corefile. */
  read(): Promise<{ readonly input: Input; readonly corefile: Corefile }>
  /** Sends a query to the running server, and returns its reply or an error message. Several calls run concurrently. */
  ask(query: Query): Promise<Reply | string>
  sleep(ms: number): Promise<void>
  /** Reports progress. `isSlow` marks a step that takes seconds. */
  progress(text: string, isSlow?: boolean): void
}

/** The result of one query in one round. */
interface QueryResult {
  readonly sampleQuery: SampleQuery
  readonly compared: SampleResult
  /** How long the running server may keep serving this reply from its cache. */
  readonly ttlSeconds: number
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
export async function compareDns(ports: DnsComparePorts, runningVersion?: string): Promise<Comparison> {
  const first = await ports.read()
  const { text, fileName } = first.corefile
  const [version] = runningVersions('CoreDNS', first.input.objects, runningVersion)
  const files = mountedFiles(first.input.snapshot)
  // The known differences between this CoreDNS version and Kubewire, which may explain a differing reply.
  const changes = applicableChanges('CoreDNS', version, [text, ...Object.values(files)].join('\n'))
  const inputNotes = [
    fileName === assumedCorefile
      ? `no Corefile was found, so ${fileName} is assumed; pass --corefile`
      : `the Corefile is from ${fileName}`,
    printVersion('CoreDNS', version),
    ...noteOn('files from its ConfigMap and coredns-custom', Object.keys(files)),
  ]
  const { results, notes } = await runRound(ports, first, changes)
  return comparisonOf('queries', await confirmDifferences(ports, results, changes), {
    limits: limitations,
    read: [...inputNotes, ...notes],
    // `comparisonOf` takes `[change, affectedObjects?]` tuples. No affected objects are named here.
    changes: version ? changes.map((change) => [change]) : [],
  })
}

/**
 * Repeats each query whose verdict is not `same`, until two consecutive rounds give the same result or `maxRounds` is
 * reached. Returns the final result of every query.
 */
async function confirmDifferences(
  ports: DnsComparePorts,
  firstResults: readonly QueryResult[],
  changes: readonly VersionChange[],
): Promise<readonly SampleResult[]> {
  const finalResults: SampleResult[] = []
  let results = firstResults
  // The results of the previous round, as JSON.
  let previousResults = new Map<SampleQuery, string>()
  for (let round = 1; ; round++) {
    const unconfirmed: QueryResult[] = []
    for (const result of results) {
      const { sampleQuery, compared } = result
      const isConfirmed = previousResults.get(sampleQuery) === JSON.stringify(compared)
      if (compared.verdict === 'same' || isConfirmed) finalResults.push(compared)
      else if (round < maxRounds) unconfirmed.push(result)
      else finalResults.push({ ...compared, verdict: 'not compared', cause: 'the answers keep changing' })
    }
    if (unconfirmed.length === 0) return finalResults
    await waitForCacheExpiry(ports, unconfirmed)
    previousResults = new Map(unconfirmed.map(({ sampleQuery, compared }) => [sampleQuery, JSON.stringify(compared)]))
    const toRepeat = unconfirmed.map(({ sampleQuery }) => sampleQuery)
    results = (await runRound(ports, await ports.read(), changes, toRepeat)).results
  }
}

async function waitForCacheExpiry(ports: DnsComparePorts, results: readonly QueryResult[]): Promise<void> {
  const maxTtlSeconds = results.reduce((max, { ttlSeconds }) => Math.max(max, ttlSeconds), 0)
  const seconds = 1 + Math.min(maxTtlSeconds, maxWaitSeconds)
  const isSlow = true
  ports.progress(`${results.length} answers differ; asking again in ${seconds} s`, isSlow)
  await ports.sleep(seconds * 1000)
}

function noteOn(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}: ${[...new Set(names)].join(', ')}`]
}

/**
 * Sends one round of queries to the running server and to Kubewire's simulated one. `toRepeat` has the queries to
 * repeat. In the first round it is undefined, and all sample queries are sent.
 */
async function runRound(
  ports: DnsComparePorts,
  { input, corefile }: Awaited<ReturnType<DnsComparePorts['read']>>,
  changes: readonly VersionChange[],
  toRepeat?: readonly SampleQuery[],
): Promise<{ readonly results: readonly QueryResult[]; readonly notes: readonly string[] }> {
  const files = mountedFiles(input.snapshot)
  // `unread` names the imports, files and environment variables that the Corefile uses and that were not available.
  const { server, unread } = startClusterDns(input.snapshot, corefile, files)
  try {
    const listener = plainListener(server)
    // The cluster zones, such as `cluster.local.`. "Forward" is the opposite of reverse here, not the plugin.
    const zones = forwardZones(server)
    if (zones.length === 0) throw new InputError(`${corefile.fileName}: no kubernetes plugin serves a cluster zone`)
    const isFirstRound = toRepeat === undefined
    if (isFirstRound) for (const { zone } of zones) await checkServed(ports, zone)
    const { blocks } = parseCorefile(corefile.text, corefile.fileName, parserEnvironmentOf(files))
    const sampleQueries = toRepeat ?? dnsSampleQueries(zones, [...input.snapshot.services], blocks, files)
    // The Services whose cluster IP or endpoints are not in the input, and were inferred.
    const servicesWithAssumedData = assumedServices(input)
    const resultsOrSkipped = await mapConcurrently(sampleQueries, async (sampleQuery, index) => {
      ports.progress(`asking ${index + 1} of ${sampleQueries.length} queries`)
      const query = queryOf(sampleQuery.name, sampleQuery.type, { transport: 'tcp' })
      const answer = await listener.answer(query)
      if (answer.kind !== 'reply' || needsUpstream(sampleQuery, answer.reply)) return upstreamResult(sampleQuery)
      const isAssumed = servicesWithAssumedData.has(sampleQuery.service ?? '')
      return resultOf(sampleQuery, await ports.ask(query), answer.reply, { isAssumed, changes })
    })
    const results = resultsOrSkipped.filter((result) => result !== undefined)
    const namesWithResult = new Set(results.map(({ sampleQuery }) => sampleQuery.name))
    // The names from a Service or the Corefile for which every query was skipped.
    const forwarded = sampleQueries
      .filter(({ name, isConfiguredName }) => isConfiguredName && !namesWithResult.has(name))
      .map(({ name }) => name)
    const notes = [
      ...noteOn('not read, and taken as empty', [...unread]),
      ...noteOn('not asked, because they would be forwarded', forwarded),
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
 * Handles a query that needs an upstream server, and is therefore not sent to the running server. Returns a
 * `not compared` result if the query is for a record of a cluster zone, and `undefined` otherwise.
 */
function upstreamResult(sampleQuery: SampleQuery): QueryResult | undefined {
  if (!sampleQuery.isClusterRecord) return undefined
  const witness = witnessOf(sampleQuery, 'not asked', 'not known')
  const compared = { verdict: 'not compared', cause: 'the answer depends on another server', witness } as const
  return { sampleQuery, compared, ttlSeconds: 0 }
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
 * Recognizes the two differences that a change between CoreDNS versions can explain. Both concern endpoint names that
 * are derived from an IP address, such as `10-0-0-1`. A `VersionChange` explains the difference if its `symptoms`
 * pattern matches the returned text.
 */
function symptomOf(theirs: Reply, ours: Reply): 'endpoint name' | 'endpoint PTR' | undefined {
  const theirRecords = new Set(printData(theirs.answer))
  const ourRecords = printData(ours.answer)
  const onlyOurs = ourRecords.filter((line) => !theirRecords.has(line))
  if (onlyOurs.length === 0 || theirs.rcode === rcode.REFUSED) return undefined
  // Kubewire names the endpoint `fd00::` as `fd00--0`. Older CoreDNS omits the final 0.
  if (onlyOurs.every((line) => line.includes('--0.'))) return 'endpoint name'
  // Some CoreDNS versions have no PTR record for an endpoint without a hostname. All other records must agree.
  const isTheirsSubset = theirRecords.size + onlyOurs.length === ourRecords.length
  const ptrToDashedIp = / PTR [\da-f]*(?:-[\da-f]*){2,}\.[^.]+\.[^.]+\.svc\./
  return isTheirsSubset && onlyOurs.every((line) => ptrToDashedIp.test(line)) ? 'endpoint PTR' : undefined
}

/**
 * Checks that the server has the zone's SOA record, so that Service names are never sent to a server outside the
 * cluster.
 */
async function checkServed(ports: DnsComparePorts, zone: string): Promise<void> {
  const reply = await ports.ask(queryOf(zone, rrType.SOA))
  if (typeof reply !== 'string' && reply.answer.some(({ type }) => type === rrType.SOA)) return
  const found = typeof reply === 'string' ? reply : printReply(reply)
  throw new InputError(`the server does not serve the zone ${zone}: expected its SOA record, found ${found}`)
}

/** Returns the result of a query that was sent to both servers. `theirs` is an error message if no reply came. */
function resultOf(
  sampleQuery: SampleQuery,
  theirs: Reply | string,
  ours: Reply,
  { isAssumed, changes }: { readonly isAssumed: boolean; readonly changes: readonly VersionChange[] },
): QueryResult {
  if (typeof theirs === 'string') {
    const witness = witnessOf(sampleQuery, 'no reply', printReply(ours))
    return {
      sampleQuery,
      compared: { verdict: 'not compared', cause: 'the server does not reply', witness },
      ttlSeconds: 0,
    }
  }
  const compared = compareReplies(sampleQuery, theirs, ours, isAssumed)
  const symptom = compared.verdict === 'different' ? symptomOf(theirs, ours) : undefined
  const explainingChanges = symptom === undefined ? [] : changes.filter(({ symptoms }) => symptoms?.test(symptom))
  return { sampleQuery, compared: { ...compared, ...knownAs(explainingChanges) }, ttlSeconds: longestTtl(theirs) }
}

/** Returns the example that the report shows: the query, and what each server replied. */
function witnessOf(sampleQuery: SampleQuery, running: string, kubewire: string): ComparedSample {
  return {
    subject: sampleQuery.service ?? sampleQuery.name,
    question: printSampleQuery(sampleQuery),
    running,
    kubewire,
  }
}

/**
 * Compares two replies. `isAssumed` means that the Service's address or endpoints were inferred, so that a different
 * answer proves nothing.
 */
function compareReplies(sampleQuery: SampleQuery, theirs: Reply, ours: Reply, isAssumed: boolean): SampleResult {
  const disagreement = (verdict: 'different' | 'not compared', cause: string, print = printReply): SampleResult => ({
    verdict,
    cause,
    witness: witnessOf(sampleQuery, print(theirs), print(ours)),
  })
  if (theirs.truncated || ours.truncated)
    return disagreement('not compared', 'the answer is too large for DNS', printCode)
  if (printReply(theirs) !== printReply(ours))
    return isAssumed ? disagreement('not compared', assumedCause) : disagreement('different', causeOf(theirs, ours))
  if (printOtherSections(theirs) !== printOtherSections(ours))
    return disagreement('different', 'other authority or additional records', printOtherSections)
  // The server's TTL is not printed, because it counts down and the result must be equal in two rounds.
  const printTtl = (reply: Reply): string => (reply === ours ? `TTL ${longestTtl(ours)}` : 'a higher TTL')
  return longestTtl(theirs) > longestTtl(ours)
    ? disagreement('different', 'the TTL is higher on the server', printTtl)
    : sameResult
}

function causeOf(theirs: Reply, ours: Reply): string {
  if (theirs.rcode !== rcode.NOERROR && theirs.rcode !== rcode.NXDOMAIN)
    return `the server answers ${printCode(theirs)}`
  if (theirs.answer.length > 0) return ours.answer.length > 0 ? 'other records' : 'only the server has records'
  return ours.answer.length > 0 ? 'only Kubewire has records' : 'the name exists on one side only'
}

function longestTtl({ answer, authority }: Reply): number {
  return [...answer, ...authority].reduce((max, { ttlSeconds }) => Math.max(max, ttlSeconds), 0)
}

function printCode(reply: Reply): string {
  return rcodeName(reply.rcode)
}

function printReply(reply: Reply): string {
  return [printCode(reply), ...printData(reply.answer)].join(', ')
}

function printOtherSections({ authority, additional }: Reply): string {
  return printData([...authority, ...additional]).join(', ') || 'none'
}

/**
 * Prints records without their TTL and class. Owner names and SOA data are lowercased, because a cached reply keeps the
 * letter case of an earlier query.
 */
function printData(records: readonly DnsRecord[]): readonly string[] {
  const folded = records.map((record) => ({ ...record, name: record.name.toLowerCase() }))
  const keepsTtl = false
  return comparableRecords(folded, keepsTtl).map((line) =>
    line.replace(' 0 IN ', ' ').replace(/(?<= SOA ).*/, (data) => data.toLowerCase()),
  )
}

/**
 * Prints records in a form on which two correct servers agree: sorted, without duplicates, and with the SOA serial set
 * to 0. Unless `keepsTtl` is true, the TTL is set to 0 too.
 */
export function comparableRecords(records: readonly DnsRecord[], keepsTtl: boolean): readonly string[] {
  const lines = records.map((record) => {
    const data = record.data.kind === 'soa' ? { ...record.data, serial: 0 } : record.data
    return printRecord({ ...record, data, ttlSeconds: keepsTtl ? record.ttlSeconds : 0 })
  })
  return [...new Set(lines)].sort()
}
