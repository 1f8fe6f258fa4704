// Computes the request that an Ingress or Gateway controller sends to a backend after rewrites, and the controller's
// limits on the response. `kubewire explain --probe` uses them to test a backend directly, in a live cluster.
//
// A request of kind `tcp` stands for any protocol other than HTTP/1.1, such as gRPC, HTTP/2 or FastCGI.

import { type Ingress, keyOf, type Service } from '@kubewire/kube-model'
import type { RequestRedirect, ResolvedRule, RouteRule } from '@kubewire/kube-model/gateway'
import type { Model, RequestOutcome, Trace } from '@kubewire/nginx-gen'
import { bytesOf, effectiveArgument } from '@kubewire/nginx-gen/internal'
import { nginxAnnotationPrefix } from '../ingress/ingress-rules.ts'
import type { BackendRequest, ResponseLimits } from '../plan.ts'
import type { WebRequest } from './web-request.ts'

/** Returns the request that nginx sends to an Ingress backend, according to the simulation. */
export function buildIngressBackendRequest(
  ingress: Ingress,
  outcome: RequestOutcome,
  request: WebRequest,
): BackendRequest {
  const { host: hostHeader, path, scheme } = request
  const annotations = ingress.metadata?.annotations ?? {}
  if (scheme === 'https' && annotations[`${nginxAnnotationPrefix}ssl-passthrough`] === 'true')
    return { kind: 'https', hostHeader, path }
  if (outcome.kind !== 'proxy' || outcome.by !== 'proxy_pass') return { kind: 'tcp', hostHeader, path }
  return {
    kind: outcome.target.startsWith('https:') ? 'https' : 'http',
    hostHeader: annotations[`${nginxAnnotationPrefix}upstream-vhost`] ?? hostHeader,
    path: outcome.path,
  }
}

/**
 * Returns the header size limit and read timeout of the nginx location that a simulated request (`trace`) matched.
 * They reflect both the annotations and the ConfigMap. Returns `undefined` if either limit is not set, or if the
 * timeout is not a number of seconds.
 */
export function readResponseLimits(model: Model, trace: Trace): ResponseLimits | undefined {
  const setting = (name: string): string => effectiveArgument(model, trace, name) ?? ''
  const [size, timeout] = [setting('proxy_buffer_size'), setting('proxy_read_timeout')]
  if (size === '' || !/^\d+s?$/.test(timeout)) return undefined
  return { headerBytes: bytesOf(size), readSeconds: Number.parseInt(timeout, 10) }
}

/**
 * Returns the request that an HTTPRoute or GRPCRoute rule sends to a backend. `rule` has its backends resolved to
 * Services, and `declaredRule` is the same rule as written in the route. Filters are read from `declaredRule`, because
 * `rule` lacks them for controllers other than Kubewire's own (ingress-ts).
 */
export function buildRouteBackendRequest(
  rule: ResolvedRule,
  declaredRule: RouteRule,
  service: Service,
  request: WebRequest,
): BackendRequest {
  const { backend } = rule.targets.find((one) => one.backend && keyOf(one.backend.service) === keyOf(service)) ?? {}
  const backendRef = declaredRule.backendRefs?.find(({ name }) => name === service.metadata?.name)
  const { urlRewrite } =
    [...(declaredRule.filters ?? []), ...(backendRef?.filters ?? [])].findLast((one) => one.urlRewrite) ?? {}
  const scheme = backend?.tls ? 'https' : 'http'
  return {
    kind: backend?.isHttp2 ? 'tcp' : scheme,
    hostHeader: urlRewrite?.hostname ?? request.host,
    path: applyPathModifier(rule, request, urlRewrite?.path),
  }
}

/**
 * Applies the `path` modifier of a URLRewrite or RequestRedirect filter, and returns the new path with the original
 * query.
 */
export function applyPathModifier(
  { matches }: ResolvedRule,
  request: WebRequest,
  { replaceFullPath, replacePrefixMatch }: Partial<NonNullable<RequestRedirect['path']>> = {},
): string {
  const [path = ''] = request.path.split('?')
  // The API allows only one match in a rule that uses ReplacePrefixMatch.
  const rest = path.slice(matches[0]?.path.length)
  const replaced = replacePrefixMatch === undefined ? path : `${replacePrefixMatch.replace(/\/$/, '')}${rest}` || '/'
  return `${replaceFullPath ?? replaced}${request.path.slice(path.length)}`
}
