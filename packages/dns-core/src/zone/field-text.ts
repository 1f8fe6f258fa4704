// Parses and prints the zone-file text of record types whose data is a simple sequence of fields, for parse-record.ts
// and print-record.ts. The `layouts` table describes each type (RFC 1183, 2163, 2230, 4398, 4701, 5155, 6742, 7043,
// 7553, 7929).

import type { Name } from '../message/name.ts'
import { rrType, typeNumber } from '../message/record-types.ts'
import { Buffer } from '../wire/buffer.ts'
import { writeName } from '../wire/compress.ts'
import { readName } from '../wire/reader.ts'
import { escapeText, unescapeText } from './split-zone-text.ts'

/**
 * The kind of a field:
 * - `u8` and `u16` are unsigned numbers, and `name` is a domain name.
 * - `base64` and `text` fill the rest of the binary data. In a zone file, `base64` may span several tokens, whereas
 *   `text` is one token.
 * - `salt` is a length byte followed by that many bytes. In a zone file it is hex, or `-` if it is empty.
 */
type Field = 'u8' | 'u16' | 'name' | 'base64' | 'text' | 'salt'

const layouts: { readonly [type: string]: readonly Field[] } = {
  AFSDB: ['u16', 'name'],
  CERT: ['u16', 'u16', 'u8', 'base64'],
  DHCID: ['base64'],
  KX: ['u16', 'name'],
  MB: ['name'],
  MD: ['name'],
  MF: ['name'],
  MG: ['name'],
  MINFO: ['name', 'name'],
  MR: ['name'],
  NSEC3PARAM: ['u8', 'u8', 'u16', 'salt'],
  OPENPGPKEY: ['base64'],
  PX: ['u16', 'name', 'name'],
  RT: ['u16', 'name'],
  URI: ['u16', 'u16', 'text'],
}

/** `layouts`, keyed by type number. Every name in it is a known type, so the fallback only satisfies the compiler. */
const layoutsByType: ReadonlyMap<number, readonly Field[]> = new Map(
  Object.entries(layouts).map(([name, fields]) => [typeNumber(name) ?? rrType.OPT, fields]),
)

/**
 * Converts the tokens after the record type to record data. Returns `undefined` if they are invalid or the type is not
 * in `layouts`.
 *
 * @param toAbsolute - resolves a possibly relative domain name against the zone's origin
 */
export function parseFieldText(
  type: number,
  tokens: readonly string[],
  toAbsolute: (text: string) => Name | undefined,
): Uint8Array | undefined {
  const fields = layoutsByType.get(type)
  if (fields === undefined) return undefined
  const out: number[] = []
  for (const [i, field] of fields.entries()) {
    const takesRest = field === 'base64'
    const bytes = encodeField(field, takesRest ? tokens.slice(i).join('') : tokens[i], toAbsolute)
    if (bytes === undefined) return undefined
    out.push(...bytes)
    if (takesRest) return Uint8Array.from(out)
  }
  return tokens.length === fields.length ? Uint8Array.from(out) : undefined
}

function encodeField(
  field: Field,
  token: string | undefined,
  toAbsolute: (text: string) => Name | undefined,
): Iterable<number> | undefined {
  if (token === undefined) return undefined
  switch (field) {
    case 'u8':
    case 'u16': {
      const value = Number(token)
      const max = field === 'u8' ? 255 : 65_535
      if (!/^[0-9]{1,5}$/.test(token) || value > max) return undefined
      return field === 'u8' ? [value] : [value >> 8, value & 255]
    }
    case 'name': {
      const name = toAbsolute(token)
      if (name === undefined) return undefined
      const bytes = new Uint8Array(256)
      // `writeName` returns the end offset. Its last two arguments disable name compression.
      return bytes.subarray(0, writeName(bytes, 0, bytes.length, name, undefined, false))
    }
    case 'base64':
      return token.length % 4 === 0 && /^[0-9A-Za-z+/]+={0,2}$/.test(token) ? Buffer.from(token, 'base64') : undefined
    case 'text':
      return Buffer.from(unescapeText(token), 'latin1')
    case 'salt': {
      const bytes = token === '-' ? Buffer.alloc(0) : Buffer.from(token, 'hex')
      // `Buffer.from` stops at invalid hex instead of throwing, so a short result means that the token is invalid.
      return bytes.length * 2 === token.length || token === '-' ? [bytes.length, ...bytes] : undefined
    }
  }
}

/**
 * Formats record data as text. Returns `undefined` if the type is not in the table or the data does not match its
 * layout.
 */
export function printFieldText(type: number, bytes: Uint8Array): string | undefined {
  const fields = layoutsByType.get(type)
  if (fields === undefined) return undefined
  const tokens: string[] = []
  let at = 0
  for (const field of fields) {
    const decoded = decodeField(field, bytes, at)
    if (decoded === undefined) return undefined
    tokens.push(decoded.text)
    at = decoded.end
  }
  return at === bytes.length ? tokens.join(' ') : undefined
}

function decodeField(field: Field, bytes: Uint8Array, at: number): { text: string; end: number } | undefined {
  const rest = Buffer.from(bytes.subarray(at))
  switch (field) {
    case 'u8':
      return rest.length < 1 ? undefined : { text: String(rest.readUInt8(0)), end: at + 1 }
    case 'u16':
      return rest.length < 2 ? undefined : { text: String(rest.readUInt16BE(0)), end: at + 2 }
    case 'name': {
      const decoded = readName(bytes, at)
      return decoded && { text: decoded.name, end: decoded.end }
    }
    case 'base64':
      return { text: rest.toString('base64'), end: bytes.length }
    case 'text':
      return { text: `"${escapeText(rest.toString('latin1'))}"`, end: bytes.length }
    case 'salt': {
      const length = rest[0] ?? 0
      const salt = rest.subarray(1, 1 + length)
      if (rest.length < 1 + length) return undefined
      return { text: length === 0 ? '-' : salt.toString('hex').toUpperCase(), end: at + 1 + length }
    }
  }
}
