// A client, and what a protection can ask of it: where it is, its address, and its credentials.

import { type Cidr, contains, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { oncePer } from '../input/knows.ts'

/** Somebody outside the cluster. */
export interface Client {
  readonly address: string
  /** It can reach internal load balancers. */
  readonly isOnPrivateNetwork: boolean
  readonly credentials: readonly Credential[]
}

/** A proof that a client can show. */
export interface Credential {
  readonly kind: 'basic authentication' | 'external authentication' | 'client certificate'
  /** Tells it from others of its kind: the digest of a password, or the URL of the service that accepts it. */
  readonly id: string
}

/** A proof that a way in asks for. Any of the accepted credentials will do. */
export interface Demand {
  readonly kind: Credential['kind']
  readonly accepts: readonly string[]
}

/** An address on the internet. */
export const outsideAddress = '192.0.2.99'

/** An address is a range of one. */
export const parsedRanges: (ranges: readonly string[]) => readonly Cidr[] = oncePer(
  (ranges: readonly string[]): readonly Cidr[] =>
    ranges.flatMap(
      (text) => parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`) ?? [],
    ),
)

/** Whether a list of addresses and CIDRs holds an address. An entry that is neither holds nothing. */
export function isListed(ranges: readonly string[], address: string): boolean {
  const ip = parseIp(address)
  return ip !== undefined && parsedRanges(ranges).some((range) => contains(range, ip))
}

/** Whether a demand accepts a credential. */
export function meets({ kind, id }: Credential, demand: Demand): boolean {
  return demand.kind === kind && demand.accepts.includes(id)
}

/** Such as `192.0.2.99 with a password`. */
export function printClient({ address, isOnPrivateNetwork, credentials }: Client): string {
  const place = isOnPrivateNetwork ? `${address} on the private network` : address
  if (credentials.length === 0) return `${place} without credentials`
  return `${place} with ${credentials.map(printCredential).join(' and ')}`
}

function printCredential({ kind, id }: Credential): string {
  if (kind === 'external authentication') return `a session that ${id} accepts`
  return kind === 'basic authentication' ? 'a password' : 'a client certificate'
}
