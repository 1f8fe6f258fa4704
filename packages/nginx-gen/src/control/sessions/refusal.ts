// Why an open session would be refused if it began now.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { type Admission, checkAddress, type RangeList, rangesWord } from '../../read/annotations/admission.ts'
import type { RequestSession, Session } from '../../read/model/session.ts'

/** Why a session may end. These are also the values of a metric's label. */
export const refusalCauses = ['address', 'login', 'certificate', 'gone', 'grant', 'denied'] as const

/** The cause, and the Ingress, route or Service that it is about. */
export interface Refusal {
  readonly cause: (typeof refusalCauses)[number]
  readonly object: ObjectRef | undefined
}

/** Checks the client's address and logins against a rule of `object`. */
export function checkAdmission(
  admission: Admission,
  session: RequestSession,
  object: ObjectRef | undefined,
): Refusal | undefined {
  const address = checkChangedRanges(admission, session)
  const passed = admission.logins.filter((login) => session.logins.includes(login))
  if (admission.satisfiesAny && (address === 'allowed' || passed.length > 0)) return undefined
  if (address === 'denied') return { cause: 'address', object }
  return passed.length < admission.logins.length ? { cause: 'login', object } : undefined
}

/** nginx has let the client past the lists that its worker applied, so only the others can bar it. */
function checkChangedRanges(
  admission: Admission,
  { client, logins, applied = [] }: RequestSession,
): ReturnType<typeof checkAddress> {
  // With `satisfy any`, a login may have stood in for the address.
  const hasLogin = logins.some((login) => login !== 'certificate')
  const hasPassed = !applied.includes('any') || (admission.satisfiesAny && !hasLogin)
  const changed = (list: RangeList): readonly string[] =>
    client === '' || (hasPassed && applied.includes(rangesWord(list, admission[list]))) ? [] : admission[list]
  const address = checkAddress(
    { allowed: changed('allowed'), denied: changed('denied'), blocked: changed('blocked') },
    client,
  )
  return address === 'unlisted' && admission.allowed.length > 0 ? 'allowed' : address
}

/** A sentence for logs and Events. */
export function describeRefusal({ client, host, port }: Session, refusal: Refusal): string {
  return `client ${client || 'unknown'} to ${host || `port ${port}`}: ${describeCause(refusal)}`
}

/** The part of it that many sessions have in common. */
export function describeCause({ cause, object }: Refusal): string {
  const subject = object === undefined ? 'the ConfigMap' : printRef(object)
  const reasons: Record<Refusal['cause'], string> = {
    address: `the source ranges of ${subject} bar the client`,
    login: `${subject} requires a login that the session began without`,
    certificate: `${subject} requires a client certificate that the session began without`,
    gone: `${subject} no longer serves it`,
    grant: `no ReferenceGrant lets its route refer to ${subject}`,
    denied: `${subject} denies every request, because its settings cannot be applied`,
  }
  return reasons[cause]
}
