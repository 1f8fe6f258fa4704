// One request through ingress-ts or ingress-nginx: to the Gateway that takes it, or else to the Ingresses.

import type { Problem } from '@kubewire/kube-model'
import type { Model } from '../read/model/model.ts'
import { type Decision, decideRequest } from './decide.ts'
import { type GatewayBranch, type GatewayTrace, simulateGateway } from './gateway.ts'
import { simulateIngress } from './ingress.ts'
import type { SimulatedRequest } from './request.ts'
import type { Trace } from './trace.ts'

/** What happens to one share of the requests. */
export interface Branch extends GatewayBranch {
  readonly decision: Decision
}

/** What the controller does with a request. */
export interface ControllerAnswer {
  /** Set if a listener of a Gateway takes it. */
  readonly gateway: GatewayTrace | undefined
  /** One for each weighted backend of a route. An Ingress has one, whose decision lists its canary. */
  readonly branches: readonly [Branch, ...Branch[]]
}

/**
 * Simulates a request, and decides what becomes of it.
 *
 * @param gateway - `namespace/name` of the Gateway whose address the client uses; default: chosen by the host
 * @param traceIngresses - for a caller that brings its own configuration of the Ingresses
 */
export function askController(
  model: Model,
  request: SimulatedRequest,
  gateway?: string,
  traceIngresses: () => Trace = () => simulateIngress(model, request),
): ControllerAnswer {
  const traced = simulateGateway(model, request, gateway)
  if (traced === undefined) return { gateway: undefined, branches: [ingressBranch(model, request, traceIngresses())] }
  const decided = (branch: GatewayBranch): Branch => ({
    ...branch,
    decision: decideRequest(model, request, branch.trace),
  })
  const [first, ...others] = traced.branches
  return { gateway: traced, branches: [decided(first), ...others.map(decided)] }
}

/**
 * The same for a client that is known to use the address of the Ingresses.
 *
 * @param problems - those of the translation, which say why a location denies
 */
export function askIngresses(model: Model, request: SimulatedRequest, problems?: readonly Problem[]): Branch {
  return ingressBranch(model, request, simulateIngress(model, request), problems)
}

function ingressBranch(model: Model, request: SimulatedRequest, trace: Trace, problems?: readonly Problem[]): Branch {
  const decision = decideRequest(model, request, trace, problems)
  return { probability: 1, trace, decision, features: decision.location?.features }
}
