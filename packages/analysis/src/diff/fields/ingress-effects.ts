// Compares what an ingress controller does with the old and the new objects: the backend and settings of every path of
// every host, over HTTP and, if the host has TLS, over HTTPS. A `Model` holds the nginx servers and backends that the
// controller derives from the objects. Each model is flattened into "effects", which pair a request or setting
// (`question`) with its result (`answer`), and the two lists are compared.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { deepEqual, joinHostPort } from '@kubewire/kube-model'
import type { Model, Server } from '@kubewire/nginx-gen'
import { backendsByName, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../../cluster/controllers.ts'
import { endpointDeterminingFields } from '../../input/slices-of.ts'
import { printHttpOutcome } from '../../layers/http-request.ts'
import { explainDataPlane } from '../../layers/ingress-backend.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { diffEffects, type EffectChange, effectPerField } from '../report/effect.ts'
import { settingEffects } from './setting-effects.ts'

/** Returns the differences between two controllers' models. Hosts that are equal in both are skipped. */
export function ingressChanges(before: InferredController, after: InferredController): readonly EffectChange[] {
  return diffEffects(effectsToCompare(before, after), effectsToCompare(after, before))
}

/**
 * Returns the effects of the first controller. It skips the hosts that are equal in the second controller, and the
 * backends that the second lacks.
 */
function effectsToCompare(
  { snapshot, translation: { value: model } }: InferredController,
  { translation: { value: otherModel } }: InferredController,
): readonly ObservedEffect[] {
  const otherServers = new Map(otherModel.servers.map((server) => [server.host, server]))
  const changedServers = model.servers.filter(
    (server) =>
      !deepEqual(comparableHostState(model, server), comparableHostState(otherModel, otherServers.get(server.host))),
  )
  // Only backends on both sides are compared. An added or removed one appears as a change of the route or setting that
  // refers to it.
  const sharedBackends = model.backends.filter(({ name }) => backendsByName(otherModel).has(name))
  return [
    ...hostEffects(snapshot, { ...model, servers: changedServers }),
    // Each field of a backend becomes one effect. The ports are omitted, because the backend's name includes them.
    ...sharedBackends.flatMap(({ name, endpoints, service, port: _port, servicePort: _servicePort, ...rest }) =>
      effectPerField(`backend ${name}`, {
        ...rest,
        endpoints: endpoints.map(({ address, port }) => joinHostPort(address, port)).sort(),
        // If the input has no EndpointSlices for the Service, compare the fields that decide its endpoints instead,
        // such as its selector.
        ...endpointDeterminingFields(snapshot, service && snapshot.services.get(service.name, service.namespace)),
      }),
    ),
  ]
}

/** Returns what is compared to decide whether a host has changed: its server, and its main and canary backends. */
function comparableHostState(model: Model, server: Server | undefined): unknown {
  const backends = backendsByName(model)
  const names = (server?.locations ?? []).flatMap(({ route }) => [
    route.backend,
    ...(backends.get(route.backend)?.alternatives ?? []),
  ])
  return [server, names.map((name) => backends.get(name))]
}

/** Returns effects for the routes and settings of a model's hosts, and for sample requests to each scheme and path. */
function hostEffects(snapshot: ClusterSnapshot, model: Model): readonly ObservedEffect[] {
  return [...model.servers.flatMap(pathBackendEffects), ...requestEffects(model), ...settingEffects(snapshot, model)]
}

/**
 * Returns the backend of each Ingress path (`rulePath`). One such path can give several nginx locations, each with its
 * own `match` and `path`, so the answer lists them: `shop-tea-80 (exact /tea, prefix /tea/)`.
 */
function pathBackendEffects({ host, locations }: Server): readonly ObservedEffect[] {
  const routes = locations.map(({ route }) => route)
  return [...Map.groupBy(routes, ({ rulePath }) => rulePath)].map(([rulePath, routesOfPath]) => ({
    subject: `host ${host}`,
    subjectPart: rulePath,
    question: 'backend',
    answer: [...Map.groupBy(routesOfPath, ({ backend }) => backend)]
      .map(
        ([backend, backendRoutes]) =>
          `${backend} (${backendRoutes.map(({ match, path }) => `${match} ${path}`).join(', ')})`,
      )
      .join(', '),
  }))
}

function requestEffects(model: Model): readonly ObservedEffect[] {
  return model.servers.flatMap(({ host, locations }) => {
    const schemes = Object.hasOwn(model.tls.hosts, host) ? (['http', 'https'] as const) : (['http'] as const)
    // The catch-all server `_` and a wildcard host need a concrete name for the request.
    const name = host === '_' ? 'unknown.example.org' : host.replace(/^\*/, 'any')
    const paths = new Set(locations.flatMap(({ route }) => sampleRequestPaths(route.rulePath, route.match)))
    return schemes.flatMap((scheme) =>
      [...paths].map((path): ObservedEffect => {
        const request = { scheme, host: name, path }
        const { trace, decision } = simulateIngressesOnly(model, request)
        const { receivingBackends } = decision
        // Describe each backend that may receive the request. The scheme is forced to `http`, because for `https`
        // `explainDataPlane` also describes the host's certificate, which would be repeated for every path.
        const dataPlaneSteps = explainDataPlane(model, receivingBackends, { ...request, scheme: 'http' })
        return {
          subject: `host ${host}`,
          question: `GET ${scheme}://${name}${path}`,
          answer: [
            printHttpOutcome(model, trace.outcome, receivingBackends),
            ...dataPlaneSteps.map(({ where, what }) => `${where}: ${what}`),
          ].join('; '),
        }
      }),
    )
  })
}

/**
 * Returns sample request paths for a rule: its own path and, unless the match is exact, a path below it. For a regex,
 * the literal prefix is used.
 */
function sampleRequestPaths(
  path: string,
  match: Model['servers'][number]['locations'][number]['route']['match'],
): string[] {
  if (match === 'exact') return [path]
  if (match === 'prefix') return [path, `${path.replace(/\/$/, '')}/below`]
  const [literalPrefix = '/'] = /^\/[\w/.-]*/.exec(path) ?? []
  return [literalPrefix, `${literalPrefix.replace(/\/$/, '')}/below`]
}
