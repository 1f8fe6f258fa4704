// Simulates one request to an ingress controller, and is the entry point for the offline tools and test matchers. The
// request goes to the Gateway that matches it, or else to the Ingresses.

import type { Problem } from '@kubewire/kube-model'
import type { Model } from '../read/model/model.ts'
import { type Decision, decideRequest } from './decide.ts'
import { type GatewayBranch, type GatewayTrace, simulateGateway } from './gateway.ts'
import { simulateIngress } from './ingress.ts'
import type { SimulatedRequest } from './request.ts'
import type { Trace } from './trace.ts'

/**
 * One of the paths that a request can take, with its probability and trace. A route with weighted backends has several.
 * `decision` classifies the outcome, for example as proxied to a backend.
 */
export interface RequestBranch extends GatewayBranch {
  readonly decision: Decision
}

/** The result of simulating a request. */
export interface ControllerResult {
  /** Set if a Gateway's listener receives the request. */
  readonly gateway: GatewayTrace | undefined
  /**
   * One branch for each weighted backend of a route. An Ingress has a single branch, whose decision lists any canary.
   */
  readonly branches: readonly [RequestBranch, ...RequestBranch[]]
}

/**
 * Simulates a request, and classifies the outcome of each branch.
 *
 * @param gateway - the Gateway whose address the client connects to, as `namespace/name`; by default it is chosen by
 * the host
 * @param traceIngresses - replaces the simulation of Ingresses, for a caller that has its own nginx configuration
 */
export function simulateController(
  model: Model,
  request: SimulatedRequest,
  gateway?: string,
  traceIngresses: () => Trace = () => simulateIngress(model, request),
): ControllerResult {
  const gatewayTrace = simulateGateway(model, request, gateway)
  if (gatewayTrace === undefined)
    return { gateway: undefined, branches: [ingressBranch(model, request, traceIngresses())] }
  const withDecision = (branch: GatewayBranch): RequestBranch => ({
    ...branch,
    decision: decideRequest(model, request, branch.trace),
  })
  const [first, ...others] = gatewayTrace.branches
  return { gateway: gatewayTrace, branches: [withDecision(first), ...others.map(withDecision)] }
}

/**
 * Like `simulateController`, but ignores Gateways, for a client that is known to connect to the address of the
 * Ingresses.
 *
 * @param problems - the translation's problems, which explain why a location denies requests
 */
export function simulateIngresses(
  model: Model,
  request: SimulatedRequest,
  problems?: readonly Problem[],
): RequestBranch {
  return ingressBranch(model, request, simulateIngress(model, request), problems)
}

function ingressBranch(
  model: Model,
  request: SimulatedRequest,
  trace: Trace,
  problems?: readonly Problem[],
): RequestBranch {
  const decision = decideRequest(model, request, trace, problems)
  return { probability: 1, trace, decision, features: decision.location?.features }
}
