// Indexes the host names that Ingresses serve. An Ingress takes precedence over a Gateway API route with the same host
// on the same address, so the index is used to report such routes, and to decide which routes may still answer ACME
// challenges for the host.

import { printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { aliasPatterns } from '../../../read/claims/name-pattern.ts'
import type { Model } from '../../../read/model/model.ts'
import type { Server } from '../../../read/model/server.ts'
import { defaultConfigPaths } from '../../nginx-conf/paths.ts'
import { acmeSolverPaths } from '../acme/solver-paths.ts'
import { whyNoGateways } from '../gateway-conf/gateway-snippets.ts'
import { createRoutingContext, type RoutingContext } from '../routing.ts'

/** A host name that Ingresses serve, and that Gateway API routes on the same address therefore do not get. */
export interface IngressHost {
  readonly name: string
  /** The Ingress, formatted for messages. */
  readonly ingress: string
  /** The namespaces whose routes may answer ACME challenges for this host. */
  readonly solverNamespaces: readonly string[]
}

/**
 * Returns the host names that Ingresses take away from routes, including exact aliases and www redirects. A host whose
 * Ingresses only answer ACME challenges is normally omitted, because routes may serve its other paths.
 */
export const indexIngressHosts: (model: Model) => ReadonlyMap<string, IngressHost> = memoizeByIdentity(
  (model: Model) => {
    const { servers, wwwRedirects } = model
    let routing: RoutingContext | undefined
    const isUnavailableToRoutes = (server: Server): boolean => {
      const hasOnlyChallengePaths = acmeSolverPaths(server) !== undefined
      if (!hasOnlyChallengePaths || whyNoGateways(model) !== undefined) return true
      // Such a host is still unavailable if it needs its own nginx `server` block, which takes all paths of the host.
      routing ??= createRoutingContext(model, defaultConfigPaths, undefined)
      const whyServerBlock = routing.inspectServer(server).whyServerBlock
      return whyServerBlock !== undefined
    }
    const byName = new Map<string, IngressHost>()
    for (const { host, aliases, locations } of servers.filter(isUnavailableToRoutes)) {
      const refs = locations.flatMap(({ route }) => route.ingress ?? [])
      const ingress = refs[0] ? printRef(refs[0]) : 'an Ingress'
      const solverNamespaces = [...new Set(refs.map(({ namespace = 'default' }) => namespace))]
      // A wildcard or regex alias serves only hosts that no Gateway API route names, so only exact aliases conflict
      // with routes.
      const exact = aliases.filter((alias) => aliasPatterns(alias)[0]?.match === 'exact')
      for (const name of [host, ...exact]) byName.set(name, { name, ingress, solverNamespaces })
    }
    for (const { from: name, to } of wwwRedirects) {
      if (byName.has(name)) continue
      const target = byName.get(to) ?? { ingress: '', solverNamespaces: [] }
      byName.set(name, { ...target, name })
    }
    return byName
  },
)

/** A lookup in the result of `indexIngressHosts`. */
export type IngressHosts = Pick<ReadonlyMap<string, IngressHost>, 'get'>

/** Returns the Ingress host that matches `host`, either exactly or by a wildcard. */
export function findIngressHost(hosts: IngressHosts, host: string): IngressHost | undefined {
  return hosts.get(host) ?? hosts.get(host.replace(/^[^.]+/, '*'))
}

/** Reports whether an Ingress serves this host, either by its exact name or by a wildcard. */
export function hasIngressHost(model: Model, host: string): boolean {
  return findIngressHost(indexIngressHosts(model), host) !== undefined
}
