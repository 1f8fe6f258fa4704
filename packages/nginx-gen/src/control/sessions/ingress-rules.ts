// The rules of Ingresses that match an open request, and whom they admit.

import { literalStart } from '../../language/values/literal-start.ts'
import { compilePattern, mayHitMatchLimit } from '../../language/values/pattern.ts'
import { readAdmission, subjectWord } from '../../read/annotations/admission.ts'
import { redirectMode, sslRedirect } from '../../read/annotations/ssl-redirect.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { backendLabel, defaultBackendName } from '../../read/model/backend.ts'
import { type Location, type Route, serviceOf } from '../../read/model/location.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { catchAllHost } from '../../read/model/server.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { type Candidate, deadEnd, hasService, isOwner } from './candidate.ts'
import { checkAdmission, type Refusal } from './refusal.ts'
import type { SessionRules, SessionServer } from './session-rules.ts'

/** The rules by how they have the host, because routes rank between these. */
export function findIngressRules(
  session: RequestSession,
  rules: SessionRules,
): Record<'named' | 'aliased' | 'hostless', readonly Candidate[]> {
  const { host } = session
  const ofHost = (server: SessionServer | undefined): readonly Candidate[] => {
    if (server === undefined) return []
    return [...rulesOf(server, session, rules), ...(server.isSolver ? [] : [deadEnd])]
  }
  const names = [host, host.replace(/^[\w-]+\./, '*.')].filter((name) => name !== catchAllHost)
  const aliased = rules.serversAliasing(host).map(({ server, isCertain }) => {
    const found = ofHost(server)
    return isCertain ? found : found.map((one) => ({ ...one, isCertain }))
  })
  const catchAll = rules.serverNamed(catchAllHost)
  return {
    named: names.flatMap((name) => ofHost(rules.serverNamed(name))),
    // Where aliases overlap, nginx has shown which one it takes.
    aliased: aliased.find((found) => found.some(({ owner }) => isOwner(session, owner))) ?? aliased.flat(),
    hostless: catchAll === undefined ? [] : rulesOf(catchAll, session, rules),
  }
}

function rulesOf(server: SessionServer, session: RequestSession, rules: SessionRules): readonly Candidate[] {
  // Every host has a root that leads to the default backend.
  const locations = server.locations.filter(
    ({ route }) => route.backend !== defaultBackendName || session.backend === defaultBackendName,
  )
  const withPath = locations.filter(({ route }) => route.rulePath === session.rulePath)
  const candidateOf = (location: Location, isCertain: boolean): Candidate => ({
    owner: location.route.ingress,
    isCertain,
    hasSameService: leadsToService(location.route, session, rules),
    check: () => checkLocation(location, server, session, rules.settings()),
  })
  // A worker of 0.3.0 tells the path that the client sent, which says nothing after a redirect inside nginx.
  const mayBeRedirected = session.applied === undefined && !withPath.some(({ route }) => matchesPath(route, session))
  if (mayBeRedirected && withPath.length > 0) return withPath.map((location) => candidateOf(location, true))
  const found: Candidate[] = []
  for (const location of locations) {
    const matches = matchesPath(location.route, session)
    if (matches && location.route.match === 'exact') found.unshift(candidateOf(location, true))
    else if (matches) found.push(candidateOf(location, true))
    else if (matches === undefined && withPath.length === 0) found.push(candidateOf(location, false))
  }
  return found
}

/** `undefined` if only nginx can tell. It has told about the regex that the request began with. */
function matchesPath(route: Route, { uri, rulePath }: RequestSession): boolean | undefined {
  if (route.match !== 'regex') return route.match === 'exact' ? uri === route.path : uri.startsWith(route.path)
  return route.rulePath === rulePath || pathTestOf(route)(uri)
}

/** Like the router, it passes over most regexes by their literal start. */
const pathTestOf = oncePerObject(({ path }: Route) => {
  const [start, test] = [literalStart(path), compileTest(`^${path}`, true)]
  return (uri: string) => uri.slice(0, start.length).toLowerCase() === start && test(uri)
})

function compileTest(pattern: string, ignoresCase: boolean): (text: string) => boolean | undefined {
  const compiled = compilePattern(pattern, ignoresCase)
  return (text) => (mayHitMatchLimit(pattern, text) ? undefined : compiled?.test(text))
}

function leadsToService(route: Route, session: RequestSession, rules: SessionRules): boolean {
  if (hasService(session, serviceOf(route), backendLabel(route.backend))) return true
  const canary = rules.canaryOf(route.backend)
  return canary !== undefined && hasService(session, canary.service, backendLabel(canary.name))
}

function checkLocation(
  location: Location,
  server: SessionServer,
  session: RequestSession,
  settings: Settings,
): Refusal | undefined {
  const { denied, features, route } = location
  const object = route.ingress
  if (denied !== undefined || server.clientAuth?.kind === 'denied') return { cause: 'denied', object }
  if (lacksCertificate(location, server, session, settings) || hasWrongSubject(server, session))
    return { cause: 'certificate', object }
  return checkAdmission(readAdmission(features, route.path, settings, server.snippet), session, object)
}

function lacksCertificate(
  location: Location,
  server: SessionServer,
  session: RequestSession,
  settings: Settings,
): boolean {
  const isRequired = server.clientAuth?.kind === 'verify' && server.clientAuth.verifyClient === 'on'
  if (!isRequired || session.hasVerifiedCertificate || session.logins.includes('certificate')) return false
  if (session.protocol === 'https') return true
  // Plain HTTP needs no certificate, unless it is redirected.
  const mode = redirectMode(featureOf(location.features, sslRedirect), location.route.path, settings)
  return mode === 'always' || (mode === 'tls' && server.hasCertificate)
}

function hasWrongSubject({ clientAuth }: SessionServer, { subject, applied }: RequestSession): boolean {
  const pattern = clientAuth?.kind === 'verify' ? clientAuth.matchCn : undefined
  if (pattern === undefined || subject === undefined || applied?.includes(subjectWord(pattern))) return false
  return compileTest(pattern, false)(subject) === false
}
