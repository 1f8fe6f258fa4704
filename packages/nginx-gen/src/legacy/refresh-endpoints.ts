// Updates the endpoints of some Services in a `Model` (the servers and backends translated from a cluster) without
// translating the cluster again. This is possible only if the endpoints do not affect the text of nginx.conf, as when
// nginx's Lua balancer receives them at run time. Deprecated, and kept for library users.

import { type ClusterSnapshot, type ObjectKey, objectKey } from '@kubewire/kube-model'
import { errorHandling } from '../read/annotations/default-backend.ts'
import { featureOf } from '../read/model/annotation.ts'
import { type Backend, defaultBackendName } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'
import { withCurrentEndpoints } from '../read/translate/backend-endpoints.ts'
import { indexEndpointSlices } from '../read/translate/endpoints.ts'

/**
 * Returns the model with the endpoints of `services` recomputed.
 *
 * @param snapshot - must differ from the translated snapshot only in the EndpointSlices of these Services
 * @param services - the changed Services, as `namespace/name`
 * @returns `undefined` if the change may affect nginx.conf, as it does for stream services, SSL passthrough and default
 * backends
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function refreshEndpoints(
  model: Model,
  snapshot: ClusterSnapshot,
  services: ReadonlySet<ObjectKey>,
): Model | undefined {
  if (affectsConfigText(model, services)) return undefined
  const slicesOf = indexEndpointSlices(snapshot)
  const backends = model.backends.map((backend) =>
    services.has(serviceKey(backend))
      ? withCurrentEndpoints(backend, { snapshot, options: model.options }, slicesOf)
      : backend,
  )
  return { ...model, backends }
}

// Reports whether these Services' endpoints can affect nginx.conf. Static upstreams and stream servers list endpoints,
// and a path with a `default-backend` annotation is rendered differently when its Service has none.
function affectsConfigText(model: Model, services: ReadonlySet<ObjectKey>): boolean {
  if (model.options.balancing === 'static') return true
  if (model.stream.some(({ service }) => services.has(objectKey(service.namespace, service.name)))) return true
  const changedBackends = new Set(
    model.backends.filter((backend) => services.has(serviceKey(backend))).map((backend) => backend.name),
  )
  // The controller's default backend, which serves the requests that match no rule.
  if (changedBackends.has(defaultBackendName)) return true
  return model.servers.some(
    (server) => affectsPassthrough(server, changedBackends) || affectsDefaultBackend(server, changedBackends, services),
  )
}

/** Reports whether the host uses SSL passthrough, and the backend that gets its connections (that of `/`) changed. */
function affectsPassthrough({ locations, passthrough }: Server, changedBackends: ReadonlySet<string>): boolean {
  const hasChangedRootBackend = locations.some(({ route }) => route.path === '/' && changedBackends.has(route.backend))
  return passthrough !== undefined && hasChangedRootBackend
}

/** Reports whether the host has a path with a `default-backend` annotation, one of whose two Services changed. */
function affectsDefaultBackend(
  { locations }: Server,
  changedBackends: ReadonlySet<string>,
  changedServices: ReadonlySet<ObjectKey>,
): boolean {
  return locations.some(({ route, features }) => {
    const { service: annotatedService } = featureOf(features, errorHandling)
    if (annotatedService === undefined) return false
    if (changedBackends.has(route.backend)) return true
    // `route.backend` stands for only one of the two Services: the rule's own (`serviceName`), or the annotation's if
    // the rule's has no endpoints. A change to the other one matters too.
    const serviceNames = [annotatedService, route.serviceName]
    return serviceNames.some((name) => changedServices.has(objectKey(route.ingress?.namespace, name)))
  })
}

function serviceKey({ service }: Backend): ObjectKey {
  return objectKey(service?.namespace, service?.name ?? '')
}
