// Checks the external authentication (`auth-url`) of an Ingress or route for `explain`: whether the auth Service can answer the
// subrequest, and whether a client can reach the sign-in page.

import type { ObjectRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import { describeAuthError, resolveAuthService, runsIngressNginx } from '../../layers/external-auth.ts'
import { findLoopingSignInUrl } from '../../layers/sign-in-loop.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, type HopProblem } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { prepareSimulation } from './access-hops.ts'
import type { RequestAccessControls } from './auth-requirements.ts'

type FieldLocation = Pick<HopProblem, 'object' | 'field'>

/** Whether the objects show that the controller is ingress-nginx. The result is cached for each list of objects. */
const isIngressNginx = memoizeByIdentity(runsIngressNginx)

/**
 * Returns a failing hop if the client is stopped by a broken auth Service, or by a sign-in page behind the same
 * authentication. The hop has `needsLogin` set, because the URL is still protected. Otherwise returns undefined, and
 * may add a note to `context`.
 *
 * @param fields - The fields that configure `auth-url` and `auth-signin`, to report as the cause.
 */
export function authServiceHop(
  context: ExplainContext,
  model: Model,
  { requirements = [], protections: { authUrl }, satisfiesAny }: RequestAccessControls,
  request: WebRequest,
  fields: { readonly url: FieldLocation; readonly signIn: FieldLocation },
  gateway?: ObjectRef,
): Hop | undefined {
  if (authUrl === undefined || !requirements.some(({ kind }) => kind === 'external authentication')) return undefined
  const error = findAuthServiceError(context, authUrl)
  if (error !== undefined) {
    const what = `the auth subrequest fails, so the controller answers 500: ${error.what}`
    // With `satisfy any`, another check may still admit the client, so a broken auth Service only adds a note.
    if (!satisfiesAny) return failingHop('route', { ...fields.url, what, fix: error.fix, needsLogin: true })
    context.notes.add(`for clients that need a session, ${what}`)
  }
  // Simulate the request without credentials, to see whether its sign-in URL is protected by the same `auth-url`.
  const page = findLoopingSignInUrl(...prepareSimulation(model, { ...request, credentials: [] }, 'assumed'), gateway)
  if (page === undefined) return undefined
  const what = `the sign-in page ${page} is behind the same authentication, so clients are redirected in a loop`
  // A client that already has a session is not sent to the sign-in page, so for it the loop only adds a note.
  const hasSession = request.credentials?.some(({ kind }) => kind === 'external authentication')
  if (!hasSession)
    return failingHop('route', {
      ...fields.signIn,
      what,
      fix: `serve that path from ${gateway ? 'a rule' : 'an Ingress'} without auth-url`,
      needsLogin: true,
    })
  context.notes.add(`without a session: ${what}`)
  return undefined
}

/**
 * Returns why the auth Service at `url` cannot answer, or undefined. If the input is not enough to decide, adds a note
 * and assumes that it answers.
 */
function findAuthServiceError(context: ExplainContext, url: string): ReturnType<typeof describeAuthError> | undefined {
  const service = resolveAuthService(context.snapshot, url)
  // `inputHasAll` tells whether the input has every Service of the namespace, so that a missing one does not exist.
  const mayExistElsewhere = service?.error === 'absent' && !context.inputHasAll('Service', service.ref.namespace)
  if (service === undefined || mayExistElsewhere) {
    context.notes.add(`the authentication service at ${url} is not in the input, and is assumed to answer`)
    return undefined
  }
  if (service.error === undefined) return undefined
  const error = describeAuthError(service)
  if (service.error !== 'short name') return error
  // ingress-nginx cannot resolve a short name such as `auth.shop.svc`, but its replacement ingress-ts can.
  // `usesIngressNginx` is undefined if the input does not show which of them runs.
  const usesIngressNginx = isIngressNginx(context.input.objects)
  if (usesIngressNginx === undefined) context.notes.add(`${error.what}, although ingress-ts does; ${error.fix}`)
  return usesIngressNginx ? error : undefined
}
