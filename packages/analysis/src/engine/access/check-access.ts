// Evaluates the logins and source ranges of one simulated request, for an Ingress and for a route alike.

import type { ObjectRef } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { GatewayTrace } from '@kubewire/nginx-gen/gateway'
import type { RequestBranch } from '@kubewire/nginx-gen/internal'
import { missingSetting } from '../../cluster/doubt-reason.ts'
import type { ExplainContext } from '../explain-context.ts'
import { type Hop, type HopProblem, unknownHop } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { accessControlHops, addSnatWarning, type FieldLocator } from './access-hops.ts'
import { extractAccessControls, type RequestAccessControls } from './auth-requirements.ts'
import { authServiceHop } from './auth-service-hop.ts'

/** A request, and what the simulated nginx does with it. */
export interface SimulatedAccess {
  readonly model: Model
  readonly request: WebRequest
  readonly branch: RequestBranch
  /** How a Gateway routed the request. Absent for an Ingress. */
  readonly gatewayTrace?: GatewayTrace | undefined
}

/** Returns the access controls of a request, and the hops at which they deny the client or might. */
export function checkAccess(
  context: ExplainContext,
  { model, request, branch, gatewayTrace }: SimulatedAccess,
  fieldOf: FieldLocator,
): { readonly access: RequestAccessControls; readonly hops: readonly Hop[] } {
  const gateway: ObjectRef | undefined = gatewayTrace?.port.gateway
  const access = extractAccessControls(model, request, branch, gatewayTrace)
  addSnatWarning(context, model, access, gateway)
  const hops = accessControlHops(access, branch.decision, request, fieldOf)
  const url = fieldOf('external authentication')
  const signIn = { ...url, field: url.field?.replace('auth-url', 'auth-signin') ?? '' }
  const authHop = authServiceHop(context, model, access, request, { url, signIn }, gateway)
  // nginx checks the client's address before it sends the auth subrequest, so keep the hops about source `ranges`.
  return { access, hops: authHop ? [...hops.filter(({ ranges }) => ranges !== undefined), authHop] : hops }
}

/** Returns the hop for a login, if the client's credentials are not known. */
export function unknownCredentialsHop(origin: Pick<HopProblem, 'object' | 'field'>): Hop {
  const reason = missingSetting({ name: 'credentials' })
  return unknownHop('route', { ...origin, what: "the client's credentials decide", reason, needsLogin: true })
}
