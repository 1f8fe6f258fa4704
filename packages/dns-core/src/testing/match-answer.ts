// Implements the `toAnswer` matcher for vitest and jest. The expectation is validated before the query is sent, so a
// typo throws even under `.not`.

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
   * Returns the reason why a real cluster might answer differently, if that could change the assertion's result.
   * `isMet` says whether the reply matched, and `namesObject` whether an object such as `svc/shop/api` was expected.
   */
  doubtAbout?(
    question: string,
    assertion?: { readonly isMet: boolean; readonly namesObject: boolean },
  ): Promise<string | undefined>
}

type Expected = string | readonly string[] | ExpectedReply

/** The matcher `toAnswer`, for `expect.extend` of jest or vitest. */
export const dnsMatchers: { readonly toAnswer: typeof toAnswer } = { toAnswer }

async function toAnswer(dns: DnsUnderTest, question: string, expected: Expected): Promise<MatchResult> {
  if (typeof dns?.ask !== 'function') throw new Error('expected the result of dnsOf or loadCluster')
  const compare = createComparison(dns, expected)
  const seen = await dns.ask(question)
  const differences = compare(seen)
  const uncertainty = await dns.doubtAbout?.(question, {
    isMet: differences.length === 0,
    namesObject: namesObject(expected),
  })
  if (uncertainty !== undefined) throw new Error(`the answer to ${question} is not known: ${uncertainty}`)

  const found =
    seen === undefined ? 'no reply' : [seen.rcode, ...seen.answer.map((record) => printRecord(record))].join('\n  ')
  return {
    pass: differences.length === 0,
    message: () =>
      differences.length === 0
        ? `${question}: expected a different answer, found\n  ${found}`
        : `${question}: ${differences.join('; ')}\nfound ${found}`,
  }
}

/** Validates an expectation, and returns a function that lists the differences of a reply from it. */
function createComparison(dns: DnsUnderTest, expected: Expected): (seen: SeenReply | undefined) => readonly string[] {
  if (namesObject(expected) && dns.addressesOf !== undefined) {
    const expectedAddresses = dns.addressesOf(expected)
    return (seen) => {
      const records = (seen?.answer ?? []).map((record) => / (?:A|AAAA) (\S+)$/.exec(printRecord(record))?.[1] ?? [])
      const found = records.flat()
      // A reply has addresses of only one IP family, so compare it with the object's addresses of that family.
      const ofFamily = expectedAddresses.filter((address) => address.includes(':') === found[0]?.includes(':'))
      // The two sets are equal if their union is no larger than the smaller one.
      const isSame =
        found.length > 0 && new Set([...found, ...ofFamily]).size === Math.min(found.length, ofFamily.length)
      return isSame ? [] : [`expected the addresses of ${expected} (${expectedAddresses.join(', ')})`]
    }
  }
  const reply = validateExpected(
    typeof expected === 'string'
      ? { rcode: expected }
      : isRecords(expected)
        ? { rcode: 'NOERROR', answer: expected }
        : expected,
  )
  return (seen) => compareReply(reply, seen)
}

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
  // `ordered` and `serial` alone would assert nothing.
  if (!isWellTyped || fields.every(([key]) => key === 'ordered' || key === 'serial'))
    throw new Error(
      `expected records, or an object with ${Object.keys(fieldTypes).join(', ')}, found ${quoteFound(reply)}`,
    )
  const { rcode } = reply
  if (rcode !== undefined && rcodeName(rcodeNumber(rcode) ?? -1) !== rcode && !/^RCODE\d+$/.test(rcode))
    throw new Error(`expected svc/NAMESPACE/NAME or a response code such as NXDOMAIN, found ${quoteFound(rcode)}`)
  return reply
}

function isRecords(expected: readonly string[] | ExpectedReply): expected is readonly string[] {
  return Array.isArray(expected)
}

function namesObject(expected: Expected): expected is `${string}/${string}` {
  return typeof expected === 'string' && expected.includes('/')
}
