// Checks the targets of the `auth-url` and `auth-signin` annotations: whether the auth Service can be reached, and
// whether the sign-in page causes a redirect loop. Used by `explain` and `lint`. A `Model` is the nginx configuration
// that the ingress controller builds, and `simulateIngressesOnly` routes a request through it without running nginx.

import { type ClusterSnapshot, type KubeObject, type ObjectRef, printRef } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { protectionsOf } from '@kubewire/nginx-gen/gateway'
import { simulateIngressesOnly } from '@kubewire/nginx-gen/internal'

/** The Service that an `auth-url` names, and the error, if any, that prevents the auth subrequest from reaching it. */
export interface AuthService {
  readonly ref: ObjectRef
  readonly port: number
  /**
   * `absent`: the Service does not exist. `port`: it lacks the URL's port. `short name`: the host lacks the cluster
   * domain, which affects only ingress-nginx, whose resolver has no search list.
   */
  readonly error?: 'absent' | 'port' | 'short name'
}

/**
 * Resolves an `auth-url` to a Service, or returns `undefined` if it does not name one. The form `NAME.NAMESPACE` counts
 * as a Service only if that Service is in the snapshot.
 */
export function resolveAuthService({ services }: ClusterSnapshot, url: string): AuthService | undefined {
  const serviceUrl = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]+)?)?(?::(\d+))?(?:[/?]|$)/
  const [, scheme, name, namespace, suffix = '', urlPort] = serviceUrl.exec(url.toLowerCase()) ?? []
  if (name === undefined || namespace === undefined) return undefined
  const target = { ref: { kind: 'Service', namespace, name }, port: Number(urlPort ?? (scheme === 'https' ? 443 : 80)) }
  const service = services.get(name, namespace)
  // Without the Service, only these suffixes show that the URL means this cluster and not an external host.
  if (service === undefined)
    return /^\.svc(?:\.cluster\.local\.?)?$/.test(suffix) ? { ...target, error: 'absent' } : undefined
  const { type, clusterIP, ports = [] } = service.spec ?? {}
  // ExternalName and headless Services resolve to other hosts or to Pods, on which any port may be open.
  const hasAnyPort = type === 'ExternalName' || clusterIP === 'None'
  if (!hasAnyPort && !ports.some(({ port, protocol = 'TCP' }) => port === target.port && protocol === 'TCP'))
    return { ...target, error: 'port' }
  return suffix === '' || suffix === '.svc' ? { ...target, error: 'short name' } : target
}

/** Returns a description of the error and a suggested fix. */
export function describeAuthError({ ref, port, error }: AuthService): { readonly what: string; readonly fix: string } {
  if (error === 'absent')
    return { what: `${printRef(ref)} does not exist`, fix: 'create the Service, or correct the URL' }
  if (error === 'port')
    return { what: `${printRef(ref)} has no port ${port}`, fix: 'use a port of the Service in the URL' }
  return {
    what: `ingress-nginx does not resolve the short name of ${printRef(ref)}`,
    fix: `write ${ref.name}.${ref.namespace}.svc.cluster.local in the URL`,
  }
}

/**
 * Tells whether a `short name` error matters. Going by container images, returns true if the input runs ingress-nginx,
 * false if it runs ingress-ts (Kubewire's controller) or both, and `undefined` if it runs neither.
 */
export function runsIngressNginx(objects: readonly KubeObject[]): boolean | undefined {
  const images = objects.flatMap((one) => podTemplateOf(one)?.spec?.containers ?? []).map(({ image = '' }) => image)
  if (images.some((image) => image.includes('ingress-ts'))) return false
  return images.some((image) => /ingress-nginx\/controller|nginx-ingress-controller/.test(image)) || undefined
}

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
  const { authUrl, satisfiesAny } = protectionsOf(model, features, path, target)
  if (authUrl === undefined || satisfiesAny) return undefined
  if (decision.location === undefined || decision.kind === 'redirected') return undefined
  const { signin } = features['external-auth'] as { readonly signin?: string }
  return { url: authUrl, signIn: signin, serverName: decision.server?.host }
}
