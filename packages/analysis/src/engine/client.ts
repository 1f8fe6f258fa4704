// A client, and what a protection can ask of it: where it is, its address, and its credentials.

import { type Cidr, contains, parseCidrSloppy, parseIp, quoteFound } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { oncePer } from '../input/knows.ts'
import { isPrivate } from './scene.ts'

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
  /** Tells it from others of its kind: the digest of a password, or the URL of the service that accepts it. Without one, it is valid everywhere. */
  readonly id?: string
}

/** A proof that a way in asks for. Any of the accepted credentials will do. */
export interface Demand {
  readonly kind: Credential['kind']
  readonly accepts: readonly string[]
}

/** An address on the internet. */
export const outsideAddress = '192.0.2.99'
/** One address of each private network. */
export const privateAddresses: readonly string[] = ['10.0.0.1', '172.16.0.1', '192.168.0.1']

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

/** Whether `explain` takes a client at this address to be on the private network. */
export function isPrivateAddress(address: string): boolean {
  const ip = parseIp(address)
  return ip !== undefined && isPrivate(ip)
}

/** Whether a demand accepts a credential. */
export function meets({ kind, id }: Credential, demand: Demand): boolean {
  return demand.kind === kind && (id === undefined || demand.accepts.includes(id))
}

/** Such as `192.0.2.99 with a password`. */
export function printClient({ address, isOnPrivateNetwork, credentials }: Client): string {
  const place = isOnPrivateNetwork ? `${address} on the private network` : address
  if (credentials.length === 0) return `${place} without credentials`
  return `${place} with ${credentials.map(printCredential).join(' and ')}`
}

function printCredential({ kind, id }: Credential): string {
  if (kind === 'external authentication') return id === undefined ? 'a session' : `a session that ${id} accepts`
  return kind === 'basic authentication' ? 'a password' : 'a client certificate'
}

/** All that a way in asks a client to prove. */
export interface Login {
  readonly demands?: readonly Demand[]
  /** A password or a session suffices where both are demanded. A certificate is still needed. */
  readonly satisfiesAny?: boolean | undefined
}

/** The demand that keeps a client with these credentials out. */
export function unmetDemand(
  { demands = [], satisfiesAny }: Login,
  credentials: readonly Credential[],
): Demand | undefined {
  const unmet = demands.filter((demand) => !credentials.some((credential) => meets(credential, demand)))
  const isReplaceable = ({ kind }: Demand): boolean => kind !== 'client certificate'
  const isLoggedIn = satisfiesAny && unmet.filter(isReplaceable).length < demands.filter(isReplaceable).length
  return unmet.find((demand) => !(isLoggedIn && isReplaceable(demand)))
}

/** What becomes of a request that does not meet a demand. */
export function printDemand({ kind, accepts }: Demand): string {
  if (kind === 'external authentication') return `is refused by ${accepts.join(' and ')}`
  return kind === 'basic authentication' ? 'answers 401 without a valid password' : 'requires a client certificate'
}

const credentialWords = {
  'basic authentication': 'password',
  'external authentication': 'session',
  'client certificate': 'certificate',
} as const
const credentialKinds = Object.keys(credentialWords) as Credential['kind'][]

/** @throws ArgumentError unless these are the words of `Question.credentials` */
export function parseCredentials(words: readonly string[]): readonly Credential[] {
  if (words.join() === 'none') return []
  return words.flatMap((word): readonly Credential[] => {
    if (word.startsWith('session=')) return [{ kind: 'external authentication', id: word.slice('session='.length) }]
    const kinds = credentialKinds.filter((kind) => word === 'all' || word === credentialWords[kind])
    if (kinds.length > 0) return kinds.map((kind) => ({ kind }))
    throw new ArgumentError(
      `expected the credentials none, all, or some of password, certificate and session[=URL], found ${quoteFound(words.join())}`,
    )
  })
}

/** The reverse. No word names one password among several. */
export function printCredentials(credentials: readonly Credential[]): readonly string[] {
  if (credentials.length === 0) return ['none']
  return credentials.map(({ kind, id }) =>
    kind === 'external authentication' && id ? `session=${id}` : credentialWords[kind],
  )
}
