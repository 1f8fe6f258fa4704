// The analysis behind the web UI: traces DNS queries, packets and HTTP requests through one input. Expensive models are
// built on first use. The engine runs in a Web Worker (worker.ts), so that a large input never blocks the page.
//
// The input is either a live cluster (`isCluster`) or manifests. For manifests, what a cluster would assign, such as
// Pods and IP addresses, is made up ("assumed"). Each trace returns a `PathAnswer`: a diagram, a headline and steps.
// Functions such as `urlPath` and `hopPath` build one from a simulator's result.

import { explain, type Input, type ProxySettings, type RuleFinding } from '@kubewire/analysis'
import { ArgumentError } from '@kubewire/analysis/errors'
import {
  type ClusterDns,
  callersOfServices,
  corefileOf,
  explainAuth,
  explainOtherController,
  explainVerdict,
  findController,
  isReportedByLint,
  localAddresses,
  nodeForPacket,
  nodeOf,
  packetOf,
  plainListener,
  podIndex,
  proxyOptionsOf,
  readTarget,
  requestOf,
  resolveClientOrDestination,
  resolveOtherGateways,
  routeHints,
  routesOf,
  servedPaths,
  servedRules,
  servedStreams,
  simulateLookup,
  startClusterDns,
} from '@kubewire/analysis/internal'
import { buildRuleset, type Ruleset, simulatePacket } from '@kubewire/iptables-gen'
import {
  type IpFamily,
  type KubeObject,
  keyOf,
  type ObjectRef,
  type Problem,
  snapshotKinds,
  snapshotOf,
  sortedObjects,
} from '@kubewire/kube-model'
import { type GatewayKind, type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { appliedObjects, assumedPods, manifestSnapshot } from '@kubewire/kube-model/infer'
import type { Translation } from '@kubewire/nginx-gen'
import { simulateController } from '@kubewire/nginx-gen/internal'
import type { ClusterDocument, DocumentFlags } from '../cluster-document.ts'
import { connectionPath } from '../path/connection-path.ts'
import { hopPath } from '../path/hop-path.ts'
import { namePath } from '../path/name-path.ts'
import { createObjectIndex, type ObjectIndex } from '../path/object-index.ts'
import type { PathAnswer } from '../path/path.ts'
import { gatewayPath, urlPath } from '../path/url-path.ts'
import { assumedAddresses, withAddressPlaceholders } from './assumed-addresses.ts'
import { type ClusterSummary, type MapService, type ServedRoutes, summarizeCluster } from './summarize-cluster.ts'
import { type Conclusion, type ServiceSurvey, surveyService } from './survey-service.ts'
import {
  type ConnectionTraceRequest,
  clientName,
  type ExplainTraceRequest,
  type NameTraceRequest,
  type TraceRequest,
  type UrlTraceRequest,
} from './trace-request.ts'

/** The operations that the page can request. */
export interface Engine {
  readonly summary: ClusterSummary
  /** Traces a request. Rejects if the request is malformed or names something that is not in the input. */
  trace(traceRequest: TraceRequest): Promise<PathAnswer>
  /** Determines which Pods may call a Service, and whether an internet client reaches each of its entry points. */
  survey(service: MapService): Promise<ServiceSurvey>
  /** Returns the problems found in the input files, the Corefile, the Services and the Ingresses. */
  problems(): readonly Problem[]
  /** Returns the findings of `kubewire lint`, which the server computed. */
  findings(): readonly RuleFinding[]
  /**
   * Returns an object of the input, or else one that was inferred from the manifests, such as an EndpointSlice. Returns
   * `undefined` if there is neither.
   */
  object(ref: ObjectRef): unknown
}

/** One version of the input, and the models of it that the traces share. Each function caches its result. */
interface EngineContext {
  /** The JSON that the UI server sent: the Kubernetes objects, and the flags of `kubewire ui`. */
  readonly document: ClusterDocument
  /** The same objects for the analysis library. Its `snapshot` indexes them by kind, and includes assumed ones. */
  readonly input: Input
  /** Finds the objects that own an IP address. */
  readonly index: () => ObjectIndex
  readonly dns: () => ClusterDns
  /** The ingress controller's model of nginx (`value`), and the problems that it found. */
  readonly ingress: () => Translation
  /** The iptables rules that have been built so far, by IP family and node. */
  readonly rulesets: Map<string, Ruleset>
}

/** Creates the engine for one version of the input. */
export function createEngine(document: ClusterDocument): Engine {
  const { objects, flags, isCluster } = document
  const { snapshot, problems: assumptions } = document.isCluster
    ? { snapshot: snapshotOf(objects), problems: [] }
    : manifestSnapshot(objects)
  // `objects` has the kinds that the DNS, proxy and ingress simulators read. `document.others` has the rest, such as
  // workloads and policies.
  const input: Input = {
    objects: [...objects, ...document.others],
    snapshot,
    isCluster,
    problems: document.problems,
    positions: new Map(),
    skipped: document.skipped ?? [],
    ...(document.partial ? { partial: document.partial } : {}),
  }
  // Omit the problems that are also lint findings, so that the page does not list them twice.
  const inputProblems = [...document.problems.filter((problem) => !isReportedByLint(problem)), ...assumptions]
  const context: EngineContext = {
    document,
    input,
    index: once(() => createObjectIndex(snapshot, isCluster ? [] : assumedPods(appliedObjects(objects)))),
    dns: once(() => startClusterDns(snapshot, flags.corefile ?? corefileOf(snapshot))),
    ingress: once(() => findController(input, flags.ingressOptions).translation),
    rulesets: new Map(),
  }
  const paths = sortedObjects(snapshot.ingresses).flatMap(servedPaths(input, flags.ingressOptions))
  const clients = podIndex(input.objects).all.map(({ ref }) => clientName(ref))
  // Maps each IP address that was invented for the simulation to a placeholder such as `‹IP of shop/tea›`.
  // `withAddressPlaceholders` substitutes the placeholders, so that the page never shows an invented address.
  const assumed = isCluster ? new Map<string, string>() : assumedAddresses(input.objects, snapshot)
  const callersOf = once(() => callersOfServices(input))
  const routes = { paths, ...gatewayRoutes(context) }
  return {
    summary: { clients: [...new Set(clients)], ...summarizeCluster(document, snapshot, assumed, routes) },
    trace: async (traceRequest) => withAddressPlaceholders(await trace(context, traceRequest), assumed),
    survey: async (service) => {
      const callers = callersOf()(service.ref)
      const survey = await surveyService(service, callers, (to) => verdictFromOutside(context, to))
      return withAddressPlaceholders(survey, assumed)
    },
    problems: () => uniqueProblems([...inputProblems, ...generatorProblems(context)]),
    findings: () => document.findings ?? [],
    object: (ref) => {
      const found = findObject(input, ref)
      return found && withAddressPlaceholders(found, assumed)
    },
  }
}

async function trace(context: EngineContext, traceRequest: TraceRequest): Promise<PathAnswer> {
  switch (traceRequest.kind) {
    case 'explain':
      return traceEndToEnd(context, traceRequest)
    case 'name':
      return traceName(context, traceRequest)
    case 'connection':
      return traceConnection(context, traceRequest)
    case 'url':
      return traceUrl(context, traceRequest)
  }
}

/** Follows a connection through every layer, as `kubewire explain` does. */
async function traceEndToEnd(
  { document, input }: EngineContext,
  { from, to }: ExplainTraceRequest,
): Promise<PathAnswer> {
  // `to` is `[METHOD] DESTINATION`, so the destination is the last word.
  const [destination = '', method = 'GET'] = to.split(/\s+/).reverse()
  const diagnosis = await explain(input, { from, to: destination, method }, explainOptionsOf(document))
  return hopPath(from, to, diagnosis)
}

function explainOptionsOf({ flags }: ClusterDocument): NonNullable<Parameters<typeof explain>[2]> {
  return { ingress: flags.ingressOptions ?? {}, corefile: flags.corefile }
}

async function traceName({ input, dns, index }: EngineContext, traceRequest: NameTraceRequest): Promise<PathAnswer> {
  const listener = plainListener(dns().server)
  const client = resolveClientOrDestination(traceRequest.client, input)
  const answer = await simulateLookup(listener, client.snapshot, { ...traceRequest, client: client.text })
  if (answer.tried.length === 0)
    throw new ArgumentError(`this Pod does not use the cluster DNS (${answer.notes.join('; ')})`)
  return namePath(listener, traceRequest.type, answer, index())
}

function traceConnection(context: EngineContext, traceRequest: ConnectionTraceRequest): PathAnswer {
  const { document, input, index, rulesets } = context
  const { objects, flags } = document
  const { snapshot } = input
  // Either end may name a workload. Resolving it gives the name of a Pod (`text`), and a snapshot in which that Pod
  // exists. The snapshots are chained, so `to.snapshot` has the Pods of both ends.
  const from = resolveClientOrDestination(traceRequest.from, input)
  const to = resolveClientOrDestination(traceRequest.to, { objects, snapshot: from.snapshot })
  const resolvedRequest = { ...traceRequest, from: from.text, to: to.text }
  const nodeName = traceRequest.node || nodeForPacket(resolvedRequest, to.snapshot)
  const settings = proxySettingsOf(flags, nodeName)
  const node = nodeOf(snapshot, settings)
  const packet = packetOf(resolvedRequest, to.snapshot, node)
  const { family } = packet.destination
  const key = `${family} ${nodeName}`
  const ruleset = rulesets.get(key) ?? buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).ruleset
  rulesets.set(key, ruleset)
  return connectionPath(ruleset, simulatePacket(ruleset, packet, { localAddresses: localAddresses(node) }), index())
}

function proxySettingsOf(flags: DocumentFlags, node: string): ProxySettings {
  return { clusterCidrs: flags['cluster-cidr'], masqueradeAll: flags['masquerade-all'], node }
}

function traceUrl({ document, input, ingress, index }: EngineContext, traceRequest: UrlTraceRequest): PathAnswer {
  // The client is 192.0.2.99, a documentation address that represents the internet.
  const request = requestOf([traceRequest.method, traceRequest.url], traceRequest.headers, '192.0.2.99')
  const { value: model } = ingress()
  // `gatewayTrace` is set if a Gateway of this controller handles the request. Otherwise either another controller
  // does, or this controller's Ingresses do. `branches` has one outcome for each weighted backend of a Gateway route,
  // and exactly one for an Ingress.
  const { gateway: gatewayTrace, branches } = simulateController(model, request)
  if (gatewayTrace === undefined) {
    const diagnosis = explainOtherController(input, model, request, document.flags.ingressOptions)
    const fromInternet = ''
    if (diagnosis !== undefined) return hopPath(fromInternet, traceRequest.url, diagnosis)
  }
  const answer =
    gatewayTrace === undefined
      ? urlPath(model, request, branches[0], index())
      : gatewayPath(model, request, gatewayTrace, branches, index())
  const hints = routeHints(input.snapshot, model, request, gatewayTrace).map(({ what }) => what)
  return { ...answer, remarks: [...hints, ...answer.remarks] }
}

/**
 * Returns whether a client on the internet (`from: ''`) reaches `to`. The verdict `unknown` is replaced with `login` if
 * the route requires authentication, or with `restricted` if it admits only some source ranges.
 */
async function verdictFromOutside({ document, input }: EngineContext, to: string): Promise<Conclusion> {
  const options = explainOptionsOf(document)
  const found = await explainVerdict(input, { from: '', to }, options)
  if (found.verdict !== 'unknown') return found
  // Authentication applies only if the destination is an HTTP request.
  const auth = readTarget({ to }).request ? explainAuth(input, { to }, options) : undefined
  if (auth?.login === 'required') return { ...auth.diagnosis, verdict: 'login' }
  const isRestricted = found.hops.some(({ ranges }) => ranges !== undefined)
  return isRestricted ? { ...found, verdict: 'restricted' } : found
}

/** Returns the HTTP rules and the TCP/UDP/TLS ports of all Gateways, including those of other controllers. */
function gatewayRoutes({ input: { snapshot }, ingress }: EngineContext): Pick<ServedRoutes, 'rules' | 'streams'> {
  if (routesOf(snapshot).length === 0) return { rules: [], streams: [] }
  const { value: model } = ingress()
  // A "resolution" lists Gateways with the routes attached to their listeners. `own` is that of this controller.
  const own = model.gateway?.resolution
  // `missingGateways` has the keys of the Gateways that are not in the input.
  const { resolution: others, assumed: missingGateways } = resolveOtherGateways(snapshot, own)
  // `servedRules` takes a controller's model, of which it reads only the listeners.
  const rules = [...servedRules(model), ...servedRules({ gateway: { ports: others.gateways } })]
  const gateways = [...(own?.gateways ?? []), ...others.gateways]
  return {
    rules,
    streams: gateways.flatMap((gateway) => servedStreams(gateway, missingGateways.has(keyOf(gateway.object)))),
  }
}

/** Returns the object as written in the input, or else the inferred one from the snapshot. */
function findObject({ objects, snapshot }: Input, { kind, namespace, name }: ObjectRef): unknown {
  const collection = snapshotKinds[kind] ?? gatewayKinds[kind as GatewayKind]
  const isWanted = (object: KubeObject): boolean =>
    object.kind === kind && object.metadata?.name === name && (object.metadata.namespace ?? namespace) === namespace
  return objects.findLast(isWanted) ?? (snapshot as GatewaySnapshot)[collection]?.get(name, namespace)
}

/** Returns the problems that the DNS server, kube-proxy and the ingress controller find in the input. */
function generatorProblems({ document, input: { snapshot }, dns, ingress }: EngineContext): readonly Problem[] {
  const families: readonly IpFamily[] = [4, 6]
  // An empty node name selects the first Node by name.
  const settings = proxySettingsOf(document.flags, '')
  const proxyProblems = families.flatMap(
    (family) => buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).problems,
  )
  const ingressProblems = snapshot.ingresses.size === 0 ? [] : ingress().problems
  return [...corefileProblems(dns), ...proxyProblems, ...ingressProblems]
}

// Returns the Corefile's problems. An unusable Corefile becomes one more problem, so that the rest of the page still
// works.
function corefileProblems(dns: () => ClusterDns): readonly Problem[] {
  try {
    return dns().problems
  } catch (error) {
    if (!(error instanceof Error)) throw error
    return [
      {
        code: 'CLI_COREFILE',
        severity: 'error',
        object: { kind: 'ConfigMap', namespace: 'kube-system', name: 'coredns' },
        path: 'data.Corefile',
        message: error.message,
        fallback: 'DNS queries cannot be traced',
      },
    ]
  }
}

function uniqueProblems(problems: readonly Problem[]): readonly Problem[] {
  const byText = new Map(problems.map((problem) => [JSON.stringify(problem), problem]))
  return [...byText.values()]
}

function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined
  return () => {
    made ??= { value: make() }
    return made.value
  }
}
