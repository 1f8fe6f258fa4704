// Lists the hosts and paths that each Ingress serves. For an Ingress that ingress-nginx or ingress-ts (Kubewire's
// replacement for it) accepts, they come from the controller's model: the nginx servers and locations that it would
// generate. For any other Ingress, they come from the spec.

import { type Ingress, printRef, refOf } from '@kubewire/kube-model'
import type { Route } from '@kubewire/nginx-gen'
import {
  backendsByName,
  defaultBackendName,
  isCanary as hasCanaryAnnotation,
  ingressFeatures,
} from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../../cluster/controllers.ts'
import { resolveCluster } from '../../cluster/resolve-cluster.ts'
import type { IngressOptions } from '../../input/ingress-input.ts'
import type { Input } from '../../input/input.ts'
import { upstreamNameOf } from './ingress-by-nginx.ts'
import { type IngressPathRule, listIngressPathRules } from './ingress-rules.ts'

/** A host and path whose requests go to an Ingress. */
export interface ServedPath {
  readonly ingress: Ingress
  /** Empty if the rule matches any host. */
  readonly host: string
  readonly path: string
  /** True if nginx matches the path as a regular expression. */
  readonly isRegex?: boolean
  /** The field path of the Ingress rule. */
  readonly field: string
  /** The name of the backend Service, or undefined for another kind of backend. */
  readonly service: string | undefined
  /** True for a canary Ingress, which gets only some of another Ingress's requests. */
  readonly isCanary: boolean
}

type ServedPathLister = (ingress: Ingress) => readonly ServedPath[]

/**
 * Returns a function that lists the paths of an Ingress. For ingress-nginx and ingress-ts, the list includes server
 * aliases and omits paths that an older Ingress already serves. A canary gets every path of the backend that it is
 * attached to. A rejected Ingress keeps its declared paths, because the input may lack the settings under which it is
 * accepted.
 */
export function createServedPathLister(input: Input, options: IngressOptions = {}): ServedPathLister {
  const listerByIngress = new Map<string, ServedPathLister>()
  for (const controller of resolveCluster(input, { ingress: options }).controllers()) {
    const listPaths = createModelPathLister(controller)
    for (const ref of controller.translation.accepted) listerByIngress.set(printRef(ref), listPaths)
  }
  return (ingress) => {
    const listPaths = listerByIngress.get(printRef(refOf(ingress, 'Ingress'))) ?? declaredPaths
    return listPaths(ingress)
  }
}

function declaredPaths(ingress: Ingress): readonly ServedPath[] {
  return listIngressPathRules([ingress]).map(({ host, path, field, backend }) => ({
    ingress,
    host,
    path: path || '/',
    field,
    service: backend?.service?.name,
    isCanary: hasCanaryAnnotation(ingress),
  }))
}

/** Indexes the nginx locations of one controller, and returns a function that lists an Ingress's paths from them. */
function createModelPathLister({ snapshot, translation: { value: model } }: InferredController): ServedPathLister {
  const backends = backendsByName(model)
  const pathLocations = model.servers.flatMap(({ host, aliases, locations }) =>
    locations
      // Skip the controller's own default backend, which gets the requests that match no rule.
      .filter(({ route }) => route.backend !== defaultBackendName)
      // `_` is nginx's catch-all server.
      .map(({ route, field }) => ({ host: host === '_' ? '' : host, aliases, route, field })),
  )
  const byIngress = Map.groupBy(pathLocations, ({ route }) => route.ingress && printRef(route.ingress))
  // A canary Ingress has no locations of its own. Its upstream, `NAMESPACE-SERVICE-PORT`, is listed in `alternatives`
  // of the main backend, and nginx uses only the first of those. Group the locations by that name, without the suffix
  // `~NAMESPACE~SERVICE` that the model adds if two names collide.
  const byCanary = Map.groupBy(pathLocations, ({ route }) =>
    backends.get(route.backend)?.alternatives[0]?.replace(/~.*/, ''),
  )
  return (ingress) => {
    const rules = listIngressPathRules([ingress])
    const ownLocations = byIngress.get(printRef(refOf(ingress, 'Ingress'))) ?? []
    const isCanary = ownLocations.length === 0 && ingressFeatures(ingress, snapshot, model)['canary'] !== undefined
    const locationsWithRule = isCanary ? canaryLocations(rules, byCanary) : withRules(ownLocations, rules)
    const paths = locationsWithRule.flatMap(({ host, aliases, route, field, rule }) =>
      [host, ...aliases].map((name) => ({
        ingress,
        host: name,
        path: route.rulePath,
        isRegex: route.match === 'regex',
        field: rule?.field ?? field,
        service: rule?.backend?.service?.name ?? route.serviceName,
        isCanary,
      })),
    )
    // Remove duplicates, because a Prefix path has two nginx locations.
    return [...new Map(paths.map((one) => [`${one.field} ${one.host}${one.path}`, one])).values()]
  }
}

/** An nginx location, with the host names of its server. */
interface PathLocation {
  readonly host: string
  readonly aliases: readonly string[]
  readonly route: Route
  readonly field: string
}

/** A location, with the Ingress rule that leads requests there, if it was found. */
interface LocationWithRule extends PathLocation {
  readonly rule: IngressPathRule | undefined
}

/** Pairs each rule of a canary Ingress with the locations that send a share of their requests to its upstream. */
function canaryLocations(
  rules: readonly IngressPathRule[],
  byCanary: ReadonlyMap<string | undefined, readonly PathLocation[]>,
): readonly LocationWithRule[] {
  return rules.flatMap((rule) => (byCanary.get(upstreamNameOf(rule)) ?? []).map((location) => ({ ...location, rule })))
}

/** Pairs each location of an ordinary Ingress with the rule that it was generated from. */
function withRules(locations: readonly PathLocation[], rules: readonly IngressPathRule[]): readonly LocationWithRule[] {
  return locations.map((location) => ({
    ...location,
    rule: rules.find((rule) => isRuleOf(rule, location.host, location.route)),
  }))
}

/**
 * Reports whether a location's `route` on the host `server` was generated from this rule. The `pathType` `default`
 * stands for `spec.defaultBackend`, which never matches here.
 *
 * Values are compared because the index in the location's `field`, such as `spec.rules[1]…`, may not fit the manifest.
 * The controller counts the rules after it has removed those for hosts that another namespace owns.
 */
function isRuleOf({ host, path, pathType, backend }: IngressPathRule, server: string, route: Route): boolean {
  return (
    pathType !== 'default' &&
    host === server &&
    (path || '/') === route.rulePath &&
    (pathType === 'Exact') === (route.pathType === 'Exact') &&
    backend?.service?.name === route.serviceName
  )
}
