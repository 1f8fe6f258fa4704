// Extracts the hosts, backend references and locations from the rules of one Ingress, without looking at other objects.
// It is one step of translating Ingresses into the model: the servers and backends from which nginx.conf is rendered.
// read-ingress.ts caches the result for each Ingress, because most Ingresses do not change between two translations.

import type { Ingress, IngressBackend, IngressPath, ObjectRef } from '@kubewire/kube-model'
import { qualifiedBackendName } from '../model/backend.ts'
import type { FeatureValues } from '../model/location.ts'
import { catchAllHost } from '../model/server.ts'

/** The field that names the backend for requests that match no rule of the Ingress. */
export const defaultBackendField = 'spec.defaultBackend'

/** A reference from an Ingress to a backend. `field` is its field path, such as `spec.defaultBackend`. */
export interface IngressBackendReference {
  readonly backend: IngressBackend
  readonly field: string
  /** The backend's name in the model. `undefined` if the backend is not a Service. */
  readonly name: string | undefined
}

/** An nginx location under construction. Replace it rather than mutate it, because later translations reuse it. */
export interface LocationDraft {
  readonly path: string
  readonly pathType: 'Exact' | 'Prefix'
  /** The backend's name in the model. Empty if the backend is not a Service. */
  readonly backend: string
  readonly serviceName: string
  readonly servicePort: string
  readonly ingress: ObjectRef | undefined
  /** The field of `ingress` that defines the location. */
  readonly field: string
  /** Whether this is the `/` location that a server gets if no rule defines one. */
  readonly isDefaultBackend: boolean
  /** If set, the reason why the location returns 503 to every request. */
  readonly denialReason: string | undefined
  /** The parsed annotations of the Ingress. */
  readonly features: FeatureValues
  /** Whether a rejected update has dropped the path, which was open. Another Ingress may then take it. */
  readonly isDropped?: boolean
  /** See `exemptHostOf`. */
  readonly exemptHost?: string
}

/** One path of a rule: its host and its location. */
export interface HostPath {
  readonly host: string
  readonly location: LocationDraft
}

/** The hosts, backends and paths of an Ingress's rules. */
export interface IngressRuleParts {
  /** The hosts in rule order. Consecutive rules with the same host give one entry. */
  readonly hosts: readonly string[]
  /**
   * The backend references in order of appearance. Repeated Service ports are listed once; other backends are all
   * listed.
   */
  readonly backendRefs: readonly IngressBackendReference[]
  /** The paths in rule order. */
  readonly paths: readonly HostPath[]
}

/** Extracts the hosts, backend references and locations of an Ingress. */
export function extractRuleParts({ spec }: Ingress, source: LocationSource): IngressRuleParts {
  const { ref, denialReason, features } = source
  const hosts: string[] = []
  const backendRefs: IngressBackendReference[] = []
  const paths: HostPath[] = []
  const seenBackends = new Set<string>()
  let current: NamedBackend | undefined
  const addReference = (backend: IngressBackend, name: string | undefined, field: string): void => {
    // Two Services can give the same backend name, so the Service's own name is needed to tell them apart. For example,
    // `api` with port `v1-http` and `api-v1` with port `http` both give `NAMESPACE-api-v1-http`.
    const identity = `${name} ${backend.service?.name}`
    if (name !== undefined && seenBackends.has(identity)) return
    seenBackends.add(identity)
    backendRefs.push({ backend, field, name })
  }
  const { defaultBackend, rules = [] } = spec ?? {}
  if (defaultBackend !== undefined)
    addReference(defaultBackend, ingressBackendName(source, defaultBackend), defaultBackendField)
  for (const [i, rule] of rules.entries()) {
    const host = hostOf(rule)
    if (hosts.at(-1) !== host) hosts.push(host)
    for (const [j, rulePath] of (rule.http?.paths ?? []).entries()) {
      const { backend } = rulePath
      const field = `spec.rules[${i}].http.paths[${j}]`
      current = namedBackend(source, backend, current)
      const { name, port } = current
      const { path, pathType } = normalizePath(rulePath)
      if (backend !== undefined) addReference(backend, name, `${field}.backend`)
      const location: LocationDraft = {
        path,
        pathType,
        backend: name ?? '',
        serviceName: backend?.service?.name ?? '',
        servicePort: port,
        ingress: ref,
        field,
        isDefaultBackend: false,
        denialReason,
        features,
      }
      paths.push({ host, location })
    }
  }
  return { hosts, backendRefs, paths }
}

/** The inputs, other than the Service port, that determine a backend's name. */
export interface BackendNamingScope {
  readonly namespace: string
  /** The backend names that collide between Services, and so need a suffix (see backend-identity.ts). */
  readonly collidingBackendNames?: ReadonlySet<string>
}

/** The properties of an Ingress that are copied into each of its locations. */
interface LocationSource extends BackendNamingScope {
  readonly ref: ObjectRef
  readonly denialReason: string | undefined
  readonly features: FeatureValues
}

/** A backend with its computed name and port. */
interface NamedBackend {
  readonly backend: IngressBackend | undefined
  readonly name: string | undefined
  readonly port: string
}

/** Computes the name and port of a backend. Most paths have the same backend as the `previous` one, which is reused. */
function namedBackend(
  scope: BackendNamingScope,
  backend: IngressBackend | undefined,
  previous: NamedBackend | undefined,
): NamedBackend {
  if (previous !== undefined && isSameBackend(previous.backend, backend)) return previous
  return { backend, name: ingressBackendName(scope, backend), port: portText(backend) }
}

function isSameBackend(a: IngressBackend | undefined, b: IngressBackend | undefined): boolean {
  const [first, second] = [a?.service, b?.service]
  if (first === undefined || second === undefined) return false
  return (
    first.name === second.name && first.port?.number === second.port?.number && first.port?.name === second.port?.name
  )
}

/** Returns the host of a rule in lower case, or the catch-all host if it has none. */
export function hostOf(rule: { readonly host?: string }): string {
  return rule.host ? rule.host.toLowerCase() : catchAllHost
}

/** Normalizes a rule's path: an empty path becomes `/`, and every type other than Exact becomes Prefix. */
function normalizePath(path: IngressPath): { readonly path: string; readonly pathType: 'Exact' | 'Prefix' } {
  return { path: path.path || '/', pathType: path.pathType === 'Exact' ? 'Exact' : 'Prefix' }
}

/**
 * Returns the model's name for a backend, or `undefined` if it is not a Service. The name is `namespace-service-port`,
 * with a suffix if it is in `collidingBackendNames`. As in ingress-nginx, a missing port is written as `INVALID`.
 */
export function ingressBackendName(
  { namespace, collidingBackendNames }: BackendNamingScope,
  backend: IngressBackend | undefined,
): string | undefined {
  const service = backend?.service
  if (service === undefined) return undefined
  const name = `${namespace}-${service.name}-${portText(backend) || 'INVALID'}`
  return collidingBackendNames?.has(name) ? qualifiedBackendName(name, namespace, service.name) : name
}

/** Returns the port number of an Ingress backend as text, or else its port name, or else an empty string. */
export function portText(backend: IngressBackend | undefined): string {
  const port = backend?.service?.port
  return port?.number ? String(port.number) : (port?.name ?? '')
}
