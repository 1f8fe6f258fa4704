// Reads the hosts and paths of routing objects as they are written, placeholders included. The objects may be invalid.

import type { KubeObject } from '@kubewire/kube-model'
import { valuesAt } from './values-at.ts'

export interface RulePattern {
  /** Such as `shop.${DOMAIN}`. A missing host is `*`. */
  readonly host: string
  /** Whether nginx prefers an Ingress for the exact host, as it does to a wildcard or an alias. */
  readonly isFallback: boolean
  readonly paths: readonly string[]
}

const textsAt = (root: unknown, path: string): readonly string[] => valuesAt(root, path).map(String)

/** Lists the rules and aliases of an Ingress, or the host names of a Gateway API route. */
export function listRulePatterns(object: KubeObject): readonly RulePattern[] {
  if (object.kind?.endsWith('Route')) {
    const hosts = textsAt(object, 'spec.hostnames')
    return (hosts.length > 0 ? hosts : ['*']).map((host) => ({ host, isFallback: false, paths: [] }))
  }
  if (object.kind !== 'Ingress') return []
  const rules = valuesAt(object, 'spec.rules')
  const aliases = String(object.metadata?.annotations?.['nginx.ingress.kubernetes.io/server-alias'] ?? '')
  return [
    ...(rules.length > 0 ? rules : ['*']).map((rule) => {
      const host = typeof rule === 'string' ? rule : textsAt(rule, 'host')[0] || '*'
      return { host, isFallback: host.startsWith('*'), paths: textsAt(rule, 'http.paths.path') }
    }),
    ...aliases.split(',').flatMap((one) => (one.trim() ? { host: one.trim(), isFallback: true, paths: [] } : [])),
  ]
}

/** Where the kinds of `vendorRouteKinds` have their hosts, other than Traefik's. */
const vendorHostPaths = ['host', 'hosts', 'hostname', 'virtualhost.fqdn', 'virtualHost.domains', 'http.match.hosts']

/** Lists the hosts that a route of another product publishes. */
export function listVendorHosts(object: KubeObject): readonly string[] {
  // Without a gateway, an Istio VirtualService applies only inside the mesh.
  const isOfIstio = object.apiVersion?.startsWith('networking.istio.io/')
  if (isOfIstio && textsAt(object, 'spec.gateways').every((name) => name === 'mesh')) return []
  const ofTraefik = textsAt(object, 'spec.routes.match').flatMap((match) =>
    [...match.matchAll(/\bHost(?:SNI)?\(((?:\s*[`"][^`"]*[`"]\s*,?)+)/gi)].flatMap(([, list = '']) =>
      list.split(/[`"]/).filter((_, index) => index % 2 === 1),
    ),
  )
  return [...ofTraefik, ...vendorHostPaths.flatMap((path) => textsAt(object, `spec.${path}`))]
}
