// Reports what stops a request in nginx before it is proxied to an Ingress backend: source ranges, authentication,
// invalid configuration, or a response from nginx itself. The results are hops for `explain`. They belong to the stage
// `route`, at which the controller handles the request.

import { type Ingress, refOf } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { Decision, RequestBranch } from '@kubewire/nginx-gen/internal'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import { checkAccess, unknownCredentialsHop } from '../access/check-access.ts'
import type { ExplainContext } from '../explain-context.ts'
import { decidingHop, failingHop, type Hop, unknownHop } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { configProblemHop, credentialKinds, fieldLocatorFor } from './nginx-config-causes.ts'

/**
 * Returns the hops at which nginx denies the request or might. Empty if the request continues or is redirected.
 * `branch` is the result of simulating the request: its `decision` has what nginx does (`kind`) and why (`by`).
 *
 * The first of these that applies determines the result:
 *
 * 1. Invalid configuration denies the request.
 * 2. SSL passthrough bypasses all checks.
 * 3. A regular expression that cannot be evaluated leaves the location unknown.
 * 4. The auth service or its sign-in page has a problem.
 * 5. The client's address or credentials are denied, or might be.
 * 6. The rest of nginx's decision, such as a response from nginx itself.
 */
export function checkNginxAccess(
  context: ExplainContext,
  model: Model,
  ingress: Ingress,
  branch: RequestBranch,
  request: WebRequest,
): readonly Hop[] {
  const { decision } = branch
  const object = refOf(ingress)
  const status = decision.originalStatus ?? decision.status
  if (decision.kind === 'denied' && decision.by === 'problem') {
    const what = `the controller denies the request with ${status ?? 503}`
    // The configuration is invalid. `decidingHop` picks the first problem that fails, or else the first uncertain one.
    const hops = decision.problems.map((problem) => configProblemHop(context, problem, what))
    return [decidingHop(hops) ?? failingHop('route', { what, object, fix: 'see kubewire lint' })]
  }
  // With SSL passthrough, nginx does not see the HTTP request.
  if (decision.kind === 'proxied' && decision.isPassthrough) return []
  // The simulator could not evaluate the regex of a location. That location may take the request, so it is not known
  // which access checks apply.
  const isUncertain = decision.kind === 'unknown' && decision.by === 'regex'
  if (isUncertain) return decisionHops(model, ingress, decision)
  const { hops } = checkAccess(context, { model, request, branch }, fieldLocatorFor(model, ingress))
  if (hops.length > 0) return hops
  // A required certificate does not hide the response that nginx gives after the handshake.
  const { outcome } = branch.trace.beforeErrorPage ?? branch.trace
  const isPastCertificate = request.credentials !== undefined || !checksCommonName(decision)
  if (
    decision.kind === 'needs-credentials' &&
    decision.by === 'certificate' &&
    outcome.kind === 'answer' &&
    isPastCertificate
  )
    return decisionHops(model, ingress, { ...decision, kind: 'denied', by: 'directive' })
  // If the client's credentials are known, `checkAccess` has already checked them.
  if (decision.kind === 'needs-credentials' && request.credentials) return []
  return decisionHops(model, ingress, decision)
}

function checksCommonName({ server }: Decision): boolean {
  return server?.clientAuth?.kind === 'verify' && server.clientAuth.matchCn !== undefined
}

/** Converts the simulation's decision to a hop. Returns none if nginx lets the request continue or redirects it. */
function decisionHops(model: Model, ingress: Ingress, decision: Decision): readonly Hop[] {
  const object = refOf(ingress)
  const status = decision.originalStatus ?? decision.status
  const fix = 'see the steps of this hop with -v'
  switch (decision.kind) {
    case 'proxied':
    case 'redirected':
    case 'no-endpoints':
      return []
    case 'needs-credentials':
      return [unknownCredentialsHop(fieldLocatorFor(model, ingress)(credentialKinds[decision.by]))]
    case 'unknown': {
      // `content` means that the location has a content handler other than a proxy.
      if (decision.by === 'content')
        return [failingHop('route', { what: 'the controller does not proxy the request', object, fix })]
      const what =
        decision.by === 'regex' ? 'a regular expression of the host cannot be evaluated' : 'the location has no backend'
      return [unknownHop('route', { what, object, reason: unsimulated(decision.by), fix: 'try the request' })]
    }
    case 'denied': {
      const what = status ? `the controller itself answers ${status}` : 'the controller refuses the connection'
      return [failingHop('route', { what, object, fix })]
    }
  }
}
