// The public `explainIngress` function, behind `kubewire ingress explain`. It simulates one HTTP request against the
// nginx configuration generated from manifests, and adds hints on why the request fails. The explanation is a tree of
// steps, each with a label (`where`), a text (`what`) and the objects that cause it (`origin`).

import type { Explanation } from '@kubewire/kube-model'
import { type Model, predictSnippetFaults, type SimulatedRequest, type Trace } from '@kubewire/nginx-gen'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { type ControllerSimulation, simulateController } from '@kubewire/nginx-gen/internal'
import { otherControllerOf } from '../cluster/gateway-controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { createExplainContext } from '../engine/explain-context.ts'
import type { Diagnosis } from '../engine/hop.ts'
import { explainOtherController } from '../engine/web/other-controller.ts'
import { ArgumentError } from '../errors.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { parseConnectionEnd } from '../layers/connection-end.ts'
import { explainHttpOutcome, parseRequestArguments } from '../layers/http-request.ts'
import { explainGateway } from './explain-gateway.ts'
import type { Explained } from './explained.ts'
import { explainServiceUnavailable } from './hints/no-endpoint-reason.ts'
import { routeHints } from './hints/route-hints.ts'
import { runtimeWarnings } from './hints/runtime-warnings.ts'
import { unservedHostHints } from './hints/unserved-host.ts'
import { resolveClientOrDestination } from './resolve-client-or-destination.ts'

/** The HTTP request that `explainIngress` traces. */
export interface HttpRequest {
  readonly url: string
  /** The HTTP method. Defaults to `GET`. */
  readonly method?: string
  /** Request headers, each as `Name: value`. */
  readonly headers?: readonly string[]
  /** The client: an IP address, a Pod, a workload or a Node. Defaults to 192.0.2.99. */
  readonly from?: string
  /** The namespace of `from`, if that does not specify one. */
  readonly namespace?: string
  /** The `namespace/name` of the Gateway that the client connects to. By default, the host selects the Gateway. */
  readonly gateway?: string
}

/**
 * Simulates a request against the ingress controller, and explains which rule, checks and backend apply. With weighted
 * backends, `trace` covers only the first.
 *
 * @param options - The controller's flags. They default to those of its workload in the input.
 * @throws ArgumentError if the request is malformed, or the named Gateway has no valid listener for it
 */
export function explainIngress(
  source: Source,
  httpRequest: HttpRequest,
  options: IngressOptions = {},
): Explained & { readonly trace: Trace } {
  const { trace, explanation, problems, notes } = traceRequest(source, httpRequest, options)
  return { trace, explanation, problems, notes }
}

/** The result of `explainIngress`, with the parts from which its explanation is built. */
interface TracedRequest extends Explained {
  readonly trace: Trace
  readonly request: SimulatedRequest
  /** The model of the controller that got the request. */
  readonly model: Model
  readonly simulation: ControllerSimulation
  /** Set if another class or Gateway serves the host. `simulation` then does not apply. */
  readonly otherDiagnosis: Diagnosis | undefined
  readonly hints: readonly Explanation[]
  /** A clause that qualifies the answer, such as `, unless …`, or an empty string. */
  readonly caveat: string
}

/** Does the work of `explainIngress`. */
export function traceRequest(source: Source, httpRequest: HttpRequest, options: IngressOptions = {}): TracedRequest {
  const input = toInput(source)
  const client = resolveClientOrDestination(
    httpRequest.from ?? '192.0.2.99',
    input,
    httpRequest.namespace || input.namespace,
  )
  const request = parseRequestArguments(
    [httpRequest.method ?? 'GET', httpRequest.url],
    httpRequest.headers ?? [],
    parseConnectionEnd(client.expandedText, client.snapshot).ip.text,
  )
  const cluster = resolveCluster(input, { ingress: options })
  const main = cluster.controller()
  const gateway = simulateGateway(main.translation.value, request, httpRequest.gateway || undefined)?.port.gateway
  const { snapshot, translation } = (gateway && otherControllerOf(cluster.gateways(), gateway, main)) ?? main
  // The translation has the controller's model of the nginx configuration, and the problems found while building it.
  const { value: model, problems } = translation
  // There is one branch for each weighted backend. `gatewayTrace` is set only if a Gateway got the request.
  const simulation = simulateController(model, request, httpRequest.gateway || undefined)
  const { gatewayTrace, branches } = simulation
  if (httpRequest.gateway && gatewayTrace === undefined)
    throw new ArgumentError(
      `no handled Gateway ${httpRequest.gateway} (namespace/name) has a valid listener for ${httpRequest.url}`,
    )
  // `trace` records how nginx processed the request, and `decision` is the outcome, with the chosen backends.
  const [{ trace, decision }] = branches
  const explanation =
    gatewayTrace === undefined
      ? explainHttpOutcome(request, trace, model)
      : explainGateway(model, request, gatewayTrace)
  // If the simulated controller does not serve the host, another Ingress class or Gateway may.
  const otherDiagnosis = gatewayTrace === undefined ? explainOtherController(input, model, request, options) : undefined
  const parts = { trace, request, model, simulation, otherDiagnosis }
  if (otherDiagnosis !== undefined) {
    const steps = otherDiagnosis.hops.map(({ stage, what, objects }) => ({ where: stage, what, origin: objects }))
    const what = `${otherDiagnosis.verdict} ${otherDiagnosis.summary}`
    return {
      ...parts,
      hints: [],
      caveat: '',
      explanation: { where: explanation.where, what, steps },
      problems: input.problems,
      notes: [...client.notes, ...otherDiagnosis.notes],
    }
  }
  const [target] = decision.ruleBackends
  // Unlike a cluster, a set of files may be incomplete, so a Service that is missing from it may still exist.
  const lacksService = target !== undefined && target.backend.service === undefined
  const isServiceMissing = !input.isCluster && decision.kind === 'no-endpoints' && lacksService
  const caveat = isServiceMissing ? ', unless its Service, which is not in the files, is defined elsewhere' : ''
  const hints = [
    ...explainServiceUnavailable(createExplainContext({ ...input, snapshot }, {}), decision),
    ...runtimeWarnings(snapshot, model, trace, gatewayTrace),
    ...unservedHostHints(snapshot, translation, request.host),
    ...routeHints(snapshot, model, request, gatewayTrace),
  ]
  return {
    ...parts,
    hints,
    caveat,
    explanation: { ...explanation, what: explanation.what + caveat, steps: [...(explanation.steps ?? []), ...hints] },
    problems: [...input.problems, ...problems, ...predictSnippetFaults(snapshot, translation)],
    notes: client.notes,
  }
}
