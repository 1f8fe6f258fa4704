// The hosts and paths of each Ingress: those in its controller's model, or else those that it declares.

import { groupBy, type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { backendsByName, defaultBackendName, ingressFeatures, type Route } from '@kubewire/nginx-gen'
import { type Controller, controllersOf } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { upstreamOf } from './ingress-by-nginx.ts'
import { nginx, type Rule, rulesIn } from './ingress-rules.ts'

/** A host and path whose requests an Ingress gets. */
export interface ServedPath {
  readonly ingress: Ingress
  /** Empty for any host. */
  readonly host: string
  readonly path: string
  /** The rule of the Ingress that gets them. */
  readonly field: string
  /** The name of its Service; absent for another kind of backend. */
  readonly service: string | undefined
  /** It gets only some of the requests of another Ingress. */
  readonly isCanary: boolean
}

type PathsOf = (ingress: Ingress) => readonly ServedPath[]

/**
 * An Ingress of ingress-nginx or ingress-ts has its aliases too, and lacks the paths that an older one takes; a canary
 * has every path of the backend that it is attached to. One that is rejected keeps what it declares, since the input may
 * lack the settings under which it is accepted.
 */
export function servedPaths(input: Input, options: IngressOptions = {}): PathsOf {
  const readers = new Map(
    controllersOf(input, options).flatMap((controller) => {
      const read = pathsInModel(controller)
      return controller.translation.accepted.map((ref) => [printRef(ref), read] as const)
    }),
  )
  return (ingress) => (readers.get(printRef(refOf(ingress, 'Ingress'))) ?? declaredPaths)(ingress)
}

function declaredPaths(ingress: Ingress): readonly ServedPath[] {
  const isCanary = ingress.metadata?.annotations?.[`${nginx}canary`] === 'true'
  return rulesIn([ingress]).map(({ host, path, field, backend }) => ({
    ingress,
    host,
    path: path || '/',
    field,
    service: backend?.service?.name,
    isCanary,
  }))
}

function pathsInModel({ snapshot, translation: { value: model } }: Controller): PathsOf {
  const backends = backendsByName(model)
  const places = model.servers.flatMap(({ host, aliases, locations }) =>
    locations
      .filter(({ route }) => route.backend !== defaultBackendName)
      .map(({ route, field }) => ({ host: host === '_' ? '' : host, aliases, route, field })),
  )
  const byIngress = groupBy(places, ({ route }) => route.ingress && printRef(route.ingress))
  // nginx only ever chooses the first alternative.
  const byCanary = groupBy(places, ({ route }) => backends.get(route.backend)?.alternatives[0]?.replace(/~.*/, ''))
  return (ingress) => {
    const rules = rulesIn([ingress])
    const own = byIngress.get(printRef(refOf(ingress, 'Ingress'))) ?? []
    const isCanary = own.length === 0 && ingressFeatures(ingress, snapshot, model)['canary'] !== undefined
    const found = isCanary
      ? rules.flatMap((rule) => (byCanary.get(upstreamOf(rule)) ?? []).map((place) => ({ ...place, rule })))
      : own.map((place) => ({ ...place, rule: rules.find((rule) => isRuleOf(rule, place.host, place.route)) }))
    const paths = found.flatMap(({ host, aliases, route, field, rule }) =>
      [host, ...aliases].map((name) => ({
        ingress,
        host: name,
        path: route.rulePath,
        field: rule?.field ?? field,
        service: rule?.backend?.service?.name ?? route.serviceName,
        isCanary,
      })),
    )
    // A prefix has two locations.
    return [...new Map(paths.map((one) => [`${one.field} ${one.host}${one.path}`, one])).values()]
  }
}

/** The field of a location does not count the rules for hosts that another namespace owns. */
function isRuleOf({ host, path, pathType, backend }: Rule, server: string, route: Route): boolean {
  return (
    pathType !== 'default' &&
    host === server &&
    (path || '/') === route.rulePath &&
    (pathType === 'Exact') === (route.pathType === 'Exact') &&
    backend?.service?.name === route.serviceName
  )
}
