// Lint rule `gateway-needs-service`: reports a Gateway or listener that needs its own Service. By default ingress-ts,
// Kubewire's ingress controller, serves Gateways on the same address as the Ingresses. The rule reports the Gateways
// that cannot share that address at all. It then builds the controller's configuration again with the other Gateways on
// the shared address, and reports the errors that appear only then.

import { keyOf, printRef, snapshotOf } from '@kubewire/kube-model'
import type { GatewaySnapshot, ObjectFault } from '@kubewire/kube-model/gateway'
import { type Model, translateIngresses } from '@kubewire/nginx-gen'
import { gatewayFaults, sharesAddress } from '@kubewire/nginx-gen/gateway'
import { exampleRoute } from '../gateway-findings.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

const advice = 'this matters unless gatewayAPI.serviceType gives the Gateway its own Service'
const ownAddressMessage = `a Gateway with an address, parameters or infrastructure annotations is not served on the shared address by default; ${advice}`

export const gatewayNeedsService: LintRule = {
  id: 'gateway-needs-service',
  severity: 'note',
  summary: 'a Gateway or listener cannot be served on the address that it shares with Ingresses by default',
  docs: 'The shared address has ports 80 and 443, needs distinct hostnames across all Gateways, and has no client certificate validation, `spec.addresses` or infrastructure annotations. Set the Helm value `gatewayAPI.serviceType` to give each Gateway a Service.',
  example: exampleRoute({ listener: 'protocol: HTTP, port: 8080' }),
  check: (snapshot) => {
    const model = nginxModelOf(snapshot)
    const { gateway: options } = model.options
    if (model.gateway === undefined || options === undefined) return []
    const gateways = model.gateway.resolution.gateways.map(({ object }) => object)
    // Only the controller name is passed, so that `sharesAddress` answers for a default installation.
    const shared = gateways.filter((one) => sharesAddress({ controllerName: options.controllerName }, one))
    const needingOwnAddress = gateways.filter((one) => !shared.includes(one))
    const sharedOptions = { ...model.options, gateway: { ...options, shared: shared.map(keyOf) } }
    const errors = errorsOnlyWhenShared(snapshot, model, sharedOptions)
    return [
      ...needingOwnAddress.map((gateway) => finding(gateway, 'spec', ownAddressMessage)),
      ...errors.map(({ object, path = '', message }) => ({ object, path, message: `${message}; ${advice}` })),
    ]
  },
}

/**
 * Builds the configuration again with `sharedOptions`, which put Gateways on the shared address. Returns the errors
 * that the original configuration, `model`, does not have.
 */
function errorsOnlyWhenShared(
  snapshot: GatewaySnapshot,
  model: Model,
  sharedOptions: Model['options'],
): readonly ObjectFault[] {
  // The HTTP and gRPC routes and the Ingresses are removed, because only errors of Gateways and listeners matter here.
  const { httpRoutes: _http, grpcRoutes: _grpc, ...rest } = snapshot
  const withoutRoutes = { ...rest, ingresses: snapshotOf([]).ingresses }
  const { value: sharedModel } = translateIngresses(withoutRoutes, sharedOptions)
  const errorKeyOf = ({ object, path, reason }: ObjectFault): string => `${printRef(object)} ${path} ${reason}`
  const existingErrors = new Set(gatewayFaults(model).map(errorKeyOf))
  return gatewayFaults(sharedModel).filter((error) => !existingErrors.has(errorKeyOf(error)))
}
