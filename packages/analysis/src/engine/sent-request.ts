// The request that a controller sends to a backend, after its rewrites, and what it accepts as the response.

import { type Ingress, keyOf, type Service } from '@kubewire/kube-model'
import type { RequestRedirect, ResolvedRule, RouteRule } from '@kubewire/kube-model/gateway'
import type { Model, RequestOutcome, Trace } from '@kubewire/nginx-gen'
import { argumentInForce, bytesOf } from '@kubewire/nginx-gen/internal'
import type { WebRequest } from './entrance.ts'
import { nginx } from './ingress-rules.ts'
import type { ResponseLimits, SentRequest } from './plan.ts'

/** By the simulated location of an Ingress. */
export function sentByNginx(ingress: Ingress, outcome: RequestOutcome, request: WebRequest): SentRequest {
  const { host, path, scheme } = request
  const annotations = ingress.metadata?.annotations ?? {}
  if (scheme === 'https' && annotations[`${nginx}ssl-passthrough`] === 'true') return { kind: 'https', host, path }
  if (outcome.kind !== 'proxy' || outcome.by !== 'proxy_pass') return { kind: 'tcp', host, path }
  return {
    kind: outcome.target.startsWith('https:') ? 'https' : 'http',
    host: annotations[`${nginx}upstream-vhost`] ?? host,
    path: outcome.path,
  }
}

/** By the simulated location, which has what the annotations and the ConfigMap set. */
export function limitsOf(model: Model, trace: Trace): ResponseLimits | undefined {
  const setting = (name: string): string => argumentInForce(model, trace, name) ?? ''
  const [size, timeout] = [setting('proxy_buffer_size'), setting('proxy_read_timeout')]
  if (size === '' || !/^\d+s?$/.test(timeout)) return undefined
  return { headerBytes: bytesOf(size), readSeconds: Number.parseInt(timeout, 10) }
}

/** By the rule of an HTTPRoute or GRPCRoute. For other controllers, only the written rule has the filters. */
export function sentByRule(rule: ResolvedRule, written: RouteRule, service: Service, request: WebRequest): SentRequest {
  const { backend } = rule.targets.find((one) => one.backend && keyOf(one.backend.service) === keyOf(service)) ?? {}
  const own = written.backendRefs?.find(({ name }) => name === service.metadata?.name)
  const { urlRewrite } = [...(written.filters ?? []), ...(own?.filters ?? [])].findLast((one) => one.urlRewrite) ?? {}
  return {
    kind: backend?.isHttp2 ? 'tcp' : backend?.tls ? 'https' : 'http',
    host: urlRewrite?.hostname ?? request.host,
    path: modifiedPath(rule, request, urlRewrite?.path),
  }
}

/** The path and query of a request after the `path` of a URLRewrite or RequestRedirect filter. */
export function modifiedPath(
  { matches }: ResolvedRule,
  request: WebRequest,
  { replaceFullPath, replacePrefixMatch }: Partial<NonNullable<RequestRedirect['path']>> = {},
): string {
  const [path = ''] = request.path.split('?')
  // With ReplacePrefixMatch, the API allows only one match.
  const rest = path.slice(matches[0]?.path.length)
  const replaced = replacePrefixMatch === undefined ? path : `${replacePrefixMatch.replace(/\/$/, '')}${rest}` || '/'
  return `${replaceFullPath ?? replaced}${request.path.slice(path.length)}`
}
