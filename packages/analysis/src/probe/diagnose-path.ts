// Interprets what `explain --probe` observed for one client: the lookup, the reply from the destination, and whether a
// backend explains that reply. The results are hops, the steps of the connection's path. Called from diagnose-probe.ts.
//
// The "real request" is the client's request to the destination; `exchanges` has it and the redirects that were
// followed. Backends are also checked separately: `direct` has their replies to the Pod that normally calls them, and
// `portForwardReply` is a reply through a port-forward. The client `'here'` is the machine that runs kubewire.
//
// A hop's verdict is `reaches`, `failingHop`, `partly` (only some connections fail) or `unknownHop`. `combineTrafficShares` reduces
// the hops of several alternatives, such as the endpoints of a Service, to those of the worst one.
//
// `clientPath` is the plan for this client: its destination, Service, ingress controller and backends. A `check` is one
// request or TCP connection that was attempted. `CandidateCauses` are the objects to name for a failure: the Ingress or
// route on the path, and a policy that could not be evaluated offline.

import { joinHostPort, printRef, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { combineTrafficShares, failingHop, type Hop, unknownHop, verdictOf } from '../engine/hop.ts'
import { describeUnreadyPod } from '../engine/no-backend.ts'
import type { KnownPod } from '../input/pod-index.ts'
import type { ProbeCheck } from './commands.ts'
import { type CandidateCauses, diagnoseBackend, diagnoseReply } from './diagnose-backend.ts'
import { type BackendReply, diagnoseResponseLimits } from './diagnose-limits.ts'
import { diagnoseDnsLookup, resolvesAwayFromController } from './diagnose-name.ts'
import { diagnoseCertificate, diagnoseServerName } from './diagnose-tls.ts'
import type { PathObservations, ProbeExchange, ProbeObservations } from './observe.ts'
import { hasMeshSidecar, type ProbeBackend, type ProbePlan } from './plan-probe.ts'
import { isConnected, isSuccess, type ProbeReply, printReply } from './read-output.ts'
import { classifyRedirect, isSameRequest } from './redirects.ts'

/** The observed hops of one client's connection. */
export interface PathDiagnosis {
  readonly hops: readonly Hop[]
  /** True if the connection was observed to work end to end. */
  readonly worksEndToEnd: boolean
  readonly notes: readonly string[]
}

/** Returns the hops of the DNS lookup, the connection to the destination and the backends, normally in that order. */
export function diagnosePath(
  plan: ProbePlan,
  observations: PathObservations,
  backendObservations: ProbeObservations['backendObservations'],
  candidateCauses: CandidateCauses,
): PathDiagnosis {
  const { clientPath, exchanges } = observations
  const lastExchange = exchanges.at(-1)
  const worksEndToEnd =
    lastExchange !== undefined && isSuccess(lastExchange.reply) && isEndToEnd(observations, lastExchange)
  // For a destination outside the cluster, direct connections may be blocked on purpose, with an HTTP proxy as the
  // intended route.
  const isOutsideCluster = clientPath.service === undefined && clientPath.totalBackendCount === 0
  const proxyHop = isOutsideCluster ? diagnoseHttpProxy(observations) : undefined
  if (proxyHop !== undefined) return { hops: [proxyHop], worksEndToEnd: false, notes: [] }
  const hopPerBackend = diagnoseEachBackend(observations, backendObservations, candidateCauses)
  const pathPerBackend = hopPerBackend.map((hop) => [hop])
  const { hops: backendHops, notes } = worksEndToEnd
    ? combineDespiteSuccess(observations, hopPerBackend)
    : { hops: combineTrafficShares(pathPerBackend, 'endpoints'), notes: [] }
  const dnsHop = diagnoseDnsLookup(plan.context, observations)
  const connectionHops = diagnoseConnection(
    plan,
    observations,
    dnsHop,
    backendHops,
    backendObservations,
    candidateCauses,
  )
  // If the cluster IP is unreachable too, list the DNS failure last: a broken kube-proxy or network also breaks the
  // cluster DNS.
  const isDnsSecondary =
    dnsHop?.verdict === 'fails' &&
    observations.clusterIpReply !== undefined &&
    !isConnected(observations.clusterIpReply)
  const hops = [...connectionHops, ...backendHops]
  if (isDnsSecondary) hops.push(dnsHop)
  else if (dnsHop !== undefined) hops.unshift(dnsHop)
  return { hops, worksEndToEnd, notes }
}

/** Returns one hop for each backend about which something was observed. */
function diagnoseEachBackend(
  { clientPath, exchanges, directReplyByBackend }: PathObservations,
  backendObservations: ProbeObservations['backendObservations'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const lastExchange = exchanges.at(-1)
  return clientPath.backends.flatMap((backend) => {
    const observed = backendObservations.get(backend) ?? {}
    const hop = diagnoseBackend(clientPath, backend, directReplyByBackend.get(backend), observed, candidateCauses)
    if (hop === undefined) return []
    if (lastExchange === undefined) {
      // No real request was sent. If the path or protocol that the controller would send to the backend was only
      // guessed, a failure attributed to the route may be false, so report it as unknown.
      const blamesRoute = hop.verdict === 'fails' && hop.cause?.object === candidateCauses.route
      return blamesRoute && backend.isRequestGuessed ? { ...hop, verdict: 'unknown' as const } : hop
    }
    const isConfirmed =
      hop.verdict === 'unknown' &&
      confirmsFailure(lastExchange.reply, directReplyByBackend.get(backend), observed.portForwardReply)
    return isConfirmed ? { ...hop, verdict: 'fails' as const } : hop
  })
}

/** Combines the backends' hops when the real request worked, so that none of them can be an outright failure. */
function combineDespiteSuccess(
  { clientPath, directReplyByBackend }: PathObservations,
  hopPerBackend: readonly Hop[],
): Pick<PathDiagnosis, 'hops' | 'notes'> {
  const allBackendsFail =
    hopPerBackend.length === clientPath.totalBackendCount && hopPerBackend.every(({ verdict }) => verdict !== 'reaches')
  // The backend checks may differ from real traffic if a controller is in between, or if they only used port-forwards.
  // If all such checks failed, ignore them.
  const mayChecksDiffer =
    clientPath.controller !== undefined || [...directReplyByBackend.values()].every((reply) => reply === undefined)
  if (allBackendsFail && mayChecksDiffer) {
    const first = hopPerBackend.slice(0, 1)
    return { hops: [], notes: first.map(({ what }) => `the connection works, although when asked directly, ${what}`) }
  }
  // Count each backend that was not observed as passing (an empty path).
  const unobservedPaths: Hop[][] = Array.from({ length: clientPath.totalBackendCount - hopPerBackend.length }, () => [])
  const hops = combineTrafficShares([...hopPerBackend.map((hop) => [hop]), ...unobservedPaths], 'endpoints').map(
    (hop): Hop =>
      hop.verdict === 'fails' ? { ...hop, verdict: 'partly', what: `one connection worked, but ${hop.what}` } : hop,
  )
  return { hops, notes: [] }
}

/** Reports whether the reply to the real request confirms a failure that the checks of a backend only suggest. */
function confirmsFailure(
  clientReply: ProbeReply,
  directReply: ProbeReply | undefined,
  portForwardReply: ProbeReply | undefined,
): boolean {
  if (portForwardReply?.outcome === 'refused') return !isSuccess(clientReply)
  // `silent` means that the backend accepted the connection but did not reply in time, which a proxy reports as 504.
  const isBackendSilent = directReply?.outcome === 'silent' || portForwardReply?.outcome === 'silent'
  return isBackendSilent && clientReply.status === 504
}

/** Describes a check for a message, such as `a connection to 10.0.0.1:80`. */
export function printCheck({ kind, address, port, hostHeader, path }: ProbeCheck): string {
  const hostPort = joinHostPort(address, port)
  if (kind === 'tcp') return `a connection to ${hostPort}`
  const urlShowsAddress = hostHeader === hostPort || (hostHeader === address && port === (kind === 'https' ? 443 : 80))
  return `a request for ${kind}://${hostHeader}${path}${urlShowsAddress ? '' : ` to ${hostPort}`}`
}

/**
 * Reports whether a successful reply came from the final destination. A proxy can accept a connection or send a
 * redirect regardless of its backends.
 */
function isEndToEnd(observations: PathObservations, { check, reply }: ProbeExchange): boolean {
  const { client, controller, totalBackendCount } = observations.clientPath
  // If the name resolves to none of the controller's addresses, the reply may come from another server.
  if (resolvesAwayFromController(observations)) return false
  // A redirect is final only if it comes from the application and leads to another host.
  if (reply.location !== undefined) return !controller && classifyRedirect(check, reply.location).kind === 'away'
  // `open` means a bare TCP connection without a request.
  if (reply.outcome !== 'open') return true
  if (check.kind !== 'tcp' || controller !== undefined) return false
  // From this machine, a load balancer may be in front of the backends. In a Pod, a mesh sidecar may be.
  if (client === 'here') return totalBackendCount === 0
  return client === undefined || !hasMeshSidecar(client)
}

/** Returns the hops for the connection to the destination itself, as opposed to its name or its backends. */
function diagnoseConnection(
  { context, settings }: ProbePlan,
  observations: PathObservations,
  dnsHop: Hop | undefined,
  backendHops: readonly Hop[],
  backendObservations: ProbeObservations['backendObservations'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const { exchanges } = observations
  const lastExchange = exchanges.at(-1)
  const backendReplies = [...observations.directReplyByBackend].map(([backend, reply]) => ({
    reply: reply?.status ? reply : backendObservations.get(backend)?.portForwardReply,
    limits: backend.responseLimits,
  }))
  const badReplyHop = (exchange: ProbeExchange): Hop | undefined =>
    diagnoseBadReply(observations, exchange, backendHops, backendReplies, candidateCauses)
  // `controllerPortForwardReply` is the controller's reply through a port-forward. It says more than a bare TCP connection.
  const prefersPortForward =
    lastExchange?.reply.outcome === 'open' && observations.controllerPortForwardReply !== undefined
  if (lastExchange !== undefined && isConnected(lastExchange.reply) && !prefersPortForward) {
    const certificateHop = settings.isInsecure
      ? undefined
      : diagnoseCertificate(context, exchanges, candidateCauses.route)
    const replyHop = badReplyHop(lastExchange) ?? diagnoseRedirect(exchanges, candidateCauses)
    const hops = [replyHop, diagnoseHttpProxy(observations)].filter((hop) => hop !== undefined)
    // Report a certificate problem only if nothing else failed, so that it cannot hide a failure that affects every
    // client.
    return certificateHop && verdictOf([...hops, ...backendHops]) === 'reaches' ? [certificateHop] : hops
  }
  return diagnoseWithoutResponse(context, observations, dnsHop, backendHops, candidateCauses, badReplyHop)
}

/**
 * Returns the hops for a destination from which the client got no response: why it could not connect, and what the
 * controller replies through a port-forward (`controllerPortForwardReply`).
 */
function diagnoseWithoutResponse(
  context: ExplainContext,
  observations: PathObservations,
  dnsHop: Hop | undefined,
  backendHops: readonly Hop[],
  candidateCauses: CandidateCauses,
  badReplyHop: (exchange: ProbeExchange) => Hop | undefined,
): readonly Hop[] {
  const { clientPath, exchanges, controllerPortForwardReply } = observations
  // If the name did not resolve, check the connection to the Service's cluster IP instead.
  const clusterIpExchange = clientPath.clusterIpCheck &&
    observations.clusterIpReply && { check: clientPath.clusterIpCheck, reply: observations.clusterIpReply }
  const attempt = dnsHop?.verdict === 'fails' ? clusterIpExchange : exchanges.at(-1)
  const { check, name: controllerName, pod } = clientPath.controller ?? {}
  const unconnectedHop =
    attempt && !isConnected(attempt.reply)
      ? diagnoseConnectFailure(context, observations, attempt, backendHops, candidateCauses)
      : undefined
  // A refusal of the port-forward is a certain failure only if the client's own connection failed too.
  if (controllerPortForwardReply?.outcome === 'refused') {
    const finding = {
      what: `${controllerName} refuses connections to its port ${check?.port}`,
      object: clientPath.service ? refOf(clientPath.service, 'Service') : pod?.ref,
      fix: "connect to a port of the controller, or correct its Service's targetPort",
    }
    return [unconnectedHop ? failingHop('service', finding) : unknownHop('service', finding)]
  }
  const controllerHop = check && controllerPortForwardReply && badReplyHop({ check, reply: controllerPortForwardReply })
  return [unconnectedHop, controllerHop].filter((hop) => hop !== undefined)
}

/**
 * Explains why the destination did not accept the connection. Returns undefined if a backend's failure already explains
 * it.
 */
function diagnoseConnectFailure(
  context: ExplainContext,
  { clientPath, directReplyByBackend, controllerPortForwardReply, exchanges }: PathObservations,
  { check, reply }: ProbeExchange,
  backendHops: readonly Hop[],
  { unevaluatedPolicy }: CandidateCauses,
): Hop | undefined {
  const { client, service } = clientPath
  const what = `${printCheck(check)} ${printReply(reply)}`
  const object = service && refOf(service, 'Service')
  // Direct connections to the backends are comparable only without a controller or a redirect in between.
  const directReplies =
    clientPath.controller || exchanges.length > 1 ? [] : [...directReplyByBackend.values()].flatMap((one) => one ?? [])
  const hasBackendFailure = ['fails', 'partly'].includes(verdictOf(backendHops))
  // A failing backend explains the result if a direct connection to a backend failed too. Without direct replies, it
  // explains only a refused connection that did not go through a controller.
  const isExplained =
    directReplies.length > 0 ? !directReplies.every(isConnected) : !clientPath.controller && reply.outcome === 'refused'
  if (hasBackendFailure && isExplained) return undefined
  // The client tried every endpoint directly and no endpoint failure explains the result, so suspect the Service's
  // rules on the client's node.
  const triedAllEndpoints = directReplies.length > 0 && directReplies.length === clientPath.totalBackendCount
  const isPodClient = client !== undefined && client !== 'here'
  if (triedAllEndpoints && isPodClient && service) return serviceRulesHop(context, client, clientPath.backends, what)
  const controllerNote = controllerPortForwardReply?.status
    ? `, although ${clientPath.controller?.name} answers ${controllerPortForwardReply.status} through a port-forward`
    : ''
  return failingHop('service', {
    what: `${what}${controllerNote}${unevaluatedPolicy ? `; ${printRef(unevaluatedPolicy)} may apply` : ''}`,
    object: unevaluatedPolicy ?? object,
    fix: `the cause is beyond what was seen: check the address and port, and any load balancer, port mapping or firewall on the way`,
  })
}

/**
 * Explains a Service address that is unreachable although its endpoints are reachable: kube-proxy on the client's node
 * does not work, or hairpin NAT is off. `what` describes the failed connection.
 */
function serviceRulesHop(
  context: ExplainContext,
  client: KnownPod,
  backends: readonly ProbeBackend[],
  what: string,
): Hop {
  const node = { kind: 'Node', name: client.nodeName ?? '' }
  const kubeProxy = context.pods.all.find(
    ({ name, nodeName, ref }) => ref.kind === 'Pod' && name.startsWith('kube-proxy') && nodeName === client.nodeName,
  )
  const isKubeProxyUnready = kubeProxy !== undefined && !kubeProxy.isReady
  if (!isKubeProxyUnready && backends.some(({ pod }) => pod === client))
    return failingHop('service', {
      what: `${what}, although the endpoints accept connections; the client is one of them, and reaches itself through a Service only with hairpin NAT`,
      object: node,
      fix: `if other Pods on node ${client.nodeName} reach the Service, turn on hairpin mode in the network plugin or the kubelet; else check kube-proxy there`,
    })
  const state = isKubeProxyUnready
    ? `; ${printRef(kubeProxy.ref)} is not ready: ${describeUnreadyPod(kubeProxy.object)}`
    : ''
  return failingHop('service', {
    what: `${what}, although the endpoints accept connections: node ${client.nodeName} does not forward the Service's address${state}`,
    object: kubeProxy?.ref ?? node,
    fix: `check that kube-proxy, or what replaces it, runs on node ${client.nodeName}; then its logs, and the node's firewall`,
  })
}

/**
 * Returns a hop for a bad reply that the backends' own hops do not explain. `backendReplies` has the backends' replies
 * to direct requests.
 */
function diagnoseBadReply(
  { clientPath }: PathObservations,
  { check, reply }: ProbeExchange,
  backendHops: readonly Hop[],
  backendReplies: readonly BackendReply[],
  { route, unevaluatedPolicy }: CandidateCauses,
): Hop | undefined {
  if (isSuccess(reply)) return undefined
  const { controller, service } = clientPath
  const { status } = reply
  // After a redirect the backends were checked with a different path, so their results do not explain this reply.
  const isRedirected = clientPath.destinationCheck !== undefined && check.path !== clientPath.destinationCheck.path
  const backendVerdict = verdictOf(backendHops)
  const hasBackendFailure = backendVerdict === 'fails' || backendVerdict === 'partly'
  // First look for two specific causes: a backend's response that exceeds the controller's limits, and a rejected TLS
  // server name.
  if (controller && !isRedirected && !hasBackendFailure) {
    const limitHop = backendReplies
      .map((one) => diagnoseResponseLimits(controller.name, route, reply, one))
      .find(Boolean)
    if (limitHop) return limitHop
  }
  const serverNameHop = backendVerdict === 'reaches' ? diagnoseServerName({ check, reply }) : undefined
  if (serverNameHop) return serverNameHop
  // The controller probably just relayed the backend's failure if the status is 5xx or equals a backend's own.
  const isRelayedFromBackend =
    status !== undefined && (status >= 500 || backendReplies.some((one) => one.reply?.status === status))
  const isControllersOwnReply =
    controller !== undefined && !isRelayedFromBackend && (status !== undefined || reply.peerProtocol !== undefined)
  const isIndependentOfBackends = isControllersOwnReply || isRedirected
  if (backendVerdict !== 'reaches' && !isIndependentOfBackends) return undefined
  const name = controller?.name ?? (service ? printRef(refOf(service, 'Service')) : check.address)
  const responderObject = controller ? route : service && refOf(service, 'Service')
  const object = status === 403 && unevaluatedPolicy ? unevaluatedPolicy : responderObject
  const hop = diagnoseReply({ stage: controller ? 'route' : 'service', name, object }, check, reply)
  const isFailure = hop?.verdict === 'fails' || reply.outcome === 'silent'
  if (hop === undefined || !isFailure) return hop
  // If a backend answers the same request well, the fault lies between it and the client. A reply that reveals a
  // protocol mismatch (`peerProtocol`) already has its cause.
  const goodBackendReply = backendReplies.find((one) => one.reply?.status !== undefined && isSuccess(one.reply))?.reply
  const isComparable = !isRedirected && reply.peerProtocol === undefined
  if (goodBackendReply === undefined || !isComparable) return hop
  return failingHop(hop.stage, {
    what: `${hop.what}, although the backend answers ${goodBackendReply.status} when asked directly${unevaluatedPolicy ? `; ${printRef(unevaluatedPolicy)} may apply` : ''}`,
    object: unevaluatedPolicy ?? object,
    fix: `the cause is beyond what was seen: see the logs of ${controller ? 'the controller' : 'any sidecar or proxy on the way'}`,
  })
}

/** Returns a hop if the last reply redirects within the same host, in a loop or to a URL that was not followed. */
function diagnoseRedirect(exchanges: readonly ProbeExchange[], { route }: CandidateCauses): Hop | undefined {
  const { check, reply } = exchanges.at(-1) ?? {}
  if (check === undefined || reply?.location === undefined) return undefined
  // The `kind` is `away` for another host, `port` or `unmapped` for another port, and `follow` for a redirect that the
  // probe may follow.
  const redirect = classifyRedirect(check, reply.location)
  const what = `${printCheck(check)} ${printReply(reply)}`
  if (redirect.kind === 'away') return undefined
  if (redirect.kind === 'follow' && exchanges.some((one) => isSameRequest(one.check, redirect.check)))
    return failingHop('route', {
      what: `the redirects never end: ${what}`,
      object: route,
      fix: 'unless it waits for a cookie, remove one redirect; behind a proxy that ends TLS, make the application trust X-Forwarded-Proto',
    })
  return unknownHop('route', {
    what: `${what}, which ${redirect.kind === 'port' ? 'names another port and ' : ''}was not followed`,
    object: route,
    fix:
      redirect.kind === 'port'
        ? "if that is the Pod's own port, make the application use relative redirects; else probe that URL"
        : 'probe that URL',
  })
}

/**
 * Returns an `unknownHop` hop if the application may use an HTTP proxy for this destination, because the probe bypasses
 * that proxy.
 */
function diagnoseHttpProxy({ clientPath, lookupResult }: PathObservations): Hop | undefined {
  const { client, destinationCheck } = clientPath
  // `noProxy` has the entries of NO_PROXY, and is set only if the container has an HTTP proxy configured.
  if (lookupResult?.noProxy === undefined || client === 'here') return undefined
  if (destinationCheck === undefined || destinationCheck.kind === 'tcp') return undefined
  const name = destinationCheck.address
  // The entries `example.org`, `.example.org` and `*.example.org` each match that domain and its subdomains.
  const isInNoProxy = lookupResult.noProxy.some(
    (one) => one === '*' || `.${name}`.endsWith(one.replace(/^\*?\.?/, '.')),
  )
  if (isInNoProxy) return undefined
  return unknownHop('client', {
    what: `the container has HTTP_PROXY or HTTPS_PROXY, and NO_PROXY lacks ${name}; the probe did not use the proxy`,
    object: client?.ref,
    fix: clientPath.service
      ? `if the application honours the proxy, add ${name} to NO_PROXY`
      : 'try the request through the proxy',
  })
}
