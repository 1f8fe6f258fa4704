// What the data plane holds beside the configuration text: backends with endpoints and balancing, certificates by host,
// routes by host. Changing it reloads nothing. The Lua side reads these names: lua/kubewire/backends.lua, certificates.lua
// and routes.lua.

import type { Problem } from '@kubewire/kube-model'
import { whyForbidden } from '../../read/destinations/policy.ts'
import { type ControllerOptions, defaultControllerOptions } from '../../read/flags/controller-options.ts'
import { type Backend, type Balancing, backendLabel, type CookieAffinity } from '../../read/model/backend.ts'
import { socketName } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { Certificate } from '../../read/model/tls.ts'
import { listenerKey } from '../routing/gateway-entry.ts'
import { namesUnderAliases } from '../routing/listed-names.ts'
import type { RouteTable } from '../routing/table.ts'

/** The data of a model, ready to be pushed. Texts are JSON or PEM; keys are sorted. */
export interface DynamicData {
  /** Backend name → JSON. */
  readonly backends: { readonly [name: string]: string }
  /**
   * Host or mask → certificate id. `C NAME` marks a name that must not get the certificate of its mask. `M1 KEY`, `M2 KEY`
   * and so on have more certificates of a listener.
   */
  readonly servers: { readonly [host: string]: string }
  /** Certificate id → chain and key as PEM. Never log. */
  readonly certificates: { readonly [id: string]: string }
  /** Host → JSON of its routes; empty where hosts are servers. */
  readonly routes: RouteTable
}

/** Addresses of a DNS name as last looked up; an empty list when there are none. */
export type ResolveName = (name: string) => readonly string[]

/**
 * The data of a model.
 *
 * @param resolve - for endpoints of `ExternalName` Services, whose address is a name
 * @param routes - the table of `renderRouted`
 */
export function dynamicData(model: Model, resolve: ResolveName = () => [], routes: RouteTable = {}): DynamicData {
  const certificates = model.tls.certificates.map((one) => [one.id, pemOf(one)] as const)
  const servers = Object.entries(model.tls.hosts).map(([host, id]) => [host.toLowerCase(), id] as const)
  for (const name of namesUnderAliases(model)) servers.push([`C ${name}`, 'claimed'])
  for (const port of model.gateway?.ports ?? []) {
    for (const [hostname, id] of Object.entries(port.certificates))
      servers.push([listenerKey(socketName(port), hostname), id])
    for (const [hostname, ids] of Object.entries(port.moreCertificates ?? {}))
      for (const [at, id] of ids.entries()) servers.push([`M${at + 1} ${listenerKey(socketName(port), hostname)}`, id])
  }
  return {
    backends: backendTexts(model.backends, resolve, model.options),
    servers: Object.fromEntries(servers.sort(([a], [b]) => (a < b ? -1 : 1))),
    certificates: Object.fromEntries(certificates),
    routes,
  }
}

/** The data of some backends: name → JSON. Resolved addresses that tenants may not reach under `options` are omitted. */
export function backendTexts(
  backends: readonly Backend[],
  resolve: ResolveName = () => [],
  options: ControllerOptions = defaultControllerOptions,
): { readonly [name: string]: string } {
  return Object.fromEntries(
    backends.flatMap((one) => {
      const isFixed = one.endpoints.every(({ address }) => isAddress(address))
      const entry = [
        one.name,
        isFixed ? fixedText(one) : JSON.stringify(backendData(resolved(one, resolve, options))),
      ] as const
      const name = backendLabel(one.name)
      return name === one.name ? [entry] : [entry, [name, JSON.stringify({ name, ambiguous: true })] as const]
    }),
  )
}

const pemOf = oncePerObject(({ certificate, key }: Certificate) => `${certificate.trim()}\n${key.trim()}\n`)

const fixedText = oncePerObject((backend: Backend) => JSON.stringify(backendData(backend)))

/** DNS names among the endpoints of a model, sorted: what the daemon must look up. */
export function externalNames(model: Model): readonly string[] {
  const names = model.backends.flatMap((backend) => backend.endpoints.map((endpoint) => endpoint.address))
  return [...new Set(names.filter((address) => !isAddress(address)))].sort()
}

function backendData(backend: Backend): { readonly [key: string]: unknown } {
  const { balancing, affinity, canary } = backend
  const algorithm = algorithmOf(balancing, affinity)
  return {
    name: backendLabel(backend.name),
    algorithm,
    // Only the backends of Gateway routes have an underscore in their name.
    failover: (algorithm === 'round_robin' && backend.name.includes('_') && backend.service !== undefined) || undefined,
    hashBy: balancing.kind === 'hash' ? balancing.key : undefined,
    subsetSize: balancing.kind === 'hash' ? balancing.subsetSize : undefined,
    endpoints: backend.endpoints.map(({ address, port }) => ({ address, port: String(port) })),
    affinity: affinity && affinityData(affinity),
    canary,
    // COMPAT: of several canaries of one backend only the first is ever used.
    alternative: backend.alternatives[0],
  }
}

// Affinity beats hashing beats the algorithm (ingress-nginx rootfs balancer.lua, choice of implementation).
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

/** A problem for each forbidden address that an ExternalName Service names or resolves to. */
export function forbiddenAddresses(
  { service, endpoints }: Pick<Backend, 'service' | 'endpoints'>,
  resolve: ResolveName,
  options: ControllerOptions,
): readonly Problem[] {
  return endpoints.flatMap(({ address: name, port }) =>
    (isAddress(name) ? [name] : resolve(name)).flatMap((address): readonly Problem[] => {
      const message = whyForbidden({ address, port, use: 'endpoint' }, options)
      if (service === undefined || message === undefined) return []
      const fallback = 'this address is not used'
      return [
        { code: 'NGX_DESTINATION', severity: 'warning', object: service, path: 'spec.externalName', message, fallback },
      ]
    }),
  )
}

function resolved(backend: Backend, resolve: ResolveName, options: ControllerOptions): Backend {
  // Only the backends of `auth-keepalive` have names and no Service.
  const use = backend.service === undefined ? 'auth' : 'endpoint'
  const endpoints = backend.endpoints.flatMap(({ address: name, port }) =>
    (isAddress(name) ? [name] : resolve(name))
      .filter((address) => whyForbidden({ address, port, use }, options) === undefined)
      .map((address) => ({ address, port })),
  )
  return { ...backend, endpoints }
}

function isAddress(text: string): boolean {
  return text.includes(':') || /^\d+\.\d+\.\d+\.\d+$/.test(text)
}
