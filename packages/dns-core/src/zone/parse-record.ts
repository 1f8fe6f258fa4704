// Parses one record in zone-file syntax, for zone files, templates and test expectations. Less common types are
// delegated to the `*-text.ts` files. Every type may also use the generic form of RFC 3597. The error messages are
// those of miekg/dns, the DNS library of CoreDNS.

import { parseGoIp } from '../kube/go-ip.ts'
import { absoluteName, isValidName, type Name } from '../message/name.ts'
import type { DnsRecord, RecordData } from '../message/record.ts'
import { classNumber, rrClass, rrType, typeNumber } from '../message/record-types.ts'
import { parseBindingText } from './binding-text.ts'
import { parseFieldText } from './field-text.ts'
import { parseLocationText } from './location-text.ts'
import { parseRareText } from './rare-text.ts'
import { splitZoneText, unescapeText, type ZoneToken } from './split-zone-text.ts'

/** What a record line inherits from the lines before it. */
export interface RecordDefaults {
  readonly origin: Name
  readonly owner: Name
  /** `undefined` if no earlier line set a TTL. */
  readonly ttlSeconds: number | undefined
}

/** A record, or an error with its position as `LINE:COLUMN`. */
export type ParsedRecord = { readonly record: DnsRecord } | { readonly error: string; readonly place: string }

/** Parses the first record line of `text`. Names are relative to the root, and the default TTL is 3600. */
export function parseRecord(text: string): ParsedRecord {
  const { lines, parenthesisError } = splitZoneText(text)
  if (parenthesisError !== undefined) return parenthesisError
  const [line] = lines
  if (line === undefined) return { error: 'no record', place: '1:0' }
  return parseRecordLine(line.tokens, line.isIndented, { origin: '.', owner: '.', ttlSeconds: 3600 })
}

/**
 * Parses a record line: `[OWNER] [TTL] [CLASS] TYPE DATA...`. An indented line omits the owner and inherits it from
 * `defaults`. TTL and class may come in either order.
 */
export function parseRecordLine(
  tokens: readonly ZoneToken[],
  isIndented: boolean,
  defaults: RecordDefaults,
): ParsedRecord {
  const owner = isIndented ? defaults.owner : resolveName(tokens[0]?.text ?? '', defaults.origin)
  const { explicitTtl, recordClass, typeAt } = readTtlAndClass(tokens, isIndented ? 0 : 1)
  const typeToken = tokens[typeAt]
  const typeText = typeToken?.text ?? ''
  const type = typeNumber(typeText)
  const fail = (message: string, token = tokens[tokens.length - 1]): ParsedRecord => {
    return { error: `${message}: ${JSON.stringify(token?.text ?? '')}`, place: token?.position ?? '1:0' }
  }
  if (owner === undefined) return fail('bad owner name', tokens[0])
  if (type === undefined) return fail(typeProblem(explicitTtl, recordClass), typeToken)
  let ttlSeconds = explicitTtl ?? defaults.ttlSeconds
  // COMPAT: without a TTL, a record that has a class or no owner gets TTL 0 instead of an error (miekg/dns ZoneParser).
  if (recordClass !== undefined || isIndented) ttlSeconds ??= 0
  if (ttlSeconds === undefined) return fail('missing TTL with no previous value', typeToken)
  const dataTokens = tokens.slice(typeAt + 1)
  const unclosedToken = dataTokens.find(({ isUnclosed }) => isUnclosed)
  if (unclosedToken !== undefined)
    return fail(`bad ${typeText} ${dataNamesInErrors.get(type) ?? 'data'}`, unclosedToken)
  // `\#` starts the generic form, which may have any number of tokens.
  const maxTokens = dataTokens[0]?.text === '\\#' ? undefined : maxTokenCounts.get(type)
  if (maxTokens !== undefined && dataTokens.length > maxTokens)
    return fail('garbage after rdata', dataTokens[maxTokens])
  const data = parseData(type, dataTokens, defaults.origin)
  if (data === undefined) return fail(`bad ${typeText} ${dataNamesInErrors.get(type) ?? 'data'}`, dataTokens[0])
  return { record: { name: owner, type, class: recordClass ?? rrClass.IN, ttlSeconds, data } }
}

/** Reads at most one TTL and one class, in either order, from index `start` on. `typeAt` is the index after them. */
function readTtlAndClass(
  tokens: readonly ZoneToken[],
  start: number,
): { explicitTtl: number | undefined; recordClass: number | undefined; typeAt: number } {
  let explicitTtl: number | undefined
  let recordClass: number | undefined
  let at = start
  for (; at < tokens.length; at++) {
    const text = tokens[at]?.text ?? ''
    const parsedTtl = explicitTtl === undefined ? parseTtl(text) : undefined
    if (parsedTtl !== undefined) {
      explicitTtl = parsedTtl
      continue
    }
    const parsedClass = recordClass === undefined ? classNumber(text) : undefined
    // `ANY` is also the name of a type, and is read as one here.
    if (parsedClass === undefined || parsedClass === rrClass.ANY) break
    recordClass = parsedClass
  }
  return { explicitTtl, recordClass, typeAt: at }
}

/** Returns the error message of miekg/dns for an invalid record type, which depends on the preceding fields. */
function typeProblem(explicitTtl: number | undefined, recordClass: number | undefined): string {
  if (explicitTtl === undefined) return 'not a TTL'
  return recordClass === undefined ? 'expecting RR type or class, not this...' : 'unknown RR type'
}

/** The maximum number of data tokens of each type. Types that are not listed have no limit here. */
const maxTokenCounts: ReadonlyMap<number, number> = new Map([
  [rrType.A, 1],
  [rrType.AAAA, 1],
  [rrType.NS, 1],
  [rrType.CNAME, 1],
  [rrType.DNAME, 1],
  [rrType.PTR, 1],
  [rrType.MX, 2],
  [rrType.SRV, 4],
  [rrType.NAPTR, 6],
  [rrType.SOA, 7],
])

/** The names that miekg/dns uses for each type's data in error messages. */
const dataNamesInErrors: ReadonlyMap<number, string> = new Map([
  [rrType.A, 'A'],
  [rrType.AAAA, 'AAAA'],
  [rrType.NS, 'Ns'],
  [rrType.CNAME, 'Target'],
  [rrType.DNAME, 'Target'],
  [rrType.PTR, 'Ptr'],
])

/** Parses a TTL such as `3600` or `1h30m` into seconds. Returns `undefined` if it is invalid or exceeds 32 bits. */
export function parseTtl(text: string): number | undefined {
  const seconds = /^[0-9]+$/.test(text) ? Number(text) : secondsOfUnits(text)
  return seconds === undefined || seconds > 0xffff_ffff ? undefined : seconds
}

function secondsOfUnits(text: string): number | undefined {
  if (!/^(?:[0-9]+[smhdwSMHDW])+$/.test(text)) return undefined
  const units: { readonly [unit: string]: number } = { s: 1, m: 60, h: 3600, d: 86400, w: 604800 }
  let seconds = 0
  for (const [, digits, unit] of text.matchAll(/([0-9]+)([a-z])/gi)) {
    seconds += Number(digits) * (units[(unit ?? '').toLowerCase()] ?? 0)
  }
  return seconds
}

/** Resolves a zone-file name against `origin`. Returns `undefined` if the name is invalid. */
export function resolveName(text: string, origin: Name): Name | undefined {
  if (text === '') return undefined
  if (text === '@') return origin
  if (text === '.') return '.'
  // Reject a trailing backslash, which would escape the dot that is appended.
  if (/(?<!\\)(?:\\\\)*\\$/.test(text)) return undefined
  // Reject unescaped whitespace, quotes, parentheses and semicolons, which can get here inside a quoted token.
  if (/(?<!\\)(?:\\\\)*[\s"();]/.test(text)) return undefined
  const isAbsolute = absoluteName(text) === text
  const suffix = origin === '.' ? '.' : `.${origin}`
  const name = isAbsolute ? text : text + suffix
  return isValidName(name) ? name : undefined
}

function parseData(type: number, tokens: readonly ZoneToken[], origin: Name): RecordData | undefined {
  const texts = tokens.map((token) => token.text)
  const nameAt = (index: number): Name | undefined => resolveName(texts[index] ?? '', origin)
  if (texts[0] === '\\#') return genericData(type, texts)
  switch (type) {
    case rrType.A:
    case rrType.AAAA: {
      const [text = '', ...rest] = texts
      const address = parseGoIp(text)
      const typeOfText = text.includes(':') ? rrType.AAAA : rrType.A
      if (address === undefined || rest.length > 0 || typeOfText !== type) return undefined
      // `parseGoIp` turns an IPv4-mapped address into IPv4, but an AAAA record must keep it as IPv6.
      const isIpv4Mapped = type === rrType.AAAA && !address.includes(':')
      return { kind: 'address', address: isIpv4Mapped ? `::ffff:${address}` : address }
    }
    case rrType.NS:
    case rrType.CNAME:
    case rrType.PTR:
    case rrType.DNAME: {
      const target = nameAt(0)
      return target === undefined ? undefined : { kind: 'name', target }
    }
    case rrType.SRV: {
      const values = leadingUint16s(texts, 3)
      const target = nameAt(3)
      if (values === undefined || target === undefined) return undefined
      const [priority = 0, weight = 0, port = 0] = values
      return { kind: 'srv', priority, weight, port, target }
    }
    case rrType.MX: {
      const preference = leadingUint16s(texts, 1)?.[0]
      const target = nameAt(1)
      return preference === undefined || target === undefined ? undefined : { kind: 'mx', preference, target }
    }
    case rrType.TXT:
    case rrType.SPF:
    case rrType.HINFO:
      return tokens.length === 0 ? undefined : { kind: 'text', strings: texts.flatMap(splitLongText) }
    case rrType.SOA:
      return soaData(texts, nameAt)
    case rrType.NAPTR: {
      const values = leadingUint16s(texts, 2)
      const target = nameAt(5)
      if (values === undefined || target === undefined) return undefined
      const [order = 0, preference = 0] = values
      const [flags = '', service = '', regexp = ''] = texts.slice(2, 5).map(unescapeText)
      return { kind: 'naptr', order, preference, flags, service, regexp, target }
    }
    default: {
      const bytes = parseOpaqueData(type, texts, (text) => resolveName(text, origin))
      return bytes === undefined ? undefined : { kind: 'opaque', bytes }
    }
  }
}

/** Parses the first `count` fields as decimal 16-bit numbers. Returns `undefined` if one is missing or invalid. */
function leadingUint16s(texts: readonly string[], count: number): readonly number[] | undefined {
  const fields = texts.slice(0, count)
  const isUint16 = (text: string): boolean => /^[0-9]+$/.test(text) && Number(text) <= 0xffff
  return fields.length === count && fields.every(isUint16) ? fields.map(Number) : undefined
}

/**
 * Parses the data of a less common type into wire-format bytes. Returns `undefined` if the data is invalid or no parser
 * supports the type.
 */
function parseOpaqueData(
  type: number,
  texts: readonly string[],
  toAbsolute: (text: string) => Name | undefined,
): Uint8Array | undefined {
  switch (type) {
    case rrType.SVCB:
    case rrType.HTTPS:
      return parseBindingText(texts, toAbsolute)
    case rrType.LOC:
      return parseLocationText(texts)
    default:
      return parseFieldText(type, texts, toAbsolute) ?? parseRareText(type, texts, toAbsolute)
  }
}

function soaData(texts: readonly string[], nameAt: (index: number) => Name | undefined): RecordData | undefined {
  const [mname, rname] = [nameAt(0), nameAt(1)]
  // The serial and the four times, all of which are parsed like TTLs.
  const numbers = texts.slice(2).map(parseTtl)
  if (mname === undefined || rname === undefined) return undefined
  if (numbers.length === 0 || numbers.includes(undefined)) return undefined
  // COMPAT: missing times default to 0 (miekg/dns scan_rr.go, SOA).
  const [serial = 0, refreshSeconds = 0, retrySeconds = 0, expireSeconds = 0, minimumSeconds = 0] = numbers
  return { kind: 'soa', mname, rname, serial, refreshSeconds, retrySeconds, expireSeconds, minimumSeconds }
}

/** Unescapes a text, and splits it into strings of at most 255 bytes, the limit of RFC 1035 §3.3. */
function splitLongText(text: string): string[] {
  const bytes = unescapeText(text)
  if (bytes.length <= 255) return [bytes]
  return bytes.match(/.{1,255}/gs) ?? []
}

/** Parses the generic form `\# LENGTH HEX...` (RFC 3597 §5). */
function genericData(type: number, texts: readonly string[]): RecordData | undefined {
  const hex = texts.slice(2).join('')
  if (!/^(?:[0-9a-fA-F]{2})*$/.test(hex) || Number(texts[1]) * 2 !== hex.length) return undefined
  const bytes = new Uint8Array(hexBytes(hex))
  return hasValidLength(type, bytes) ? { kind: 'opaque', bytes } : undefined
}

/** Reports whether generic data has a valid length for its type. Only A, AAAA, TXT and SPF are checked. */
function hasValidLength(type: number, bytes: Uint8Array): boolean {
  if (type === rrType.A) return bytes.length === 4
  if (type === rrType.AAAA) return bytes.length === 16
  if (type !== rrType.TXT && type !== rrType.SPF) return true
  // The data is a sequence of strings, each preceded by a length byte. The last must end exactly with the data.
  let at = 0
  while (at < bytes.length) at += 1 + (bytes[at] ?? 0)
  return at === bytes.length
}

function hexBytes(hex: string): number[] {
  return (hex.match(/../g) ?? []).map((pair) => Number.parseInt(pair, 16))
}
