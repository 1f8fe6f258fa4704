// Defines DNS resource records, and functions to create and read them. The data of a record type that this library
// does not interpret has the kind `opaque`, and is passed through as bytes.

import type { Name } from './name.ts'
import { rrClass, rrType } from './record-types.ts'

/** The data of a record. Strings of TXT, HINFO and NAPTR records hold one character per byte (latin1). */
export type RecordData =
  | { readonly kind: 'address'; readonly address: string }
  | { readonly kind: 'name'; readonly target: Name }
  | {
      readonly kind: 'srv'
      readonly priority: number
      readonly weight: number
      readonly port: number
      readonly target: Name
    }
  | { readonly kind: 'mx'; readonly preference: number; readonly target: Name }
  | { readonly kind: 'text'; readonly strings: readonly string[] }
  | SoaData
  | {
      readonly kind: 'naptr'
      readonly order: number
      readonly preference: number
      readonly flags: string
      readonly service: string
      readonly regexp: string
      readonly target: Name
    }
  | { readonly kind: 'opaque'; readonly bytes: Uint8Array }

/** Start of authority (RFC 1035 §3.3.13); times in seconds. */
export interface SoaData {
  readonly kind: 'soa'
  readonly mname: Name
  readonly rname: Name
  readonly serial: number
  readonly refreshSeconds: number
  readonly retrySeconds: number
  readonly expireSeconds: number
  readonly minimumSeconds: number
}

/**
 * One resource record. `data.kind` is `name` for NS, CNAME, PTR and DNAME records, and `text` for TXT, SPF and HINFO
 * records.
 */
export interface DnsRecord {
  readonly name: Name
  readonly type: number
  readonly class: number
  readonly ttlSeconds: number
  readonly data: RecordData
}

/** Creates an A or AAAA record, depending on whether the address contains a colon. */
export function addressRecord(name: Name, ttlSeconds: number, address: string): DnsRecord {
  const type = address.includes(':') ? rrType.AAAA : rrType.A
  return { name, type, class: rrClass.IN, ttlSeconds, data: { kind: 'address', address } }
}

/** Creates a record whose data is a single name, such as a CNAME, NS or PTR record. */
export function nameRecord(name: Name, type: number, ttlSeconds: number, target: Name): DnsRecord {
  return { name, type, class: rrClass.IN, ttlSeconds, data: { kind: 'name', target } }
}

export function textRecord(name: Name, ttlSeconds: number, strings: readonly string[]): DnsRecord {
  return { name, type: rrType.TXT, class: rrClass.IN, ttlSeconds, data: { kind: 'text', strings } }
}

/** Creates an SRV record with priority 0. */
export function srvRecord(name: Name, ttlSeconds: number, weight: number, port: number, target: Name): DnsRecord {
  return {
    name,
    type: rrType.SRV,
    class: rrClass.IN,
    ttlSeconds,
    data: { kind: 'srv', priority: 0, weight, port, target },
  }
}

/** Returns the record with another TTL, or the same object if the TTL is unchanged. */
export function withTtl(record: DnsRecord, ttlSeconds: number): DnsRecord {
  return record.ttlSeconds === ttlSeconds
    ? record
    : { name: record.name, type: record.type, class: record.class, ttlSeconds, data: record.data }
}

/** Returns the target name of an NS, CNAME, PTR, DNAME, SRV, MX or NAPTR record. */
export function targetOf(record: DnsRecord): Name | undefined {
  return 'target' in record.data ? record.data.target : undefined
}
