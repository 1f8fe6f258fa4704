// Reads the hosts and paths of routing objects as they are written, placeholders included. The objects may be invalid.

import type { Ingress, KubeObject } from '@kubewire/kube-model'
import type { RulePattern } from './input.ts'
import { placeholderPattern } from './repository-files.ts'
import { valuesAt } from './values-at.ts'

/** A value of another type counts as a wildcard. `String` could throw for a mapping. */
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '*')
const textsAt = (root: unknown, path: string): readonly string[] => valuesAt(root, path).map(textOf)
const orDefault = <T>(values: readonly T[], fallback: T): readonly T[] => (values.length > 0 ? values : [fallback])

/** A rule without paths, or an entry without a path, takes all requests. */
const pathsOf = (rule: unknown, entries: string, field: string): readonly string[] =>
  orDefault(valuesAt(rule, entries), {}).map((entry) => textsAt(entry, field)[0] || '/')

/** Lists the rules and aliases of an Ingress, or the host names of a Gateway API route. */
export function listRulePatterns(object: KubeObject): readonly RulePattern[] {
  if (/^(?:HTTP|GRPC|TLS|TCP)Route$/.test(object.kind ?? '')) {
    const paths = valuesAt(object, 'spec.rules').flatMap((rule) => pathsOf(rule, 'matches', 'path.value'))
    return orDefault(textsAt(object, 'spec.hostnames'), '*').map((host) => ({ host, isFallback: false, paths }))
  }
  if (object.kind !== 'Ingress') return []
  const rules = orDefault(valuesAt(object, 'spec.rules'), '*').map((rule) => {
    const host = typeof rule === 'string' ? rule : textsAt(rule, 'host')[0] || '*'
    return { host, isFallback: host.startsWith('*'), paths: pathsOf(rule, 'http.paths', 'path') }
  })
  const aliases = textOf(object.metadata?.annotations?.['nginx.ingress.kubernetes.io/server-alias'] ?? '').split(',')
  return [...rules, ...aliases.flatMap((one) => (one.trim() ? { host: one.trim(), isFallback: false, paths: [] } : []))]
}

/** These annotations do not choose a load balancer, whatever their value. */
const unrelatedAnnotation = /^(?:nginx\.ingress\.kubernetes|cert-manager)\.io\/|\/certificate-arn$/

/** Returns the parts of an Ingress that choose its controller and load balancer, if they are all known. */
export function placementOf(object: KubeObject): Ingress | undefined {
  if (object.kind !== 'Ingress' || valuesAt(object, 'status.loadBalancer.ingress').length > 0) return undefined
  const [ingressClassName] = valuesAt(object, 'spec.ingressClassName')
  const { name = '', namespace = 'default' } = object.metadata ?? {}
  const all = object.metadata?.annotations ?? {}
  const entries = Object.entries(all).filter(([key]) => !unrelatedAnnotation.test(key))
  const texts = [name, namespace, ingressClassName ?? '', ...entries.flat()]
  if (typeof all !== 'object' || !texts.every((one) => typeof one === 'string' && !placeholderPattern.test(one)))
    return undefined
  const spec = typeof ingressClassName === 'string' ? { ingressClassName } : {}
  return { kind: 'Ingress', metadata: { name, namespace, annotations: Object.fromEntries(entries) }, spec }
}

/** Where the kinds of `vendorRouteKinds` have their hosts, other than Traefik's. */
const vendorHostPaths = ['host', 'hosts', 'hostname', 'virtualhost.fqdn', 'virtualHost.domains', 'http.match.hosts']

/** Lists the hosts that a route of another product publishes. A regex starts with `~`, as in an alias. */
export function listVendorHosts(object: KubeObject): readonly string[] {
  // Without a gateway, an Istio VirtualService applies only inside the mesh.
  const isOfIstio = object.apiVersion?.startsWith('networking.istio.io/')
  if (isOfIstio && textsAt(object, 'spec.gateways').every((name) => name === 'mesh')) return []
  const ofTraefik = textsAt(object, 'spec.routes.match').flatMap((match) =>
    [...match.matchAll(/\bHost(?:SNI)?(Regexp)?\(((?:\s*[`"][^`"]*[`"]\s*,?)+)/gi)].flatMap(([, isRegex, list = '']) =>
      list.split(/[`"]/).flatMap((text, index) => (index % 2 === 0 ? [] : `${isRegex ? '~' : ''}${text}`)),
    ),
  )
  return [...ofTraefik, ...vendorHostPaths.flatMap((path) => textsAt(object, `spec.${path}`))]
}
