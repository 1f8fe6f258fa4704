// `dns compare`: the answers of a running server against those that the same Corefile and objects give here.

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
import { InputError } from '../errors.ts'
import { type Corefile, forwardZones, plainListener, startClusterDns } from '../input/cluster-dns.ts'
import type { Input } from '../input/input.ts'
import { assumedCause, assumedServices, type Compared, type Comparison, comparisonOf, same } from './comparison.ts'
import { type DnsQuestion, dnsQuestions, printDnsQuestion } from './dns-questions.ts'

/** The world around a comparison of DNS. */
export interface DnsComparePorts {
  /** The objects and the Corefile as they are now. */
  read(): Promise<{ readonly input: Input; readonly corefile: Corefile }>
  /** The running server's reply, or why there is none. It is called for a few queries at a time. */
  ask(query: Query): Promise<Reply | string>
  sleep(ms: number): Promise<void>
  progress(text: string, isSlow?: boolean): void
}

interface Asked {
  readonly question: DnsQuestion
  readonly compared: Compared
  /** How long the running server may go on repeating this reply from its cache. */
  readonly ttlSeconds: number
}

const mostRounds = 4
const longestWaitSeconds = 30
const queriesAtOnce = 8

const limits = [
  'names outside the cluster zones, which the server forwards',
  "the zones' NS records, which name the server's own Service",
  'answers that depend on the address of the client, as with autopath and view',
  'a TTL that is lower on the server, since cached answers count down',
  'a name that only the server has, and a change that its cache still hides',
]

/**
 * A difference counts once both sides repeat it, after the server's cache has expired and the objects were read again.
 *
 * @throws InputError when the Corefile has no cluster zone, or the server does not serve one of them
 */
export async function compareDns(ports: DnsComparePorts): Promise<Comparison> {
  const verdicts: Compared[] = []
  let open: readonly Asked[] | undefined
  for (let round = 1; open?.length !== 0; round++) {
    const earlier = new Map(open?.map(({ question, compared }) => [question, JSON.stringify(compared)]))
    const asked = await askRound(ports, open && [...earlier.keys()])
    const isSettled = ({ question, compared }: Asked): boolean =>
      compared.verdict === 'same' || earlier.get(question) === JSON.stringify(compared)
    open = round < mostRounds ? asked.filter((one) => !isSettled(one)) : []
    for (const one of asked) {
      if (isSettled(one)) verdicts.push(one.compared)
      else if (round === mostRounds && one.compared.verdict !== 'same')
        verdicts.push({ ...one.compared, verdict: 'not compared', cause: 'the answers keep changing' })
    }
    if (open.length === 0) break
    const seconds = 1 + open.reduce((most, one) => Math.max(most, Math.min(one.ttlSeconds, longestWaitSeconds)), 0)
    ports.progress(`${open.length} answers differ; asking again in ${seconds} s`, true)
    await ports.sleep(seconds * 1000)
  }
  return comparisonOf('queries', verdicts, limits)
}

/** Without `given`, asks everything. */
async function askRound(ports: DnsComparePorts, given: readonly DnsQuestion[] | undefined): Promise<readonly Asked[]> {
  const { input, corefile } = await ports.read()
  const { server } = startClusterDns(input.snapshot, corefile)
  try {
    const listener = plainListener(server)
    const zones = forwardZones(server)
    if (zones.length === 0) throw new InputError(`${corefile.fileName}: no kubernetes plugin serves a cluster zone`)
    if (given === undefined) for (const { zone } of zones) await checkServed(ports, zone)
    const questions = given ?? dnsQuestions(zones)
    const assumed = assumedServices(input)
    const asked: (Asked | undefined)[] = []
    const remaining = questions.entries()
    const askRemaining = async (): Promise<void> => {
      for (const [at, question] of remaining) {
        ports.progress(`asking ${at + 1} of ${questions.length} queries`)
        const query = queryOf(question.name, question.type, { transport: 'tcp' })
        const answer = await listener.answer(query)
        // Nothing is forwarded here, so what would be forwarded fails.
        const ours = answer.kind === 'reply' && answer.reply.rcode !== rcode.SERVFAIL ? answer.reply : undefined
        if (ours === undefined && !question.isListed) continue
        const theirs = await ports.ask(query)
        const compared = judgeReplies(question, theirs, ours, assumed.has(question.service ?? ''))
        asked[at] = { question, compared, ttlSeconds: typeof theirs === 'string' ? 0 : longestTtl(theirs) }
      }
    }
    await Promise.all(Array.from({ length: queriesAtOnce }, askRemaining))
    return asked.filter((one) => one !== undefined)
  } finally {
    server.close()
  }
}

/** A server that is not the cluster's gets no name of a Service. */
async function checkServed(ports: DnsComparePorts, zone: string): Promise<void> {
  const reply = await ports.ask(queryOf(zone, rrType.SOA))
  if (typeof reply !== 'string' && reply.answer.some(({ type }) => type === rrType.SOA)) return
  const found = typeof reply === 'string' ? reply : printReply(reply)
  throw new InputError(`the server does not serve the zone ${zone}: expected its SOA record, found ${found}`)
}

function judgeReplies(
  question: DnsQuestion,
  theirs: Reply | string,
  ours: Reply | undefined,
  isAssumed: boolean,
): Compared {
  const verdict = (kind: 'different' | 'not compared', cause: string, print = printReply): Compared => ({
    verdict: kind,
    cause,
    witness: {
      question: printDnsQuestion(question),
      running: typeof theirs === 'string' ? 'no reply' : print(theirs),
      kubewire: ours === undefined ? 'not known' : print(ours),
    },
  })
  if (typeof theirs === 'string') return verdict('not compared', 'the server does not reply')
  if (ours === undefined) return verdict('not compared', 'the answer depends on another server', printCode)
  if (theirs.truncated || ours.truncated) return verdict('not compared', 'the answer is too large for DNS', printCode)
  if (printReply(theirs) !== printReply(ours))
    return isAssumed ? verdict('not compared', assumedCause) : verdict('different', causeOf(theirs, ours))
  if (printRest(theirs) !== printRest(ours))
    return verdict('different', 'other authority or additional records', printRest)
  const printTtl = (reply: Reply): string => (reply === ours ? `TTL ${longestTtl(ours)}` : 'a higher TTL')
  return longestTtl(theirs) > longestTtl(ours)
    ? verdict('different', 'the TTL is higher on the server', printTtl)
    : same
}

function causeOf(theirs: Reply, ours: Reply): string {
  if (theirs.rcode !== rcode.NOERROR && theirs.rcode !== rcode.NXDOMAIN)
    return `the server answers ${printCode(theirs)}`
  if (theirs.answer.length > 0) return ours.answer.length > 0 ? 'other records' : 'only the server has records'
  return ours.answer.length > 0 ? 'only Kubewire has records' : 'the name exists on one side only'
}

function longestTtl({ answer, authority }: Reply): number {
  return [...answer, ...authority].reduce((most, { ttlSeconds }) => Math.max(most, ttlSeconds), 0)
}

function printCode(reply: Reply): string {
  return rcodeName(reply.rcode)
}

function printReply(reply: Reply): string {
  return [printCode(reply), ...printData(reply.answer)].join(', ')
}

function printRest({ authority, additional }: Reply): string {
  return printData([...authority, ...additional]).join(', ') || 'none'
}

/** A cache keeps the letter case of an earlier query. */
function printData(records: readonly DnsRecord[]): readonly string[] {
  const folded = records.map((record) => ({ ...record, name: record.name.toLowerCase() }))
  return comparableRecords(folded, false).map((line) =>
    line.replace(' 0 IN ', ' ').replace(/(?<= SOA ).*/, (data) => data.toLowerCase()),
  )
}

/** Records as two correct servers must agree on them: sorted, each once, and without the serial of a zone. */
export function comparableRecords(records: readonly DnsRecord[], keepsTtl: boolean): readonly string[] {
  const lines = records.map((record) => {
    const data = record.data.kind === 'soa' ? { ...record.data, serial: 0 } : record.data
    return printRecord({ ...record, data, ttlSeconds: keepsTtl ? record.ttlSeconds : 0 })
  })
  return [...new Set(lines)].sort()
}
