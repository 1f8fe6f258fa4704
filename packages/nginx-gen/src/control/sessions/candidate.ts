// Defines `MatchingRule`, also called a "candidate": a rule of an Ingress or Gateway API route that matches an open
// session, such as a WebSocket. After a configuration change, reauthorize-session.ts uses the candidates to decide
// whether the session may continue. The helpers compare a rule's owner and Service with those of the session.

import type { ObjectRef } from '@kubewire/kube-model'
import type { Session } from '../../read/model/session.ts'
import type { SessionDenial } from './refusal.ts'

/** A rule that matches a session. Lists of candidates are in the order in which nginx tries them. */
export interface MatchingRule {
  /** The Ingress or route that the rule belongs to. */
  readonly owner: ObjectRef | undefined
  /** False if the match depends on a header that was not recorded, or on a regex that only nginx can evaluate. */
  readonly isCertain: boolean
  /** Whether the rule leads to the Service that the session is connected to. */
  readonly hasSameService: boolean
  /** Returns why the rule would deny the client, or `undefined` if it admits the client. */
  whyDenied(): SessionDenial | undefined
}

/** Marks the point in a list where nginx stops looking, and answers 404 or closes the connection. */
export const noMatchSentinel: MatchingRule = {
  owner: undefined,
  isCertain: true,
  hasSameService: false,
  whyDenied: () => undefined,
}

/** Reports whether an object is the Ingress or route that the session belongs to. */
export function isSessionOwner({ owner }: Session, object: ObjectRef | undefined): boolean {
  // A session may record its route's kind as just `route`, so the kinds are compared only as Ingress or not Ingress.
  return hasSameName(owner, object) && (owner?.kind === 'Ingress') === (object?.kind === 'Ingress')
}

/**
 * Reports whether a session is connected to this Service. `session.services` has only the Services of the matched rule,
 * so a session that went to a canary is recognized by its backend name instead.
 *
 * @param backend - the name that an Ingress gives to the Service's backend, as `namespace-name-port`
 */
export function isConnectedToService(session: Session, service: ObjectRef | undefined, backend?: string): boolean {
  if (session.services.some((one) => hasSameName(one, service))) return true
  // Compare the namespace too, because `shop/eu-api` and `shop-eu/api` have the same backend name.
  const { namespace } = session.services[0] ?? session.owner ?? {}
  return 'backend' in session && session.backend === backend && service?.namespace === namespace
}

function hasSameName(a: ObjectRef | undefined, b: ObjectRef | undefined): boolean {
  return a !== undefined && a.name === b?.name && a.namespace === b.namespace
}
