// Works out which clients an Ingress rule admits: its source ranges and the authentication that it requires. The
// controller (control/sessions/) uses this to re-authorize open sessions, such as WebSockets, after a rule changes.
//
// An nginx worker reports the checks that a session passed as tokens, such as `allowed:<hash of the list>`. Comparing
// them with the tokens of the current rule shows which checks have changed since.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { hashText } from '../../language/encoding/hash.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import type { Settings } from '../config-map/registry.ts'
import { featureOf } from '../model/annotation.ts'
import type { ProtectionContext } from '../model/built-in-family.ts'
import type { FeatureValues } from '../model/location.ts'
import type { AddressListName } from './address-lists.ts'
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
