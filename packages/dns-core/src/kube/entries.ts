// The intermediate result of a cluster lookup: the hosts and ports of a name, regardless of the query type.
// service-records.ts and pod-records.ts produce it, and lookup.ts converts it to records.

import type { Name } from '../message/name.ts'
import type { RecordFamily } from './go-ip.ts'

/** One host and port that a name resolves to. */
export interface EndpointHostEntry {
  /** An IP address, or a host name such as a Service's `externalName`. */
  readonly host: string
  readonly family: RecordFamily
  readonly port: number
  /** The target of the SRV record. Its zone has the letter case of the query. */
  readonly target: Name
}

/** The entries of a name. `missing` means NXDOMAIN, and an empty `entries` list means NODATA. */
export type EntryLookup =
  | { readonly kind: 'entries'; readonly entries: readonly EndpointHostEntry[] }
  | { readonly kind: 'missing' }

/** The name does not exist. */
export const missing: EntryLookup = { kind: 'missing' }

/** The name exists but has no records. */
export const noEntries: EntryLookup = { kind: 'entries', entries: [] }

/** Wraps the entries, or returns `missing` if there are none. */
export function foundOrMissing(entries: readonly EndpointHostEntry[]): EntryLookup {
  return entries.length === 0 ? missing : { kind: 'entries', entries }
}
