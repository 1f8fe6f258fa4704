// Compares a received reply with the one that a test case expects, for `runDnsCase` and the `toAnswer` matcher.
// Sections are compared as sets of records, unless the case sets `ordered` for the answer section. Names are
// case-sensitive, addresses are compared by value, and `*` matches any SOA serial.

import type { Edns } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import { rcodeName, rrType } from '../message/record-types.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { aaFlag, adFlag, cdFlag, raFlag, rcodeMask, rdFlag, tcFlag } from '../wire/layout.ts'
import { parseRecord } from '../zone/parse-record.ts'
import { printRecord } from '../zone/print-record.ts'
import type { ExpectedReply } from './dns-case.ts'

/** The parts of a received reply that test cases compare. The messages of a zone transfer are joined into one reply. */
export interface SeenReply {
  readonly rcode: string
  readonly aa: boolean
  readonly tc: boolean
  readonly answer: readonly DnsRecord[]
  readonly authority: readonly DnsRecord[]
  readonly additional: readonly DnsRecord[]
  /** The RA, RD, AD and CD flags, at their bit positions in the header. */
  readonly otherFlags: number
  /** The OPT record, if any, as text: the UDP size, `do` if the DO bit is set, and each option as `CODE:HEX`. */
  readonly opt?: string
}

/** Decodes and joins the messages of one reply. Returns `undefined` if there are none, or one is malformed. */
export function readReply(messages: readonly Uint8Array[]): SeenReply | undefined {
  const decoded = messages.map(decodeMessage)
  const [first] = decoded
  if (first === undefined || decoded.includes(undefined)) return undefined
  // The response code has its low 4 bits in the header and its high bits in the OPT record (RFC 6891).
  const code = (first.flags & rcodeMask) | ((first.edns?.extendedRcode ?? 0) << 4)
  const wellFormed = decoded.filter((message) => message !== undefined)
  return {
    rcode: rcodeName(code),
    aa: (first.flags & aaFlag) !== 0,
    tc: wellFormed.some((message) => (message.flags & tcFlag) !== 0),
    answer: wellFormed.flatMap((message) => message.answer),
    authority: wellFormed.flatMap((message) => message.authority),
    additional: wellFormed.flatMap((message) => message.additional),
    otherFlags: first.flags & (raFlag | rdFlag | adFlag | cdFlag),
    ...(first.edns === undefined ? {} : { opt: optText(first.edns) }),
  }
}

function optText({ udpSize, dnssecOk, options }: Edns): string {
  const texts = options.map(({ code, data }) => `${code}:${Buffer.from(data).toString('hex')}`)
  return [udpSize, ...(dnssecOk ? ['do'] : []), ...texts].join(' ')
}

/** Describes how the received reply differs from the expected one. Fields that `expected` omits are not compared. */
export function compareReply(expected: ExpectedReply, received: SeenReply | undefined): string[] {
  if (received === undefined) return ['expected a reply, got none']
  const differences: string[] = []
  for (const key of ['rcode', 'aa', 'tc'] as const) {
    if (expected[key] !== undefined && expected[key] !== received[key]) {
      differences.push(`${key}: expected ${expected[key]}, got ${received[key]}`)
    }
  }
  if (expected.answerCount !== undefined && expected.answerCount !== received.answer.length) {
    differences.push(`answerCount: expected ${expected.answerCount}, got ${received.answer.length}`)
  }
  for (const section of ['answer', 'authority', 'additional'] as const) {
    const expectedTexts = expected[section]
    if (expectedTexts !== undefined) {
      const isOrdered = expected.ordered === true && section === 'answer'
      differences.push(...compareSection(section, expectedTexts, received[section], isOrdered))
    }
  }
  return differences
}

/** Returns the serial of the first SOA record in the answer or authority section. */
export function serialOf(received: SeenReply | undefined): number | undefined {
  const soa = [...(received?.answer ?? []), ...(received?.authority ?? [])].find((record) => record.type === rrType.SOA)
  return soa?.data.kind === 'soa' ? soa.data.serial : undefined
}

function compareSection(
  section: string,
  expectedTexts: readonly string[],
  received: readonly DnsRecord[],
  isOrdered: boolean,
): string[] {
  const expected = expectedTexts.map(canonicalText)
  // If an expected SOA record has the serial `*`, print the received serials as `*` too, so that any serial matches.
  const allowsAnySerial = expected.some((text) => text.includes(' SOA ') && text.includes(' * '))
  const printed = received.map((record) => (allowsAnySerial ? printWithAnySerial(record) : printRecord(record)))
  if (isOrdered) {
    return JSON.stringify(expected) === JSON.stringify(printed)
      ? []
      : [`${section}: expected in order ${formatList(expected)}, got ${formatList(printed)}`]
  }
  const missing = expected.filter((text) => !printed.includes(text))
  const extra = [...new Set(printed)].filter((text) => !expected.includes(text))
  return [
    ...(missing.length === 0 ? [] : [`${section}: expected ${formatList(missing)}`]),
    ...(extra.length === 0 ? [] : [`${section}: unexpected ${formatList(extra)}`]),
  ]
}

/** Normalizes the text of a record by parsing and printing it, so that equivalent spellings compare equal. */
function canonicalText(text: string): string {
  const hasAnySerial = / SOA \S+ \S+ \* /.test(text)
  // `*` is not a valid serial, so it is parsed as 0 and restored afterwards.
  const parsed = parseRecord(hasAnySerial ? text.replace(/( SOA \S+ \S+) \* /, '$1 0 ') : text)
  if ('error' in parsed) throw new Error(`expected a record, got ${JSON.stringify(text)}: ${parsed.error}`)
  return hasAnySerial ? printWithAnySerial(parsed.record) : printRecord(parsed.record)
}

/** Prints a record. The serial of a SOA record is printed as `*`. */
function printWithAnySerial(record: DnsRecord): string {
  const withZeroSerial = record.data.kind === 'soa' ? { ...record, data: { ...record.data, serial: 0 } } : record
  return printRecord(withZeroSerial).replace(/( SOA \S+ \S+) 0 /, '$1 * ')
}

function formatList(texts: readonly string[]): string {
  const firstTexts = texts.slice(0, 6).join(' | ')
  return texts.length > 6 ? `${firstTexts} | … (${texts.length})` : `[${firstTexts}]`
}
