// Reads the hosts and paths of routing objects as they are written, placeholders included. The objects may be invalid.

import type { Ingress, KubeObject } from '@kubewire/kube-model'
import { valuesAt } from './values-at.ts'

export interface RulePattern {
  /** Such as `shop.${DOMAIN}`. A missing host is `*`. */
  readonly host: string
  /** Whether nginx prefers an Ingress for the exact host, as it does to a wildcard. */
  readonly isFallback: boolean
  readonly paths: readonly string[]
}

/** A value that is not a string may be an unquoted `{{ }}`, and so stands for any text. */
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

/** Returns the parts of an Ingress that choose its controller and load balancer, if they are well-formed. */
export function placementOf(object: KubeObject): Ingress | undefined {
  const [ingressClassName] = valuesAt(object, 'spec.ingressClassName')
  const { name = '', namespace = 'default', annotations = {} } = object.metadata ?? {}
  const texts = [name, namespace, ingressClassName ?? '', ...Object.values(annotations ?? {})]
  if (object.kind !== 'Ingress' || texts.some((one) => typeof one !== 'string')) return undefined
  const spec = typeof ingressClassName === 'string' ? { ingressClassName } : {}
  return { kind: 'Ingress', metadata: { name, namespace, annotations: { ...annotations } }, spec }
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
