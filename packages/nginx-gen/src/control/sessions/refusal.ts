// Why an open session would be refused if it began now.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { type Admission, checkAddress } from '../../read/annotations/admission.ts'
import type { RequestSession, Session } from '../../read/model/session.ts'

/** The cause, and the Ingress, route or Service that it is about. */
export interface Refusal {
  readonly cause: 'address' | 'login' | 'certificate' | 'gone' | 'grant' | 'denied'
  readonly object: ObjectRef | undefined
}

/** Checks the client's address and logins against a rule of `object`. */
export function checkAdmission(
  admission: Admission,
  { client, logins }: Pick<RequestSession, 'client' | 'logins'>,
  object: ObjectRef | undefined,
): Refusal | undefined {
  const address = checkAddress(admission, client)
  const passed = admission.logins.filter((login) => logins.includes(login))
  if (admission.satisfiesAny && (address === 'allowed' || passed.length > 0)) return undefined
  if (address === 'denied') return { cause: 'address', object }
  return passed.length < admission.logins.length ? { cause: 'login', object } : undefined
}

/** A sentence for logs and Events. */
export function describeRefusal({ client, host, port }: Session, { cause, object }: Refusal): string {
  const subject = object === undefined ? 'the ConfigMap' : printRef(object)
  const reasons: Record<Refusal['cause'], string> = {
    address: `the source ranges of ${subject} bar the client`,
    login: `${subject} requires a login that the session began without`,
    certificate: `${subject} requires a client certificate that the session began without`,
    gone: `${subject} no longer serves it`,
    grant: `no ReferenceGrant lets its route refer to ${subject}`,
    denied: `${subject} denies every request, because its settings cannot be applied`,
  }
  return `client ${client} to ${host || `port ${port}`}: ${reasons[cause]}`
}
