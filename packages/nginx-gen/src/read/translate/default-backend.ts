// Creates the backends for the `default-backend` annotation, for model-parts.ts. The Service that the annotation names
// is the *substitute* of a location's own (*main*) backend. It answers while the main backend has no endpoints, and
// serves the pages for `custom-http-errors`. There are two modes:
//
// - With `hasStandbyBackends`, Lua chooses between the two for each request, so the substitute is always added.
// - Otherwise this file chooses, from the current endpoints. The substitute is added only if it is needed and has some.
//
// Source: ingress-nginx 1.15 controller.go (custom default backends).

import { type ErrorHandling, errorHandling, substituteBackendPrefix } from '../annotations/default-backend.ts'
import { hasStandbyBackends } from '../flags/form.ts'
import { featureOf } from '../model/annotation.ts'
import { type BackendEndpoint, defaultBackendName } from '../model/backend.ts'
import { firstPortEndpoints } from './backend-endpoints.ts'
import type { BackendDraft, ParsedIngress, ReadContext, ServerDraft } from './drafts.ts'
import type { EndpointSliceLookup } from './endpoints.ts'
import type { LocationDraft } from './rule-parts.ts'

/**
 * Adds the substitutes to `backends`, and updates the locations in `servers` to refer to them.
 *
 * The `features` of an Ingress or location are its parsed annotations. Their `errorHandling` part has the `service`
 * that `default-backend` names, and the status `codes` of `custom-http-errors`.
 */
export function attachCustomDefaultBackends(
  ingresses: readonly ParsedIngress[],
  servers: ReadonlyMap<string, ServerDraft>,
  backends: Map<string, BackendDraft>,
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
): void {
  const hasSubstitutes = ingresses.some(({ features }) => featureOf(features, errorHandling).service !== undefined)
  if (!hasSubstitutes) return
  for (const server of servers.values()) {
    for (const [index, location] of server.locations.entries()) {
      const { service } = featureOf(location.features, errorHandling)
      if (service !== undefined)
        server.locations[index] = attachSubstitute(location, backends, context, endpointSlicesOf)
    }
  }
}

/** Adds the substitute of one location to `backends` if it applies, and returns the updated location. */
function attachSubstitute(
  location: LocationDraft,
  backends: Map<string, BackendDraft>,
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
): LocationDraft {
  const handling = featureOf(location.features, errorHandling)
  const main = backends.get(location.backend)
  const namespace = location.ingress?.namespace
  if (handling.service === undefined || main === undefined || namespace === undefined) return location
  // COMPAT: the annotation does not apply to a location that already uses the global default backend (controller.go,
  // getBackendServers).
  if (location.backend === defaultBackendName) return location

  if (hasStandbyBackends(context.options)) {
    const substitute = readSubstitute(namespace, handling.service, context, endpointSlicesOf)
    const name = addSubstituteBackend(substitute, main, backends)
    return withErrorHandling(location, { ...handling, backend: name, isStandby: true })
  }

  const replacesMain = main.endpoints.length === 0
  const servesErrorPages = (handling.codes ?? []).length > 0
  if (!replacesMain && !servesErrorPages) return location
  const substitute = readSubstitute(namespace, handling.service, context, endpointSlicesOf)
  if (substitute.endpoints.length === 0) return location
  const name = addSubstituteBackend(substitute, main, backends)
  const updated = withErrorHandling(location, { ...handling, backend: name })
  return replacesMain ? { ...updated, backend: name } : updated
}

/** A Service that `default-backend` names, with its first port. A missing Service has no port and no endpoints. */
interface Substitute {
  readonly namespace: string
  readonly serviceName: string
  readonly port: string
  readonly endpoints: readonly BackendEndpoint[]
}

function readSubstitute(
  namespace: string,
  serviceName: string,
  context: ReadContext,
  endpointSlicesOf: EndpointSliceLookup,
): Substitute {
  const service = context.snapshot.services.get(serviceName, namespace)
  const endpoints = firstPortEndpoints(service, endpointSlicesOf, context.options)
  return { namespace, serviceName, port: String(service?.spec?.ports?.[0]?.port ?? ''), endpoints }
}

/** Adds the substitute to `backends` unless an earlier location has done so, and returns its backend name. */
function addSubstituteBackend(substitute: Substitute, main: BackendDraft, backends: Map<string, BackendDraft>): string {
  const name = chooseSubstituteName(substitute, backends)
  if (backends.has(name)) return name
  // The new backend keeps the load balancing of the main one, but not its affinity or canaries.
  backends.set(name, {
    ...main,
    name,
    service: { kind: 'Service', namespace: substitute.namespace, name: substitute.serviceName },
    port: substitute.port,
    endpoints: substitute.endpoints,
    affinity: undefined,
    affinityMode: undefined,
    canary: undefined,
    alternatives: [],
    isCanaryOnly: false,
  })
  return name
}

/**
 * Returns `custom-default-backend-NAMESPACE-SERVICE`. Two Services can give the same name, as `shop/eu-api` and
 * `shop-eu/api` do. The later one then gets the suffix `_NAMESPACE`.
 */
function chooseSubstituteName(
  { namespace, serviceName }: Substitute,
  backends: ReadonlyMap<string, BackendDraft>,
): string {
  const name = `${substituteBackendPrefix}${namespace}-${serviceName}`
  const suffixed = `${name}_${namespace}`
  const existing = backends.get(name)
  if (existing !== undefined) {
    const isSameService = existing.service?.namespace === namespace && existing.service.name === serviceName
    return isSameService ? name : suffixed
  }
  // The backends of Ingress rules can have this name too. If several do, each is stored as `NAME~NAMESPACE~SERVICE`
  // (`qualifiedBackendName`), so the name is in use although it is not a key.
  const isUsedByRules = [...backends.keys()].some((key) => key.startsWith(`${name}~`))
  return isUsedByRules ? suffixed : name
}

/** Stores `handling` in the location's `features`, from which rendering reads the name of the substitute. */
function withErrorHandling(location: LocationDraft, handling: ErrorHandling): LocationDraft {
  return { ...location, features: { ...location.features, [errorHandling.name]: handling } }
}
