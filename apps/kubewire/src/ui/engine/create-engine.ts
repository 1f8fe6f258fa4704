// The analysis behind the web UI: traces DNS queries, packets and HTTP requests through one input. Expensive models are
// built on first use. The engine runs in a Web Worker (worker.ts), so that a large input never blocks the page.
//
// The input is either a live cluster (`isCluster`) or manifests. For manifests, what a cluster would assign, such as
// Pods and IP addresses, is made up ("assumed"). Each trace returns a `TraceResult`: a diagram, a headline and steps.
// Functions such as `buildIngressResult` and `buildEndToEndResult` build one from a simulator's result.

import { explain, type Input, type ProxySettings, type RuleFinding } from '@kubewire/analysis'
import { ArgumentError } from '@kubewire/analysis/errors'
import {
  buildPacket,
  type ClusterDns,
  corefileOf,
  createClusterDns,
  createServedPathLister,
  createServiceCallersLookup,
  explainAuth,
  explainOtherController,
  explainVerdict,
  gatewayRoutesOf,
  inferMainController,
  isReportedByLint,
  localAddresses,
  nodeForPacket,
  parseConnectionTarget,
  parseRequestArguments,
  plainDnsListener,
  podIndex,
  proxyOptionsOf,
  resolveClientOrDestination,
  resolveOtherGateways,
  routeHints,
  selectedNodeOf,
  servedRules,
  servedStreams,
  simulateLookup,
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
import { buildPacketResult } from '../path/connection-path.ts'
import { buildEndToEndResult } from '../path/hop-path.ts'
import { buildDnsResult } from '../path/name-path.ts'
import { createObjectIndex, type ObjectIndex } from '../path/object-index.ts'
import type { TraceResult } from '../path/path.ts'
import { buildGatewayResult, buildIngressResult } from '../path/url-path.ts'
import { buildAddressPlaceholders, withAddressPlaceholders } from './assumed-addresses.ts'
import { type ClusterSummary, type MapService, type ServedRoutes, summarizeCluster } from './summarize-cluster.ts'
import { type EntryPointResult, type ServiceSurvey, surveyService } from './survey-service.ts'
import {
  type DnsTraceRequest,
  type ExplainTraceRequest,
  type HttpTraceRequest,
  type PacketTraceRequest,
  printClient,
  type TraceRequest,
} from './trace-request.ts'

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

/** One version of the input, and the models of it that the traces share. Each function caches its result. */
interface EngineContext {
  /** The JSON that the UI server sent: the Kubernetes objects, and the flags of `kubewire ui`. */
  readonly document: ClusterDocument
  /** The same objects for the analysis library. Its `snapshot` indexes them by kind, and includes assumed ones. */
  readonly input: Input
  /** Finds the objects that own an IP address. */
  readonly objectIndex: () => ObjectIndex
  readonly dns: () => ClusterDns
  /** The ingress controller's model of nginx (`value`), and the problems that it found. */
  readonly ingressTranslation: () => Translation
  /** The iptables rules that have been built so far, by IP family and node. */
  readonly rulesetCache: Map<string, Ruleset>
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
    objectIndex: once(() => createObjectIndex(snapshot, isCluster ? [] : assumedPods(appliedObjects(objects)))),
    dns: once(() => createClusterDns(snapshot, flags.corefile ?? corefileOf(snapshot))),
    ingressTranslation: once(() => inferMainController(input, flags.ingressOptions).translation),
    rulesetCache: new Map(),
  }
  const ingressPaths = sortedObjects(snapshot.ingresses).flatMap(createServedPathLister(input, flags.ingressOptions))
  const clients = podIndex(input.objects).all.map(({ ref }) => printClient(ref))
  // Maps each IP address that was invented for the simulation to a placeholder such as `‹IP of shop/tea›`.
  // `withAddressPlaceholders` substitutes the placeholders, so that the page never shows an invented address.
  const addressPlaceholders = isCluster ? new Map<string, string>() : buildAddressPlaceholders(input.objects, snapshot)
  const callersOf = once(() => createServiceCallersLookup(input))
  const routes = { ingressPaths, ...gatewayRoutes(context) }
  return {
    summary: { clients: [...new Set(clients)], ...summarizeCluster(document, snapshot, addressPlaceholders, routes) },
    trace: async (traceRequest) => withAddressPlaceholders(await trace(context, traceRequest), addressPlaceholders),
    surveyService: async (service) => {
      const callers = callersOf()(service.ref)
      const survey = await surveyService(service, callers, (to) => simulateExternalClient(context, to))
      return withAddressPlaceholders(survey, addressPlaceholders)
    },
    problems: () => uniqueProblems([...inputProblems, ...daemonProblems(context)]),
    findings: () => document.findings ?? [],
    findObject: (ref) => {
      const found = findInputObject(input, ref)
      return found && withAddressPlaceholders(found, addressPlaceholders)
    },
  }
}

async function trace(context: EngineContext, traceRequest: TraceRequest): Promise<TraceResult> {
  switch (traceRequest.kind) {
    case 'explain':
      return traceEndToEnd(context, traceRequest)
    case 'name':
      return traceDnsQuery(context, traceRequest)
    case 'connection':
      return tracePacket(context, traceRequest)
    case 'url':
      return traceHttpRequest(context, traceRequest)
  }
}

/** Follows a connection through every layer, as `kubewire explain` does. */
async function traceEndToEnd(
  { document, input }: EngineContext,
  { from, to }: ExplainTraceRequest,
): Promise<TraceResult> {
  // `to` is `[METHOD] DESTINATION`, so the destination is the last word.
  const [destination = '', method = 'GET'] = to.split(/\s+/).reverse()
  const diagnosis = await explain(input, { from, to: destination, method }, explainOptionsOf(document))
  return buildEndToEndResult(from, to, diagnosis)
}

function explainOptionsOf({ flags }: ClusterDocument): NonNullable<Parameters<typeof explain>[2]> {
  return { ingress: flags.ingressOptions ?? {}, corefile: flags.corefile }
}

async function traceDnsQuery(
  { input, dns, objectIndex }: EngineContext,
  traceRequest: DnsTraceRequest,
): Promise<TraceResult> {
  const listener = plainDnsListener(dns().server)
  const client = resolveClientOrDestination(traceRequest.client, input)
  const answer = await simulateLookup(listener, client.snapshot, { ...traceRequest, client: client.expandedText })
  if (answer.attempts.length === 0)
    throw new ArgumentError(`this Pod does not use the cluster DNS (${answer.notes.join('; ')})`)
  return buildDnsResult(listener, traceRequest.type, answer, objectIndex())
}

function tracePacket(context: EngineContext, traceRequest: PacketTraceRequest): TraceResult {
  const { document, input, objectIndex, rulesetCache } = context
  const { objects, flags } = document
  const { snapshot } = input
  // Either end may name a workload. Resolving it gives the name of a Pod (`expandedText`), and a snapshot in which that Pod
  // exists. The snapshots are chained, so `to.snapshot` has the Pods of both ends.
  const from = resolveClientOrDestination(traceRequest.from, input)
  const to = resolveClientOrDestination(traceRequest.to, { objects, snapshot: from.snapshot })
  const resolvedRequest = { ...traceRequest, from: from.expandedText, to: to.expandedText }
  const nodeName = traceRequest.node || nodeForPacket(resolvedRequest, to.snapshot)
  const settings = proxySettingsOf(flags, nodeName)
  const node = selectedNodeOf(snapshot, settings)
  const packet = buildPacket(resolvedRequest, to.snapshot, node)
  const { family } = packet.destination
  const key = `${family} ${nodeName}`
  const ruleset = rulesetCache.get(key) ?? buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).ruleset
  rulesetCache.set(key, ruleset)
  return buildPacketResult(
    ruleset,
    simulatePacket(ruleset, packet, { localAddresses: localAddresses(node) }),
    objectIndex(),
  )
}

function proxySettingsOf(flags: DocumentFlags, node: string): ProxySettings {
  return { clusterCidrs: flags['cluster-cidr'], masqueradeAll: flags['masquerade-all'], node }
}

function traceHttpRequest(
  { document, input, ingressTranslation, objectIndex }: EngineContext,
  traceRequest: HttpTraceRequest,
): TraceResult {
  // The client is 192.0.2.99, a documentation address that represents the internet.
  const request = parseRequestArguments([traceRequest.method, traceRequest.url], traceRequest.headers, '192.0.2.99')
  const { value: model } = ingressTranslation()
  // `gatewayTrace` is set if a Gateway of this controller handles the request. Otherwise either another controller
  // does, or this controller's Ingresses do. `branches` has one outcome for each weighted backend of a Gateway route,
  // and exactly one for an Ingress.
  const { gatewayTrace, branches } = simulateController(model, request)
  if (gatewayTrace === undefined) {
    const diagnosis = explainOtherController(input, model, request, document.flags.ingressOptions)
    const fromInternet = ''
    if (diagnosis !== undefined) return buildEndToEndResult(fromInternet, traceRequest.url, diagnosis)
  }
  const answer =
    gatewayTrace === undefined
      ? buildIngressResult(model, request, branches[0], objectIndex())
      : buildGatewayResult(model, request, gatewayTrace, branches, objectIndex())
  const hints = routeHints(input.snapshot, model, request, gatewayTrace).map(({ what }) => what)
  return { ...answer, remarks: [...hints, ...answer.remarks] }
}

/**
 * Returns whether a client on the internet (`from: ''`) reaches `to`. The verdict `unknown` is replaced with `authentication` if
 * the route requires authentication, or with `restricted` if it admits only some source ranges.
 */
async function simulateExternalClient({ document, input }: EngineContext, to: string): Promise<EntryPointResult> {
  const options = explainOptionsOf(document)
  const diagnosis = await explainVerdict(input, { from: '', to }, options)
  if (diagnosis.verdict !== 'unknown') return diagnosis
  // Authentication applies only if the destination is an HTTP request.
  const auth = parseConnectionTarget({ to }).request ? explainAuth(input, { to }, options) : undefined
  if (auth?.authentication === 'required') return { ...auth.diagnosis, verdict: 'login' }
  const isRestricted = diagnosis.hops.some(({ ranges }) => ranges !== undefined)
  return isRestricted ? { ...diagnosis, verdict: 'restricted' } : diagnosis
}

/** Returns the HTTP rules and the TCP/UDP/TLS ports of all Gateways, including those of other controllers. */
function gatewayRoutes({
  input: { snapshot },
  ingressTranslation,
}: EngineContext): Pick<ServedRoutes, 'rules' | 'streams'> {
  if (gatewayRoutesOf(snapshot).length === 0) return { rules: [], streams: [] }
  const { value: model } = ingressTranslation()
  // A "resolution" lists Gateways with the routes attached to their listeners. `ownResolution` is that of this controller.
  const ownResolution = model.gateway?.resolution
  // `missingGateways` has the keys of the Gateways that are not in the input.
  const { resolution: otherResolution, placeholderGatewayKeys: missingGateways } = resolveOtherGateways(
    snapshot,
    ownResolution,
  )
  // `servedRules` takes a controller's model, of which it reads only the listeners.
  const rules = [...servedRules(model), ...servedRules({ gateway: { ports: otherResolution.gateways } })]
  const gateways = [...(ownResolution?.gateways ?? []), ...otherResolution.gateways]
  return {
    rules,
    streams: gateways.flatMap((gateway) => servedStreams(gateway, missingGateways.has(keyOf(gateway.object)))),
  }
}

/** Returns the object as written in the input, or else the inferred one from the snapshot. */
function findInputObject({ objects, snapshot }: Input, { kind, namespace, name }: ObjectRef): unknown {
  const collection = snapshotKinds[kind] ?? gatewayKinds[kind as GatewayKind]
  const isWanted = (object: KubeObject): boolean =>
    object.kind === kind && object.metadata?.name === name && (object.metadata.namespace ?? namespace) === namespace
  return objects.findLast(isWanted) ?? (snapshot as GatewaySnapshot)[collection]?.get(name, namespace)
}

/** Returns the problems that the DNS server, kube-proxy and the ingress controller find in the input. */
function daemonProblems({ document, input: { snapshot }, dns, ingressTranslation }: EngineContext): readonly Problem[] {
  const families: readonly IpFamily[] = [4, 6]
  // An empty node name selects the first Node by name.
  const settings = proxySettingsOf(document.flags, '')
  const proxyProblems = families.flatMap(
    (family) => buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, family)).problems,
  )
  const ingressProblems = snapshot.ingresses.size === 0 ? [] : ingressTranslation().problems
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
