// The one reading of a trace. `explain`, `diff`, the matchers, scenarios and the page switch on its result.
import { type Problem, printRef } from '@kubewire/kube-model'
import { aliasPatterns, matchesHost } from '../read/claims/name-pattern.ts'
import { type Backend, defaultBackendName } from '../read/model/backend.ts'
import type { Location } from '../read/model/location.ts'
import type { Model } from '../read/model/model.ts'
import { oncePerObject } from '../read/model/once-per-object.ts'
import { catchAllHost, type Server } from '../read/model/server.ts'
import { backendsByName, type ServingBackend, servingBackends } from './canary.ts'
import { hostName, type SimulatedRequest } from './request.ts'
import type { Trace, TraceStep } from './trace.ts'

/** What becomes of a request. */
export type Outcome =
  | { readonly kind: 'proxied'; readonly isPassthrough: boolean }
  | { readonly kind: 'redirected'; readonly url: string }
  /** `directive` is any other answer of nginx itself, such as the `return` of a snippet. */
  | { readonly kind: 'denied'; readonly by: 'listener' | 'no-rule' | 'address' | 'directive' }
  /** A setting cannot be applied. `problems` is empty if the caller passed none. */
  | { readonly kind: 'denied'; readonly by: 'problem'; readonly problems: readonly Problem[] }
  | { readonly kind: 'needs-credentials'; readonly by: 'password' | 'subrequest' | 'certificate' }
  | { readonly kind: 'no-endpoints' }
  /** A regex cannot be evaluated, files or Lua answer, or the upstream is not a Service. */
  | { readonly kind: 'unknown'; readonly by: 'regex' | 'content' | 'upstream' }

/** An outcome, and what the simulation found. It goes on as if credentials were accepted and such a regex did not match. */
export type Decision = Outcome & Found

interface Found {
  /** The status, if the controller answers by itself. */
  readonly status: number | undefined
  /** The backends that the rule leads to, whether or not they get the request. */
  readonly targets: readonly ServingBackend[]
  /** The backends that get it over HTTP, the built-in default backend included. */
  readonly backends: readonly ServingBackend[]
  /** Both are absent for a request to a Gateway. */
  readonly server: Server | undefined
  readonly location: Location | undefined
}

/** @param problems - those of the translation, which say why a location denies */
export function decideRequest(
  model: Model,
  request: SimulatedRequest,
  trace: Trace,
  problems: readonly Problem[] = [],
): Decision {
  const { outcome, variables } = trace
  const isPassthrough = has(trace, 'passthrough')
  const server = trace.isGateway ? undefined : serverFor(model, hostName(request.host))
  const location = isPassthrough
    ? server?.locations.find(({ route }) => route.rulePath === '/')
    : locationIn(server, trace)
  const main = backendsByName(model).get(
    (isPassthrough ? location?.route.backend : variables['proxy_upstream_name']) ?? '',
  )
  const targets =
    main && isPassthrough ? [{ backend: main, probability: 1 }] : servingBackends(model, main?.name, request)
  const chosen = outcome.kind === 'proxy' ? servingBackends(model, outcome.upstream, request) : []
  // Beside a canary, the share of a backend without endpoints gets 503.
  const backends = chosen.length > 1 ? chosen.filter(({ backend }) => backend.endpoints.length > 0) : chosen
  const isBuiltIn = backends.length > 0 && backends.every(({ backend }) => isBuiltInBackend(backend))
  const status = outcome.kind === 'answer' ? outcome.status : isBuiltIn ? 404 : undefined
  const found = { status, targets, backends, server, location }
  return { ...found, ...outcomeOf(request, trace, found, problems) }
}

/** Whether a backend is the controller's own, which answers 404. */
export function isBuiltInBackend({ name, service }: Backend): boolean {
  return name === defaultBackendName && service === undefined
}

/** In the order in which nginx decides. */
function outcomeOf(
  request: SimulatedRequest,
  trace: Trace,
  { status, backends, server, location }: Found,
  problems: readonly Problem[],
): Outcome {
  const { outcome } = trace
  const url = outcome.kind === 'answer' ? outcome.location : undefined
  const clientAuth = server?.clientAuth
  if (outcome.kind === 'refused') return { kind: 'denied', by: 'listener' }
  if (has(trace, 'passthrough')) return { kind: 'proxied', isPassthrough: true }
  if (clientAuth?.kind === 'denied') return deniedBy(problems, server?.locations ?? [])
  if (has(trace, 'unknown-regex')) return { kind: 'unknown', by: 'regex' }
  if (location?.denied !== undefined && url === undefined) return deniedBy(problems, [location])
  if (has(trace, 'no-endpoints')) return { kind: 'no-endpoints' }
  if (has(trace, 'address-denied')) return { kind: 'denied', by: 'address' }
  if (has(trace, 'needs-password')) return { kind: 'needs-credentials', by: 'password' }
  if (has(trace, 'needs-subrequest')) return { kind: 'needs-credentials', by: 'subrequest' }
  if (url !== undefined) return { kind: 'redirected', url }
  // Such a server answers by a directive where the simulated client, which has no certificate, lacks the name.
  if (clientAuth?.matchCn !== undefined || (request.scheme === 'https' && clientAuth?.verifyClient === 'on'))
    return { kind: 'needs-credentials', by: 'certificate' }
  if (outcome.kind === 'other') return { kind: 'unknown', by: 'content' }
  if (outcome.kind === 'answer')
    return { kind: 'denied', by: status === 404 && location === undefined ? 'no-rule' : 'directive' }
  if (status !== undefined) return { kind: 'denied', by: 'no-rule' }
  return backends.length > 0 ? { kind: 'proxied', isPassthrough: false } : { kind: 'unknown', by: 'upstream' }
}

function has({ steps }: Trace, fact: TraceStep['fact']): boolean {
  return steps.some((step) => step.fact === fact)
}

function deniedBy(problems: readonly Problem[], locations: readonly Location[]): Outcome {
  const owners = new Set(locations.flatMap(({ route }) => (route.ingress ? printRef(route.ingress) : [])))
  const denying = problems.filter(({ effect }) => effect === 'denies' || effect === 'rejects')
  const own = denying.filter(({ object }) => owners.has(printRef(object)))
  return {
    kind: 'denied',
    by: 'problem',
    problems: own.length > 0 ? own : denying.filter(({ object }) => object.kind === 'ConfigMap'),
  }
}

const serverIndex = oncePerObject(({ servers, wwwRedirects }: Model) => ({
  byName: new Map(servers.flatMap((server) => [server.host, ...server.aliases].map((name) => [name, server]))),
  patterns: servers.flatMap((server) => server.aliases.flatMap(aliasPatterns).map((pattern) => ({ pattern, server }))),
  redirected: new Set(wwwRedirects.map(({ from }) => from)),
}))

/** The server of the model that has a host; `undefined` for a host that only redirects. */
export function serverFor(model: Model, host: string): Server | undefined {
  const { byName, patterns, redirected } = serverIndex(model)
  if (redirected.has(host)) return undefined
  return (
    byName.get(host) ??
    byName.get(host.replace(/^[^.]+/, '*')) ??
    patterns.find(({ pattern }) => matchesHost(pattern, host))?.server ??
    byName.get(catchAllHost)
  )
}

function locationIn(server: Server | undefined, { variables }: Trace): Location | undefined {
  const own = server?.locations.filter(
    ({ route: { ingress } }) =>
      ingress !== undefined &&
      ingress.name === variables['ingress_name'] &&
      ingress.namespace === variables['namespace'],
  )
  return own?.find(({ route }) => route.rulePath === variables['location_path']) ?? own?.[0]
}
