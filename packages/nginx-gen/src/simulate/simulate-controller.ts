// Simulates how the ingress controller would handle one request, without running nginx. The controller serves both
// Ingresses and Gateway API routes, so this module finds which of them gets the request. The result has a trace of the
// steps that nginx would take, and a decision that classifies the outcome, for example as proxied to a backend.

import type { Problem } from '@kubewire/kube-model'
import type { Model } from '../read/model/model.ts'
import { backendsByName } from './canary.ts'
import { type Decision, decideRequest } from './decide.ts'
import { type GatewayBranch, type GatewayTrace, simulateGateway } from './gateway.ts'
import { traceIngressRequest } from './ingress.ts'
import type { SimulatedRequest } from './request.ts'
import type { Trace } from './trace.ts'
import { matchesHeader } from './undecided.ts'

/**
 * One possible outcome of a request, with its probability and trace. A route with weighted backends has several.
 */
export interface RequestBranch extends GatewayBranch {
  readonly decision: Decision
}

/** The result of simulating a request. */
export interface ControllerSimulation {
  /** Set if a Gateway's listener receives the request. */
  readonly gatewayTrace: GatewayTrace | undefined
  /**
   * One branch for each weighted backend of a route. An Ingress has a single branch, whose decision lists any canary.
   */
  readonly branches: readonly [RequestBranch, ...RequestBranch[]]
}

/**
 * Simulates a request, and classifies the outcome of each branch.
 *
 * @param gatewayKey - the Gateway whose address the client connects to, as `namespace/name`; by default, an Ingress
 * gets the requests for its hosts, and otherwise the Gateway with the most specific hostname is chosen
 * @param traceIngresses - replaces the simulation of Ingresses, for a caller that has its own nginx configuration
 */
export function simulateController(
  model: Model,
  request: SimulatedRequest,
  gatewayKey?: string,
  traceIngresses: () => Trace = () => traceIngressRequest(model, request),
): ControllerSimulation {
  const gatewayTrace = simulateGateway(model, request, gatewayKey)
  if (gatewayTrace === undefined)
    return { gatewayTrace: undefined, branches: [ingressBranch(model, request, traceIngresses())] }
  const withDecision = (branch: GatewayBranch): RequestBranch => ({
    ...branch,
    decision: decideRequest(model, request, branch.trace),
  })
  const [first, ...others] = gatewayTrace.branches
  return { gatewayTrace, branches: [withDecision(first), ...others.map(withDecision)] }
}

/**
 * Like `simulateController`, but ignores Gateways. A Gateway can have its own IP address, so use this for a client that
 * is known to connect to the controller's address, which is the one in the status of its Ingresses.
 *
 * @param problems - the translation's problems, which explain why a location denies requests
 */
export function simulateIngressesOnly(
  model: Model,
  request: SimulatedRequest,
  problems?: readonly Problem[],
): RequestBranch {
  return ingressBranch(model, request, traceIngressRequest(model, request), problems)
}

function ingressBranch(
  model: Model,
  request: SimulatedRequest,
  trace: Trace,
  problems?: readonly Problem[],
): RequestBranch {
  const decision = decideRequest(model, request, trace, problems)
  // `features` are the parsed annotations of the location that handles the request.
  return { probability: 1, trace: withUndecidedCanary(model, trace), decision, features: decision.location?.features }
}

/** Makes the outcome undecided if a snippet changes the header or cookie that selects a canary. */
function withUndecidedCanary(model: Model, trace: Trace): Trace {
  const { outcome, undecided = [] } = trace
  if (outcome.kind !== 'proxy' || undecided.length === 0) return trace
  const backends = backendsByName(model)
  const { header, cookie } = backends.get(backends.get(outcome.upstream)?.alternatives[0] ?? '')?.canary ?? {}
  const selectors = [...(header ? [header.toLowerCase()] : []), ...(cookie ? ['cookie'] : [])]
  // The canary is chosen before the access checks.
  const change = undecided.find(
    (one) =>
      one.part === 'request header' &&
      one.followsAccess === false &&
      selectors.some((name) => matchesHeader(one.header ?? '', name)),
  )
  return change ? { ...trace, undecided: [...undecided, { part: 'outcome', directive: change.directive }] } : trace
}
