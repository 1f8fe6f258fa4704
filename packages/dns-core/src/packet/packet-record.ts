// Custom plugins may return records in the format of the npm package dns-packet. This file converts them to the
// server's own `DnsRecord`s. It goes through the wire format, so that every record type works. dns-packet's encoder
// validates nothing, so a record is rejected unless decoding its bytes gives the same values back.

import { type Answer, decode, encode } from 'dns-packet'
import { recordFamily } from '../kube/go-ip.ts'
import { isValidName } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { decodeMessage } from '../wire/decode-message.ts'

/**
 * Converts a dns-packet record, which is recognized by its string `type`. Any other value is returned unchanged.
 *
 * @throws Error if the record is invalid
 */
export function toDnsRecord(record: Answer | DnsRecord): DnsRecord {
  if (!isPacketRecord(record)) return record
  const converted = isEncodable(record) ? convert(record) : undefined
  if (converted !== undefined) return converted
  throw new Error(`expected a valid ${record.type} record of dns-packet, got ${JSON.stringify(record).slice(0, 160)}`)
}

function isPacketRecord(record: Answer | DnsRecord): record is Answer {
  return typeof record?.type === 'string'
}

/** Checks the name, that there is data, and that an address matches its type. OPT is rejected as a pseudo-record. */
function isEncodable(record: Answer): boolean {
  if (record.type === 'OPT' || typeof record.name !== 'string' || !isValidName(record.name)) return false
  if (record.type !== 'A' && record.type !== 'AAAA') return record.data !== undefined
  // `recordFamily` returns `name` for text that is not an IP address.
  const isAddress = typeof record.data === 'string' && recordFamily(record.data) !== 'name'
  if (!isAddress) return false
  return record.type === (record.data.includes(':') ? 'AAAA' : 'A')
}

function convert(record: Answer): DnsRecord | undefined {
  try {
    const bytes = encode({ type: 'response', answers: [record] })
    // Skip comparing an IPv6 address, because it has many valid notations.
    const given = record.type === 'AAAA' ? { ...record, data: undefined } : record
    // dns-packet's `decode` serves only the comparison. The server's own `decodeMessage` builds the result.
    return survivesRoundTrip(given, decode(bytes).answers?.[0]) ? decodeMessage(bytes)?.answer[0] : undefined
  } catch {
    // dns-packet throws plain errors for data that it cannot encode or decode.
    return undefined
  }
}

/**
 * Reports whether `decoded` preserves `given`. It ignores letter case, and allows for what decoding does: adding
 * defaults, dropping the final dot of a name, sorting lists of types, and returning TXT data as a list of Buffers.
 */
function survivesRoundTrip(given: unknown, decoded: unknown): boolean {
  if (given === undefined) return true
  if (Array.isArray(decoded))
    return [given].flat().every((item) => decoded.some((other) => survivesRoundTrip(item, other)))
  if (typeof given !== 'object' || given === null || given instanceof Uint8Array)
    return normalizedText(given) === normalizedText(decoded)
  const fields = new Map(Object.entries(decoded ?? {}))
  return Object.entries(given).every(([key, value]) => survivesRoundTrip(value, fields.get(key)))
}

function normalizedText(value: unknown): string {
  return String(value).replace(/\.$/, '').toLowerCase()
}
