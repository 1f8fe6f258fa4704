// The reasons why an open session, such as a WebSocket, would be denied if it began now. Also has the checks of source
// ranges and authentication that Ingresses and Gateway API routes share.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { type AddressListName, evaluateAddressLists } from '../../read/annotations/address-lists.ts'
import type { RequestSession, Session } from '../../read/model/session.ts'
import type { PathProtections } from '../../read/protections/path-protections.ts'
import { addressListToken } from '../../read/protections/session-tokens.ts'

/**
 * The reasons for ending a session. They are also the values of a metric label.
 *
 * - `address`: source ranges bar the client;
 * - `login`, `certificate`: the rule requires authentication, or a client certificate, that the session began without;
 * - `gone`: the Ingress or route no longer serves the session;
 * - `grant`: no ReferenceGrant lets the route refer to the Service;
 * - `denied`: every request is denied, because settings cannot be applied.
 */
export const denialCauses = ['address', 'login', 'certificate', 'gone', 'grant', 'denied'] as const

/** Why a session is denied, and the object whose rule denies it. `undefined` stands for the controller's ConfigMap. */
export interface SessionDenial {
  readonly cause: (typeof denialCauses)[number]
  readonly object: ObjectRef | undefined
}

/** The protections that can be checked from what nginx records about a session. */
type ClientRequirements = Pick<PathProtections, AddressListName | 'logins' | 'satisfiesAny'>

/**
 * Checks a session against the requirements of a rule of `object`. Returns `undefined` if the rule admits the client.
 * `requirements.logins` has the kinds of authentication that the rule requires (`basic`, `external`), and
 * `session.authMethods` those that the client passed.
 */
export function checkClientAccess(
  requirements: ClientRequirements,
  session: RequestSession,
  object: ObjectRef | undefined,
): SessionDenial | undefined {
  const addressResult = checkChangedRanges(requirements, session)
  const passedAuthMethods = requirements.logins.filter((authMethod) => session.authMethods.includes(authMethod))
  // With nginx's `satisfy any`, an allowed address or one kind of authentication is enough.
  if (requirements.satisfiesAny && (addressResult === 'allowed' || passedAuthMethods.length > 0)) return undefined
  if (addressResult === 'denied') return { cause: 'address', object }
  return passedAuthMethods.length < requirements.logins.length ? { cause: 'login', object } : undefined
}

/**
 * Checks the client's address against the allow, deny and block lists. Skips each list that the client is known to have
 * passed when nginx admitted it, if that list is unchanged.
 */
function checkChangedRanges(
  requirements: ClientRequirements,
  session: RequestSession,
): ReturnType<typeof evaluateAddressLists> {
  const { clientAddress } = session
  const rangesIfChanged = (list: AddressListName): readonly string[] => {
    // An unknown client address is not checked at all.
    if (clientAddress === '') return []
    return wasListPassedAtStart(list, requirements, session) ? [] : requirements[list]
  }
  const addressResult = evaluateAddressLists(
    { allowed: rangesIfChanged('allowed'), denied: rangesIfChanged('denied'), blocked: rangesIfChanged('blocked') },
    clientAddress,
  )
  // `unlisted` means that no checked list decided. If the rule has an allow list, that list was skipped, so the client
  // counts as allowed.
  return addressResult === 'unlisted' && requirements.allowed.length > 0 ? 'allowed' : addressResult
}

/**
 * Reports whether the client is known to have passed an address list, with its present ranges, when the session began.
 * `appliedAccessChecks` has a token for each check that nginx applied then. The token of an address list contains a
 * hash of its ranges, and the token `any` stands for `satisfy any`.
 */
function wasListPassedAtStart(
  list: AddressListName,
  requirements: ClientRequirements,
  { authMethods, appliedAccessChecks }: RequestSession,
): boolean {
  // Under `satisfy any`, credentials may have admitted a client that fails the address lists. Its admission is then
  // relied on only if it did not authenticate and the rule still has `satisfy any`.
  if (appliedAccessChecks.includes('any')) {
    // A client certificate does not count, because it cannot replace the address check under `satisfy any`.
    const hasAuthenticated = authMethods.some((authMethod) => authMethod !== 'certificate')
    if (hasAuthenticated || !requirements.satisfiesAny) return false
  }
  return appliedAccessChecks.includes(addressListToken(list, requirements[list]))
}

/** Describes a denied session for logs and Events, with its client and host. */
export function describeDenial({ clientAddress, host, port }: Session, denial: SessionDenial): string {
  return `client ${clientAddress || 'unknown'} to ${host || `port ${port}`}: ${describeDenialCause(denial)}`
}

/** Describes the cause alone, which is the same for many sessions. */
export function describeDenialCause({ cause, object }: SessionDenial): string {
  const subject = object === undefined ? 'the ConfigMap' : printRef(object)
  const reasons: Record<SessionDenial['cause'], string> = {
    address: `the source ranges of ${subject} bar the client`,
    login: `${subject} requires a login that the session began without`,
    certificate: `${subject} requires a client certificate that the session began without`,
    gone: `${subject} no longer serves it`,
    grant: `no ReferenceGrant lets its route refer to ${subject}`,
    denied: `${subject} denies every request, because its settings cannot be applied`,
  }
  return reasons[cause]
}
