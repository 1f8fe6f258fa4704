// Determines whether a client is isolated from a Service or workload. Unlike `explain`, which follows one connection,
// it tries every port, address and route, and does not require DNS.
//
// Each of these is a `NetworkPath`, whose `hops` are the steps of the connection, each with a verdict. From most to
// least open, the verdicts are `reaches`, `partly`, `unknown` and `failingHop`. A `FlowEnd` is one end of a connection: a Pod,
// an address, or a Pod that is not in the input (`unseen`).

import { keyOf, parseIp, quoteFound, refOf, type Service } from '@kubewire/kube-model'
import { resolveServiceName } from '../engine/destination.ts'
import { buildDiagnosis } from '../engine/diagnosis.ts'
import {
  createExplainContext,
  type ExplainContext,
  type ExplainOptions,
  isExternalClient,
  peerOf,
  printPeer,
} from '../engine/explain-context.ts'
import { type Diagnosis, decidingHop, failingHop, passingHop, verdictOf } from '../engine/hop.ts'
import { runPlan } from '../engine/hops.ts'
import { nextStep, type StepPlan } from '../engine/plan.ts'
import { buildWebRequest } from '../engine/proxy-service.ts'
import { type FollowedPath, followPublishedHost } from '../engine/publications.ts'
import { bestByVerdict, findPublishedPaths, type NetworkPath, unknownPath } from '../engine/published-paths.ts'
import { parseConnectionTarget, type Question, resolveClients } from '../engine/read-question.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../engine/service-endpoints.ts'
import { buildEntryPoints, nextRouteStep } from '../engine/web-hops.ts'
import { ArgumentError } from '../errors.ts'
import { duplicateObjectRefs } from '../input/environments.ts'
import { describeHostPorts } from '../input/host-ports.ts'
import { mayHideObjects } from '../input/input.ts'
import { declaredPorts } from '../input/pod-index.ts'
import { type Source, toInput } from '../input/to-input.ts'
import { type Direction, type FlowEnd, policyRulesOf } from '../policy/network-policy.ts'

/**
 * Returns the diagnosis of the most open network path from a client to `svc/NAMESPACE/NAME` or a workload. The verdict
 * `failingHop` means that there is no path.
 *
 * @throws ArgumentError when either end is malformed or not in the input
 */
export function explainAnyPath(
  source: Source,
  { from = '', to }: Pick<Question, 'from' | 'to'>,
  options: ExplainOptions = {},
): Diagnosis {
  const context = createExplainContext(toInput(source), options)
  if (!/^\w+\/(?:[\w.-]+\/)?[\w.-]+$/.test(to) || to.startsWith('node/'))
    throw new ArgumentError(
      `expected svc/NAMESPACE/NAME or a workload such as deploy/NAMESPACE/NAME, without a port, found ${quoteFound(to)}`,
    )
  const paths = resolvePeers(context, from).flatMap((client) => {
    const { endpoints, services } = resolveDestination(context, client, to)
    return [
      ...endpoints.flatMap((endpoint) => directPaths(context, client, endpoint)),
      ...services.flatMap((service) => servicePaths(context, client, service)),
    ]
  })
  const mostOpenPath = bestByVerdict(
    [...paths, ...unreadInputPaths(context)].filter(({ hops }) => verdictOf(hops) !== 'fails'),
  )
  const description = `${from || 'a client outside'} → ${to}`
  if (mostOpenPath !== undefined)
    return buildDiagnosis(
      { ...context, reachedBackends: [...mostOpenPath.reachedBackends] },
      `${description} by ${mostOpenPath.name}`,
      mostOpenPath.hops,
    )
  return buildDiagnosis(context, description, [
    failingHop('client', { what: 'no port or route is open', fix: 'ask kubewire explain about one connection' }),
  ])
}

function resolvePeers(context: ExplainContext, name: string): readonly FlowEnd[] {
  // `resolveClients` resolves the name in `from` and ignores `to`, so it can resolve a destination workload as well. Lift
  // its limit on the number of Pods, because any of them may have an open path.
  const maxPods = Number.POSITIVE_INFINITY
  const peers = resolveClients(context, { from: name, to: '' }, maxPods)
  // If `resolveClients` cannot find the Pods, it returns a hop (a reported step of the connection), recognized by `stage`.
  if ('stage' in peers) throw new ArgumentError(peers.what)
  return peers
}

/** Resolves `to` into Pods or addresses, and finds every Service that leads to one of them. */
function resolveDestination(
  context: ExplainContext,
  client: FlowEnd,
  to: string,
): { readonly endpoints: readonly FlowEnd[]; readonly services: readonly Service[] } {
  const [, name] = /^(?:svc|services?)\/(.*)$/.exec(to) ?? []
  const service = name === undefined ? undefined : resolveServiceName(context, client, name, 'default').service
  if (name !== undefined && service === undefined) throw new ArgumentError(`Service ${name} is not in the input`)
  if (service?.spec?.type === 'ExternalName')
    throw new ArgumentError(`Service ${name} is only a name for ${service.spec.externalName}; name what it stands for`)
  const endpoints = service ? peersBehind(context, service) : resolvePeers(context, to)
  const names = new Set(endpoints.map(printPeer))
  const all = [...context.snapshot.services]
  const selectingServices = all.filter(
    (one) => one === service || peersBehind(context, one).some((endpoint) => names.has(printPeer(endpoint))),
  )
  // ExternalName Services that point to one of these Services lead there too.
  const aliases = all.filter(({ spec }) =>
    selectingServices.some(({ metadata }) =>
      `${spec?.externalName}.`.startsWith(`${metadata?.name}.${metadata?.namespace}.`),
    ),
  )
  return { endpoints, services: [...selectingServices, ...aliases] }
}

/**
 * Returns the Pods or addresses behind a Service. Pods that are not ready are included, because they may become ready.
 */
function peersBehind(context: ExplainContext, service: Service): readonly FlowEnd[] {
  const { selector = {}, ports = [] } = service.spec ?? {}
  const selected =
    Object.keys(selector).length === 0 ? [] : context.pods.select(refOf(service).namespace, { matchLabels: selector })
  const endpoints =
    selected.length > 0
      ? selected.map(peerOf)
      : ports
          .flatMap((port) => findServiceEndpoints(context, knownOrInferredSlices(context, service), port))
          .map(({ peer }) => peer)
  return endpoints.length > 0 ? endpoints : [{ kind: 'unseen', name: `the Pods of Service ${keyOf(service)}` }]
}

/**
 * Runs a plan, which lists finished hops and the steps still to simulate (written `next(STEP, INPUT)`). Returns the
 * resulting hops, and the backends that this path alone reaches (`reachedBackends`).
 */
function followPlan(context: ExplainContext, plan: StepPlan): FollowedPath {
  const pathContext: ExplainContext = { ...context, reachedBackends: [] }
  return { hops: runPlan(pathContext, plan), reachedBackends: pathContext.reachedBackends }
}

/** Returns the paths directly to a Pod's address or, with `hostNetwork` or host ports, to its node. */
function directPaths(context: ExplainContext, from: FlowEnd, to: FlowEnd): readonly NetworkPath[] {
  const pod = to.kind === 'pod' ? to.pod : undefined
  const isOnNode = pod !== undefined && (pod.spec.hostNetwork === true || describeHostPorts(pod.spec).length > 0)
  if (isExternalClient(context, from) && !isOnNode) return []
  if (to.kind === 'unseen') return [unknownPath(`the input lacks ${to.name}, so the policies that apply are not known`)]
  // NetworkPolicy cannot block a Pod's connection to itself.
  const isSelf = from.kind === 'pod' && from.pod === pod
  return portPaths(context, from, to, isSelf ? [] : bothDirections)
}

const bothDirections: readonly Direction[] = ['egress', 'ingress']

/**
 * Returns a path for each port worth testing, on which the policies of these `directions` are checked.
 *
 * The client's policies and the destination's policies each allow some port ranges. If two ranges overlap, the start of
 * one lies in both. So it is enough to test the start of each range, the Pod's declared ports, and port 80 for rules
 * without ports.
 */
function portPaths(
  context: ExplainContext,
  from: FlowEnd,
  to: FlowEnd,
  directions: readonly Direction[],
): readonly NetworkPath[] {
  const policyPorts = (peer: FlowEnd, direction: Direction) => {
    if (peer.kind !== 'pod') return []
    const rules = context.policies
      .isolatingPoliciesOf(peer.pod, direction)
      .flatMap((policy) => policyRulesOf(policy, direction) ?? [])
    return rules.flatMap(({ ports }) => ports)
  }
  const portsInPolicies = [...policyPorts(from, 'egress'), ...policyPorts(to, 'ingress')]
  const numbers = [...(to.kind === 'pod' ? declaredPorts(to.pod) : []), ...portsInPolicies].flatMap(({ port }) =>
    typeof port === 'number' ? port : [],
  )
  return ['TCP', 'UDP', 'SCTP'].flatMap((protocol) =>
    [...new Set([...numbers, 80])].map((port) => ({
      name: `${protocol} port ${port}`,
      ...followPlan(context, [
        nextStep('policy', { flow: { from, to, port, protocol }, directions }),
        passingHop('backend', `nothing keeps it from ${printPeer(to)}`),
      ]),
    })),
  )
}

/**
 * Returns the paths through a Service's load balancer, node ports and external IPs, and through the Ingresses and
 * routes that refer to it.
 */
function servicePaths(context: ExplainContext, from: FlowEnd, service: Service): readonly NetworkPath[] {
  const { type, ports = [], externalIPs = [], allocateLoadBalancerNodePorts } = service.spec ?? {}
  const allocatesNodePorts = allocateLoadBalancerNodePorts !== false || ports.some(({ nodePort }) => nodePort)
  const hasNodePorts = type === 'NodePort' || (type === 'LoadBalancer' && allocatesNodePorts)
  const addresses = [
    ...(type === 'LoadBalancer' ? [{ name: 'the load balancer', via: 'loadBalancer' } as const] : []),
    ...(hasNodePorts ? [{ name: 'the node port', via: 'nodePort' } as const] : []),
    ...externalIPs.map(
      (text) => ({ name: `the external IP ${text}`, via: 'loadBalancer', ip: parseIp(text) }) as const,
    ),
  ]
  const exposed = addresses.flatMap(({ name, ...address }) =>
    ports.map(({ port, protocol = 'TCP' }) => ({
      name: `${name} of Service ${keyOf(service)}`,
      ...followPlan(context, [nextStep('service', { from, service, port, protocol, ...address })]),
    })),
  )
  // Any client can send a request to the host of an Ingress or route (`followPublishedHost`). A client inside the cluster
  // can also send it directly to the controller's Pods. The port `''` selects all of the Service's ports.
  const senders = isExternalClient(context, from) ? [followPublishedHost] : [followPublishedHost, throughControllerPods]
  const published = senders.flatMap((send) =>
    findPublishedPaths(context, service, '', (question) => send(context, from, question)),
  )
  // A path that fails only at the backend opens as soon as the backend works, so it does not count as closed.
  return [...exposed, ...published].map((path) => {
    const hop = decidingHop(path.hops)
    return hop?.verdict === 'fails' && hop.stage === 'backend'
      ? unknownPath(`${path.name} is closed only while ${hop.what}`, hop.cause?.object)
      : path
  })
}

/**
 * Follows a request sent directly to the ingress controller's Pods. A client inside the cluster can bypass the load
 * balancer this way.
 */
function throughControllerPods(context: ExplainContext, from: FlowEnd, question: Question): FollowedPath {
  const request = buildWebRequest(from, parseConnectionTarget(question))
  const entryPoints = buildEntryPoints(context, request)
  // The entry points (Ingress classes and Gateways) with the lowest rank match the host most specifically.
  const rank = Math.min(...entryPoints.map((one) => one.hostMatchRank))
  const paths = entryPoints
    .filter((one) => one.hostMatchRank === rank)
    .flatMap((entryPoint) =>
      (entryPoint.pods.length > 0 ? entryPoint.pods : [undefined]).map((pod) => {
        const controller: FlowEnd = pod ? peerOf(pod) : { kind: 'unseen', name: entryPoint.name }
        const hops = bestByVerdict(portPaths(context, from, controller, bothDirections))?.hops ?? []
        return followPlan(context, [...hops, nextRouteStep(entryPoint, pod, request)])
      }),
    )
  return bestByVerdict(paths) ?? followPublishedHost(context, from, question)
}

/**
 * Returns `unknown` paths for input that may hide a more permissive route or policy. This is a file that was not
 * rendered, unless the user declared the files complete, or an object with several definitions. Repeated Namespaces
 * and Secrets do not count.
 */
function unreadInputPaths({ input, options }: ExplainContext): readonly NetworkPath[] {
  const unread = options.isComplete ? undefined : input.skipped?.find(mayHideObjects)
  const repeated = [...duplicateObjectRefs(input)].find((name) => !/^(?:Namespace|Secret) /.test(name))
  return [
    ...(unread
      ? [
          unknownPath(
            `${unread.name} is not rendered, and may open a way; if it does not, say that the files are complete`,
          ),
        ]
      : []),
    ...(repeated ? [unknownPath(`${repeated} has several definitions; name one environment`)] : []),
  ]
}
