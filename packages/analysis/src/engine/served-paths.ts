// Lists the hosts and paths that each Ingress serves, for the route listings. They come from the controller's model
// where there is one, and otherwise from the Ingress's spec.

import { groupBy, type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { backendsByName, defaultBackendName, ingressFeatures, type Route } from '@kubewire/nginx-gen'
import { controllersOf, type InferredController } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { upstreamOf } from './ingress-by-nginx.ts'
import { type IngressPathRule, nginxPrefix, rulesIn } from './ingress-rules.ts'

/** A host and path whose requests go to an Ingress. */
export interface ServedPath {
  readonly ingress: Ingress
  /** Empty if the rule matches any host. */
  readonly host: string
  readonly path: string
  /** The field path of the Ingress rule. */
  readonly field: string
  /** The name of the backend Service, or undefined for another kind of backend. */
  readonly service: string | undefined
  /** True for a canary Ingress, which gets only some of another Ingress's requests. */
  readonly isCanary: boolean
}

type PathsOf = (ingress: Ingress) => readonly ServedPath[]

/**
 * Returns a function that lists the paths of an Ingress. For ingress-nginx and ingress-ts, the list includes server
 * aliases and omits paths that an older Ingress already serves. A canary gets every path of the backend that it is
 * attached to. A rejected Ingress keeps its declared paths, because the input may lack the settings under which it is
 * accepted.
 */
export function servedPaths(input: Input, options: IngressOptions = {}): PathsOf {
  const listerByIngress = new Map<string, PathsOf>()
  for (const controller of controllersOf(input, options)) {
    const listPaths = pathsInModel(controller)
    for (const ref of controller.translation.accepted) listerByIngress.set(printRef(ref), listPaths)
  }
  return (ingress) => {
    const listPaths = listerByIngress.get(printRef(refOf(ingress, 'Ingress'))) ?? declaredPaths
    return listPaths(ingress)
  }
}

function declaredPaths(ingress: Ingress): readonly ServedPath[] {
  const isCanary = ingress.metadata?.annotations?.[`${nginxPrefix}canary`] === 'true'
  return rulesIn([ingress]).map(({ host, path, field, backend }) => ({
    ingress,
    host,
    path: path || '/',
    field,
    service: backend?.service?.name,
    isCanary,
  }))
}

function pathsInModel({ snapshot, translation: { value: model } }: InferredController): PathsOf {
  const backends = backendsByName(model)
  const pathLocations = model.servers.flatMap(({ host, aliases, locations }) =>
    locations
      .filter(({ route }) => route.backend !== defaultBackendName)
      // `_` is nginx's catch-all server.
      .map(({ route, field }) => ({ host: host === '_' ? '' : host, aliases, route, field })),
  )
  const byIngress = groupBy(pathLocations, ({ route }) => route.ingress && printRef(route.ingress))
  // Group the locations by the name of their canary backend (`alternatives`), without the `~NAMESPACE~SERVICE` suffix
  // that resolves name collisions. nginx only ever uses the first canary of a backend.
  const byCanary = groupBy(pathLocations, ({ route }) =>
    backends.get(route.backend)?.alternatives[0]?.replace(/~.*/, ''),
  )
  return (ingress) => {
    const rules = rulesIn([ingress])
    const ownLocations = byIngress.get(printRef(refOf(ingress, 'Ingress'))) ?? []
    const isCanary = ownLocations.length === 0 && ingressFeatures(ingress, snapshot, model)['canary'] !== undefined
    const locationsWithRule = isCanary
      ? rules.flatMap((rule) =>
          (byCanary.get(upstreamOf(rule)) ?? []).map((pathLocation) => ({ ...pathLocation, rule })),
        )
      : ownLocations.map((pathLocation) => ({
          ...pathLocation,
          rule: rules.find((rule) => isRuleOf(rule, pathLocation.host, pathLocation.route)),
        }))
    const paths = locationsWithRule.flatMap(({ host, aliases, route, field, rule }) =>
      [host, ...aliases].map((name) => ({
        ingress,
        host: name,
        path: route.rulePath,
        field: rule?.field ?? field,
        service: rule?.backend?.service?.name ?? route.serviceName,
        isCanary,
      })),
    )
    // Remove duplicates, because a Prefix path has two nginx locations.
    return [...new Map(paths.map((one) => [`${one.field} ${one.host}${one.path}`, one])).values()]
  }
}

/**
 * Reports whether a location was generated from this rule. The location's own `field`, such as `spec.rules[1]…`, cannot
 * be used: its index is counted after the rules for hosts that another namespace owns have been removed.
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
