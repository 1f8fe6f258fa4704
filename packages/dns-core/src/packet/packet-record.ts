// A record of dns-packet → one of ours, by way of the wire format, so that every type works. Its encoder checks nothing,
// so a record that does not decode to what was given is rejected.

import { type Answer, decode, encode } from 'dns-packet'
import { recordFamily } from '../kube/go-ip.ts'
import { isValidName } from '../message/name.ts'
import type { DnsRecord } from '../message/record.ts'
import { decodeMessage } from '../wire/decode-message.ts'

/**
 * Converts a record of dns-packet, which has its type as text. Any other value is returned as it is.
 *
 * @throws Error when the record is invalid
 */
export function toOwnRecord(record: Answer | DnsRecord): DnsRecord {
  if (!isPacketRecord(record)) return record
  const converted = isEncodable(record) ? convert(record) : undefined
  if (converted !== undefined) return converted
  throw new Error(`expected a valid ${record.type} record of dns-packet, got ${JSON.stringify(record).slice(0, 160)}`)
}

function isPacketRecord(record: Answer | DnsRecord): record is Answer {
  return typeof record?.type === 'string'
}

function isEncodable(record: Answer): boolean {
  if (record.type === 'OPT' || typeof record.name !== 'string' || !isValidName(record.name)) return false
  if (record.type !== 'A' && record.type !== 'AAAA') return record.data !== undefined
  const isAddress = typeof record.data === 'string' && recordFamily(record.data) !== 'name'
  return isAddress && record.data.includes(':') === (record.type === 'AAAA')
}

function convert(record: Answer): DnsRecord | undefined {
  try {
    const bytes = encode({ type: 'response', answers: [record] })
    // An IPv6 address has many spellings.
    const given = record.type === 'AAAA' ? { ...record, data: undefined } : record
    return survives(given, decode(bytes).answers?.[0]) ? decodeMessage(bytes)?.answer[0] : undefined
  } catch {
    // dns-packet throws plain errors for what it cannot write or read.
    return undefined
  }
}

/** Decoding adds defaults, drops the final dot of a name, sorts lists of types, and gives TXT data as a list of Buffers. */
function survives(given: unknown, decoded: unknown): boolean {
  if (given === undefined) return true
  if (Array.isArray(decoded)) return [given].flat().every((item) => decoded.some((other) => survives(item, other)))
  if (typeof given !== 'object' || given === null || given instanceof Uint8Array)
    return spelling(given) === spelling(decoded)
  const fields = new Map(Object.entries(decoded ?? {}))
  return Object.entries(given).every(([key, value]) => survives(value, fields.get(key)))
}

function spelling(value: unknown): string {
  return String(value).replace(/\.$/, '').toLowerCase()
}
