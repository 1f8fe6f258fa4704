// A rule that matches a session, whether it belongs to an Ingress or to a route of any kind.

import type { ObjectRef } from '@kubewire/kube-model'
import type { Session } from '../../read/model/session.ts'
import type { Refusal } from './refusal.ts'

/** Such a rule. Lists of them are in the order in which nginx tries them. */
export interface Candidate {
  readonly owner: ObjectRef | undefined
  /** False if the match depends on a header that was not recorded, or on a regex that only nginx can evaluate. */
  readonly isCertain: boolean
  readonly hasSameService: boolean
  /** Why it would refuse the client. */
  check(): Refusal | undefined
}

/** Where nginx stops looking, and answers 404 or closes the connection. */
export const deadEnd: Candidate = { owner: undefined, isCertain: true, hasSameService: false, check: () => undefined }

/** Whether an object is the Ingress or route of a session. */
export function isOwner({ owner }: Session, object: ObjectRef | undefined): boolean {
  return hasSameName(owner, object) && (owner?.kind === 'Ingress') === (object?.kind === 'Ingress')
}

/** Whether a session has this Service. `backend` is its name for an Ingress, which is all that is known of a canary. */
export function hasService(session: Session, service: ObjectRef | undefined, backend?: string): boolean {
  if (session.services.some((one) => hasSameName(one, service))) return true
  // `shop/eu-api` and `shop-eu/api` have the same backend name.
  const { namespace } = session.services[0] ?? session.owner ?? {}
  return 'backend' in session && session.backend === backend && service?.namespace === namespace
}

function hasSameName(a: ObjectRef | undefined, b: ObjectRef | undefined): boolean {
  return a !== undefined && a.name === b?.name && a.namespace === b.namespace
}
