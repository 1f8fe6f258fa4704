// Checks a client's address and credentials against nginx's access controls, and reports the result as hops for
// `explain`. Ingresses and HTTPRoutes share this code. `failingHop` and `unknownHop` build a hop that does not pass,
// from its layer (`route`), a description (`what`) and advice (`fix`). A request's `clientIp` and `credentials` are
// undefined if the user did not give them.

import type { ObjectRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Backend, Model, SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import { type Decision, defaultBackendName, findUndecided, printUndecided } from '@kubewire/nginx-gen/internal'
import { missingSetting, unsimulated } from '../../cluster/doubt-reason.ts'
import { allowsWholeIpFamily } from '../../input/access.ts'
import {
  type AuthPolicy,
  type Credential,
  printUnmetRequirement,
  sampleInternetAddress,
  unmetRequirement,
} from '../clients/client.ts'
import { printSnatWarning, servicesExposingNginx, servicesWithSnat } from '../clients/client-address.ts'
import type { ExplainContext } from '../explain-context.ts'
import { failingHop, type Hop, type HopProblem, unknownHop } from '../hop.ts'
import type { WebRequest } from '../web/web-request.ts'
import { prepareModelForSimulation, type RequestAccessControls, withDummyPassword } from './auth-requirements.ts'

/** Returns the object and field that configure an access control. */
export type FieldLocator = (
  protection: Credential['kind'] | 'allow list' | 'deny list',
) => Pick<HopProblem, 'object' | 'field'>

/**
 * For each access control, the annotations that configure it and the ConfigMap keys that apply without them. The first
 * one that is set is reported.
 */
export const accessControlFields = {
  'basic authentication': { annotationNames: ['auth-secret'], configMapKeys: [] },
  'external authentication': { annotationNames: ['auth-url'], configMapKeys: ['global-auth-url'] },
  'client certificate': { annotationNames: ['auth-tls-secret'], configMapKeys: [] },
  'allow list': {
    annotationNames: ['allowlist-source-range', 'whitelist-source-range'],
    configMapKeys: ['whitelist-source-range'],
  },
  'deny list': { annotationNames: ['denylist-source-range'], configMapKeys: ['denylist-source-range', 'block-cidrs'] },
} as const

/** What a simulation assumes, so that a request gets as far as the access checks. */
interface Assumptions {
  /** Without an endpoint, nginx answers 503 first. */
  readonly hasEndpoints: boolean
  readonly hasCertificate: boolean
}

const preparedModels = memoizeByIdentity((_: Model) => new Map<string, Model>())

/** Returns the same model if the assumptions already hold, because nginx.conf is rendered again for every other model. */
function prepareModel(model: Model, { hasEndpoints, hasCertificate }: Assumptions): Model {
  const needsEndpoint = ({ name, endpoints }: Backend): boolean =>
    hasEndpoints && name !== defaultBackendName && endpoints.length === 0
  const needsCertificate =
    hasCertificate &&
    model.servers.some(({ clientAuth }) => clientAuth?.kind === 'verify' && clientAuth.matchCn !== undefined)
  if (!needsCertificate && !model.backends.some(needsEndpoint)) return model
  const { servers, backends } = prepareModelForSimulation(model, () => true, needsEndpoint)
  return { ...model, backends, servers: needsCertificate ? servers : model.servers }
}

/**
 * Returns the model and request to simulate. A client without an address gets a sample address on the internet. One
 * with known credentials passes every login; its credentials are checked separately, by `authHops`.
 *
 * @param endpoints - `assumed` gives an endpoint to every backend except the default backend
 */
export function prepareSimulation(
  model: Model,
  request: WebRequest,
  endpoints: 'actual' | 'assumed',
): readonly [Model, SimulatedRequest] {
  const hasCertificate = request.credentials !== undefined && request.scheme === 'https'
  const assumptions = { hasEndpoints: endpoints === 'assumed', hasCertificate }
  const key = JSON.stringify(assumptions)
  const prepared = preparedModels(model).get(key) ?? prepareModel(model, assumptions)
  preparedModels(model).set(key, prepared)
  const simulated = { ...request, clientAddress: request.clientIp?.text ?? sampleInternetAddress }
  return [prepared, request.credentials ? withDummyPassword(simulated) : simulated]
}

/**
 * Returns an `unknown` hop if a snippet leaves the outcome undecided. With `followsAccess`, a denial by the access
 * checks is certain all the same.
 */
export function findSnippetHop(
  trace: Trace,
  object?: ObjectRef,
): { readonly hop: Hop; readonly followsAccess: boolean } | undefined {
  const undecided = findUndecided(trace) ?? findSnippetProxy(trace)
  if (undecided === undefined) return undefined
  const hop = unknownHop('route', {
    what: printUndecided(undecided),
    object,
    reason: unsimulated(undecided.directive),
    fix: 'try the request',
  })
  return { hop: { ...hop, directive: undecided.directive }, followsAccess: undecided.followsAccess ?? false }
}

/** Finds a snippet's own `proxy_pass` to an address, which is not followed. */
function findSnippetProxy({ steps, outcome, variables, beforeErrorPage }: Trace): ReturnType<typeof findUndecided> {
  if (outcome.kind !== 'proxy' || beforeErrorPage || outcome.upstream === variables['proxy_upstream_name'])
    return undefined
  const isBySnippet = steps.some(({ phase, node }) => phase === 'content' && node?.isSnippet)
  return isBySnippet
    ? { part: 'outcome', directive: `${outcome.by} ${outcome.target}`, followsAccess: true }
    : undefined
}

/**
 * Returns a hop for the source ranges and one for authentication, each only if it denies the client or might.
 * `decision` is what the simulated nginx did with the request.
 */
export function accessControlHops(
  access: RequestAccessControls,
  decision: Decision,
  request: WebRequest,
  fieldOf: FieldLocator,
): readonly Hop[] {
  const { clientIp } = request
  const { allowed, denied } = access.protections
  // An allowlist with `0.0.0.0/0` (`::/0` for an IPv6 client) restricts nothing, so the denylist is reported instead.
  const hasAllowList = allowed.length > 0 && !allowsWholeIpFamily(allowed, clientIp)
  const ranges = hasAllowList ? allowed : denied
  const rangesField = { ...fieldOf(hasAllowList ? 'allow list' : 'deny list'), ranges }
  const auth = authHops(access, request, fieldOf)
  if (ranges.length > 0 && clientIp === undefined) {
    const what = `access depends on the client's address (${ranges.join(',')}), which is not known`
    const unknownAddressHop = unknownHop('route', { ...rangesField, what, reason: missingSetting({ name: 'from' }) })
    if (addressMayReplaceCredentials(access, request)) return [{ ...unknownAddressHop, needsLogin: true }]
    return [unknownAddressHop, ...auth]
  }
  if (decision.kind !== 'denied' || decision.by !== 'address') return auth
  const what = `the controller answers 403 to ${clientIp?.text ?? 'this client'}`
  return [failingHop('route', { ...rangesField, what, fix: "allow the client's range" }), ...auth]
}

/**
 * With `satisfy any`, an allowed address replaces a password or session, so missing credentials are not a certain
 * failure. It never replaces a client certificate. Returns false if the client's credentials are not known.
 */
function addressMayReplaceCredentials(access: RequestAccessControls, { credentials }: WebRequest): boolean {
  if (!credentials || !access.satisfiesAny || access.protections.allowed.length === 0) return false
  return unmetRequirement(access, credentials)?.kind !== 'client certificate'
}

/** Returns a failing hop if the client is known to lack a required credential. */
export function authHops(auth: AuthPolicy, { credentials, scheme }: WebRequest, fieldOf: FieldLocator): readonly Hop[] {
  const unmet = credentials && unmetRequirement(auth, credentials)
  if (unmet === undefined) {
    if (scheme === 'https' || !auth.requirements?.some(({ kind }) => kind === 'client certificate')) return []
    const what = 'the URL needs a client certificate, which plain HTTP cannot carry'
    return [failingHop('route', { ...fieldOf('client certificate'), what, fix: 'use HTTPS', needsLogin: true })]
  }
  const what = `the URL needs a login: it ${printUnmetRequirement(unmet)}`
  return [
    failingHop('route', {
      ...fieldOf(unmet.kind),
      what,
      fix: 'log in, or ask with --credentials all',
      needsLogin: true,
    }),
  ]
}

/** Adds a note if source ranges are configured but nginx may see a node's address instead of the client's. */
export function addSnatWarning(
  { input, notes }: ExplainContext,
  model: Model,
  { protections }: RequestAccessControls,
  gateway?: ObjectRef,
): void {
  if (protections.allowed.length + protections.denied.length === 0) return
  for (const service of servicesWithSnat(servicesExposingNginx(input, model, gateway), model))
    notes.add(printSnatWarning(service))
}
