// Checks an open request against the rules of Ingresses. Where it is not certain what nginx would do, the rule that the request
// began with counts, so a request that nothing has changed for is never refused.

import type { ObjectRef } from '@kubewire/kube-model'
import { solverPaths } from '../../generate/routing/solver-paths.ts'
import { compilePattern } from '../../language/values/pattern.ts'
import { readAdmission } from '../../read/annotations/admission.ts'
import { redirectMode, sslRedirect } from '../../read/annotations/ssl-redirect.ts'
import { aliasPatterns, hostPattern, matchesHost, type NamePattern } from '../../read/claims/name-pattern.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { defaultBackendName } from '../../read/model/backend.ts'
import type { Location } from '../../read/model/location.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { checkAdmission, type Refusal } from './refusal.ts'
import type { SessionRules } from './session-rules.ts'

/** A location in its server. */
export interface IngressRule {
  readonly server: Server
  readonly location: Location
}

/** Why a request that an Ingress took would now be refused. `uri` is its normalized path. */
export function checkIngressRequest(session: RequestSession, uri: string, rules: SessionRules): Refusal | undefined {
  const origin: ObjectRef = { kind: 'Ingress', namespace: session.namespace, name: session.name }
  const own = findOwnRule(session, uri, origin, rules)
  if (own === undefined) return { cause: 'gone', object: origin }
  // A snippet or the backend has redirected the request inside nginx, so its path says nothing.
  if (!matchesPath(own.location, uri)) return checkRule(own, session, rules.frame.settings)
  const takesAnyHost = own.server.host === catchAllHost
  const server = findNamedServer(session.host, takesAnyHost, rules) ?? own.server
  return checkRule(findRule(server, uri) ?? own, session, rules.frame.settings)
}

/** The server that has a host by name, or with `orByWildcard` by a wildcard. One with only ACME challenges leaves soon. */
export function findNamedServer(host: string, orByWildcard: boolean, rules: SessionRules): Server | undefined {
  const exact = rules.serverNamed(host)
  if (exact !== undefined && solverPaths(exact) === undefined) return exact
  return orByWildcard ? rules.serverNamed(host.replace(/^[^.]+/, '*')) : undefined
}

/** The rule of a server that takes a path; `undefined` if the default backend does. */
export function findRule(server: Server, uri: string): IngressRule | undefined {
  const matching = server.locations.filter((location) => matchesPath(location, uri))
  const location = matching.find(({ route }) => route.match === 'exact') ?? matching[0]
  return location === undefined || location.route.backend === defaultBackendName ? undefined : { server, location }
}

/** Why a rule would refuse the request. */
export function checkRule(rule: IngressRule, session: RequestSession, settings: Settings): Refusal | undefined {
  const { denied, features, route } = rule.location
  const object = route.ingress
  if (denied !== undefined || rule.server.clientAuth?.kind === 'denied') return { cause: 'denied', object }
  if (lacksCertificate(rule, session, settings)) return { cause: 'certificate', object }
  return checkAdmission(readAdmission(features, route.path, settings), session, object)
}

function lacksCertificate({ server, location }: IngressRule, session: RequestSession, settings: Settings): boolean {
  const isRequired = server.clientAuth?.kind === 'verify' && server.clientAuth.verifyClient === 'on'
  if (!isRequired || session.hasVerifiedCertificate || session.logins.includes('certificate')) return false
  if (session.protocol === 'https') return true
  // Plain HTTP needs no certificate, unless it is redirected.
  const mode = redirectMode(featureOf(location.features, sslRedirect), location.route.path, settings)
  return mode === 'always' || (mode === 'tls' && server.certificate !== undefined)
}

/** The rule that took the request, or another one of its Ingress that would. */
function findOwnRule(
  session: RequestSession,
  uri: string,
  origin: ObjectRef,
  rules: SessionRules,
): IngressRule | undefined {
  const servers = rules.serversOf(origin).filter((server) => mayServe(server, session.host))
  const own = servers
    .sort((a, b) => rankServer(a, session.host) - rankServer(b, session.host))
    .flatMap((server) => server.locations.map((location) => ({ server, location })))
    .filter(
      ({ location: { route } }) => route.ingress?.name === origin.name && route.ingress.namespace === origin.namespace,
    )
    // Every host has a root that leads to the default backend.
    .filter(({ location: { route } }) => route.backend !== defaultBackendName || session.backend === defaultBackendName)
  const isSame = ({ location }: IngressRule): boolean => location.route.rulePath === session.rulePath
  const matching = own.filter(({ location }) => matchesPath(location, uri))
  return matching.find(isSame) ?? own.find(isSame) ?? matching[0]
}

function mayServe({ host, aliases }: Server, wanted: string): boolean {
  const mayMatch = (pattern: NamePattern): boolean =>
    matchesHost(pattern, wanted) || (pattern.match === 'regex' && !compilePattern(pattern.name.slice(1), true))
  return [hostPattern(host), ...aliases.flatMap(aliasPatterns)].some(mayMatch)
}

/** nginx tries exact names first, and the default server last. */
function rankServer({ host, aliases }: Server, wanted: string): number {
  if (host === wanted || aliases.includes(wanted)) return 0
  return host === catchAllHost ? 2 : 1
}

function matchesPath({ route }: Location, uri: string): boolean {
  if (route.match === 'regex') return compilePattern(`^${route.path}`, true)?.test(uri) ?? false
  return route.match === 'exact' ? uri === route.path : uri.startsWith(route.path)
}
