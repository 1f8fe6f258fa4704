// Parses and prints the zone-file text of the less common ("rare") record types: DNSSEC, SSHFP, TLSA, CAA and RP (RFC
// 4034, 5155, 4255, 6698, 8659, 1183). The conversion has two steps. This file converts between text and the record
// objects of the npm package dns-packet, and `encodeRareData` and `decodeRareData` use that package to convert between
// those objects and wire format.

import type { Name } from '../message/name.ts'
import { typeName, typeNumber } from '../message/record-types.ts'
import { Buffer } from '../wire/buffer.ts'
import { decodeRareData, encodeRareData, type RareData, type RareKind, rareKind } from '../wire/rare-record.ts'
import { escapeText, unescapeText } from './split-zone-text.ts'

/**
 * Converts the tokens after the record type to record data. Returns `undefined` if they are invalid or the type is
 * unknown.
 */
export function parseRareText(
  type: number,
  tokens: readonly string[],
  toAbsolute: (text: string) => Name | undefined,
): Uint8Array | undefined {
  const kind = rareKind(type)
  const data = kind === undefined ? undefined : parsers[kind]({ tokens, toAbsolute })
  return data === undefined ? undefined : encodeRareData(data)
}

/** Formats record data as text. Returns `undefined` if the type is unknown or the data cannot be decoded. */
export function printRareText(type: number, bytes: Uint8Array): string | undefined {
  const kind = rareKind(type)
  const data = kind === undefined ? undefined : decodeRareData(kind, bytes)
  return data === undefined ? undefined : printRare(data)
}

/** The input of a parser: the data tokens, and a function that resolves relative names. */
interface RareInput {
  readonly tokens: readonly string[]
  toAbsolute(text: string): Name | undefined
}

/** The parser of each type. It reads the fields in zone-file order, and returns `undefined` if one is invalid. */
const parsers: { readonly [K in RareKind]: (input: RareInput) => RareData | undefined } = {
  CAA({ tokens }) {
    const [flags] = parseNumbers(tokens, [8]) ?? []
    const [, tag = '', value] = tokens
    if (flags === undefined || value === undefined || tokens.length !== 3 || !/^[0-9A-Za-z]{1,255}$/.test(tag)) return
    // `unescapeText` returns one character for each byte, but dns-packet takes a string that it encodes as UTF-8.
    const text = Buffer.from(unescapeText(value), 'latin1').toString('utf8')
    // Any tag is valid, but dns-packet's type lists only a few.
    return { kind: 'CAA', data: { flags, tag: tag as 'issue', value: text } }
  },
  DS({ tokens }) {
    const [keyTag, algorithm, digestType] = parseNumbers(tokens, [16, 8, 8]) ?? []
    const digest = parseHex(tokens.slice(3))
    if (keyTag === undefined || algorithm === undefined || digestType === undefined || digest === undefined) return
    return { kind: 'DS', data: { keyTag, algorithm, digestType, digest } }
  },
  DNSKEY({ tokens }) {
    const [flags, protocol, algorithm] = parseNumbers(tokens, [16, 8, 8]) ?? []
    const key = parseBase64(tokens.slice(3))
    // RFC 4034 §2.1.2: any other protocol makes the key invalid.
    if (flags === undefined || protocol !== 3 || algorithm === undefined || key === undefined) return
    return { kind: 'DNSKEY', data: { flags, algorithm, key } }
  },
  NSEC({ tokens, toAbsolute }) {
    const nextDomain = plainName(toAbsolute(tokens[0] ?? ''))
    const rrtypes = parseTypes(tokens.slice(1))
    return nextDomain === undefined || rrtypes === undefined
      ? undefined
      : { kind: 'NSEC', data: { nextDomain, rrtypes } }
  },
  NSEC3({ tokens }) {
    const [algorithm, flags, iterations] = parseNumbers(tokens, [8, 8, 16]) ?? []
    // `-` stands for an empty salt (RFC 5155 §3.3).
    const salt = tokens[3] === '-' ? Buffer.alloc(0) : parseHex(tokens.slice(3, 4))
    const nextDomain = parseBase32(tokens[4] ?? '')
    const rrtypes = parseTypes(tokens.slice(5))
    if (algorithm === undefined || flags === undefined || iterations === undefined) return
    if (salt === undefined || salt.length > 255 || nextDomain === undefined || rrtypes === undefined) return
    return { kind: 'NSEC3', data: { algorithm, flags, iterations, salt, nextDomain, rrtypes } }
  },
  RP({ tokens, toAbsolute }) {
    const [mbox, txt] = [toAbsolute(tokens[0] ?? ''), plainName(toAbsolute(tokens[1] ?? ''))]
    // dns-packet supports an escaped dot in the mailbox, but no other escapes.
    if (mbox === undefined || /\\[^.]/.test(mbox) || txt === undefined || tokens.length !== 2) return
    return { kind: 'RP', data: { mbox, txt } }
  },
  RRSIG({ tokens, toAbsolute }) {
    const covered = typeNumber(tokens[0] ?? '')
    const [algorithm, labels, originalTTL] = parseNumbers(tokens.slice(1), [8, 8, 32]) ?? []
    const [expiration, inception] = [parseTime(tokens[4] ?? ''), parseTime(tokens[5] ?? '')]
    const [keyTag] = parseNumbers(tokens.slice(6), [16]) ?? []
    const signersName = plainName(toAbsolute(tokens[7] ?? ''))
    const signature = parseBase64(tokens.slice(8))
    if (covered === undefined || algorithm === undefined || labels === undefined || originalTTL === undefined) return
    if (expiration === undefined || inception === undefined || keyTag === undefined) return
    if (signersName === undefined || signature === undefined) return
    const numbers = { algorithm, labels, originalTTL, expiration, inception, keyTag }
    // dns-packet accepts any record type by its number, in the form `UNKNOWN_N`.
    return { kind: 'RRSIG', data: { typeCovered: `UNKNOWN_${covered}`, ...numbers, signersName, signature } }
  },
  SSHFP({ tokens }) {
    const [algorithm, hash] = parseNumbers(tokens, [8, 8]) ?? []
    const fingerprint = parseHex(tokens.slice(2))
    if (algorithm === undefined || hash === undefined || fingerprint === undefined) return
    return { kind: 'SSHFP', data: { algorithm, hash, fingerprint: fingerprint.toString('hex') } }
  },
  TLSA({ tokens }) {
    const [usage, selector, matchingType] = parseNumbers(tokens, [8, 8, 8]) ?? []
    const certificate = parseHex(tokens.slice(3))
    if (usage === undefined || selector === undefined || matchingType === undefined || certificate === undefined) return
    return { kind: 'TLSA', data: { usage, selector, matchingType, certificate } }
  },
}

function printRare({ kind, data }: RareData): string {
  switch (kind) {
    case 'CAA':
      return `${data.flags ?? 0} ${data.tag} ${printQuoted(data.value)}`
    case 'DS':
      return `${data.keyTag} ${data.algorithm} ${data.digestType} ${printHex(data.digest)}`
    case 'DNSKEY':
      return `${data.flags} 3 ${data.algorithm} ${data.key.toString('base64')}`
    case 'NSEC':
      return [printName(data.nextDomain), ...data.rrtypes.map(printType)].join(' ')
    case 'NSEC3': {
      const salt = data.salt.length === 0 ? '-' : printHex(data.salt)
      const numbers = [data.algorithm, data.flags, data.iterations]
      return [...numbers, salt, printBase32(data.nextDomain), ...data.rrtypes.map(printType)].join(' ')
    }
    case 'RP':
      return `${printName(data.mbox)} ${printName(data.txt)}`
    case 'RRSIG': {
      const numbers = [
        data.algorithm,
        data.labels,
        data.originalTTL,
        printTime(data.expiration),
        printTime(data.inception),
      ]
      const signer = printName(data.signersName)
      return [printType(data.typeCovered), ...numbers, data.keyTag, signer, data.signature.toString('base64')].join(' ')
    }
    case 'SSHFP':
      return `${data.algorithm} ${data.hash} ${data.fingerprint.toUpperCase()}`
    case 'TLSA':
      return `${data.usage} ${data.selector} ${data.matchingType} ${printHex(data.certificate)}`
  }
}

/** Parses the leading tokens as unsigned numbers of the given bit widths. Returns `undefined` if one is invalid. */
function parseNumbers(tokens: readonly string[], bitWidths: readonly number[]): number[] | undefined {
  const values: number[] = []
  for (const [i, width] of bitWidths.entries()) {
    const token = tokens[i] ?? ''
    if (!/^[0-9]{1,10}$/.test(token) || Number(token) >= 2 ** width) return undefined
    values.push(Number(token))
  }
  return values
}

function parseHex(tokens: readonly string[]): Buffer | undefined {
  const text = tokens.join('')
  return /^(?:[0-9a-fA-F]{2})+$/.test(text) ? Buffer.from(text, 'hex') : undefined
}

function printHex(bytes: Buffer): string {
  return bytes.toString('hex').toUpperCase()
}

function parseBase64(tokens: readonly string[]): Buffer | undefined {
  const text = tokens.join('')
  return text.length % 4 === 0 && /^[0-9A-Za-z+/]+={0,2}$/.test(text) ? Buffer.from(text, 'base64') : undefined
}

/** The base32hex alphabet (RFC 4648 §7), used without padding. */
const base32Digits = '0123456789ABCDEFGHIJKLMNOPQRSTUV'

// In `parseBase32` and `printBase32`, the lowest `bits` bits of `value` have been read but not yet written.
function parseBase32(text: string): Buffer | undefined {
  if (!/^[0-9A-Va-v]{2,400}$/.test(text)) return undefined
  let [bits, value] = [0, 0]
  const bytes: number[] = []
  for (const digit of text.toUpperCase()) {
    value = ((value << 5) | base32Digits.indexOf(digit)) & 0xfff
    bits += 5
    if (bits < 8) continue
    bits -= 8
    bytes.push((value >> bits) & 255)
  }
  return Buffer.from(bytes)
}

function printBase32(bytes: Buffer): string {
  let [bits, value, text] = [0, 0, '']
  for (const byte of bytes) {
    value = ((value << 8) | byte) & 0xffff
    bits += 8
    for (; bits >= 5; bits -= 5) text += base32Digits[(value >> (bits - 5)) & 31]
  }
  return bits === 0 ? text : text + (base32Digits[(value << (5 - bits)) & 31] ?? '')
}

/** Converts type names to the form `UNKNOWN_N`, in which dns-packet accepts any type by its number. */
function parseTypes(tokens: readonly string[]): string[] | undefined {
  const numbers = tokens.map(typeNumber)
  return numbers.includes(undefined) ? undefined : numbers.map((number) => `UNKNOWN_${number}`)
}

function printType(name: string): string {
  return name.startsWith('UNKNOWN_') ? typeName(Number(name.slice('UNKNOWN_'.length))) : name
}

/** Rejects a name with escapes, because dns-packet would write them literally. */
function plainName(name: Name | undefined): Name | undefined {
  return name?.includes('\\') ? undefined : name
}

/** Appends the final dot, which dns-packet omits from decoded names. */
function printName(name: string): Name {
  return name === '.' ? name : `${name}.`
}

/** Parses `YYYYMMDDHHMMSS` or seconds since the epoch (RFC 4034 §3.2). */
function parseTime(text: string): number | undefined {
  if (/^[0-9]{1,10}$/.test(text)) return Number(text) < 2 ** 32 ? Number(text) : undefined
  if (!/^[0-9]{14}$/.test(text)) return undefined
  const iso = text.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/, '$1-$2-$3T$4:$5:$6Z')
  const seconds = Date.parse(iso) / 1000
  if (!Number.isInteger(seconds)) return undefined
  // Times beyond 32 bits wrap around (RFC 1982).
  return seconds >>> 0
}

function printTime(seconds: number): string {
  return new Date(seconds * 1000).toISOString().replace(/[-:T]|\.\d+Z$/g, '')
}

function printQuoted(text: string): string {
  const bytes = Buffer.from(text, 'utf8').toString('latin1')
  return `"${escapeText(bytes)}"`
}
