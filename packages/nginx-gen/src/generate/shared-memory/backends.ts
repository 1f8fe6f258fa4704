// Serializes the data that nginx keeps in shared memory rather than in nginx.conf: backends with their endpoints and
// load balancing, certificates by host, and routes by host. The controller pushes changes to it without a reload.
//
// The field names must match those that lua/kubewire/backends.lua, certificates.lua and routes.lua read.

import type { Problem } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { whyDestinationForbidden } from '../../read/destinations/policy.ts'
import { type ControllerOptions, defaultControllerOptions } from '../../read/flags/controller-options.ts'
import { type Backend, type Balancing, backendLabel, type CookieAffinity } from '../../read/model/backend.ts'
import { routerPortKey } from '../../read/model/gateway-keys.ts'
import type { Model } from '../../read/model/model.ts'
import type { Certificate } from '../../read/model/tls.ts'
import { listenerKey } from '../routing/gateway-entries/gateway-keys.ts'
import { namesUnderWildcardAliases } from '../routing/hosts/alias-certificates.ts'
import type { RouteTable } from '../routing/table/table.ts'

/**
 * The contents of nginx's shared memory for a model, ready to be pushed. The values are JSON or PEM text, and the keys
 * are sorted.
 */
export interface DynamicData {
  /** Maps each backend's name to its JSON. */
  readonly backends: { readonly [name: string]: string }
  /**
   * Maps each host, wildcard or Gateway listener (by its `listenerKey`) to a certificate ID. There are two special
   * kinds of key:
   *
   * - `C NAME` marks a name that an Ingress or route serves itself, and that therefore must not get the certificate of
   *   a matching wildcard `server-alias`.
   * - `M1 KEY`, `M2 KEY` and so on hold the additional certificates of the listener whose `listenerKey` is KEY.
   */
  readonly servers: { readonly [host: string]: string }
  /** Maps each certificate ID to its chain and private key as PEM. Never log these values. */
  readonly certificates: { readonly [id: string]: string }
  /** The routing table, in which Lua looks up the hosts that have no server block of their own. */
  readonly routes: RouteTable
}

/** Returns the addresses that a DNS name last resolved to, or an empty list if there are none. */
export type ResolveName = (name: string) => readonly string[]

/**
 * Returns the backends, certificates and routes of a model in the form that nginx's Lua code reads from shared memory.
 *
 * @param resolve - supplies the addresses of `ExternalName` Services, whose endpoint is a DNS name
 * @param routes - the routing table, as `renderRouted` returns it in `table`; it is passed through unchanged
 */
export function dynamicData(model: Model, resolve: ResolveName = () => [], routes: RouteTable = {}): DynamicData {
  const certificates = model.tls.certificates.map((certificate) => [certificate.id, pemOf(certificate)] as const)
  return {
    backends: backendTexts(model.backends, resolve, model.options),
    servers: certificateIdsByName(model),
    certificates: Object.fromEntries(certificates),
    routes,
  }
}

function certificateIdsByName(model: Model): DynamicData['servers'] {
  const servers = Object.entries(model.tls.hosts).map(([host, id]) => [host.toLowerCase(), id] as const)
  // The value is a placeholder: only the presence of the key matters.
  for (const name of namesUnderWildcardAliases(model)) servers.push([`C ${name}`, 'claimed'])
  for (const port of model.gateway?.ports ?? []) {
    for (const [hostname, id] of Object.entries(port.certificates))
      servers.push([listenerKey(routerPortKey(port), hostname), id])
    for (const [hostname, ids] of Object.entries(port.moreCertificates ?? {}))
      for (const [index, id] of ids.entries())
        servers.push([`M${index + 1} ${listenerKey(routerPortKey(port), hostname)}`, id])
  }
  return Object.fromEntries(servers.sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Serializes backends as a map from name to JSON. Resolved addresses that `options` does not allow as destinations are
 * omitted.
 */
export function backendTexts(
  backends: readonly Backend[],
  resolve: ResolveName = () => [],
  options: ControllerOptions = defaultControllerOptions,
): { readonly [name: string]: string } {
  return Object.fromEntries(
    backends.flatMap((backend) => {
      // A backend without DNS names does not depend on `resolve`, so its JSON can be cached.
      const hasOnlyAddresses = backend.endpoints.every(({ address }) => isAddress(address))
      const json = hasOnlyAddresses
        ? cachedJson(backend)
        : JSON.stringify(backendData(withResolvedEndpoints(backend, resolve, options)))
      const entry = [backend.name, json] as const
      // Backend names join namespace and Service with `-`, so `shop/eu-api` and `shop-eu/api` collide. Such backends
      // have the suffix `~NAMESPACE~SERVICE`, which `backendLabel` removes. An `ambiguous` entry under the plain name
      // tells Lua to look again with the suffix.
      const name = backendLabel(backend.name)
      return name === backend.name ? [entry] : [entry, [name, JSON.stringify({ name, ambiguous: true })] as const]
    }),
  )
}

const pemOf = memoizeByIdentity(({ certificate, key }: Certificate) => `${certificate.trim()}\n${key.trim()}\n`)

const cachedJson = memoizeByIdentity((backend: Backend) => JSON.stringify(backendData(backend)))

/** Returns the sorted DNS names among a model's endpoints. The caller must resolve them for `dynamicData`. */
export function externalNames(model: Model): readonly string[] {
  const names = model.backends.flatMap((backend) => backend.endpoints.map((endpoint) => endpoint.address))
  return [...new Set(names.filter((address) => !isAddress(address)))].sort()
}

function backendData(backend: Backend): { readonly [key: string]: unknown } {
  const { balancing, affinity, canary } = backend
  const algorithm = algorithmOf(balancing, affinity)
  // Among the backends of Services, only those of Gateway API routes have an underscore in their name.
  const isRouteBackend = backend.service !== undefined && backend.name.includes('_')
  return {
    name: backendLabel(backend.name),
    algorithm,
    // With `failover`, Lua skips an endpoint for a while after a failed connection. `undefined` omits the field.
    failover: isRouteBackend && algorithm === 'round_robin' ? true : undefined,
    hashBy: balancing.kind === 'hash' ? balancing.key : undefined,
    subsetSize: balancing.kind === 'hash' ? balancing.subsetSize : undefined,
    endpoints: backend.endpoints.map(({ address, port }) => ({ address, port: String(port) })),
    affinity: affinity && affinityData(affinity),
    canary,
    // COMPAT: if a backend has several canaries, only the first is used.
    alternative: backend.alternatives[0],
  }
}

// Cookie affinity takes precedence over hashing, and hashing over `load-balance` (ingress-nginx rootfs balancer.lua,
// choice of implementation).
function algorithmOf(balancing: Balancing, affinity: CookieAffinity | undefined): string {
  if (affinity !== undefined) return `sticky_${affinity.mode}`
  if (balancing.kind === 'hash') return balancing.subsetSize === undefined ? 'chash' : 'chashsubset'
  return balancing.kind === 'ewma' ? 'ewma' : 'round_robin'
}

function affinityData(affinity: CookieAffinity): { readonly [key: string]: unknown } {
  return {
    name: affinity.cookieName,
    path: affinity.path,
    domain: affinity.domain,
    sameSite: affinity.sameSite,
    conditionalSameSiteNone: affinity.conditionalSameSiteNone,
    secure: affinity.secure,
    expires: affinity.expiresSeconds,
    maxAge: affinity.maxAgeSeconds,
    changeOnFailure: affinity.changeOnFailure,
    locations: affinity.locations,
    ingressBackends: affinity.ingressBackends,
  }
}

/**
 * Returns a warning for each address of an ExternalName Service that is not allowed as a destination, whether it is
 * written directly or resolved.
 */
export function forbiddenAddressProblems(
  { service, endpoints }: Pick<Backend, 'service' | 'endpoints'>,
  resolve: ResolveName,
  options: ControllerOptions,
): readonly Problem[] {
  return endpoints.flatMap(({ address: name, port }) =>
    (isAddress(name) ? [name] : resolve(name)).flatMap((address): readonly Problem[] => {
      const message = whyDestinationForbidden({ address, port, purpose: 'endpoint' }, options)
      if (service === undefined || message === undefined) return []
      const fallback = 'this address is not used'
      return [
        { code: 'NGX_DESTINATION', severity: 'warning', object: service, path: 'spec.externalName', message, fallback },
      ]
    }),
  )
}

function withResolvedEndpoints(backend: Backend, resolve: ResolveName, options: ControllerOptions): Backend {
  // `purpose` selects the rules for forbidden addresses. A backend with DNS names but no Service is the external auth
  // server of the `auth-keepalive` annotation.
  const purpose = backend.service === undefined ? 'auth' : 'endpoint'
  const endpoints = backend.endpoints.flatMap(({ address: name, port }) =>
    (isAddress(name) ? [name] : resolve(name))
      .filter((address) => whyDestinationForbidden({ address, port, purpose }, options) === undefined)
      .map((address) => ({ address, port })),
  )
  return { ...backend, endpoints }
}

function isAddress(text: string): boolean {
  return text.includes(':') || /^\d+\.\d+\.\d+\.\d+$/.test(text)
}
