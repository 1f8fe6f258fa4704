// Reports what keeps Gateway API objects from working in nginx, by converting their status conditions into problems.
//
// An `ObjectFault` is a failed condition together with its object. A `Problem` is a warning or error for the user, and
// its `fallback` says what happens as a result.

import type { Problem } from '@kubewire/kube-model'
import {
  ignoredOptionsCondition,
  type ObjectFault,
  resolutionFaults,
  shadowedCondition,
} from '@kubewire/kube-model/gateway'
import { shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import type { GatewayOptions } from '../../../read/flags/gateway-options.ts'
import type { Model } from '../../../read/model/model.ts'
import { whyNoGateways } from '../gateway-conf/gateway-snippets.ts'

/**
 * Returns the failed conditions of the Gateway API objects in `model`, the translated cluster. If the controller's
 * ConfigMap or flags prevent Gateways from being served, each Gateway also gets `Programmed: False`.
 */
export function gatewayFaults(model: Model): readonly ObjectFault[] {
  if (model.gateway === undefined) return []
  const { resolution, denied: deniedReason } = model.gateway
  // `deniedReason` is a message, set if an access restriction in the ConfigMap cannot be applied.
  const message = whyNoGateways(model) ?? deniedReason
  if (message === undefined) return [...resolutionFaults(resolution)]
  const notProgrammedConditions = resolution.gateways.map(
    ({ ref }): ObjectFault => ({
      object: ref,
      path: 'spec',
      type: 'Programmed',
      status: 'False',
      reason: 'Invalid',
      message,
    }),
  )
  return [...notProgrammedConditions, ...resolutionFaults(resolution)]
}

/**
 * Converts a failed condition of a Gateway API object into a `Problem` that states its effect. With
 * `options.assumesCertificates`, a missing certificate is only a warning.
 */
export function gatewayProblem(condition: ObjectFault, options?: GatewayOptions): Problem {
  const { object, path = '', message, reason, type } = condition
  const lacksCertificate = condition.isMissing && reason === 'InvalidCertificateRef'
  if (options?.assumesCertificates && lacksCertificate)
    return {
      code: 'NGX_GATEWAY',
      severity: 'warning',
      object,
      path,
      message,
      fallback: 'it is assumed to exist in the cluster',
    }
  return {
    code: 'NGX_GATEWAY',
    // Conditions with the `kubewire/` prefix describe objects that are still accepted.
    severity: type.startsWith('kubewire/') ? 'warning' : 'error',
    object,
    path,
    message: `${message} (${reason})`,
    fallback: describeEffect(condition),
    reason: condition.isTooLarge ? 'TooLarge' : reason,
  }
}

/**
 * Describes the consequence of a condition. The text is shown after the condition's message, and its pronouns refer to
 * what that message names: a hostname for `shadowedCondition`, the gRPC calls that an HTTPRoute takes from a GRPCRoute
 * for `shadowedByHttpRouteType`, and TLS options for `ignoredOptionsCondition`.
 */
function describeEffect({ object, type, path = '', reason }: ObjectFault): string {
  if (type === shadowedCondition) return 'the route gets no requests for it until the Ingress is removed'
  if (type === shadowedByHttpRouteType) return 'the rule does not get them'
  if (type === ignoredOptionsCondition) return 'they are ignored'
  if (type === 'kubewire/ShadowedByGateway' || type === 'kubewire/HostnameOwned')
    return 'the route gets no requests for that hostname'
  if (type === 'Programmed') return 'none of its routes is served'
  if (type === 'PartiallyInvalid') return 'the other rules are served'
  if (reason === 'InvalidRouteKinds') return 'routes of those kinds do not attach'
  if (path.startsWith('spec.listeners')) return 'clients that depend on it cannot use the listener'
  if (path.startsWith('spec.parentRef')) return 'it does not attach'
  if (object.kind === 'BackendTLSPolicy')
    return reason === 'Conflicted' || reason === 'TargetNotFound'
      ? 'it has no effect there'
      : 'requests to its targets fail'
  if (type === 'Accepted') return `the ${object.kind} is rejected`
  // What remains are unresolved references, such as a Gateway's client certificate or a route's backend.
  return object.kind === 'Gateway' ? 'backends get no client certificate' : 'requests that need it fail'
}
