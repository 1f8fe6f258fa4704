// Encodes the data of the EDNS options that `rewrite edns0` rules add to a query, for rewrite-edns.ts: the client's
// subnet, and the data of a `local` option, such as `0xabcd` or `{client_ip}` (CoreDNS plugin/rewrite/edns0.go).

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { Query } from '../../message/query.ts'
import { writeIpv4, writeIpv6 } from '../../wire/address-bytes.ts'
import { writeUint16 } from '../../wire/write-record.ts'
import { isMetadataLabel, RuleError } from './rewrite-rules.ts'

/** Computes an option's data for a query. `undefined` means that the rule does not apply. */
export type OptionDataEncoder = (query: Query, metadata: MetadataLabels) => Uint8Array | undefined

/**
 * Encodes a client subnet option (RFC 7871 §6): the family, the prefix length, scope 0, and the address truncated to
 * the prefix.
 */
export function encodeClientSubnet(address: string, ipv4Bits: number, ipv6Bits: number): Uint8Array {
  const isIpv6 = address.includes(':')
  const bits = isIpv6 ? ipv6Bits : ipv4Bits
  const bytes = addressBytes(address).slice(0, Math.ceil(bits / 8))
  const partialBits = bits % 8
  const last = bytes.length - 1
  if (partialBits > 0) bytes[last] = (bytes[last] ?? 0) & (0xff << (8 - partialBits))
  return Uint8Array.from([0, isIpv6 ? 2 : 1, bits, 0, ...bytes])
}

const encodersByVariable: { readonly [name: string]: (query: Query) => Uint8Array } = {
  '{qname}': (query) => utf8Bytes(query.name),
  '{qtype}': (query) => uint16Bytes(query.type),
  '{client_ip}': (query) => addressBytes(query.client.address),
  '{client_port}': (query) => uint16Bytes(query.client.port),
  '{protocol}': (query) => utf8Bytes(query.transport === 'udp' ? 'udp' : 'tcp'),
  '{server_ip}': (query) => addressBytes(query.local.address),
  '{server_port}': (query) => uint16Bytes(query.local.port),
}

/** Parses the data of a `local` option: hex (`0x…`), a variable or metadata label in braces, or literal text. */
export function parseLocalData(text: string): OptionDataEncoder {
  if (text.startsWith('0x')) {
    const bytes = parseHex(text.slice(2))
    return () => bytes
  }
  if (!isInBraces(text)) return () => utf8Bytes(text)
  const label = text.slice(1, -1)
  if (isMetadataLabel(label)) {
    return (_query, metadata) => {
      const value = metadata.get(label)?.() ?? ''
      return value === '' ? undefined : utf8Bytes(value)
    }
  }
  const variable = Object.hasOwn(encodersByVariable, text) ? encodersByVariable[text] : undefined
  if (variable === undefined) throw new RuleError(`unsupported variable name ${JSON.stringify(text)}`)
  return variable
}

/** Reports whether option data is a variable or metadata label, such as `{qname}`, instead of a constant. */
export function isInBraces(text: string): boolean {
  return /^\{.*\}$/.test(text)
}

/** Decodes pairs of hex digits. The error messages are those of Go's encoding/hex. */
function parseHex(digits: string): Uint8Array {
  const invalidDigit = /[^0-9a-fA-F]/.exec(digits)?.[0]
  if (invalidDigit !== undefined) {
    const codePoint = (invalidDigit.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    throw new RuleError(`encoding/hex: invalid byte: U+${codePoint} '${invalidDigit}'`)
  }
  if (digits.length % 2 === 1) throw new RuleError('encoding/hex: odd length hex string')
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}

function addressBytes(address: string): Uint8Array {
  const bytes = new Uint8Array(address.includes(':') ? 16 : 4)
  if (bytes.length === 16) writeIpv6(bytes, 0, address)
  else writeIpv4(bytes, 0, address)
  return bytes
}

function uint16Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(2)
  writeUint16(bytes, 0, value)
  return bytes
}

function utf8Bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}
