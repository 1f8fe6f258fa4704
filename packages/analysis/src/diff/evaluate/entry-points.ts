// Determines which entry points (Ingress classes and Gateways) may receive a request on one side of a diff (the old or
// the new input), and the network paths through each. A network path (`AccessPath`) has the result of a request, with
// the source ranges and credentials that it requires.
//
// An entry point is either simulated, or evaluated from the API specification alone:
//
// - The Ingresses of ingress-nginx and of ingress-ts (Kubewire's controller) are simulated. Others follow the
//   specification.
// - A managed Gateway is one that ingress-ts serves. It is simulated.
// - A foreign Gateway belongs to another implementation. It is simulated with ingress-ts where possible.
// - An assumed Gateway is one that routes refer to, but that is not in the input. It follows the specification.
//
// The simulation runs on a `Model`, the nginx servers and backends that a controller derives from its objects.

import { keyOf, printRef } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model, Server, SimulatedRequest } from '@kubewire/nginx-gen'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { type ControllerSimulation, simulateController, simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import { prepareModelForSimulation, withDummyPassword } from '../../engine/access/auth-requirements.ts'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import type { AccessPath } from './access-path.ts'
import { type RankedEntryPoint, routeRank, simulatedRank } from './host-ranks.ts'
import { isServed, unservedObjects } from './served-objects.ts'
import type { DiffSide } from './sides.ts'
import { buildSimulatedAccessPaths } from './simulated-paths.ts'
import {
  createSpecIngressEvaluator,
  listenersFor,
  type SpecResolvedGateway,
  specGatewaysByHostname,
} from './spec-entry-points.ts'
import { evaluateRouteBySpec } from './specified-paths.ts'

/** The network paths of a request, keyed by the name of the Ingress class or Gateway that they go through. */
export type PathsByEntryPoint = ReadonlyMap<string, readonly AccessPath[]>

/**
 * Evaluates a request against one side, which may be a set of manifests or the configuration of a running controller.
 */
export type RequestEvaluator = (request: SimulatedRequest) => PathsByEntryPoint

/** Limits which parts of a side are evaluated. */
export interface EvaluationScope {
  /** Reports whether a server may receive any of the requests. The others are omitted from the simulation. */
  readonly includesServer: (server: Server) => boolean
  /**
   * If false, only the main controller (the one that also serves the Gateways) is evaluated, at the address that its
   * Ingresses and Gateways share.
   */
  readonly includesAllControllers: boolean
}

/**
 * Returns a function that evaluates requests against `side`. `otherSide` is used for two decisions: whether an object
 * that `side` rejects was probably meant to be served, and whether a host belongs to an Ingress, so that its clients
 * may connect to the Ingress controller's address.
 */
export function createRequestEvaluator(
  side: DiffSide,
  otherSide: DiffSide,
  { includesServer, includesAllControllers }: EvaluationScope,
): RequestEvaluator {
  const simulator = {
    side,
    prepareModel: memoizeByIdentity((model: Model) => prepareModelForSimulation(model, includesServer)),
  }
  // The dummy password lets the simulation continue past basic authentication. If only the main
  // controller is evaluated, the result has a single entry point, whose name is empty.
  if (!includesAllControllers)
    return (request) => new Map([['', simulateMainController(simulator, withDummyPassword(request)).paths]])

  const unserved = unservedObjects(side)
  // If the other side serves an object that this side rejects, the rejection is taken to be real. Any other rejected
  // object is assumed to work in the cluster. It is evaluated from the specification, as a separate entry point with
  // `as written` in its name.
  const assumedServedObjects = new Set([...unserved].filter((name) => !isServed(otherSide, name)))
  const evaluateIngressesFromSpec = createSpecIngressEvaluator(side, assumedServedObjects)
  const gateways = specGatewaysByHostname(side)
  const managedGateways = (side.model.gateway?.ports ?? [])
    .map(({ gateway }) => printRef(gateway))
    .filter((name) => !side.foreignGateways.has(name) && !side.gatewayModels.has(name))
  const hasCatchAll = listIngressPathRules([...side.snapshot.ingresses, ...otherSide.snapshot.ingresses]).some(
    ({ host }) => host === '',
  )

  return (sampleRequest) => {
    const request = withDummyPassword(sampleRequest)
    const ofOtherControllers = side.otherControllers.map(({ translation }) =>
      simulateIngressClass(simulator, translation.value, request),
    )
    const gatewaysOfHost = new Set(coveringHostnames(request.host).flatMap((name) => gateways.get(name) ?? []))
    const ofGateways = [...gatewaysOfHost].flatMap((gateway) =>
      evaluateGateway(simulator, gateway, request, assumedServedObjects),
    )
    const mainEntryPoint = simulateMainController(simulator, request)
    const entryPoints = mostSpecificEntryPoints([
      mainEntryPoint,
      ...ofOtherControllers,
      ...evaluateIngressesFromSpec(request),
      ...ofGateways,
    ])
    // A Gateway of ingress-ts may share its address with the Ingresses. At that address an Ingress keeps a host even if
    // a route matches it more specifically. So if an Ingress of either side can serve the host, evaluate the shared
    // address too.
    const mayShareAddress =
      managedGateways.some((name) => entryPoints.has(name)) && !side.foreignGateways.has(mainEntryPoint.name)
    const isIngressHost = hasCatchAll || [side, otherSide].some(({ model }) => hasIngressHost(model, request.host))
    if (mayShareAddress && isIngressHost) entryPoints.set(classEntryPointName(side.model), mainEntryPoint.paths)
    return entryPoints
  }
}

/** Returns the entry points that receive the request: of those that have a path, the ones that match the host best. */
function mostSpecificEntryPoints(entryPoints: readonly RankedEntryPoint[]): Map<string, readonly AccessPath[]> {
  const withPaths = entryPoints.filter(({ paths }) => paths.length > 0)
  const best = Math.min(...withPaths.map(({ rank }) => rank))
  return new Map(withPaths.filter(({ rank }) => rank === best).map(({ name, paths }) => [name, paths]))
}

/** One side, and a function that reduces each of its models to the wanted servers and makes it ready for simulation. */
interface Simulator {
  readonly side: DiffSide
  readonly prepareModel: (model: Model) => Model
}

/** Converts the result of simulating a request against `model` into the entry point that received it. */
function entryPointOf(
  { side, prepareModel }: Simulator,
  model: Model,
  request: SimulatedRequest,
  result: ControllerSimulation,
): RankedEntryPoint {
  const name = result.gatewayTrace ? printRef(result.gatewayTrace.port.gateway) : classEntryPointName(model)
  const simulation = { ...side, model: prepareModel(model), request, isForeignGateway: side.foreignGateways.has(name) }
  return { name, rank: simulatedRank(result, request.host), paths: buildSimulatedAccessPaths(simulation, result) }
}

/** Returns the entry point of a controller's Ingress class. Gateways are not considered. */
function simulateIngressClass(simulator: Simulator, model: Model, request: SimulatedRequest): RankedEntryPoint {
  const branch = simulateIngressesOnly(simulator.prepareModel(model), request)
  return entryPointOf(simulator, model, request, { gatewayTrace: undefined, branches: [branch] })
}

/**
 * Returns the entry point at the address that the main controller shares with its Gateways. The request is first tried
 * on `foreignGatewayModel`, which is built without the controller's ConfigMap. That result is kept if a foreign Gateway
 * serves the request. Otherwise the model of the controller that serves the Gateway or Ingress decides.
 */
function simulateMainController(simulator: Simulator, request: SimulatedRequest): RankedEntryPoint {
  const { foreignGatewayModel, foreignGateways, gatewayModels } = simulator.side
  const result = simulateController(simulator.prepareModel(foreignGatewayModel), request)
  const gateway = result.gatewayTrace ? printRef(result.gatewayTrace.port.gateway) : ''
  const model = gatewayModels.get(gateway) ?? simulator.side.model
  if (foreignGateways.has(gateway) || foreignGatewayModel === model)
    return entryPointOf(simulator, foreignGatewayModel, request, result)
  return entryPointOf(simulator, model, request, simulateController(simulator.prepareModel(model), request))
}

/**
 * Returns the entry points of one Gateway for a request, from the simulation where possible. If ingress-ts stands in
 * for a foreign Gateway and cannot serve the route, the result comes from the specification instead.
 */
function evaluateGateway(
  simulator: Simulator,
  gateway: SpecResolvedGateway,
  request: SimulatedRequest,
  assumedServedObjects: ReadonlySet<string>,
): readonly RankedEntryPoint[] {
  const { side, prepareModel } = simulator
  const name = printRef(gateway.ref)
  const isManaged = !side.foreignGateways.has(name) && !gateway.isAssumed
  const model = isManaged ? (side.gatewayModels.get(name) ?? side.model) : side.foreignGatewayModel
  const result = gateway.isAssumed ? undefined : simulateController(prepareModel(model), request, keyOf(gateway.object))
  const simulatedEntryPoint = result?.gatewayTrace && entryPointOf(simulator, model, request, result)
  const paths = listenersFor(gateway, request).flatMap(
    (one) => evaluateRouteBySpec(side.input, gateway, one, request) ?? [],
  )
  const entryPointFromSpec = { name, rank: routeRank(gateway, request.host), paths }
  const isGatewayOrRouteIn = (names: ReadonlySet<string>): boolean =>
    names.has(name) || paths.some(({ route }) => names.has(printRef(route)))
  if (isManaged) {
    // If ingress-ts rejects an object that is assumed to work in the cluster, the specification's result is added.
    const asWritten = isGatewayOrRouteIn(assumedServedObjects)
      ? [{ ...entryPointFromSpec, name: `${name} as written` }]
      : []
    return simulatedEntryPoint ? [simulatedEntryPoint, ...asWritten] : asWritten
  }
  const hasFailed = result?.branches.some(({ target }) => target?.failure !== undefined)
  if (!simulatedEntryPoint || hasFailed || isGatewayOrRouteIn(unservedObjects(side))) return [entryPointFromSpec]
  return [simulatedEntryPoint]
}

function classEntryPointName({ options }: Model): string {
  return `class ${options.ingressClass}`
}
