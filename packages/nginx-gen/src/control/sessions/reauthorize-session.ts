// Re-authorizes an open session (a WebSocket, a gRPC stream, a TCP connection) after a configuration change.
//
// A session's *owner* is the Ingress or route that accepted it, or has since taken it over. In outline, a session
// continues if nginx would still admit its client, and either would send it to the same Service or still has a matching
// rule of the owner. `config` is the current configuration.

import type { ObjectRef } from '@kubewire/kube-model'
import { printOwnerAndServices, type RequestSession, type Session } from '../../read/model/session.ts'
import { isSessionOwner, type MatchingRule, noMatchSentinel } from './candidate.ts'
import { findIngressRules } from './ingress-rules.ts'
import { checkClientAccess, type SessionDenial } from './refusal.ts'
import { findRouteRules } from './route-rules.ts'
import type { SessionRules } from './session-rules.ts'
import { findStreamRules } from './stream-rules.ts'

/** The decision on a session. It is empty if the session continues unchanged. */
export interface SessionDecision {
  /** Why the session must end. */
  readonly refusal?: SessionDenial | undefined
  /** The Ingress or route that now serves the session in place of its original one. */
  readonly newOwner?: ObjectRef | undefined
}

/** Decides whether a session may continue under the current configuration. */
export function reauthorizeSession(session: Session, config: SessionRules): SessionDecision {
  if (!config.settings()['end-refused-sessions']) return {}
  const { owner } = session
  if (owner === undefined) return { refusal: checkWithoutOwner(session, config) }
  // Only an HTTP session has a `uri`.
  const matching = 'uri' in session ? findRequestRules(session, config) : findStreamRules(session, config)
  const { possible, chosen } = predictChosenRule(matching)
  const ownRule = matching.find((rule) => isSessionOwner(session, rule.owner))

  const sameServiceRules = possible.filter(({ hasSameService }) => hasSameService)
  const admitting = sameServiceRules.find((rule) => rule.whyDenied() === undefined)
  if (admitting !== undefined) {
    // If no rule of the owner matches any more, the Ingress or route of the admitting rule becomes the new owner.
    const changesOwner = ownRule === undefined && admitting.isCertain
    return changesOwner ? { newOwner: admitting.owner } : {}
  }
  // Every rule in `sameServiceRules` denies the client, which ends the session. The exception is an owner that now
  // sends the request to another Service: `checkOwner` then applies its new rule.
  const ownerChangedService = !chosen.hasSameService && isSessionOwner(session, chosen.owner)
  if (sameServiceRules.length > 0 && !ownerChangedService) return { refusal: sameServiceRules.at(-1)?.whyDenied() }

  return { refusal: checkOwner(session, owner, ownRule, chosen, config) }
}

/**
 * Checks a session that nginx would no longer send to the same Service, and returns why it must end, if it must. Its
 * owner must still have a matching rule (`ownRule`), and the rule that nginx would now choose must admit the client.
 */
function checkOwner(
  session: Session,
  owner: ObjectRef,
  ownRule: MatchingRule | undefined,
  chosen: MatchingRule,
  config: SessionRules,
): SessionDenial | undefined {
  if (ownRule === undefined) return { cause: 'gone', object: owner }
  if (lacksReferenceGrant(session, owner, ownRule, config)) return { cause: 'grant', object: session.services[0] }
  // If nginx would now choose no rule, the owner's rule decides.
  const decidingRule = chosen === noMatchSentinel ? ownRule : chosen
  return decidingRule.whyDenied()
}

/**
 * Predicts which rule nginx would choose now. `chosen` is the first certain match, or else `noMatchSentinel`, which
 * stands for no rule: nginx answers 404 or closes the connection. A match is uncertain if it cannot be evaluated here,
 * as with a regex that only nginx supports. `possible` has the first certain match, if any, and the uncertain ones
 * before it.
 */
function predictChosenRule(matching: readonly MatchingRule[]): {
  readonly chosen: MatchingRule
  readonly possible: readonly MatchingRule[]
} {
  const chosen = matching.find(({ isCertain }) => isCertain)
  if (chosen === undefined) return { chosen: noMatchSentinel, possible: matching }
  return { chosen, possible: matching.slice(0, matching.indexOf(chosen) + 1) }
}

/** Reports whether the owner is a route that needs a ReferenceGrant for the session's Service, and has none. */
function lacksReferenceGrant(
  { services }: Session,
  owner: ObjectRef,
  ownRule: MatchingRule,
  config: SessionRules,
): boolean {
  if (owner.kind === 'Ingress' || services.length === 0) return false
  return !config.mayReferenceAnyService(printOwnerAndServices(ownRule.owner ?? owner, services))
}

/** Lists the rules that match an HTTP session, in the order in which nginx and its Lua router (route.lua) try them. */
function findRequestRules(session: RequestSession, config: SessionRules): readonly MatchingRule[] {
  const port = String(session.port)
  // A shared port serves both Ingresses and Gateways. Any other belongs to one Gateway, so Ingress rules are skipped,
  // unless an Ingress owns the session: a snippet can make that Ingress's server listen on any port.
  if (session.owner?.kind !== 'Ingress' && !config.isIngressPort(port))
    return findRouteRules(session, port, config).candidates
  // Routes on the shared ports are looked up by scheme instead of port number.
  const { candidates: routeRules, matchesHostname } = findRouteRules(session, session.protocol, config)
  const { named, aliased, hostless } = findIngressRules(session, config)
  // Ingress rules for this host (`named`) come first. If a listener or route names the host (`matchesHostname`), the
  // routes rank above Ingresses that match by `server-alias` or have no host. Otherwise they rank last.
  if (matchesHostname) return [...named, ...routeRules, noMatchSentinel, ...aliased, ...hostless]
  return [...named, ...aliased, ...hostless, ...routeRules]
}

/**
 * Checks a session that belongs to no Ingress or route: a request to the default backend, or a session of the TCP or
 * UDP ConfigMap.
 */
function checkWithoutOwner(session: Session, config: SessionRules): SessionDenial | undefined {
  if (!('uri' in session))
    return config.isConfigMapStreamPort(`${session.protocol} ${session.port}`)
      ? undefined
      : { cause: 'gone', object: undefined }
  const blocked = config.settings()['block-cidrs']
  return checkClientAccess({ allowed: [], denied: [], blocked, logins: [], satisfiesAny: false }, session, undefined)
}
