// Detects an `auth-signin` page that is itself behind the `auth-url` of its Ingress or route. A `Model` is the nginx
// configuration that the ingress controller builds.

import type { ObjectRef } from '@kubewire/kube-model'
import { anyHostname, servedHostnames } from '@kubewire/kube-model/gateway'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { readProtections, simulateController, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'

/**
 * Returns the sign-in URL for a request if the same `auth-url` also protects that URL. A client without a session is
 * then redirected in a loop.
 *
 * @param model - a model in which every backend has an endpoint
 * @param gateway - the Gateway that receives the request, unless an Ingress does
 */
export function findLoopingSignInUrl(model: Model, request: SimulatedRequest, gateway?: ObjectRef): string | undefined {
  const { host = '', scheme = 'http' } = request
  const requestAuth = externalAuthOf(model, request, gateway)
  // Drops the query and expands the nginx variables for the host and scheme. Other variables cannot be evaluated.
  const signInUrl = requestAuth?.signIn
    ?.replace(/\?.*/, '')
    .replaceAll(/\$\{?(?:best_http_host|http_host|host|server_name)\b\}?/g, host)
    .replace(/^\$\{?(?:pass_access_)?scheme\}?/, scheme)
  if (signInUrl === undefined || signInUrl.includes('$') || !URL.canParse(signInUrl)) return undefined
  const { protocol, hostname, pathname, port } = new URL(signInUrl)
  // Only a sign-in URL on the default port of its scheme is checked.
  if (port !== '') return undefined
  const page = { scheme: protocol === 'https:' ? 'https' : 'http', host: hostname, path: pathname } as const
  const pageAuth = externalAuthOf(model, page, gateway)
  // If no rule names the host of the sign-in page, it may be served elsewhere.
  const isServedHere = hostname === host || !pageAuth?.isCatchAll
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
  gateway: ObjectRef | undefined,
): { readonly url: string; readonly signIn: string | undefined; readonly isCatchAll: boolean } | undefined {
  const { gatewayTrace, branches } = gateway
    ? simulateController(model, request, `${gateway.namespace}/${gateway.name}`)
    : { gatewayTrace: undefined, branches: [simulateIngressesOnly(model, request)] as const }
  // `features` are the parsed annotations of the matched rule. `model.plain` has those of an Ingress without any.
  const [{ trace, decision, features = model.plain, target }] = branches
  // The last argument of the innermost `location` directive is its path, with a leading `^` if it is a regex.
  const path = gatewayTrace ? trace.variables['location_path'] : trace.location.at(-1)?.args.at(-1)?.replace(/^\^/, '')
  const { authUrl, satisfiesAny } = readProtections(
    { features, path: path ?? '', server: decision.server, target },
    model.settings,
  ).summary
  const [rule] = gatewayTrace?.rules ?? []
  if (authUrl === undefined || satisfiesAny) return undefined
  if ((rule ?? decision.location) === undefined || decision.kind === 'redirected') return undefined
  // An ExternalAuth filter has no such settings.
  const { signin } = (features['external-auth'] ?? {}) as { readonly signin?: string }
  const route = gatewayTrace?.listener.routes.find(({ ref }) => ref === rule?.route)
  // An Ingress or another Gateway may serve a name that a route covers only by a wildcard.
  const isCatchAll = route
    ? !servedHostnames(route.hostnames, gatewayTrace?.listener.hostname ?? anyHostname).includes(request.host)
    : decision.server?.host === '_'
  return { url: authUrl, signIn: signin, isCatchAll }
}
