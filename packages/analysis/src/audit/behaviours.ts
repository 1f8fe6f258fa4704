// The behaviours that ingress-nginx applies without a manifest asking for them. The `audit` command lists the objects
// that each affects, because a user who migrates away must configure the behaviour explicitly or lose it.
// Source: ingress-nginx 1.15 defaults, controller and template.

import { type Ingress, type ObjectRef, refOf } from '@kubewire/kube-model'
import type { Location, Model, Server } from '@kubewire/nginx-gen'
import { catchAllHost, listHostClaims } from '@kubewire/nginx-gen/internal'

/** A behaviour that ingress-nginx applies by default, and that is therefore not visible in the manifests. */
export interface ImplicitBehaviour {
  readonly name: string
  readonly summary: string
  /** How to get the behaviour with Gateway API. Empty if that takes an implementation-specific policy. */
  readonly gatewayEquivalent: string
  /**
   * Returns the affected objects. `model` is the controller's translation of the Ingresses into nginx servers and
   * backends, and `acceptedIngresses` has the Ingresses that the controller accepted.
   */
  readonly findAffectedObjects: (model: Model, acceptedIngresses: readonly Ingress[]) => readonly ObjectRef[]
}

/** The implicit behaviours that `audit` looks for. */
export const implicitBehaviours: readonly ImplicitBehaviour[] = [
  {
    name: 'expressions-over-host',
    summary:
      'one Ingress with use-regex or rewrite-target makes every path of its host a case-insensitive regex, Exact ones too',
    gatewayEquivalent: 'each HTTPRoute rule has its own match type and is case-sensitive',
    findAffectedObjects: (model) => ingressesOfServers(model, ({ usesRegex }) => usesRegex),
  },
  {
    name: 'redirect-to-https',
    summary: 'hosts of an Ingress with tls redirect plain HTTP to HTTPS with 308',
    gatewayEquivalent: 'HTTPRoute on the HTTP listener with a RequestRedirect filter, for each host',
    findAffectedObjects: (model) =>
      model.settings['ssl-redirect'] ? ingressesOfServers(model, ({ host }) => hasTls(model, host)) : [],
  },
  {
    name: 'strict-transport-security',
    summary: 'HTTPS responses carry an HSTS header for one year, including subdomains',
    gatewayEquivalent: 'HTTPRoute: ResponseHeaderModifier filter with Strict-Transport-Security',
    findAffectedObjects: (model) =>
      model.settings.hsts ? ingressesOfServers(model, ({ host }) => hasTls(model, host)) : [],
  },
  {
    name: 'default-certificate',
    summary: 'hosts with a missing or invalid TLS Secret serve the default certificate',
    gatewayEquivalent: 'a listener without a usable certificate is not programmed at all',
    findAffectedObjects: (model) =>
      ingressesOfServers(model, ({ host }) => host !== catchAllHost && model.tls.hosts[host] === 'default'),
  },
  {
    name: 'hosts-shared-by-namespaces',
    summary: 'several namespaces add paths or canaries to one host; the oldest Ingress wins a conflict',
    gatewayEquivalent: 'Gateway: allowedRoutes says which namespaces may attach; conflicts go to the oldest route',
    findAffectedObjects: (_, acceptedIngresses) => ingressesSharingHosts(acceptedIngresses),
  },
  {
    name: 'body-limit',
    summary: 'request bodies over 1 MB are rejected with 413 unless proxy-body-size is set',
    gatewayEquivalent: '',
    findAffectedObjects: ingressesWithDefaultBodyLimit,
  },
  {
    name: 'retries',
    summary: 'a request that fails or times out is retried on another Pod, up to three attempts; POST is not retried',
    gatewayEquivalent: 'HTTPRoute: retry; most implementations do not retry by default',
    findAffectedObjects: (model) => ingressesOfServers(model, () => true),
  },
  {
    name: 'pods-without-kube-proxy',
    summary:
      'nginx balances over endpoints itself: sessionAffinity and traffic policies of the Service have no effect, unless service-upstream is set',
    gatewayEquivalent: 'the same with most implementations',
    findAffectedObjects: (model) => model.backends.map(({ service }) => service).filter((ref) => ref !== undefined),
  },
]

/** Reports whether a named host has a certificate. `catchAllHost` is nginx's server `_`, for hosts without a rule. */
function hasTls(model: Model, host: string): boolean {
  return host !== catchAllHost && Object.hasOwn(model.tls.hosts, host)
}

function ingressesOfServers({ servers }: Model, predicate: (server: Server) => boolean): ObjectRef[] {
  return servers.filter(predicate).flatMap(({ locations }) => ingressesOf(locations))
}

/**
 * Returns the Ingresses that share a host name with an Ingress of another namespace. Reads the Ingresses, because the
 * model omits the paths and aliases that lose a conflict.
 */
function ingressesSharingHosts(acceptedIngresses: readonly Ingress[]): ObjectRef[] {
  // A claim is an Ingress's use of a host name. A name that is only in `spec.tls` adds no paths to the host.
  const claims: { readonly host: string; readonly object: ObjectRef }[] = []
  for (const ingress of acceptedIngresses) {
    for (const { name, source } of listHostClaims(ingress))
      if (source !== 'tls') claims.push({ host: name, object: refOf(ingress, 'Ingress') })
  }
  return [...Map.groupBy(claims, ({ host }) => host).values()].flatMap((claimsOfHost) => {
    const objects = claimsOfHost.map(({ object }) => object)
    const namespaces = new Set(objects.map(({ namespace }) => namespace))
    return namespaces.size > 1 ? objects : []
  })
}

function ingressesOf(locations: readonly Location[]): ObjectRef[] {
  return locations.map(({ route }) => route.ingress).filter((ref) => ref !== undefined)
}

function ingressesWithDefaultBodyLimit({ settings, servers }: Model): ObjectRef[] {
  if (settings['proxy-body-size'] !== '1m') return []
  return servers.flatMap(({ locations }) => ingressesOf(locations.filter(hasDefaultBodyLimit)))
}

function hasDefaultBodyLimit({ features }: Location): boolean {
  // `features` has the parsed annotations of a location. `bodySize` is the value of `proxy-body-size`.
  const { bodySize = '1m' } = (features['proxy'] ?? {}) as { readonly bodySize?: string }
  return bodySize === '1m'
}
