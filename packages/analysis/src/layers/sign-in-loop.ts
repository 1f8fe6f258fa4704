// Detects an `auth-signin` page that is itself behind the Ingress's `auth-url`. A `Model` is the nginx configuration
// that the ingress controller builds, and `simulateIngressesOnly` routes a request through it without running nginx.

import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { readProtections, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'

/**
 * Returns the sign-in URL for a request if the same `auth-url` also protects that URL. A client without a session is
 * then redirected in a loop.
 *
 * @param model - a model in which every backend has an endpoint
 */
export function findLoopingSignInUrl(model: Model, request: SimulatedRequest): string | undefined {
  const { host = '', scheme = 'http' } = request
  const requestAuth = externalAuthOf(model, request)
  // Drops the query and expands the nginx variables for the host and scheme. Other variables cannot be evaluated.
  const signInUrl = requestAuth?.signIn
    ?.replace(/\?.*/, '')
    .replaceAll(/\$\{?(?:best_http_host|http_host|host|server_name)\b\}?/g, host)
    .replace(/^\$\{?(?:pass_access_)?scheme\}?/, scheme)
  if (signInUrl === undefined || signInUrl.includes('$') || !URL.canParse(signInUrl)) return undefined
  const { protocol, hostname, pathname, port } = new URL(signInUrl)
  // Only a sign-in URL on the default port of its scheme is checked.
  if (port !== '') return undefined
  const pageAuth = externalAuthOf(model, {
    scheme: protocol === 'https:' ? 'https' : 'http',
    host: hostname,
    path: pathname,
  })
  // `_` is the default server. If it gets the sign-in request, no rule names that host, so it may be served elsewhere.
  const isServedHere = hostname === host || pageAuth?.serverName !== '_'
  const hasSameAuth = pageAuth?.url === requestAuth?.url && pageAuth?.signIn !== undefined
  return isServedHere && hasSameAuth ? signInUrl : undefined
}

/**
 * Returns the external authentication settings that apply to a request. Returns `undefined` if there are none, if the
 * request matches no location or is redirected first, or if `satisfy: any` lets clients in by other means.
 */
function externalAuthOf(
  model: Model,
  request: SimulatedRequest,
): { readonly url: string; readonly signIn: string | undefined; readonly serverName: string | undefined } | undefined {
  // `features` are the parsed annotations of the matched Ingress. `model.plain` has those of an Ingress without any.
  const { trace, decision, features = model.plain, target } = simulateIngressesOnly(model, request)
  // The last argument of the innermost `location` directive is its path, with a leading `^` if it is a regex.
  const path = trace.location.at(-1)?.args.at(-1)?.replace(/^\^/, '') ?? ''
  const { authUrl, satisfiesAny } = readProtections(
    { features, path, server: decision.server, target },
    model.settings,
  ).summary
  if (authUrl === undefined || satisfiesAny) return undefined
  if (decision.location === undefined || decision.kind === 'redirected') return undefined
  const { signin } = features['external-auth'] as { readonly signin?: string }
  return { url: authUrl, signIn: signin, serverName: decision.server?.host }
}
