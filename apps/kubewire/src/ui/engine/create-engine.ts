// The analysis behind the web UI: traces DNS queries, packets and HTTP requests through one input. Expensive models are
// built on first use. The engine runs in a Web Worker (worker.ts), so that a large input never blocks the page.
//
// The input is either a live cluster (`isCluster`) or manifests. For manifests, what a cluster would assign, such as
// Pods and IP addresses, is made up ("assumed").

import type { Input, RuleFinding } from '@kubewire/analysis'
import {
  createServedPathLister,
  createServiceCallersLookup,
  gatewayRoutesOf,
  isReportedByLint,
  podIndex,
  resolveCluster,
  resolveOtherGateways,
  selectInput,
  servedRules,
} from '@kubewire/analysis/internal'
import { declaredStreams, listConfigMapStreams } from '@kubewire/analysis/internal/ui'
import {
  type KubeObject,
  keyOf,
  type ObjectRef,
  type Problem,
  snapshotKinds,
  sortedObjects,
} from '@kubewire/kube-model'
import { type GatewayKind, type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { appliedObjects, assumedPods } from '@kubewire/kube-model/infer'
import { messageOf, once } from '@kubewire/kube-model/internal'
import type { ClusterDocument } from '../cluster-document.ts'
import { createObjectIndex } from '../path/object-index.ts'
import type { TraceResult } from '../path/path.ts'
import { buildAddressPlaceholders, withAddressPlaceholders } from './assumed-addresses.ts'
import { inputOfDocument } from './document-input.ts'
import type { EngineContext, FindPosition } from './engine-context.ts'
import type { ServedRoutes } from './entry-points.ts'
import { explainOptionsOf } from './explain-arguments.ts'
import { rewordAdvice, withPageAdvice } from './page-advice.ts'
import { daemonProblems, uniqueProblems } from './problems.ts'
import { type ClusterSummary, type MapService, summarizeCluster } from './summarize-cluster.ts'
import { type ServiceSurvey, surveyService } from './survey-service.ts'
import { printClient, type TraceRequest } from './trace-request.ts'
import { trace } from './traces.ts'

/** The operations that the page can request. */
export interface Engine {
  readonly summary: ClusterSummary
  /** Traces a request. Rejects if the request is malformed or names something that is not in the input. */
  trace(traceRequest: TraceRequest): Promise<TraceResult>
  /** Determines which Pods may call a Service, and whether an internet client reaches each of its entry points. */
  surveyService(service: MapService): Promise<ServiceSurvey>
  /** Returns the problems found in the input files, the Corefile, the Services and the Ingresses. */
  problems(): readonly Problem[]
  /** Returns the findings of `kubewire lint`, which the server computed. */
  findings(): readonly RuleFinding[]
  /**
   * Returns an object of the input, or else one that was inferred from the manifests, such as an EndpointSlice. Returns
   * `undefined` if there is neither.
   */
  findObject(ref: ObjectRef): unknown
}

/** Creates the engine for one version of the input. */
export function createEngine(document: ClusterDocument, findPosition: FindPosition = async () => undefined): Engine {
  const { objects, flags, isCluster, selection } = document
  const wholeInput = inputOfDocument(document)
  const input = selection ? selectInput(wholeInput, selection) : wholeInput
  const { snapshot } = input
  // Omit the problems that are also lint findings, so that the page does not list them twice.
  const inputProblems = input.problems.filter((problem) => !isReportedByLint(problem))
  const cluster = resolveCluster(input, explainOptionsOf(document))
  const objectIndex = once(() => createObjectIndex(snapshot, isCluster ? [] : assumedPods(appliedObjects(objects))))
  const context: EngineContext = { document, input, wholeInput, objectIndex, findPosition }
  const ingressPaths = sortedObjects(snapshot.ingresses).flatMap(createServedPathLister(input, flags.ingressOptions))
  const clients = podIndex(input.objects).all.map(({ ref }) => printClient(ref))
  // Maps each IP address that was invented for the simulation to a placeholder such as `‹IP of shop/tea›`.
  // `withAddressPlaceholders` substitutes the placeholders, so that the page never shows an invented address.
  const addressPlaceholders = isCluster
    ? new Map<string, string>()
    : buildAddressPlaceholders(wholeInput.objects, wholeInput.snapshot)
  const forPage = <T>(value: T): T => withAddressPlaceholders(withPageAdvice(value, document), addressPlaceholders)
  const callersOf = once(() => createServiceCallersLookup(input))
  const routes = { ingressPaths, configMapStreams: listConfigMapStreams(cluster), ...gatewayRoutes(snapshot, cluster) }
  return {
    summary: { clients: [...new Set(clients)], ...summarizeCluster(document, snapshot, addressPlaceholders, routes) },
    trace: (traceRequest) =>
      trace(context, traceRequest).then(forPage, (cause) => {
        throw new Error(rewordAdvice(messageOf(cause), document), { cause })
      }),
    surveyService: async (service) => forPage(await surveyService(context, service, callersOf()(service.ref))),
    problems: () => uniqueProblems([...inputProblems, ...daemonProblems(context, cluster)]),
    findings: () => document.findings ?? [],
    findObject: (ref) => {
      const found = findInputObject(wholeInput, ref)
      return found && withAddressPlaceholders(found, addressPlaceholders)
    },
  }
}

/** Returns the HTTP rules and the TCP/UDP/TLS ports of all Gateways, including those of other controllers. */
function gatewayRoutes(
  snapshot: GatewaySnapshot,
  cluster: ReturnType<typeof resolveCluster>,
): Pick<ServedRoutes, 'rules' | 'streams' | 'absentGateways'> {
  if (gatewayRoutesOf(snapshot).length === 0) return { rules: [], streams: [] }
  const { value: model } = cluster.controller().translation
  // A "resolution" lists Gateways with the routes attached to their listeners.
  const ownResolution = model.gateway?.resolution
  // A placeholder represents a Gateway that a route names, but that is not in the input.
  const { resolution: otherResolution, placeholderGatewayKeys } = resolveOtherGateways(snapshot, ownResolution)
  // `servedRules` takes a controller's model, of which it reads only the listeners.
  const rules = [...servedRules(model), ...servedRules({ gateway: { ports: otherResolution.gateways } })]
  const gateways = [...(ownResolution?.gateways ?? []), ...otherResolution.gateways]
  return {
    rules,
    absentGateways: placeholderGatewayKeys,
    streams: gateways.flatMap((gateway) => declaredStreams(gateway, placeholderGatewayKeys.has(keyOf(gateway.object)))),
  }
}

/** Returns the object as written in the input, or else the inferred one from the snapshot. */
function findInputObject({ objects, snapshot }: Input, { kind, namespace, name }: ObjectRef): unknown {
  const collection = snapshotKinds[kind] ?? gatewayKinds[kind as GatewayKind]
  const isWanted = (object: KubeObject): boolean =>
    object.kind === kind && object.metadata?.name === name && (object.metadata.namespace ?? namespace) === namespace
  return objects.findLast(isWanted) ?? (snapshot as GatewaySnapshot)[collection]?.get(name, namespace)
}
