// Implements the `toAnswer` matcher for vitest and jest. The expectation is validated before the query is sent, so a
// typo throws even under `.not`.
//
//   await expect(dns).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')

import { quoteFound } from '@kubewire/kube-model'
import type { MatchResult } from '@kubewire/kube-model/internal'
import { compareReply, type SeenReply } from '../cases/compare-reply.ts'
import type { DnsCaseQuery, ExpectedReply } from '../cases/dns-case.ts'
import { rcodeName, rcodeNumber } from '../message/record-types.ts'
import { printRecord } from '../zone/print-record.ts'

/** Answers DNS queries as the cluster's DNS would, with no network. */
export interface DnsUnderTest {
  /**
   * Sends the query `NAME TYPE`. Resolves to `undefined` if there is no reply.
   *
   * @throws Error when the Corefile or the query is invalid
   */
  ask(question: string, more?: Pick<DnsCaseQuery, 'transport' | 'edns' | 'client'>): Promise<SeenReply | undefined>
  /**
   * Returns the addresses of an object such as `svc/shop/api` or `sts/shop/db`.
   *
   * @throws Error when there is no such object
   */
  addressesOf?(name: string): readonly string[]
  /**
   * Returns a reason to distrust the simulated answer: a real cluster might answer differently, in a way that changes
   * the assertion's result. `toAnswer` then throws. `isMet` says whether the reply matched the expectation, and
   * `namesObject` whether the expectation was the name of an object, such as `svc/shop/api`.
   */
  doubtAbout?(
    question: string,
    assertion?: { readonly isMet: boolean; readonly namesObject: boolean },
  ): Promise<string | undefined>
}

/**
 * A response code (`NXDOMAIN`), the name of an object whose addresses are expected (`svc/shop/api`), the records of the
 * answer section, or the fields of a reply.
 */
type Expected = string | readonly string[] | ExpectedReply

/** The matcher `toAnswer`, for `expect.extend` of jest or vitest. */
export const dnsMatchers: { readonly toAnswer: typeof toAnswer } = { toAnswer }

async function toAnswer(dns: DnsUnderTest, question: string, expected: Expected): Promise<MatchResult> {
  if (typeof dns?.ask !== 'function') throw new Error('expected the result of dnsOf or loadCluster')
  const compare = createComparison(dns, expected)
  const received = await dns.ask(question)
  const differences = compare(received)
  const uncertainty = await dns.doubtAbout?.(question, {
    isMet: differences.length === 0,
    namesObject: namesObject(expected),
  })
  if (uncertainty !== undefined) throw new Error(`the answer to ${question} is not known: ${uncertainty}`)

  const found =
    received === undefined
      ? 'no reply'
      : [received.rcode, ...received.answer.map((record) => printRecord(record))].join('\n  ')
  return {
    pass: differences.length === 0,
    message: () =>
      differences.length === 0
        ? `${question}: expected a different answer, found\n  ${found}`
        : `${question}: ${differences.join('; ')}\nfound ${found}`,
  }
}

/** Validates an expectation, and returns a function that lists the differences of a reply from it. */
function createComparison(
  dns: DnsUnderTest,
  expected: Expected,
): (received: SeenReply | undefined) => readonly string[] {
  if (namesObject(expected) && dns.addressesOf !== undefined) {
    const expectedAddresses = dns.addressesOf(expected)
    return (received) =>
      answersWith(received, expectedAddresses)
        ? []
        : [`expected the addresses of ${expected} (${expectedAddresses.join(', ')})`]
  }
  const reply = validateExpected(toExpectedReply(expected))
  return (received) => compareReply(reply, received)
}

/** Reports whether a reply's answer section has at least one address, and exactly the expected ones. */
function answersWith(received: SeenReply | undefined, expectedAddresses: readonly string[]): boolean {
  const found: string[] = []
  for (const record of received?.answer ?? []) {
    const address = / (?:A|AAAA) (\S+)$/.exec(printRecord(record))?.[1]
    if (address !== undefined) found.push(address)
  }
  const [firstFound] = found
  if (firstFound === undefined) return false
  // A reply has addresses of only one IP family, so compare it with the expected addresses of that family.
  const isIpv6 = firstFound.includes(':')
  const expectedOfFamily = expectedAddresses.filter((address) => address.includes(':') === isIpv6)
  return hasSameAddresses(found, expectedOfFamily)
}

function hasSameAddresses(a: readonly string[], b: readonly string[]): boolean {
  return a.every((address) => b.includes(address)) && b.every((address) => a.includes(address))
}

function toExpectedReply(expected: Expected): ExpectedReply {
  if (typeof expected === 'string') return { rcode: expected }
  return isRecords(expected) ? { rcode: 'NOERROR', answer: expected } : expected
}

/** The fields of `ExpectedReply` and their types. */
const fieldTypes: { readonly [key: string]: string } = {
  rcode: 'string',
  aa: 'boolean',
  tc: 'boolean',
  answer: 'array',
  authority: 'array',
  additional: 'array',
  ordered: 'boolean',
  answerCount: 'number',
  serial: 'string',
}

function validateExpected(reply: ExpectedReply): ExpectedReply {
  const fields = Object.entries(reply ?? {}).filter(([, value]) => value !== undefined)
  const isWellTyped = fields.every(
    ([key, value]) => fieldTypes[key] === (Array.isArray(value) ? 'array' : typeof value),
  )
  // Reject an expectation that asserts nothing. `ordered` only says how to compare `answer`, and `serial` compares with
  // an earlier reply, which this matcher does not have.
  const assertsSomething = fields.some(([key]) => key !== 'ordered' && key !== 'serial')
  if (!isWellTyped || !assertsSomething)
    throw new Error(
      `expected records, or an object with ${Object.keys(fieldTypes).join(', ')}, found ${quoteFound(reply)}`,
    )
  const { rcode } = reply
  if (rcode !== undefined && !isRcodeName(rcode))
    throw new Error(`expected svc/NAMESPACE/NAME or a response code such as NXDOMAIN, found ${quoteFound(rcode)}`)
  return reply
}

/** Accepts a name in upper case, such as `NXDOMAIN`, or the form `RCODE12`. */
function isRcodeName(text: string): boolean {
  const code = rcodeNumber(text)
  return code === undefined ? /^RCODE\d+$/.test(text) : rcodeName(code) === text
}

function isRecords(expected: readonly string[] | ExpectedReply): expected is readonly string[] {
  return Array.isArray(expected)
}

function namesObject(expected: Expected): expected is `${string}/${string}` {
  return typeof expected === 'string' && expected.includes('/')
}
