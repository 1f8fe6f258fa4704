// Creates the backends for the `default-backend` annotation. Such a backend replaces a backend without endpoints, and
// serves custom error pages. Called by model-parts.ts.
// Source: ingress-nginx 1.15 controller.go (custom default backends).

import { errorHandling, substitutePrefix } from '../annotations/default-backend.ts'
import { hasStandbyBackends } from '../flags/form.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { firstPortEndpoints } from './backends.ts'
import type { BackendDraft, ParsedIngress, ReadContext, ServerDraft } from './drafts.ts'
import type { SlicesOf } from './endpoints.ts'
import type { LocationDraft } from './rule-parts.ts'

/**
 * Adds the custom default backends to `backends`, and updates the locations in `servers` to refer to them.
 *
 * The `features` of an Ingress or location are its parsed annotations. Their `errorHandling` part has the `service`
 * that `default-backend` names, and the status `codes` of `custom-http-errors`.
 */
export function attachDefaultBackends(
  ingresses: readonly ParsedIngress[],
  servers: ReadonlyMap<string, ServerDraft>,
  backends: Map<string, BackendDraft>,
  context: ReadContext,
  slicesOf: SlicesOf,
): void {
  if (ingresses.every(({ features }) => featureOf(features, errorHandling).service === undefined)) return
  for (const server of servers.values()) {
    for (const [index, location] of server.locations.entries()) {
      const { service } = featureOf(location.features, errorHandling)
      if (service !== undefined)
        server.locations[index] = withCustomDefaultBackend(location, backends, context, slicesOf)
    }
  }
}

function withCustomDefaultBackend(
  location: LocationDraft,
  backends: Map<string, BackendDraft>,
  context: ReadContext,
  slicesOf: SlicesOf,
): LocationDraft {
  const handling = featureOf(location.features, errorHandling)
  const main = backends.get(location.backend)
  const namespace = location.ingress?.namespace
  if (handling.service === undefined || main === undefined || namespace === undefined) return location
  // COMPAT: the annotation does not apply to a location that already uses the global default backend (controller.go,
  // getBackendServers).
  if (location.backend === defaultBackendName) return location
  // If Lua decides for each request whether to fall back to the custom backend (`isStandby`), that backend is always
  // added. Otherwise it must have endpoints, and either replace a main backend that has none or serve error pages.
  const isStandby = hasStandbyBackends(context.options)
  const isReplaced = !isStandby && main.endpoints.length === 0
  const hasErrorPages = (handling.codes ?? []).length > 0
  const isNeeded = isStandby || isReplaced || hasErrorPages
  if (!isNeeded) return location
  const service = context.snapshot.services.get(handling.service, namespace)
  const endpoints = firstPortEndpoints(service, slicesOf, context.options)
  if (!isStandby && endpoints.length === 0) return location
  const name = customDefaultBackendName(namespace, handling.service, backends)
  if (!backends.has(name)) {
    // The new backend keeps the load balancing of the main one, but not its affinity or canaries.
    backends.set(name, {
      ...main,
      name,
      service: { kind: 'Service', namespace, name: handling.service },
      port: String(service?.spec?.ports?.[0]?.port ?? ''),
      endpoints,
      affinity: undefined,
      affinityMode: undefined,
      canary: undefined,
      alternatives: [],
      isCanaryOnly: false,
    })
  }
  // The code that renders the location reads the name of the new backend from `features`.
  const features = {
    ...location.features,
    [errorHandling.name]: { ...handling, backend: name, ...(isStandby && { isStandby }) },
  }
  return { ...location, features, backend: isReplaced ? name : location.backend }
}

/**
 * Returns the name of a custom default backend. Different Services can give the same name, as `shop/eu-api` and
 * `shop-eu/api` do. The later one then gets a suffix.
 */
function customDefaultBackendName(
  namespace: string,
  service: string,
  backends: ReadonlyMap<string, BackendDraft>,
): string {
  const name = `${substitutePrefix}${namespace}-${service}`
  const suffixed = `${name}_${namespace}`
  const existing = backends.get(name)
  if (existing !== undefined) {
    const isSameService = existing.service?.namespace === namespace && existing.service.name === service
    return isSameService ? name : suffixed
  }
  // Regular backends that collided on this name were renamed earlier, to `NAME~NAMESPACE~SERVICE`. The name is then
  // absent from `backends`, but still ambiguous.
  const wasAmbiguous = [...backends.keys()].some((key) => key.startsWith(`${name}~`))
  return wasAmbiguous ? suffixed : name
}
