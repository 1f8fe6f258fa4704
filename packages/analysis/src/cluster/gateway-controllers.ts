// Decides which installed controller serves each Gateway, and so whose ConfigMap and flags its routes have.

import { deepEqual, type ObjectRef, printRef } from '@kubewire/kube-model'
import type { GatewaySnapshot, ResolvedGateway } from '@kubewire/kube-model/gateway'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { type InferredController, installedControllers } from './controllers.ts'

/** A Gateway of ingress-ts, as the controller that serves it resolves it. */
export interface ServedGateway {
  readonly gateway: ResolvedGateway
  readonly controller: InferredController
}

/** The Gateways of ingress-ts, by `printRef`. */
export type ServedGateways = ReadonlyMap<string, ServedGateway>

/**
 * Assigns the Gateways to the controllers that have `--enable-gateway-api`. Without any, `main` stands in.
 *
 * @param controllerWithArgs - infers the controller whose container has these arguments
 */
export function assignGateways(
  input: Input,
  main: InferredController,
  controllerWithArgs: (args: IngressOptions) => InferredController,
): ServedGateways {
  const { gateways, gatewayClasses }: GatewaySnapshot = input.snapshot
  if (!gateways?.size) return new Map()
  const enabled = installedControllers(input)
    .filter(({ servesGateways }) => servesGateways)
    .map(({ args }) => (deepEqual(args, main.optionsFromArgs) ? main : controllerWithArgs(args)))
  const controllers = new Set(enabled.length === 0 || enabled.includes(main) ? [main, ...enabled] : enabled)
  const candidates = [...controllers].flatMap((controller) =>
    (controller.translation.value.gateway?.resolution.gateways ?? []).map((gateway) => ({ gateway, controller })),
  )
  // Every controller assumes the chart's GatewayClass, so the one that the class names goes first.
  const isNamed = ({ gateway, controller }: ServedGateway): boolean =>
    gatewayClasses?.get(gateway.object.spec?.gatewayClassName ?? '')?.spec?.controllerName ===
    controller.options.gateway?.controllerName
  const served = new Map<string, ServedGateway>()
  for (const one of [...candidates.filter(isNamed), ...candidates])
    if (!served.has(printRef(one.gateway.ref))) served.set(printRef(one.gateway.ref), one)
  return served
}

/** Returns the distinct controllers of the Gateways. */
export function controllersOf(served: ServedGateways): readonly InferredController[] {
  return [...new Set([...served.values()].map(({ controller }) => controller))]
}

/** Lists the Gateways for `resolveOtherGateways`, whose cache needs the same object each time. */
export function resolvedGatewaysOf(served: ServedGateways): { readonly gateways: readonly ResolvedGateway[] } {
  const gateways = [...served.values()].map(({ gateway }) => gateway)
  const resolutions = controllersOf(served).map(({ translation }) => translation.value.gateway?.resolution)
  const [only] = resolutions
  return resolutions.length === 1 && only?.gateways.length === gateways.length ? only : { gateways }
}

/** Returns the controller that serves a Gateway, if that is not `controller`. */
export function otherControllerOf(
  served: ServedGateways,
  gateway: ObjectRef,
  controller: InferredController,
): InferredController | undefined {
  const serving = served.get(printRef(gateway))?.controller
  return deepEqual(serving?.optionsFromArgs, controller.optionsFromArgs) ? undefined : serving
}
