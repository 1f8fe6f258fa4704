// Builds the backends (Service ports with their endpoints) that Ingresses refer to. A draft is a backend that is still
// being built. A user of a backend is an Ingress that refers to it.
//
// Several Ingresses can use one backend, but only one of them supplies its settings: the load balancing, and whether it
// is reachable only as a canary. That Ingress is the first of these that exists:
//
// 1. the last Ingress that names the backend in `spec.defaultBackend` (a canary counts only if all users are canaries);
// 2. if the oldest user of the backend is a canary, a non-canary Ingress that uses it on another host or path;
// 3. the oldest user.
//
// Source: ingress-nginx 1.15 controller.go createUpstreams.

import { type IngressBackend, type ObjectRef, type Problem, refOf, type Service } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { balancing } from '../annotations/balancing.ts'
import { canary } from '../annotations/canary.ts'
import { featureOf } from '../model/annotation.ts'
import { type Backend, type BackendEndpoint, defaultBackendName } from '../model/backend.ts'
import { addAuthBackends } from './auth-backends.ts'
import { clusterIpEndpoints, firstPortEndpoints, serviceEndpoints } from './backend-endpoints.ts'
import { describeMissingBackend, needsNoBackend } from './backend-use.ts'
import type { BackendDraft, ParsedIngress, ReadContext } from './drafts.ts'
import type { EndpointSliceLookup } from './endpoints.ts'
import { defaultBackendField, portText } from './rule-parts.ts'

/**
 * Returns the backends by name: first `globalDefault`, for requests that match no rule, then all that `ingresses`
 * (oldest first) refer to, then the external auth services that use `auth-keepalive`.
 */
export function collectBackends(
  ingresses: readonly ParsedIngress[],
  globalDefault: Backend,
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
  problems: Problem[],
): Map<string, BackendDraft> {
  const drafts = new Map<string, BackendDraft>()
  drafts.set(defaultBackendName, { ...globalDefault, affinityMode: undefined, alternatives: [], isCanaryOnly: false })
  const ownerByBackendName = defaultBackendOwners(ingresses)
  const reportIfMissing = createMissingServiceReporter(problems)
  for (const parsed of ingresses) {
    for (const { backend, field: referenceField, name } of parsed.backendRefs) {
      if (name === undefined) {
        problems.push(backendProblem(parsed, referenceField, 'the backend is not a Service', 'the path is ignored'))
        continue
      }
      const defaultBackendOwner = ownerByBackendName.get(name)
      let draft = drafts.get(name)
      if (draft === undefined) {
        // These are cases 1 to 3 of the file header. `parsed` is the oldest user, because no draft exists yet.
        const settingsSource = defaultBackendOwner ?? findNonCanaryIngress(parsed, name, ingresses) ?? parsed
        const field = defaultBackendOwner === undefined ? referenceField : defaultBackendField
        draft = buildBackendDraft(name, backend, settingsSource, context, endpointSlicesOf, field)
        drafts.set(name, draft)
        reportIfMissing(draft, backend, settingsSource, field)
      }
      reportIfMissing(draft, backend, parsed, referenceField)
      // The first canary that uses the backend supplies its canary rules (header, cookie and weight), unless another
      // Ingress defines the backend through `spec.defaultBackend`.
      const isDefaultOfOther = defaultBackendOwner !== undefined && defaultBackendOwner !== parsed
      if (parsed.isCanary && !isDefaultOfOther) draft.canary ??= featureOf(parsed.features, canary)
    }
  }
  addAuthBackends(ingresses, context, drafts)
  return drafts
}

/** Reports a backend's missing Service once, for the first user that needs it. */
function createMissingServiceReporter(
  problems: Problem[],
): (draft: BackendDraft, backend: IngressBackend, user: ParsedIngress, field: string) => void {
  const reported = new Set<BackendDraft>()
  return (draft, backend, user, field) => {
    if (draft.service !== undefined || draft.name === defaultBackendName || reported.has(draft) || needsNoBackend(user))
      return
    reported.add(draft)
    const missing = { kind: 'Service', namespace: user.namespace, name: backend.service?.name ?? '' }
    problems.push({
      ...backendProblem(user, field, 'the Service does not exist', describeMissingBackend(user)),
      missing,
    })
  }
}

/**
 * Maps each backend named in a `spec.defaultBackend` to the Ingress that defines it. COMPAT: that field recreates the
 * backend even if an older Ingress uses it, so the last such Ingress decides its balancing and whether it is a canary
 * (controller.go createUpstreams). A canary does not take over a backend that non-canary Ingresses use.
 */
function defaultBackendOwners(ingresses: readonly ParsedIngress[]): ReadonlyMap<string, ParsedIngress> {
  const ownerByBackendName = new Map<string, ParsedIngress>()
  for (const parsed of ingresses) {
    // `spec.defaultBackend` is always the first reference of an Ingress.
    const first = parsed.backendRefs[0]
    if (first?.name === undefined || first.field !== defaultBackendField) continue
    const { name } = first
    if (parsed.isCanary && isUsedByNonCanary(name, ingresses)) continue
    ownerByBackendName.set(name, parsed)
  }
  return ownerByBackendName
}

function isUsedByNonCanary(backendName: string, ingresses: readonly ParsedIngress[]): boolean {
  return ingresses.some(
    ({ isCanary, backendRefs }) => !isCanary && backendRefs.some(({ name }) => name === backendName),
  )
}

/**
 * If `parsed` is a canary, finds a non-canary Ingress that serves the same backend on another host or path, such as a
 * preview site. That Ingress then defines the backend as if it were the older one.
 */
function findNonCanaryIngress(
  parsed: ParsedIngress,
  name: string,
  ingresses: readonly ParsedIngress[],
): ParsedIngress | undefined {
  if (!parsed.isCanary) return undefined
  for (const other of ingresses) {
    if (other.isCanary) continue
    for (const { host, location } of other.paths) {
      if (location.backend === name && !hasPath(parsed, host, location.path)) return other
    }
  }
  return undefined
}

function hasPath(parsed: ParsedIngress, host: string, path: string): boolean {
  return parsed.paths.some((own) => own.host === host && own.location.path === path)
}

const refOfService = memoizeByIdentity((service: Service) => refOf(service, 'Service'))

/** Builds a backend with the settings of `settingsSource`. `field` is where that Ingress refers to it. */
function buildBackendDraft(
  name: string,
  backend: IngressBackend,
  settingsSource: ParsedIngress,
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
  field: string,
): BackendDraft {
  const service = context.snapshot.services.get(backend.service?.name ?? '', settingsSource.namespace)
  const balancingSettings = featureOf(settingsSource.features, balancing)
  const port = portText(backend)
  let endpoints: readonly BackendEndpoint[] = []
  if (service !== undefined) {
    const clusterIp = balancingSettings.usesClusterIp ? clusterIpEndpoints(service, port) : undefined
    endpoints = clusterIp ?? serviceEndpoints(service, port, endpointSlicesOf, context.options)
  }
  return {
    name,
    service: service === undefined ? undefined : refOfService(service),
    port,
    endpoints,
    ...(balancingSettings.usesClusterIp && { usesClusterIp: true }),
    balancing: balancingSettings.balancing,
    affinity: undefined,
    affinityMode: undefined,
    canary: undefined,
    alternatives: [],
    isCanaryOnly: settingsSource.isCanary,
    settingsOrigin: { ingress: settingsSource.ingress, isFromDefaultBackend: field === defaultBackendField },
  }
}

/** Converts a draft to a backend of the model. */
export function finishBackend(draft: BackendDraft): Backend {
  const { affinity, affinityMode } = draft
  return {
    name: draft.name,
    service: draft.service,
    port: draft.port,
    endpoints: draft.endpoints,
    ...(draft.usesClusterIp && { usesClusterIp: true }),
    balancing: draft.balancing,
    affinity: affinity === undefined ? undefined : { ...affinity, mode: affinityMode ?? 'balanced' },
    canary: draft.canary,
    alternatives: draft.alternatives,
  }
}

/**
 * Builds the backend for requests that match no rule: `--default-backend-service` if it has endpoints, otherwise the
 * built-in 404 server.
 */
export function buildDefaultBackend(
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
  problems: Problem[],
): Backend {
  const { options, snapshot } = context
  const [namespace = '', name = ''] = (options.defaultBackendService ?? '').split('/')
  const service = name === '' ? undefined : snapshot.services.get(name, namespace)
  const endpoints = firstPortEndpoints(service, endpointSlicesOf, options)
  if (name !== '' && endpoints.length === 0) {
    const object: ObjectRef = { kind: 'Service', namespace, name }
    problems.push({
      code: 'NGX_BACKEND',
      severity: 'warning',
      object,
      path: '',
      message:
        service === undefined ? 'the default backend does not exist' : 'the default backend has no ready endpoint',
      fallback: 'the built-in 404 answers',
    })
  }
  return {
    name: defaultBackendName,
    service: service === undefined ? undefined : refOf(service, 'Service'),
    port: '',
    endpoints: endpoints.length > 0 ? endpoints : [{ address: '127.0.0.1', port: options.defaultServerPort }],
    balancing: { kind: 'round-robin' },
    affinity: undefined,
    canary: undefined,
    alternatives: [],
  }
}

function backendProblem(parsed: ParsedIngress, field: string, message: string, fallback: string): Problem {
  return { code: 'NGX_BACKEND', severity: 'warning', object: parsed.ref, path: field, message, fallback }
}
