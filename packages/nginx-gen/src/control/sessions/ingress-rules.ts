// Finds the Ingress rules that match a session (a request that is still open, such as a WebSocket), each with a check
// of whether it would still admit the client. The `session` parameter is what nginx recorded about the request, and
// `config` is the current configuration.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { regexLiteralPrefix } from '../../language/values/literal-start.ts'
import { backendLabel, defaultBackendName } from '../../read/model/backend.ts'
import { type Location, type Route, serviceRefOf } from '../../read/model/location.ts'
import { catchAllHost } from '../../read/model/server.ts'
import type { RequestSession } from '../../read/model/session.ts'
import { isConnectedToService, isSessionOwner, type MatchingRule, noMatchSentinel } from './candidate.ts'
import { checkLocation, compileTest } from './location-access.ts'
import type { SessionRules, SessionServer } from './session-rules.ts'

/**
 * Returns the matching rules in three groups, by how the host matched: by name or wildcard (`named`), by a server alias
 * (`aliased`), or through the catch-all server (`hostless`). They are kept apart because HTTPRoutes take precedence
 * over some groups.
 */
export function findIngressRules(
  session: RequestSession,
  config: SessionRules,
): Record<'named' | 'aliased' | 'hostless', readonly MatchingRule[]> {
  const { host } = session
  const aliased = config.serversMatchingAlias(host).map(({ server, isCertain }) => {
    const matched = rulesWithSentinel(server, session, config)
    return isCertain ? matched : matched.map((rule) => ({ ...rule, isCertain: false }))
  })
  const catchAll = config.serverNamed(catchAllHost)
  const wildcardHost = host.replace(/^[\w-]+\./, '*.')
  const named = [host, wildcardHost]
    .filter((name) => name !== catchAllHost)
    .flatMap((name) => rulesWithSentinel(config.serverNamed(name), session, config))
  // If several aliases match, prefer the one that leads to the session's own Ingress, since nginx chose that one.
  const ofOwnAlias = aliased.find((matched) => matched.some(({ owner }) => isSessionOwner(session, owner)))
  return {
    named,
    aliased: ofOwnAlias ?? aliased.flat(),
    hostless: catchAll === undefined ? [] : matchingRulesOf(catchAll, session, config),
  }
}

/**
 * Returns the matching rules of a server, followed by `noMatchSentinel`, which marks the 404 that nginx answers if no
 * path of the host matches. A host with only ACME challenge paths (`isAcmeSolver`) leaves other paths to Gateway API
 * routes.
 */
function rulesWithSentinel(
  server: SessionServer | undefined,
  session: RequestSession,
  config: SessionRules,
): readonly MatchingRule[] {
  if (server === undefined) return []
  const matched = matchingRulesOf(server, session, config)
  return server.isAcmeSolver ? matched : [...matched, noMatchSentinel]
}

/**
 * Returns the rules of a server that match the session's path, in nginx's order of preference. A rule has
 * `isCertain: false` if only nginx can tell whether it matches.
 */
function matchingRulesOf(
  server: SessionServer,
  session: RequestSession,
  config: SessionRules,
): readonly MatchingRule[] {
  // A location of the default backend counts only for a session that went to that backend.
  const locations = server.locations.filter(
    ({ route }) => route.backend !== defaultBackendName || session.backend === defaultBackendName,
  )
  // `rulePath` is a path as written in an Ingress. `session.rulePath` comes from the rule that nginx originally chose.
  const withSameRulePath = locations.filter(({ route }) => route.rulePath === session.rulePath)
  const ruleOf = (location: Location, isCertain: boolean): MatchingRule => ({
    owner: location.route.ingress,
    isCertain,
    hasSameService: leadsToService(location.route, session, config),
    whyDenied: () => checkLocation(location, server, session, config.settings()),
  })
  const matched: MatchingRule[] = []
  for (const location of locations) {
    const matches = matchesPath(location.route, session)
    // nginx prefers an exact match to all others.
    if (matches && location.route.match === 'exact') matched.unshift(ruleOf(location, true))
    else if (matches) matched.push(ruleOf(location, true))
    // A regex that only nginx can evaluate counts as a possible match, but only if the rule path that the session
    // originally matched no longer exists.
    else if (matches === undefined && withSameRulePath.length === 0) matched.push(ruleOf(location, false))
  }
  return matched
}

/**
 * Reports whether a route matches the session's path; `undefined` if only nginx can evaluate its regex. The regex that
 * nginx chose for this request is known to match.
 */
function matchesPath(route: Route, { uri, rulePath }: RequestSession): boolean | undefined {
  if (route.match === 'exact') return uri === route.path
  if (route.match === 'prefix') return uri.startsWith(route.path)
  return route.rulePath === rulePath || pathTestOf(route)(uri)
}

/**
 * Returns a cached test for a route's regex. Like the Lua router, it first compares the regex's literal prefix, which
 * rules out most paths.
 */
const pathTestOf = memoizeByIdentity(({ path }: Route) => {
  const start = regexLiteralPrefix(path)
  const test = compileTest(`^${path}`, /* ignoresCase */ true)
  return (uri: string) => uri.slice(0, start.length).toLowerCase() === start && test(uri)
})

/** Reports whether the route's backend, or its canary, is the Service that the session is connected to. */
function leadsToService(route: Route, session: RequestSession, config: SessionRules): boolean {
  if (isConnectedToService(session, serviceRefOf(route), backendLabel(route.backend))) return true
  const canary = config.canaryOf(route.backend)
  return canary !== undefined && isConnectedToService(session, canary.service, backendLabel(canary.name))
}
