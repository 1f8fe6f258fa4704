// Recognizes *challenge rules*: rules of an Ingress that only answer ACME HTTP-01 challenges. cert-manager puts one in a
// separate *solver* Ingress, or edits it into an existing Ingress. Such a rule adds its paths to a name, and changes
// nothing else about that name.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { rewrite } from '../annotations/rewrite.ts'
import { serverAnnotations } from '../annotations/server.ts'
import { snippets } from '../annotations/snippets.ts'
import { wwwRedirect } from '../annotations/www-redirect.ts'
import { acmeChallengePath } from '../claims/claims.ts'
import { ingressHostPattern } from '../claims/name-pattern.ts'
import { featureOf } from '../model/annotation.ts'
import type { ParsedIngress, ServerDraft } from './drafts.ts'
import { mergeHostSettings } from './host-settings.ts'
import { hostOf, type LocationDraft } from './rule-parts.ts'

/** Reports whether all rules that an Ingress has for `host` are challenge rules. */
export function hasOnlyChallengeRules(parsed: ParsedIngress, host: string): boolean {
  return challengeHostsOf(parsed).has(host)
}

const noHosts: ReadonlySet<string> = new Set()

/** Returns the hosts for which an Ingress has only challenge rules. */
export function challengeHostsOf(parsed: ParsedIngress): ReadonlySet<string> {
  return parsed.isCanary ? noHosts : findChallengeHosts(parsed)
}

const findChallengeHosts = memoizeByIdentity((parsed: ParsedIngress): ReadonlySet<string> => {
  if (!parsed.paths.some(({ location }) => acmeChallengePath.test(location.path))) return noHosts
  const hosts = new Set(parsed.hosts.filter((host) => ingressHostPattern(host).match === 'exact'))
  let hasOtherRule = false
  for (const rule of parsed.ingress.spec?.rules ?? []) {
    const paths = rule.http?.paths ?? []
    if (paths.length > 0 && paths.every(({ path = '' }) => acmeChallengePath.test(path))) continue
    hasOtherRule = true
    hosts.delete(hostOf(rule))
  }
  // Without another rule, settings for a whole host can only be meant for the hosts of the challenges.
  return hasOtherRule || !hasHostSettings(parsed) ? hosts : noHosts
})

/** Reports whether an Ingress has a default backend, an alias, or another setting for the whole of each of its hosts. */
export function hasHostSettings(parsed: ParsedIngress): boolean {
  if (parsed.ingress.spec?.defaultBackend !== undefined) return true
  if (featureOf(parsed.features, serverAnnotations).aliases.length > 0) return true
  return Object.values(mergeHostSettings([parsed])).some(Boolean)
}

/** Returns the Ingresses whose settings apply to the whole host: all but those with only challenge rules for it. */
export function hostOwnersOf({ host, ingresses }: Pick<ServerDraft, 'host' | 'ingresses'>): readonly ParsedIngress[] {
  return ingresses.filter((parsed) => !hasOnlyChallengeRules(parsed, host))
}

export function isChallengeHost({ host, ingresses }: ServerDraft): boolean {
  return ingresses.length > 0 && ingresses.every((parsed) => hasOnlyChallengeRules(parsed, host))
}

/** Reports whether rules take a name away from aliases and www redirects. Challenge rules do not. */
export function isTakenByRules(name: string, servers: ReadonlyMap<string, ServerDraft>): boolean {
  const server = servers.get(name)
  return server !== undefined && !isChallengeHost(server)
}

/** Reports whether a rule for `host` asks for the redirect of `from-to-www-redirect`. An edited-in challenge does not. */
export function asksForWwwRedirect(parsed: ParsedIngress, host: string): boolean {
  if (!featureOf(parsed.features, wwwRedirect)) return false
  return !hasOnlyChallengeRules(parsed, host) || parsed.hosts.every((other) => hasOnlyChallengeRules(parsed, other))
}

/** Removes `app-root` from the path of a challenge rule, where it would redirect the host's `/`. */
export function asChallenge(location: LocationDraft): LocationDraft {
  const rewriting = featureOf(location.features, rewrite)
  if (rewriting.appRoot === undefined) return location
  const features = { ...location.features, [rewrite.name]: { ...rewriting, appRoot: undefined } }
  return { ...location, features }
}

/**
 * Reports whether a challenge may skip the `server-snippet` and `auth-tls-match-cn` of the server that it joins. It may
 * not if its own Ingress has those, or a `configuration-snippet`, which could rewrite it to one of that server's paths.
 */
export function maySkipServerChecks({ features }: LocationDraft): boolean {
  const { location, server } = featureOf(features, snippets)
  const clientAuth = featureOf(features, clientCertificates)
  const checksSubject = clientAuth?.kind === 'verify' && clientAuth.matchCn !== undefined
  return location === undefined && server === undefined && !checksSubject
}
