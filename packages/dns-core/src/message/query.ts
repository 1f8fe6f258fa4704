// The `Query` that passes through the plugin chain, and helpers for it. A query is immutable, so a plugin that changes
// one makes a copy.

import { absoluteName, type Name, nameBytes } from './name.ts'

/** The protocol over which a query arrived. */
export type Transport = 'udp' | 'tcp' | 'tls' | 'https'

/** An EDNS option (RFC 6891 §6.1.2). */
export interface EdnsOption {
  readonly code: number
  readonly data: Uint8Array
}

/** The fields of a message's OPT record. */
export interface Edns {
  readonly udpSize: number
  readonly version: number
  readonly dnssecOk: boolean
  readonly options: readonly EdnsOption[]
}

/** An IP address and port. An IPv6 address has no brackets, but a link-local one may end in `%DEVICE`. */
export interface PeerAddress {
  readonly address: string
  readonly port: number
}

/** A DNS query, with the client and transport that it came from. */
export interface Query {
  readonly id: number
  readonly opcode: number
  readonly recursionDesired: boolean
  readonly checkingDisabled: boolean
  readonly authenticData: boolean
  readonly name: Name
  readonly type: number
  readonly class: number
  readonly edns?: Edns
  readonly transport: Transport
  readonly client: PeerAddress
  readonly local: PeerAddress
  /** The size of the message for logs and metrics, uncompressed and without any bytes after its last record. */
  readonly sizeBytes: number
  /** In an incremental zone transfer (IXFR) query, the SOA serial that the client already has (RFC 1995 §3). */
  readonly ixfrSerial?: number
  /** If the server made this query itself to follow a CNAME, the number of CNAMEs so far, to detect loops. */
  readonly aliasSteps?: number
}

/** Builds a query for a name, with or without its final dot. By default it comes over UDP from 192.0.2.1. */
export function queryOf(name: Name, type: number, extra: Partial<Query> = {}): Query {
  return {
    id: 0,
    opcode: 0,
    recursionDesired: true,
    checkingDisabled: false,
    authenticData: false,
    name: absoluteName(name),
    type,
    class: 1, // IN
    transport: 'udp',
    client: { address: '192.0.2.1', port: 53000 },
    local: { address: '192.0.2.53', port: 53 },
    sizeBytes: 0,
    ...extra,
  }
}

/** Removes the `%scope` suffix, and converts an IPv4-mapped IPv6 address to IPv4. */
export function normalizeAddress(address: string): string {
  if (!address.includes(':')) return address
  const scope = address.indexOf('%')
  return (scope < 0 ? address : address.slice(0, scope)).replace(/^::ffff:(?=[0-9.]+$)/i, '')
}

/** Applies `normalizeAddress` to the query's client. Returns the same object if nothing changes. */
export function withNormalizedClient(query: Query): Query {
  const address = normalizeAddress(query.client.address)
  return address === query.client.address ? query : { ...query, client: { ...query.client, address } }
}

/** Returns a copy of the query with another name or type, and adjusts `sizeBytes`. */
export function withQuestion(query: Query, name: Name, type: number = query.type): Query {
  return { ...query, name, type, sizeBytes: query.sizeBytes + nameBytes(name) - nameBytes(query.name) }
}

/** Returns a copy of the query for a CNAME target, and counts the step in `aliasSteps`. */
export function followingAlias(query: Query, name: Name): Query {
  return { ...withQuestion(query, name), aliasSteps: (query.aliasSteps ?? 0) + 1 }
}

const maxAliasSteps = 8

/** Reports whether so many CNAMEs led to this query that a loop is assumed (CoreDNS dnsserver.LoopKey). */
export function hasTooManyAliases(query: Query): boolean {
  return (query.aliasSteps ?? 0) > maxAliasSteps
}

/** Returns the size of the header, question and OPT record, which for most queries is the whole message. */
export function questionBytes({ name, edns }: Pick<Query, 'name' | 'edns'>): number {
  // An OPT record has 11 bytes, and each option adds 4 bytes of code and length.
  const opt = edns === undefined ? 0 : edns.options.reduce((sum, { data }) => sum + 4 + data.length, 11)
  // The header has 12 bytes, and the question's type and class have 4.
  return 12 + nameBytes(name) + 4 + opt
}

/**
 * Returns the size of the largest reply that the client accepts. Over UDP this is its advertised size, but at least 512
 * (RFC 6891 §6.2.3). Otherwise it is 65535.
 */
export function replyLimit(query: Query): number {
  if (query.transport !== 'udp') return 65535
  return Math.max(512, query.edns?.udpSize ?? 512)
}

/** Caps the query's advertised UDP size at `bytes`. Returns the same object if nothing changes. */
export function withMaxUdpSize(query: Query, bytes: number): Query {
  const { edns } = query
  return edns === undefined || edns.udpSize <= bytes ? query : { ...query, edns: { ...edns, udpSize: bytes } }
}
