// Parses and prints the zone-file text of SVCB and HTTPS records, for parse-record.ts and print-record.ts (RFC 9460 §2,
// and RFC 9461 for `dohpath`). The text is `PRIORITY TARGET [KEY=VALUE...]`, such as `1 . alpn="h2,h3" port=443`.

import { parseIp } from '@kubewire/kube-model'
import { parseGoIp } from '../kube/go-ip.ts'
import type { Name } from '../message/name.ts'
import { readIpv4, readIpv6, writeIpv4, writeIpv6 } from '../wire/address-bytes.ts'
import { Buffer } from '../wire/buffer.ts'
import { writeName } from '../wire/compress.ts'
import { readName, readUint16 } from '../wire/reader.ts'
import { escapeText, unescapeText } from './split-zone-text.ts'

/** The parameter names, indexed by key number. Other keys are written as `keyNNNNN`. */
const parameterNames = [
  'mandatory',
  'alpn',
  'no-default-alpn',
  'port',
  'ipv4hint',
  'ech',
  'ipv6hint',
  'dohpath',
  'ohttp',
] as const

/**
 * Converts the tokens after the record type to record data in wire format. Returns `undefined` if they are invalid.
 * `toAbsolute` resolves the target name against the zone's origin.
 */
export function parseBindingText(
  tokens: readonly string[],
  toAbsolute: (text: string) => Name | undefined,
): Uint8Array | undefined {
  const [priority = '', targetText = '', ...parameterTokens] = tokens
  const target = toAbsolute(targetText)
  if (!/^[0-9]{1,5}$/.test(priority) || Number(priority) > 65_535 || target === undefined) return undefined
  const parameters = new Map<number, Uint8Array>()
  for (const token of joinQuoted(parameterTokens)) {
    const [, name = '', value] = /^([^=]+)(?:=(.*))?$/s.exec(token) ?? []
    const key = keyNumber(name)
    if (key === undefined) return undefined
    const bytes = encodeParameter(key, value)
    if (bytes === undefined || parameters.has(key)) return undefined
    parameters.set(key, bytes)
  }
  // The buffer has room for the 2-byte priority and the longest target name, which is written uncompressed.
  const priorityAndTarget = new Uint8Array(258)
  priorityAndTarget[0] = Number(priority) >> 8
  priorityAndTarget[1] = Number(priority) & 255
  const end = writeName(priorityAndTarget, 2, priorityAndTarget.length, target, undefined, false)
  // The wire format requires parameters in ascending order of their keys.
  const sortedParameters = [...parameters].sort(([a], [b]) => a - b)
  return Uint8Array.from([
    ...priorityAndTarget.subarray(0, end),
    ...sortedParameters.flatMap(([key, bytes]) => [...uint16(key), ...uint16(bytes.length), ...bytes]),
  ])
}

/** Rejoins a parameter such as `alpn="h2,h3"`, which the lexer splits before the quote. */
function joinQuoted(tokens: readonly string[]): string[] {
  const joined: string[] = []
  for (let i = 0; i < tokens.length; i++) {
    const token = tokens[i] ?? ''
    // A value may end with `=` too, as base64 does, so only a bare `key=` takes the next token.
    const lacksValue = /^[^=]+=$/.test(token)
    joined.push(lacksValue ? token + (tokens[++i] ?? '') : token)
  }
  return joined
}

/** Returns the key of a parameter name: 1 for `alpn`, and 667 for `key667`. */
function keyNumber(name: string): number | undefined {
  const knownKey = parameterNames.indexOf(name as (typeof parameterNames)[number])
  if (knownKey >= 0) return knownKey
  const digits = /^key([0-9]{1,5})$/.exec(name)?.[1]
  // The key 65535 is reserved as invalid.
  return digits === undefined || Number(digits) > 65_534 ? undefined : Number(digits)
}

/** Returns the wire format of a parameter's value, or `undefined` if the value is invalid. */
function encodeParameter(key: number, value = ''): Uint8Array | undefined {
  const items = value.split(',')
  switch (parameterNames[key]) {
    case 'mandatory': {
      const numbers = items.map(keyNumber)
      if (!numbers.every((number) => number !== undefined)) return undefined
      return Uint8Array.from(numbers.sort((a, b) => a - b).flatMap(uint16))
    }
    case 'alpn': {
      // Split at unescaped commas only, because an identifier may contain an escaped one.
      const ids = value.split(/(?<!\\),/).map((id) => Buffer.from(unescapeText(id), 'latin1'))
      if (ids.some((id) => id.length === 0 || id.length > 255)) return undefined
      return Uint8Array.from(ids.flatMap((id) => [id.length, ...id]))
    }
    case 'no-default-alpn':
    case 'ohttp':
      return value === '' ? new Uint8Array() : undefined
    case 'port':
      return /^[0-9]{1,5}$/.test(value) && Number(value) < 65_536 ? Uint8Array.from(uint16(Number(value))) : undefined
    case 'ipv4hint':
      return encodeAddresses(items, 4)
    case 'ipv6hint':
      return encodeAddresses(items, 16)
    case 'ech':
      return Uint8Array.from(Buffer.from(value, 'base64'))
    default:
      return Uint8Array.from(Buffer.from(unescapeText(value), 'latin1'))
  }
}

/** Packs addresses of `size` bytes each: 4 for IPv4, 16 for IPv6. An IPv4-mapped IPv6 address counts as IPv4. */
function encodeAddresses(items: readonly string[], size: 4 | 16): Uint8Array | undefined {
  const out = new Uint8Array(items.length * size)
  for (const [i, item] of items.entries()) {
    const address = parseGoIp(item)
    if (address === undefined) return undefined
    const addressSize = address.includes(':') ? 16 : 4
    if (addressSize !== size) return undefined
    if (size === 4) writeIpv4(out, i * size, address)
    else writeIpv6(out, i * size, address)
  }
  return out
}

/**
 * Formats record data as text. Returns `undefined` if the target name is invalid or a parameter is cut short. The
 * values of the parameters are not validated.
 */
export function printBindingText(bytes: Uint8Array): string | undefined {
  // The target follows the 2-byte priority, and has at least one byte.
  const target = bytes.length < 3 ? undefined : readName(bytes, 2)
  if (target === undefined) return undefined
  const tokens = [String(readUint16(bytes, 0)), target.name]
  // Each parameter is a 16-bit key, a 16-bit length and its value.
  for (let at = target.end; at < bytes.length;) {
    if (at + 4 > bytes.length) return undefined
    const end = at + 4 + readUint16(bytes, at + 2)
    if (end > bytes.length) return undefined
    tokens.push(printParameter(readUint16(bytes, at), bytes.subarray(at + 4, end)))
    at = end
  }
  return tokens.join(' ')
}

function printParameter(key: number, data: Uint8Array): string {
  const name = keyName(key)
  if (name === 'no-default-alpn' || name === 'ohttp') return name
  return `${name}="${parameterText(name, data)}"`
}

function parameterText(name: string, data: Uint8Array): string {
  const bytes = Buffer.from(data)
  switch (name) {
    case 'mandatory':
      return chunksOf(data, 2)
        .map((chunk) => keyName(readUint16(chunk, 0)))
        .join(',')
    case 'alpn':
      return alpnIdentifiers(bytes).join(',')
    case 'port':
      return data.length === 2 ? String(readUint16(data, 0)) : ''
    case 'ipv4hint':
      return chunksOf(data, 4)
        .map((chunk) => readIpv4(chunk, 0))
        .join(',')
    case 'ipv6hint':
      return chunksOf(data, 16)
        .map((chunk) => addressText(readIpv6(chunk, 0)))
        .join(',')
    case 'ech':
      return bytes.toString('base64')
    default:
      return escapeText(bytes.toString('latin1'))
  }
}

function keyName(key: number): string {
  return parameterNames[key] ?? `key${key}`
}

function addressText(address: string): string {
  return parseIp(address) === undefined ? '' : address
}

/** Reads the protocol identifiers of `alpn`, each of which follows a length byte, and escapes them as text. */
function alpnIdentifiers(bytes: Buffer): string[] {
  const ids: string[] = []
  let at = 0
  while (at < bytes.length) {
    const end = at + 1 + (bytes[at] ?? 0)
    const id = bytes.subarray(at + 1, end).toString('latin1')
    ids.push(escapeText(id).replaceAll(',', '\\,'))
    at = end
  }
  return ids
}

function chunksOf(data: Uint8Array, size: number): Uint8Array[] {
  return Array.from({ length: Math.floor(data.length / size) }, (_, i) => data.subarray(i * size, (i + 1) * size))
}

function uint16(value: number): number[] {
  return [value >> 8, value & 255]
}
