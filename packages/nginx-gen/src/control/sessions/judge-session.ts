// Whether a change has taken a session's access away. It stays while the rule that nginx would now choose admits its client,
// and either leads to the same Service or has left the session's own Ingress or route in place.

import type { ObjectRef } from '@kubewire/kube-model'
import { printOrigin, type RequestSession, type Session } from '../../read/model/session.ts'
import { type Candidate, deadEnd, isOwner } from './candidate.ts'
import { findIngressRules } from './ingress-rules.ts'
import { checkAdmission, type Refusal } from './refusal.ts'
import { findRouteRules } from './route-rules.ts'
import type { SessionRules } from './session-rules.ts'
import { findStreamRules } from './stream-rules.ts'

/** Empty if the session simply goes on. */
export interface Verdict {
  readonly refusal?: Refusal | undefined
  /** The Ingress or route that has taken the place of its own. */
  readonly heir?: ObjectRef | undefined
}

/** Judges a session by the rules of now. */
export function judgeSession(session: Session, rules: SessionRules): Verdict {
  if (!rules.settings()['end-refused-sessions']) return {}
  const { owner, services } = session
  if (owner === undefined) return { refusal: checkWithoutOwner(session, rules) }
  const all = 'uri' in session ? findRequestRules(session, rules) : findStreamRules(session, rules)
  const chosenAt = all.findIndex(({ isCertain }) => isCertain)
  const chosen = all[chosenAt] ?? deadEnd
  const possible = chosenAt < 0 ? all : all.slice(0, chosenAt + 1)
  const own = all.find((one) => isOwner(session, one.owner))

  const same = possible.filter(({ hasSameService }) => hasSameService)
  const admitting = same.find((one) => one.check() === undefined)
  if (admitting !== undefined) return own === undefined && admitting.isCertain ? { heir: admitting.owner } : {}
  const mayHaveMovedOn = !chosen.hasSameService && isOwner(session, chosen.owner)
  if (same.length > 0 && !mayHaveMovedOn) return { refusal: same.at(-1)?.check() }

  if (own === undefined) return { refusal: { cause: 'gone', object: owner } }
  if (owner.kind !== 'Ingress' && services.length > 0 && !rules.permits(printOrigin(own.owner ?? owner, services)))
    return { refusal: { cause: 'grant', object: services[0] } }
  return { refusal: (chosen === deadEnd ? own : chosen).check() }
}

/** In the order of lua/kubewire/route.lua and of the server names. */
function findRequestRules(session: RequestSession, rules: SessionRules): readonly Candidate[] {
  const port = String(session.port)
  // A snippet may give the server of an Ingress further ports.
  if (session.owner?.kind !== 'Ingress' && !rules.isShared(port)) return findRouteRules(session, port, rules).candidates
  const { candidates, isNamed } = findRouteRules(session, session.protocol, rules)
  const { named, aliased, hostless } = findIngressRules(session, rules)
  if (isNamed) return [...named, ...candidates, deadEnd, ...aliased, ...hostless]
  return [...named, ...aliased, ...hostless, ...candidates]
}

/** A request that the default backend took, or a session of a stream ConfigMap. */
function checkWithoutOwner(session: Session, rules: SessionRules): Refusal | undefined {
  if (!('uri' in session))
    return rules.isListed(`${session.protocol} ${session.port}`) ? undefined : { cause: 'gone', object: undefined }
  const blocked = rules.settings()['block-cidrs']
  return checkAdmission({ allowed: [], denied: [], blocked, logins: [], satisfiesAny: false }, session, undefined)
}
