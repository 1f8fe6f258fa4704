// Lists the errors of Gateway API objects in one input, so that `kubewire diff` can report those that a change causes
// or fixes. They come from ingress-ts (Kubewire's controller, which is simulated), from a route's `parentRefs`, and
// from the CRD schemas.

import { printRef } from '@kubewire/kube-model'
import { type GatewayKind, gatewaySchemaFaults } from '@kubewire/kube-model/gateway'
import { unhandledParents } from '../../input/gateway-input.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import type { ObservedEffect } from '../report/effect.ts'

// Condition reasons that may only reflect a limitation of ingress-ts.
const unsupportedReasons = [
  'UnsupportedAddress',
  'UnsupportedProtocol',
  'UnsupportedValue',
  'InvalidParameters',
  'InvalidRouteKinds',
  'ProtocolConflict',
]

/**
 * Returns an effect (an entry that is compared between the old and the new input) for each error that keeps an object
 * from being served as written. Missing certificates are assumed to exist. Errors of Ingresses count only if
 * `isMigration` is true, which means that the diff is a migration between Ingress and Gateway API.
 */
export function gatewayErrorEffects(
  { snapshot, translation, model, foreignGateways }: DiffSide,
  isMigration: boolean,
): readonly ObservedEffect[] {
  const { gateways = [], routes = [] } = model.gateway?.resolution ?? {}
  // Each of the three kinds of error has a `fallback`, which says what happens instead.
  const controllerErrors = translation.problems.filter(
    ({ code, severity, object }) =>
      severity === 'error' && (code === 'NGX_GATEWAY' || (isMigration && object.kind === 'Ingress')),
  )
  const parentErrors = routes.flatMap((route) =>
    unhandledParents(snapshot, route).map((parent) => ({
      ...parent,
      object: route.ref,
      fallback: 'it does not attach',
    })),
  )
  const schemaErrors = [...gateways, ...routes].flatMap(({ ref, object }) =>
    gatewaySchemaFaults(ref.kind as GatewayKind, object).map((error) => ({
      ...error,
      object: ref,
      fallback: 'the API server rejects the object',
    })),
  )
  const errors = [...controllerErrors, ...parentErrors, ...schemaErrors]
  // The routes that ingress-ts itself serves. `foreignGateways` are the Gateways of other controllers.
  const managedRoutes = new Set(
    gateways
      .filter(({ ref }) => !foreignGateways.has(printRef(ref)))
      .flatMap(({ listeners }) => listeners.flatMap((listener) => listener.routes.map(({ ref }) => printRef(ref)))),
  )
  // Another controller may support what ingress-ts does not. So ignore `unsupportedReasons` on its Gateways, and
  // unknown kinds of filter or backend (`InvalidKind`) on routes that ingress-ts does not serve.
  const mayWorkOnOtherController = (error: (typeof errors)[number]): boolean => {
    if (!('reason' in error) || foreignGateways.size === 0) return false
    const name = printRef(error.object)
    if (error.object.kind.endsWith('Route')) return error.reason === 'InvalidKind' && !managedRoutes.has(name)
    return foreignGateways.has(name) && unsupportedReasons.includes(error.reason ?? '')
  }
  return errors
    .filter((error) => !mayWorkOnOtherController(error))
    .map(({ object, path, message, fallback }) => ({
      subject: printRef(object),
      question: path,
      answer: `${message}; ${fallback}`,
    }))
}
