// Works out which clients an Ingress rule admits: its source ranges and the authentication that it requires. The
// controller (control/sessions/) uses this to re-authorize open sessions, such as WebSockets, after a rule changes.
//
// An nginx worker reports the checks that a session passed as tokens, such as `allowed:<hash of the list>`. Comparing
// them with the tokens of the current rule shows which checks have changed since.

import { type Cidr, type Ip, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import type { ProtectionContext } from '../model/built-in-family.ts'
import type { FeatureValues } from '../model/location.ts'
import { memoizeByIdentity } from '../model/once-per-object.ts'
import { basicAuth } from './basic-auth.ts'
import { externalAuth } from './external-auth.ts'
import { snippets } from './snippets.ts'
import { sourceRanges } from './source-ranges.ts'

/** A kind of authentication. The kind stays the same when only the password file or the auth URL changes. */
export type AuthKind = 'basic' | 'external'

/** The access requirements of one rule. */
export interface AccessRequirements {
  /** CIDRs and addresses. An empty list allows every client. */
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  /** The ranges of the ConfigMap key `block-cidrs`. */
  readonly blocked: readonly string[]
  /** The kinds of authentication that the rule requires. */
  readonly logins: readonly AuthKind[]
  /** Whether either an allowed address or one successful authentication is enough (`satisfy any`). */
  readonly satisfiesAny: boolean
}

/**
 * Returns the access requirements of the rule for `path`. `features` has the parsed annotations of its Ingress, grouped
 * into families of related annotations, such as `basicAuth`. `settings` is the parsed main ConfigMap.
 */
export function readAccessRequirements(
  features: FeatureValues,
  path: string,
  settings: Settings,
  serverSnippet?: string,
): AccessRequirements {
  const isNoAuthLocation = settings['no-auth-locations'].some((prefix) => path.startsWith(prefix))
  // Only the presence of basic authentication matters here, so the password file is not read.
  const rule: ProtectionContext = { settings, isNoAuthLocation, readFile: () => '' }
  // A family's `protections` lists the access checks that its annotations impose on this rule.
  const authKinds: AuthKind[] = []
  if (basicAuth.protections(featureOf(features, basicAuth), rule).basicAuth !== undefined) authKinds.push('basic')
  if (externalAuth.protections(featureOf(features, externalAuth), rule).authUrl !== undefined)
    authKinds.push('external')
  const { allowed, denied, satisfy } = featureOf(features, sourceRanges)
  // As in nginx, the location's setting overrides that of the `server` and `http` blocks.
  const effectiveSatisfy =
    satisfy ??
    findSatisfyArgument([featureOf(features, snippets).location, settings['location-snippet']]) ??
    findSatisfyArgument([serverSnippet, settings['server-snippet'], settings['http-snippet']])
  return {
    allowed,
    denied,
    blocked: settings['block-cidrs'],
    logins: authKinds,
    satisfiesAny: effectiveSatisfy === 'any',
  }
}

/** Returns the argument of the first `satisfy` directive in these snippets. */
function findSatisfyArgument(texts: readonly (string | undefined)[]): string | undefined {
  return texts.flatMap(snippetDirectives).find(({ name }) => name === 'satisfy')?.args[0]
}

/** The name of one of the address lists of `AccessRequirements`. */
export type AddressListName = 'allowed' | 'denied' | 'blocked'

/** Returns the token with which an nginx worker reports that it applied an address list: the list's name and a hash. */
export function addressListToken(list: AddressListName, ranges: readonly string[]): string {
  return `${list}:${hashRanges(ranges)}`
}

const hashRanges = memoizeByIdentity((ranges: readonly string[]) => hashText(ranges.join()).slice(0, 16))

/**
 * Returns the token with which an nginx worker reports that it checked the subject of a client certificate against the
 * pattern of the annotation `auth-tls-match-cn`.
 */
export function certificateSubjectToken(pattern: string): string {
  return `subject:${hashText(pattern).slice(0, 16)}`
}

/**
 * Evaluates an address as nginx's `allow` and `deny` would. Returns `unlisted` if it is not denied and there is no
 * allow list.
 */
export function evaluateAddressLists(
  { allowed, denied, blocked }: Pick<AccessRequirements, AddressListName>,
  address: string,
): 'allowed' | 'denied' | 'unlisted' {
  // Any allow list provides an IPv4 rule, because it is followed by `deny all`.
  const hasIpv4Rule = allowed.length > 0 || hasIpv4(blocked) || hasIpv4(denied)
  const ip = parseAsNginxMatches(address, hasIpv4Rule)
  if (rangesContain(blocked, ip) || rangesContain(denied, ip)) return 'denied'
  if (allowed.length === 0) return 'unlisted'
  return rangesContain(allowed, ip) ? 'allowed' : 'denied'
}

/** nginx matches an IPv4-mapped address (`::ffff:10.0.0.1`) as IPv4 if there is an IPv4 rule, else as IPv6. */
function parseAsNginxMatches(address: string, hasIpv4Rule: boolean): Ip | undefined {
  const ip = parseIp(unmapIpv4Address(address))
  const isIpv4Mapped = ip?.family === 4 && address.includes(':')
  return isIpv4Mapped && !hasIpv4Rule ? ipOf(6, ipv4MappedPrefix | ip.value) : ip
}

/** `::ffff:0:0` as a number. */
const ipv4MappedPrefix = 0xffff_0000_0000n

/** Converts an IPv4-mapped address (`::ffff:10.0.0.1`) to IPv4. Returns other addresses unchanged. */
export function unmapIpv4Address(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '')
}

const hasIpv4 = memoizeByIdentity((ranges: readonly string[]) => ranges.some((range) => !range.includes(':')))

/** Reports whether one of the ranges contains `ip`. */
function rangesContain(ranges: readonly string[], ip: Ip | undefined): boolean {
  if (ip === undefined || ranges.length === 0) return false
  const bySize = indexRanges(ranges)
  for (const [size, firstAddresses] of bySize) {
    // The first address of the range of this size that would contain `ip`.
    const first = ip.value - (ip.value % size)
    if (firstAddresses.has(`${ip.family} ${first}`)) return true
  }
  return false
}

/**
 * Indexes the ranges by their number of addresses. Each value is a set of `FAMILY FIRST_ADDRESS` keys, with the address
 * as a number. A list may have thousands of ranges but only a few sizes, so a lookup needs few steps.
 */
const indexRanges = memoizeByIdentity((ranges: readonly string[]): ReadonlyMap<bigint, ReadonlySet<string>> => {
  const bySize = new Map<bigint, Set<string>>()
  for (const { family, first, last } of parseRanges(ranges)) {
    const size = last - first + 1n
    bySize.set(size, (bySize.get(size) ?? new Set<string>()).add(`${family} ${first}`))
  }
  return bySize
})

/** Parses CIDRs and single addresses (as /32 or /128). Skips invalid entries. */
export const parseRanges: (ranges: readonly string[]) => readonly Cidr[] = memoizeByIdentity(
  (ranges: readonly string[]) =>
    ranges.map((range) => parseCidrSloppy(withPrefixLength(range))).filter((cidr) => cidr !== undefined),
)

function withPrefixLength(range: string): string {
  if (range.includes('/')) return range
  return range.includes(':') ? `${range}/128` : `${range}/32`
}
