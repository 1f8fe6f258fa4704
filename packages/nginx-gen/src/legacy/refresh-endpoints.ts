// A model with new endpoints for some Services. Everything else of the model stays, so the
// text of the configuration stays, too. Where endpoints do decide text, the answer is that only a translation can tell.

import { type ClusterSnapshot, type ObjectKey, objectKey } from '@kubewire/kube-model'
import { errorHandling } from '../read/annotations/default-backend.ts'
import { featureOf } from '../read/model/annotation.ts'
import { type Backend, defaultBackendName } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import { withEndpoints } from '../read/translate/backends.ts'
import { indexSlices } from '../read/translate/endpoints.ts'

/**
 * The model with the endpoints of these Services computed anew.
 *
 * @param snapshot - differs from the one that was translated in EndpointSlices of these Services only
 * @param services - `namespace/name`
 * @returns `undefined` where the change may reach the text: stream services, passthrough, default backends
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function refreshEndpoints(
  model: Model,
  snapshot: ClusterSnapshot,
  services: ReadonlySet<ObjectKey>,
): Model | undefined {
  if (decidesText(model, services)) return undefined
  const slicesOf = indexSlices(snapshot)
  const backends = model.backends.map((backend) =>
    services.has(serviceKey(backend))
      ? withEndpoints(backend, { snapshot, options: model.options }, slicesOf)
      : backend,
  )
  return { ...model, backends }
}

// Endpoints stand in the text of streams, and an empty backend with a default backend is another location.
function decidesText(model: Model, services: ReadonlySet<ObjectKey>): boolean {
  if (model.options.balancing === 'static') return true
  if (model.stream.some(({ service }) => services.has(objectKey(service.namespace, service.name)))) return true
  const touched = new Set(model.backends.filter((one) => services.has(serviceKey(one))).map((one) => one.name))
  if (touched.has(defaultBackendName)) return true
  return model.servers.some((server) => {
    const isRootTouched = server.locations.some(({ route }) => route.path === '/' && touched.has(route.backend))
    if (server.passthrough !== undefined && isRootTouched) return true
    return server.locations.some(({ route, features }) => {
      const { service } = featureOf(features, errorHandling)
      if (service === undefined) return false
      return (
        touched.has(route.backend) ||
        services.has(objectKey(route.ingress?.namespace, service)) ||
        isMainOf(route, services)
      )
    })
  })
}

// A location whose own backend was empty names the default backend; its Service is still the one of the rule.
function isMainOf(
  route: Model['servers'][number]['locations'][number]['route'],
  services: ReadonlySet<ObjectKey>,
): boolean {
  return services.has(objectKey(route.ingress?.namespace, route.serviceName))
}

function serviceKey({ service }: Backend): ObjectKey {
  return objectKey(service?.namespace, service?.name ?? '')
}
