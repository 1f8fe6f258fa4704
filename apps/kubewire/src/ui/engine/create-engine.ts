// The analysis behind the web UI: traces DNS queries, packets and HTTP requests through one input. Expensive models are
// built on first use. The engine runs in a Web Worker (worker.ts), so that a large input never blocks the page.
//
// The input is either a live cluster (`isCluster`) or manifests. For manifests, what a cluster would assign, such as
// Pods and IP addresses, is made up ("assumed"). Each trace returns a `PathAnswer`: a diagram, a headline and steps.

import { type Diagnosis, explain, type Input, type RuleFinding } from '@kubewire/analysis'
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
  type ClusterSnapshot,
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
import { createObjectIndex } from '../path/object-index.ts'
import type { PathAnswer } from '../path/path.ts'
import { gatewayPath, urlPath } from '../path/url-path.ts'
import { assumedAddresses, withAddressPlaceholders } from './assumed-addresses.ts'
import { type ClusterSummary, type MapService, summarizeCluster } from './summarize-cluster.ts'
import { type ServiceSurvey, surveyService } from './survey-service.ts'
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
  /**
   * Determines which Pods may call a Service, and the verdict of `explain` for each of its entry points from outside.
   */
  survey(service: MapService): Promise<ServiceSurvey>
  /** Returns the problems found in the input files, the Corefile, the Services and the Ingresses. */
  problems(): readonly Problem[]
  findings(): readonly RuleFinding[]
  /**
   * Returns an object of the input, or else one that was inferred from the manifests, such as an EndpointSlice. Returns
   * `undefined` if there is neither.
   */
  object(ref: ObjectRef): unknown
}

/** Creates the engine for one version of the input. */
export function createEngine(document: ClusterDocument): Engine {
  const { objects, flags, isCluster } = document
  const { snapshot, problems: assumptions } = document.isCluster
    ? { snapshot: snapshotOf(objects), problems: [] }
    : manifestSnapshot(objects)
  const input: Input = {
    objects: [...objects, ...document.others],
    snapshot,
    isCluster,
    problems: document.problems,
    positions: new Map(),
    skipped: document.skipped ?? [],
    ...(document.partial ? { partial: document.partial } : {}),
  }
  const inputProblems = [...document.problems.filter((problem) => !isReportedByLint(problem)), ...assumptions]
  const index = once(() => createObjectIndex(snapshot, isCluster ? [] : assumedPods(appliedObjects(objects))))
  const dns = once((): ClusterDns => startClusterDns(snapshot, flags.corefile ?? corefileOf(snapshot)))
  const ingress = once(() => findController(input, flags.ingressOptions).translation)
  // The iptables rules that have been built so far, by IP family and node.
  const rulesets = new Map<string, Ruleset>()

  const traceConnection = (traceRequest: ConnectionTraceRequest): PathAnswer => {
    // Resolving a name returns a snapshot too, which each following step builds on.
    const from = resolveClientOrDestination(traceRequest.from, input)
    const to = resolveClientOrDestination(traceRequest.to, { objects, snapshot: from.snapshot })
    const addresses = { ...traceRequest, from: from.text, to: to.text }
    const values = {
      clusterCidrs: flags['cluster-cidr'],
      masqueradeAll: flags['masquerade-all'],
      node: traceRequest.node || nodeForPacket(addresses, to.snapshot),
    }
    const node = nodeOf(snapshot, values)
    const packet = packetOf(addresses, to.snapshot, node)
    const { family } = packet.destination
    const key = `${family} ${values.node}`
    const ruleset = rulesets.get(key) ?? buildRuleset(snapshot, proxyOptionsOf(snapshot, values, family)).ruleset
    rulesets.set(key, ruleset)
    const trace = simulatePacket(ruleset, packet, { localAddresses: localAddresses(node) })
    return connectionPath(ruleset, trace, index())
  }
  const traceUrl = (traceRequest: UrlTraceRequest): PathAnswer => {
    // The client is 192.0.2.99, a documentation address that represents the internet.
    const request = requestOf([traceRequest.method, traceRequest.url], traceRequest.headers, '192.0.2.99')
    const { value: model } = ingress()
    // `gatewayTrace` is set if a Gateway of this controller handles the request. Otherwise either another controller
    // does, or this controller's Ingresses do.
    const { gateway: gatewayTrace, branches } = simulateController(model, request)
    const otherControllerResult =
      gatewayTrace === undefined ? explainOtherController(input, model, request, flags.ingressOptions) : undefined
    if (otherControllerResult !== undefined) return hopPath('', traceRequest.url, otherControllerResult)
    const answer =
      gatewayTrace === undefined
        ? urlPath(model, request, branches[0], index())
        : gatewayPath(model, request, gatewayTrace, branches, index())
    return {
      ...answer,
      remarks: [...routeHints(snapshot, model, request, gatewayTrace).map(({ what }) => what), ...answer.remarks],
    }
  }
  const traceName = async (traceRequest: NameTraceRequest): Promise<PathAnswer> => {
    const { server } = dns()
    const listener = plainListener(server)
    const client = resolveClientOrDestination(traceRequest.client, input)
    const answer = await simulateLookup(listener, client.snapshot, { ...traceRequest, client: client.text })
    if (answer.tried.length === 0)
      throw new ArgumentError(`this Pod does not use the cluster DNS (${answer.notes.join('; ')})`)
    return namePath(listener, traceRequest.type, answer, index())
  }
  const options = { ingress: flags.ingressOptions ?? {}, corefile: flags.corefile }
  const diagnose = ({ from, to: target }: ExplainTraceRequest): Promise<Diagnosis> => {
    // The text is `[METHOD] URL`, so the URL is the last word.
    const [to = '', method = 'GET'] = target.split(/\s+/).reverse()
    return explain(input, { from, to, method }, options)
  }
  // Returns the verdict for a client on the internet. `unknown` is replaced with `login` if the route requires
  // authentication, or with `restricted` if it admits only some source ranges.
  const verdictFromOutside: Parameters<typeof surveyService>[2] = async (to) => {
    const found = await explainVerdict(input, { from: '', to }, options)
    if (found.verdict !== 'unknown') return found
    const auth = readTarget({ to }).request ? explainAuth(input, { to }, options) : undefined
    if (auth?.login === 'required') return { ...auth.diagnosis, verdict: 'login' }
    const isRestricted = found.hops.some(({ ranges }) => ranges !== undefined)
    return isRestricted ? { ...found, verdict: 'restricted' } : found
  }
  const traceByKind = async (traceRequest: TraceRequest): Promise<PathAnswer> => {
    switch (traceRequest.kind) {
      case 'explain':
        return hopPath(traceRequest.from, traceRequest.to, await diagnose(traceRequest))
      case 'name':
        return traceName(traceRequest)
      case 'connection':
        return traceConnection(traceRequest)
      case 'url':
        return traceUrl(traceRequest)
    }
  }
  // Returns the HTTP rules and the TCP/UDP/TLS ports of all Gateways, including those of other controllers.
  const gatewayRoutes = (): { rules: ReturnType<typeof servedRules>; streams: ReturnType<typeof servedStreams> } => {
    if (routesOf(snapshot).length === 0) return { rules: [], streams: [] }
    const { value: model } = ingress()
    // `missingGateways` has the keys of the Gateways that are not in the input.
    const { resolution, assumed: missingGateways } = resolveOtherGateways(snapshot, model.gateway?.resolution)
    const rules = [...servedRules(model), ...servedRules({ gateway: { ports: resolution.gateways } })]
    const gateways = [...(model.gateway?.resolution.gateways ?? []), ...resolution.gateways]
    return {
      rules,
      streams: gateways.flatMap((gateway) => servedStreams(gateway, missingGateways.has(keyOf(gateway.object)))),
    }
  }
  const paths = sortedObjects(snapshot.ingresses).flatMap(servedPaths(input, flags.ingressOptions))
  const clients = podIndex(input.objects).all.map(({ ref }) => clientName(ref))
  // Maps each IP address that was invented for the simulation to a placeholder such as `‹IP of shop/tea›`.
  // `withAddressPlaceholders` substitutes the placeholders, so that the page never shows an invented address.
  const assumed = isCluster ? new Map<string, string>() : assumedAddresses(input.objects, snapshot)
  const callersOf = once(() => callersOfServices(input))
  const { rules, streams } = gatewayRoutes()
  return {
    summary: {
      clients: [...new Set(clients)],
      ...summarizeCluster(document, snapshot, assumed, paths, rules, streams),
    },
    trace: async (traceRequest) => withAddressPlaceholders(await traceByKind(traceRequest), assumed),
    survey: async (service) => {
      const callers = callersOf()(service.ref)
      return withAddressPlaceholders(await surveyService(service, callers, verdictFromOutside), assumed)
    },
    problems: () => uniqueProblems([...inputProblems, ...generatorProblems(snapshot, flags, dns, ingress)]),
    findings: () => document.findings ?? [],
    object: ({ kind, namespace, name }) => {
      const collection = snapshotKinds[kind] ?? gatewayKinds[kind as GatewayKind]
      const isWanted = (object: KubeObject): boolean =>
        object.kind === kind && object.metadata?.name === name && (object.metadata.namespace ?? namespace) === namespace
      const found = input.objects.findLast(isWanted) ?? (snapshot as GatewaySnapshot)[collection]?.get(name, namespace)
      return found && withAddressPlaceholders(found, assumed)
    },
  }
}

function generatorProblems(
  snapshot: ClusterSnapshot,
  flags: DocumentFlags,
  dns: () => ClusterDns,
  ingress: () => Translation,
): readonly Problem[] {
  const families: readonly IpFamily[] = [4, 6]
  const values = { clusterCidrs: flags['cluster-cidr'], masqueradeAll: flags['masquerade-all'], node: '' }
  const proxyProblems = families.flatMap(
    (family) => buildRuleset(snapshot, proxyOptionsOf(snapshot, values, family)).problems,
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
