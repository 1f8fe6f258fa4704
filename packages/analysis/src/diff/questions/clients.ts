// The clients that are worth asking about: one of each group that the protections of either side can tell apart.

import { type Cidr, contains, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { oncePer } from '../../input/knows.ts'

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
const outsideIPv6Address = '2001:db8::99'

const parsedRanges = oncePer((ranges: readonly string[]): readonly Cidr[] =>
  ranges.flatMap(
    (text) => parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`) ?? [],
  ),
)

/** Whether a list of addresses and CIDRs holds an address. An entry that is neither holds nothing. */
export function isListed(ranges: readonly string[], address: string): boolean {
  const ip = parseIp(address)
  return ip !== undefined && parsedRanges(ranges).some((range) => contains(range, ip))
}

/** One address for each combination of these lists that an address can be in. The first is `outsideAddress`. */
export function addressesAround(allLists: readonly (readonly string[])[]): readonly string[] {
  const lists = [...new Map(allLists.filter(({ length }) => length > 0).map((list) => [list.join(), list])).values()]
  if (lists.length === 0) return [outsideAddress]
  const edges = lists
    .flatMap(parsedRanges)
    .flatMap(({ family, first, last }) =>
      [first + 1n, first, last + 1n, first - 1n].map(
        (value) => ipOf(family, BigInt.asUintN(family === 4 ? 32 : 128, value)).text,
      ),
    )
  return firstOfEach([outsideAddress, outsideIPv6Address, ...edges], (address) =>
    lists.map((list) => isListed(list, address)),
  )
}

/** Every set of credentials that these demands can tell apart, the smallest first. */
export function credentialSets(demands: readonly Demand[]): readonly (readonly Credential[])[] {
  const accepted = demands.flatMap(({ kind, accepts }) => accepts.map((id) => ({ kind, id })))
  const distinct = firstOfEach(accepted, (credential) => demands.map((demand) => meets(credential, demand)))
  let sets: readonly (readonly Credential[])[] = [[]]
  // A request carries one credential of each kind.
  for (const kind of new Set(distinct.map((one) => one.kind))) {
    const ofKind = distinct.filter((one) => one.kind === kind)
    sets = [...sets, ...sets.flatMap((set) => ofKind.map((credential) => [...set, credential]))]
  }
  return sets.toSorted((a, b) => a.length - b.length)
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

/** The first candidate of each group that has the same traits. */
export function firstOfEach<T>(candidates: readonly T[], traits: (candidate: T) => unknown): readonly T[] {
  const firsts = new Map<string, T>()
  for (const candidate of candidates) {
    const key = JSON.stringify(traits(candidate))
    if (!firsts.has(key)) firsts.set(key, candidate)
  }
  return [...firsts.values()]
}
