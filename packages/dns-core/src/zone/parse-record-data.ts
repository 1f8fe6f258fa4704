// Parses the data (RDATA) of a record in zone-file syntax, for parse-record.ts: the tokens after the type, such as
// `10 mail` in `@ 60 IN MX 10 mail`. Less common types are delegated to the `*-text.ts` files and kept as wire-format
// bytes (`opaque`). Every type may also use the generic form of RFC 3597, such as `\# 4 c0000201`.

import { parseGoIp } from '../kube/go-ip.ts'
import type { Name } from '../message/name.ts'
import type { RecordData } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { parseSvcbText } from './binding-text.ts'
import { parseFieldSequenceText } from './field-text.ts'
import { parseLocationText } from './location-text.ts'
import { parseTtl, resolveAgainstOrigin } from './parse-ttl-and-name.ts'
import { parseRareRecordText } from './rare-text.ts'
import type { ZoneToken } from './split-zone-text.ts'
import { unescapeText } from './zone-escapes.ts'

/** Parses a record's data. Relative names are resolved against `origin`. Returns `undefined` if it is invalid. */
export function parseRecordData(type: number, tokens: readonly ZoneToken[], origin: Name): RecordData | undefined {
  const texts = tokens.map((token) => token.text)
  const nameAt = (index: number): Name | undefined => resolveAgainstOrigin(texts[index] ?? '', origin)
  if (texts[0] === '\\#') return parseGenericData(type, texts)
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
      const values = parseLeadingUint16s(texts, 3)
      const target = nameAt(3)
      if (values === undefined || target === undefined) return undefined
      const [priority = 0, weight = 0, port = 0] = values
      return { kind: 'srv', priority, weight, port, target }
    }
    case rrType.MX: {
      const preference = parseLeadingUint16s(texts, 1)?.[0]
      const target = nameAt(1)
      return preference === undefined || target === undefined ? undefined : { kind: 'mx', preference, target }
    }
    case rrType.TXT:
    case rrType.SPF:
    case rrType.HINFO:
      return tokens.length === 0 ? undefined : { kind: 'text', strings: texts.flatMap(splitLongText) }
    case rrType.SOA:
      return parseSoaData(texts, nameAt)
    case rrType.NAPTR: {
      const values = parseLeadingUint16s(texts, 2)
      const target = nameAt(5)
      if (values === undefined || target === undefined) return undefined
      const [order = 0, preference = 0] = values
      const [flags = '', service = '', regexp = ''] = texts.slice(2, 5).map(unescapeText)
      return { kind: 'naptr', order, preference, flags, service, regexp, target }
    }
    default: {
      const bytes = parseOpaqueData(type, texts, (text) => resolveAgainstOrigin(text, origin))
      return bytes === undefined ? undefined : { kind: 'opaque', bytes }
    }
  }
}

/** Parses the first `count` fields as decimal 16-bit numbers. Returns `undefined` if one is missing or invalid. */
function parseLeadingUint16s(texts: readonly string[], count: number): readonly number[] | undefined {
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
      return parseSvcbText(texts, toAbsolute)
    case rrType.LOC:
      return parseLocationText(texts)
    default:
      return parseFieldSequenceText(type, texts, toAbsolute) ?? parseRareRecordText(type, texts, toAbsolute)
  }
}

function parseSoaData(texts: readonly string[], nameAt: (index: number) => Name | undefined): RecordData | undefined {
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
function parseGenericData(type: number, texts: readonly string[]): RecordData | undefined {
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
