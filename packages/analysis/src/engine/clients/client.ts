// Models an external client (network, address and credentials) and the authentication that a route requires of it.

import { type Cidr, contains, ipOf, parseCidrSloppy, parseIp, quoteFound } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { ArgumentError } from '../../errors.ts'
import { isPrivateIp } from './peers.ts'

/** A client outside the cluster. */
export interface Client {
  readonly address: string
  /** True if the client can reach internal load balancers. */
  readonly isOnPrivateNetwork: boolean
  readonly credentials: readonly Credential[]
}

/**
 * A password, session or certificate that a client can present. A session is whatever an external auth service
 * (ingress-nginx's `auth-url`) accepts, such as a cookie.
 */
export interface Credential {
  readonly kind: 'basic authentication' | 'external authentication' | 'client certificate'
  /**
   * Identifies the credential: the digest of a password, or the URL of the auth service that accepts a session. A
   * credential without an `id` satisfies every requirement of its kind.
   */
  readonly id?: string
}

/** An authentication requirement. Any one of the credential IDs in `accepts` satisfies it. */
export interface AuthRequirement {
  readonly kind: Credential['kind']
  readonly accepts: readonly string[]
}

/** The address of a simulated client on the internet. It is from a documentation range of RFC 5737. */
export const sampleInternetAddress = '192.0.2.99'
/** One sample address from each RFC 1918 range. */
export const samplePrivateAddresses: readonly string[] = ['10.0.0.1', '172.16.0.1', '192.168.0.1']

/** Parses a list of CIDRs and single addresses, skipping invalid entries. The result is cached for each array. */
export const parseRanges: (ranges: readonly string[]) => readonly Cidr[] = memoizeByIdentity(
  (ranges: readonly string[]): readonly Cidr[] =>
    ranges.flatMap((text) => parseCidrSloppy(withPrefixLength(text)) ?? []),
)

function withPrefixLength(range: string): string {
  if (range.includes('/')) return range
  return range.includes(':') ? `${range}/128` : `${range}/32`
}

/** Reports whether a list of addresses and CIDRs contains `address`. Invalid entries match nothing. */
export function rangesContain(ranges: readonly string[], address: string): boolean {
  const ip = parseIp(address)
  return ip !== undefined && parseRanges(ranges).some((range) => contains(range, ip))
}

/** Returns the first and last address of each range, and the addresses just outside it. */
export function boundaryAddresses(ranges: readonly string[]): readonly string[] {
  const addresses = parseRanges(ranges).flatMap(({ family, first, last }) =>
    [first - 1n, first, last, last + 1n]
      // Drops the values before the first and after the last address of the IP family.
      .filter((value) => value === BigInt.asUintN(family === 4 ? 32 : 128, value))
      .map((value) => ipOf(family, value).text),
  )
  return [...new Set(addresses)]
}

/**
 * Reports whether an address is in a private range. `explain` assumes that such a client can reach internal load
 * balancers.
 */
export function isPrivateAddress(address: string): boolean {
  const ip = parseIp(address)
  return ip !== undefined && isPrivateIp(ip)
}

/** Reports whether a credential satisfies a requirement. */
export function satisfiesRequirement({ kind, id }: Credential, requirement: AuthRequirement): boolean {
  return requirement.kind === kind && (id === undefined || requirement.accepts.includes(id))
}

/** Describes a client, for example `192.0.2.99 with a password`. */
export function printClient({ address, isOnPrivateNetwork, credentials }: Client): string {
  const origin = isOnPrivateNetwork ? `${address} on the private network` : address
  if (credentials.length === 0) return `${origin} without credentials`
  return `${origin} with ${credentials.map(printCredential).join(' and ')}`
}

function printCredential({ kind, id }: Credential): string {
  if (kind === 'external authentication') return id === undefined ? 'a session' : `a session that ${id} accepts`
  return kind === 'basic authentication' ? 'a password' : 'a client certificate'
}

/** All authentication requirements of a route. */
export interface AuthPolicy {
  readonly requirements?: readonly AuthRequirement[]
  /**
   * nginx's `satisfy any`: if both a password and a session are required, either is enough. A required client
   * certificate is still needed.
   */
  readonly satisfiesAny?: boolean | undefined
}

/**
 * Returns the first requirement that denies a client with these credentials, or undefined if the client is admitted.
 */
export function unmetRequirement(
  { requirements = [], satisfiesAny }: AuthPolicy,
  credentials: readonly Credential[],
): AuthRequirement | undefined {
  const unmet = requirements.filter(
    (requirement) => !credentials.some((credential) => satisfiesRequirement(credential, requirement)),
  )
  const isCertificate = ({ kind }: AuthRequirement): boolean => kind === 'client certificate'
  const isMetPasswordOrSession = (one: AuthRequirement): boolean => !isCertificate(one) && !unmet.includes(one)
  // With `satisfy any`, one password or session that is accepted excuses the others, but not a client certificate.
  return satisfiesAny && requirements.some(isMetPasswordOrSession) ? unmet.find(isCertificate) : unmet[0]
}

/** Describes what happens to a request that does not satisfy a requirement. */
export function printUnmetRequirement({ kind, accepts }: AuthRequirement): string {
  if (kind === 'external authentication') return `is refused by ${accepts.join(' and ')}`
  return kind === 'basic authentication' ? 'answers 401 without a valid password' : 'requires a client certificate'
}

const credentialNames = {
  'basic authentication': 'password',
  'external authentication': 'session',
  'client certificate': 'certificate',
} as const
const credentialKinds = Object.keys(credentialNames) as Credential['kind'][]

/**
 * Parses the credentials that a user gives to `explain`, such as `['password', 'session=URL']`. `all` means one
 * credential of each kind. `none` must be the only value.
 *
 * @throws ArgumentError if a value is not recognized
 */
export function parseCredentials(values: readonly string[]): readonly Credential[] {
  if (values.join() === 'none') return []
  return values.flatMap((value): readonly Credential[] => {
    if (value.startsWith('session=')) return [{ kind: 'external authentication', id: value.slice('session='.length) }]
    const kinds = credentialKinds.filter((kind) => value === 'all' || value === credentialNames[kind])
    if (kinds.length > 0) return kinds.map((kind) => ({ kind }))
    throw new ArgumentError(
      `expected the credentials none, all, or some of password, certificate and session[=URL], found ${quoteFound(values.join())}`,
    )
  })
}

/**
 * Formats credentials for `parseCredentials`. The ID of a password is lost, because that syntax cannot name a specific
 * password.
 */
export function printCredentials(credentials: readonly Credential[]): readonly string[] {
  if (credentials.length === 0) return ['none']
  return credentials.map(({ kind, id }) =>
    kind === 'external authentication' && id ? `session=${id}` : credentialNames[kind],
  )
}
