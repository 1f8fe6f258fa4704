// Recognizes *solver* Ingresses, which answer only ACME HTTP-01 challenges. cert-manager creates one for each name.

import { serverAnnotations } from '../annotations/server.ts'
import { acmeChallengePath } from '../claims/claims.ts'
import { ingressHostPattern } from '../claims/name-pattern.ts'
import { featureOf } from '../model/annotation.ts'
import type { ParsedIngress, ServerDraft } from './drafts.ts'
import { mergeHostSettings } from './host-settings.ts'

/** Reports whether an Ingress has only challenge paths, of one exact host, and no setting for that whole host. */
export function isSolverIngress(parsed: ParsedIngress): boolean {
  const { paths, hosts, ingress, features } = parsed
  if (paths.length === 0 || !paths.every(({ location }) => acmeChallengePath.test(location.path))) return false
  if (parsed.isCanary || ingress.spec?.defaultBackend !== undefined) return false
  if (hosts.length > 1 || ingressHostPattern(hosts[0]).match !== 'exact') return false
  const hasAliases = featureOf(features, serverAnnotations).aliases.length > 0
  return !hasAliases && !Object.values(mergeHostSettings([parsed])).some(Boolean)
}

export function hasOnlySolvers({ ingresses }: ServerDraft): boolean {
  return ingresses.length > 0 && ingresses.every(isSolverIngress)
}

/** Reports whether rules take a name away from aliases and www redirects. Those of a solver do not. */
export function isTakenByRules(name: string, servers: ReadonlyMap<string, ServerDraft>): boolean {
  const server = servers.get(name)
  return server !== undefined && !hasOnlySolvers(server)
}
