// Whom a rule admits: its source ranges, and the logins that it requires. An open session is checked against it.

import { type Cidr, contains, type Ip, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import type { Settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import type { ProtectedRule } from '../model/built-in-family.ts'
import type { FeatureValues } from '../model/location.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import { basicAuth } from './basic-auth.ts'
import { externalAuth } from './external-auth.ts'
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
export function readAdmission(features: FeatureValues, path: string, settings: Settings): Admission {
  const isExempt = settings['no-auth-locations'].some((prefix) => path.startsWith(prefix))
  const rule: ProtectedRule = { settings, isExempt, readFile: () => '' }
  const logins: Login[] = []
  if (basicAuth.protections(featureOf(features, basicAuth), rule).basicAuth !== undefined) logins.push('basic')
  if (externalAuth.protections(featureOf(features, externalAuth), rule).authUrl !== undefined) logins.push('external')
  const { allowed, denied, satisfy } = featureOf(features, sourceRanges)
  return { allowed, denied, blocked: settings['block-cidrs'], logins, satisfiesAny: satisfy === 'any' }
}

/** What `allow` and `deny` say about an address: `unlisted` where no rule is about it. */
export function checkAddress(
  { allowed, denied, blocked }: Pick<Admission, 'allowed' | 'denied' | 'blocked'>,
  address: string,
): 'allowed' | 'denied' | 'unlisted' {
  const ip = parseIp(address.replace(/^::ffff:(?=\d+\.)/i, ''))
  if (isListed(blocked, ip) || isListed(denied, ip)) return 'denied'
  if (allowed.length === 0) return 'unlisted'
  return isListed(allowed, ip) ? 'allowed' : 'denied'
}

function isListed(ranges: readonly string[], ip: Ip | undefined): boolean {
  return ip !== undefined && parseRanges(ranges).some((cidr) => contains(cidr, ip))
}

/** CIDRs and single addresses, each as a CIDR. */
export const parseRanges: (ranges: readonly string[]) => readonly Cidr[] = oncePerObject((ranges: readonly string[]) =>
  ranges.flatMap(
    (text) => parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`) ?? [],
  ),
)
