// Validates and copies the result of a custom plugin, for guard-handle.ts. Such a plugin may be untyped JavaScript. Its
// mistakes must be reported as its own errors, and must not produce a malformed message or modify a shared reply.

import { parseGoIp } from '../kube/go-ip.ts'
import { absoluteName, isValidName } from '../message/name.ts'
import { drop, next, type Outcome, replied } from '../message/outcome.ts'
import { queryOf } from '../message/query.ts'
import type { DnsRecord, RecordData } from '../message/record.ts'
import { rcode, rrType, typeName } from '../message/record-types.ts'
import { authoritativeReply, mapRecords, type Reply } from '../message/reply.ts'
import { toDnsRecord } from '../packet/packet-record.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { encodeReply } from '../wire/writer.ts'

const knownCodes: readonly unknown[] = Object.values(rcode)

/**
 * Validates a plugin's result. A reply is returned as a deep copy, so the plugin cannot change it afterwards.
 * `relayedCodes` lists the response codes that the plugin received from later plugins, which it may pass on even if
 * they are not in `knownCodes`.
 *
 * @throws Error if the result is invalid
 */
export function checkOutcome(outcome: Outcome, relayedCodes: readonly number[]): Outcome {
  const checkCode = (code: number): void =>
    check(knownCodes.includes(code) || relayedCodes.includes(code), 'a response code such as rcode.REFUSED', code)
  const checkReply = (reply: Reply): Reply => {
    checkCode(reply?.rcode)
    for (const section of ['answer', 'authority', 'additional'] as const)
      check(Array.isArray(reply[section]), `a list of records as ${section}`, reply[section])
    return mapRecords(reply, checkRecord)
  }
  switch (outcome?.kind) {
    case 'next':
      return next
    case 'drop':
      return drop
    case 'fail':
      checkCode(outcome.rcode)
      return { ...outcome }
    case 'reply':
      return replied(checkReply(outcome.reply))
    case 'stream':
      return { kind: 'stream', replies: outcome.replies.map(checkReply) }
    default:
      throw new Error('expected handle to return reply(), fail(), next, drop or the result of context.next()')
  }
}

/** Returns a deep copy of a reply, which a plugin may modify. */
export function copyReply(reply: Reply): Reply {
  return mapRecords(reply, (record) => ({ ...record, data: copyData(record.data) }))
}

function copyData(data: RecordData): RecordData {
  if (data.kind === 'opaque') return { ...data, bytes: Uint8Array.from(data.bytes) }
  return data.kind === 'text' ? { ...data, strings: [...data.strings] } : { ...data }
}

function checkRecord(pluginRecord: DnsRecord): DnsRecord {
  // A plugin may also write records as the `dns-packet` library does. `toDnsRecord` converts those.
  const record = toDnsRecord(pluginRecord)
  check(typeof record?.data?.kind === 'string', 'a record, such as the result of addressRecord()', record)
  checkName(record.name)
  checkNumbers(16, 'a record type and class', record.type, record.class)
  checkNumbers(32, 'a TTL in seconds', record.ttlSeconds)
  checkData(record)
  checkEncodable(record)
  return { ...record, name: absoluteName(record.name), data: copyData(record.data) }
}

function checkData({ type, data }: DnsRecord): void {
  if (data.kind === 'address') {
    check(isAddressOfType(data.address, type), 'an IP address that fits the record type', data.address)
    return
  }
  // An A or AAAA record may otherwise only have raw bytes (`opaque`), which `checkEncodable` validates.
  const isAddressType = type === rrType.A || type === rrType.AAAA
  if (isAddressType) check(data.kind === 'opaque', 'an IP address in the record', data)
  switch (data.kind) {
    case 'text':
      checkStrings(data.strings)
      return
    case 'opaque':
      check(data.bytes instanceof Uint8Array, 'a Uint8Array as bytes', data.bytes)
      return
    case 'soa': {
      const { serial, refreshSeconds, retrySeconds, expireSeconds, minimumSeconds } = data
      checkNumbers(32, 'a serial and times', serial, refreshSeconds, retrySeconds, expireSeconds, minimumSeconds)
      checkName(data.mname)
      checkName(data.rname)
      return
    }
    case 'srv':
      checkNumbers(16, 'a priority, weight and port', data.priority, data.weight, data.port)
      break
    case 'mx':
      checkNumbers(16, 'a preference', data.preference)
      break
    case 'naptr':
      checkNumbers(16, 'an order and a preference', data.order, data.preference)
      checkStrings([data.flags, data.service, data.regexp])
      break
    default:
      check(data.kind === 'name', 'a known kind of record data', data.kind)
  }
  // The kinds that reach this line (SRV, MX, NAPTR and `name`) all have a target name.
  checkName(data.target)
}

/**
 * Reports whether `address` is an IPv4 address for type A, or an IPv6 address for type AAAA. An IPv4-mapped address
 * such as `::ffff:192.0.2.1` counts as IPv6.
 */
function isAddressOfType(address: unknown, type: number): boolean {
  if (typeof address !== 'string' || parseGoIp(address) === undefined) return false
  return type === (address.includes(':') ? rrType.AAAA : rrType.A)
}

/** The record types that normally use each kind of data. */
const usualTypes: { readonly [kind in RecordData['kind']]: readonly number[] } = {
  address: [rrType.A, rrType.AAAA],
  name: [rrType.CNAME, rrType.PTR, rrType.NS, rrType.DNAME],
  text: [rrType.TXT, rrType.SPF, rrType.HINFO],
  srv: [rrType.SRV],
  mx: [rrType.MX],
  soa: [rrType.SOA],
  naptr: [rrType.NAPTR],
  opaque: [],
}

/**
 * Checks a record whose type is not among the `usualTypes` of its data, by encoding it in a dummy response and decoding
 * that. Such a record can be valid: a KX record, for example, has the same layout as MX, so it can use `mx` data.
 */
function checkEncodable(record: DnsRecord): void {
  if (usualTypes[record.data.kind].includes(record.type)) return
  const bytes = encodeReply(
    queryOf('.', record.type, { transport: 'tcp' }),
    authoritativeReply([{ ...record, name: '.' }]),
  )
  check(decodeMessage(bytes) !== undefined, `data that fits the type ${typeName(record.type)}`, record.data)
}

function checkName(name: unknown): void {
  check(typeof name === 'string' && isValidName(name) && !/[^ -~]/.test(name), 'a DNS name in ASCII', name)
}

/** Checks that each value is in the range of an unsigned field of `bits` bits. `what` names them in the error. */
function checkNumbers(bits: number, what: string, ...values: readonly unknown[]): void {
  for (const value of values) check(typeof value === 'number' && value >= 0 && value < 2 ** bits, what, value)
}

function checkStrings(strings: readonly unknown[]): void {
  check(Array.isArray(strings), 'a list of strings', strings)
  for (const text of strings) {
    // Each character represents one byte, so none may be above U+00FF.
    const isValid = typeof text === 'string' && text.length <= 255 && !/[\u0100-\uffff]/.test(text)
    check(isValid, 'strings of at most 255 bytes, as textRecord() makes them', text)
  }
}

function check(isValid: boolean, expected: string, actual: unknown): void {
  if (!isValid) throw new Error(`expected ${expected}, got ${String(JSON.stringify(actual)).slice(0, 80)}`)
}
