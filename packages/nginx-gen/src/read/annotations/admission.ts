// Whom a rule admits: its source ranges, and the logins that it requires. An open session is checked against it.

import { type Cidr, type Ip, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import type { ProtectedRule } from '../model/built-in-family.ts'
import type { FeatureValues } from '../model/location.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import { basicAuth } from './basic-auth.ts'
import { externalAuth } from './external-auth.ts'
import { snippets } from './snippets.ts'
import { sourceRanges } from './source-ranges.ts'

/** A kind of login. Another password file or auth URL is still the same kind. */
export type Login = 'basic' | 'external'

/** What a rule demands of a client. */
export interface Admission {
  /** An empty list bars nobody. */
  readonly allowed: readonly string[]
  readonly denied: readonly string[]
  /** The ConfigMap's `block-cidrs`. */
  readonly blocked: readonly string[]
  readonly logins: readonly Login[]
  /** Whether an allowed address or one of the logins suffices. */
  readonly satisfiesAny: boolean
}

/** What the rule with these annotations and this path demands. */
export function readAdmission(
  features: FeatureValues,
  path: string,
  settings: Settings,
  serverSnippet?: string,
): Admission {
  const isExempt = settings['no-auth-locations'].some((prefix) => path.startsWith(prefix))
  const rule: ProtectedRule = { settings, isExempt, readFile: () => '' }
  const logins: Login[] = []
  if (basicAuth.protections(featureOf(features, basicAuth), rule).basicAuth !== undefined) logins.push('basic')
  if (externalAuth.protections(featureOf(features, externalAuth), rule).authUrl !== undefined) logins.push('external')
  const { allowed, denied, satisfy } = featureOf(features, sourceRanges)
  const inForce =
    satisfy ??
    satisfyIn([featureOf(features, snippets).location, settings['location-snippet']]) ??
    satisfyIn([serverSnippet, settings['server-snippet'], settings['http-snippet']])
  return { allowed, denied, blocked: settings['block-cidrs'], logins, satisfiesAny: inForce === 'any' }
}

function satisfyIn(texts: readonly (string | undefined)[]): string | undefined {
  return texts.flatMap(snippetDirectives).find(({ name }) => name === 'satisfy')?.args[0]
}

/** One of the lists of addresses. */
export type RangeList = 'allowed' | 'denied' | 'blocked'

/** The word by which a worker tells that it has applied a list. */
export function rangesWord(list: RangeList, ranges: readonly string[]): string {
  return `${list}:${hashRanges(ranges)}`
}

const hashRanges = oncePerObject((ranges: readonly string[]) => hashText(ranges.join()).slice(0, 16))

/** The same for `auth-tls-match-cn`. */
export function subjectWord(pattern: string): string {
  return `subject:${hashText(pattern).slice(0, 16)}`
}

/** What `allow` and `deny` say about an address: `unlisted` where no rule is about it. */
export function checkAddress(
  { allowed, denied, blocked }: Pick<Admission, RangeList>,
  address: string,
): 'allowed' | 'denied' | 'unlisted' {
  // nginx takes an IPv4-mapped address for the IPv4 one only if it has a rule for IPv4, such as `deny all`.
  const staysIpv6 = address.includes(':') && allowed.length === 0 && !hasIpv4(blocked) && !hasIpv4(denied)
  const parsed = parseIp(unmapped(address))
  const ip = parsed?.family === 4 && staysIpv6 ? ipOf(6, 0xffff_0000_0000n | parsed.value) : parsed
  if (isListed(blocked, ip) || isListed(denied, ip)) return 'denied'
  if (allowed.length === 0) return 'unlisted'
  return isListed(allowed, ip) ? 'allowed' : 'denied'
}

/** The IPv4 address of an IPv4-mapped one; any other as it is. */
export function unmapped(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '')
}

const hasIpv4 = oncePerObject((ranges: readonly string[]) => ranges.some((range) => !range.includes(':')))

function isListed(ranges: readonly string[], ip: Ip | undefined): boolean {
  if (ip === undefined || ranges.length === 0) return false
  const bySize = indexRanges(ranges)
  return [...bySize].some(([size, starts]) => starts.has(`${ip.family} ${ip.value - (ip.value % size)}`))
}

/** The first addresses of the ranges of each size. A list may have thousands of ranges, but only a few sizes. */
const indexRanges = oncePerObject((ranges: readonly string[]): ReadonlyMap<bigint, ReadonlySet<string>> => {
  const bySize = new Map<bigint, Set<string>>()
  for (const { family, first, last } of parseRanges(ranges)) {
    const size = last - first + 1n
    bySize.set(size, (bySize.get(size) ?? new Set<string>()).add(`${family} ${first}`))
  }
  return bySize
})

/** CIDRs and single addresses, each as a CIDR. */
export const parseRanges: (ranges: readonly string[]) => readonly Cidr[] = oncePerObject((ranges: readonly string[]) =>
  ranges.flatMap(
    (text) => parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`) ?? [],
  ),
)
