// Interprets what `explain --probe` observed for one client: the lookup, the reply from the destination, and whether a
// backend explains that reply. The results are hops, the steps of the connection's path. Called from diagnose-probe.ts.
//
// The "real request" is the client's request to the destination; `exchanges` has it and the redirects that were
// followed. Backends are also checked separately: `direct` has their replies to the Pod that normally calls them, and
// `forwarded` is a reply through a port-forward. The client `'here'` is the machine that runs kubewire.
//
// A hop's verdict is `reaches`, `fails`, `partly` (only some connections fail) or `unknown`. `combineShares` reduces
// the hops of several alternatives, such as the endpoints of a Service, to those of the worst one.
//
// `clientPath` is the plan for this client: its destination, Service, ingress controller and backends. A `check` is one
// request or TCP connection that was attempted. `CandidateCauses` are the objects to name for a failure: the Ingress or
// route on the path, and a policy that could not be evaluated offline.

import { joinHostPort, printRef, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { combineShares, fails, type Hop, unknown, verdictOf } from '../engine/hop.ts'
import { stateOf } from '../engine/no-backend.ts'
import type { KnownPod } from '../input/pod-index.ts'
import type { ProbeCheck } from './commands.ts'
import { type CandidateCauses, diagnoseBackend, diagnoseReply } from './diagnose-backend.ts'
import { type BackendReply, diagnoseLimits } from './diagnose-limits.ts'
import { diagnoseName, resolvesElsewhere } from './diagnose-name.ts'
import { diagnoseCertificate, diagnoseServerName } from './diagnose-tls.ts'
import type { Observations, PathObservations, ProbeExchange } from './observe.ts'
import { isMeshed, type ProbeBackend, type ProbePlan } from './plan-probe.ts'
import { isConnected, isSuccess, type ProbeReply, printReply } from './read-output.ts'
import { isSameRequest, redirectOf } from './redirects.ts'

/** The observed hops of one client's connection. */
export interface PathDiagnosis {
  readonly hops: readonly Hop[]
  /** True if the connection was observed to work end to end. */
  readonly works: boolean
  readonly notes: readonly string[]
}

/** Returns the hops of the DNS lookup, the connection to the destination and the backends, normally in that order. */
export function diagnosePath(
  plan: ProbePlan,
  observations: PathObservations,
  backends: Observations['backends'],
  candidateCauses: CandidateCauses,
): PathDiagnosis {
  const { clientPath, exchanges } = observations
  const last = exchanges.at(-1)
  const works = last !== undefined && isSuccess(last.reply) && isEndToEnd(observations, last)
  // For a destination outside the cluster, direct connections may be blocked on purpose, with an HTTP proxy as the
  // intended route.
  const isOutsideCluster = clientPath.service === undefined && clientPath.backendCount === 0
  const proxyHop = isOutsideCluster ? diagnoseHttpProxy(observations) : undefined
  if (proxyHop !== undefined) return { hops: [proxyHop], works: false, notes: [] }
  const hopPerBackend = diagnoseEachBackend(observations, backends, candidateCauses)
  const pathPerBackend = hopPerBackend.map((hop) => [hop])
  const { hops: backendHops, notes } = works
    ? combineDespiteSuccess(observations, hopPerBackend)
    : { hops: combineShares(pathPerBackend, 'endpoints'), notes: [] }
  const dnsHop = diagnoseName(plan.context, observations)
  const connectionHops = diagnoseConnection(plan, observations, dnsHop, backendHops, backends, candidateCauses)
  // If the cluster IP is unreachable too, list the DNS failure last: a broken kube-proxy or network also breaks the
  // cluster DNS.
  const isDnsSecondary =
    dnsHop?.verdict === 'fails' && observations.clusterIp !== undefined && !isConnected(observations.clusterIp)
  const hops = [...connectionHops, ...backendHops]
  if (isDnsSecondary) hops.push(dnsHop)
  else if (dnsHop !== undefined) hops.unshift(dnsHop)
  return { hops, works, notes }
}

/** Returns one hop for each backend about which something was observed. */
function diagnoseEachBackend(
  { clientPath, exchanges, direct }: PathObservations,
  backends: Observations['backends'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const last = exchanges.at(-1)
  return clientPath.backends.flatMap((backend) => {
    const observed = backends.get(backend) ?? {}
    const hop = diagnoseBackend(clientPath, backend, direct.get(backend), observed, candidateCauses)
    if (hop === undefined) return []
    if (last === undefined) {
      // No real request was sent. If the path or protocol that the controller would send to the backend was only
      // guessed, a failure attributed to the route may be false, so report it as unknown.
      const blamesRoute = hop.verdict === 'fails' && hop.cause?.object === candidateCauses.route
      return blamesRoute && backend.isGuess ? { ...hop, verdict: 'unknown' as const } : hop
    }
    const isConfirmed =
      hop.verdict === 'unknown' && confirmsFailure(last.reply, direct.get(backend), observed.forwarded)
    return isConfirmed ? { ...hop, verdict: 'fails' as const } : hop
  })
}

/** Combines the backends' hops when the real request worked, so that none of them can be an outright failure. */
function combineDespiteSuccess(
  { clientPath, direct }: PathObservations,
  hopPerBackend: readonly Hop[],
): Pick<PathDiagnosis, 'hops' | 'notes'> {
  const allBackendsFail =
    hopPerBackend.length === clientPath.backendCount && hopPerBackend.every(({ verdict }) => verdict !== 'reaches')
  // The backend checks may differ from real traffic if a controller is in between, or if they only used port-forwards.
  // If all such checks failed, ignore them.
  const mayChecksDiffer =
    clientPath.controller !== undefined || [...direct.values()].every((reply) => reply === undefined)
  if (allBackendsFail && mayChecksDiffer) {
    const first = hopPerBackend.slice(0, 1)
    return { hops: [], notes: first.map(({ what }) => `the connection works, although when asked directly, ${what}`) }
  }
  // Count each backend that was not observed as passing (an empty path).
  const unseen: Hop[][] = Array.from({ length: clientPath.backendCount - hopPerBackend.length }, () => [])
  const hops = combineShares([...hopPerBackend.map((hop) => [hop]), ...unseen], 'endpoints').map(
    (hop): Hop =>
      hop.verdict === 'fails' ? { ...hop, verdict: 'partly', what: `one connection worked, but ${hop.what}` } : hop,
  )
  return { hops, notes: [] }
}

/** Reports whether the reply to the real request confirms a failure that the checks of a backend only suggest. */
function confirmsFailure(real: ProbeReply, direct: ProbeReply | undefined, forwarded: ProbeReply | undefined): boolean {
  if (forwarded?.outcome === 'refused') return !isSuccess(real)
  // `silent` means that the backend accepted the connection but did not reply in time, which a proxy reports as 504.
  const isBackendSilent = direct?.outcome === 'silent' || forwarded?.outcome === 'silent'
  return isBackendSilent && real.status === 504
}

/** Describes a check for a message, such as `a connection to 10.0.0.1:80`. */
export function printCheck({ kind, address, port, host, path }: ProbeCheck): string {
  const hostPort = joinHostPort(address, port)
  if (kind === 'tcp') return `a connection to ${hostPort}`
  const urlShowsAddress = host === hostPort || (host === address && port === (kind === 'https' ? 443 : 80))
  return `a request for ${kind}://${host}${path}${urlShowsAddress ? '' : ` to ${hostPort}`}`
}

/**
 * Reports whether a successful reply came from the final destination. A proxy can accept a connection or send a
 * redirect regardless of its backends.
 */
function isEndToEnd(observations: PathObservations, { check, reply }: ProbeExchange): boolean {
  const { client, controller, backendCount } = observations.clientPath
  // If the name resolves to none of the controller's addresses, the reply may come from another server.
  if (resolvesElsewhere(observations)) return false
  // A redirect is final only if it comes from the application and leads to another host.
  if (reply.location !== undefined) return !controller && redirectOf(check, reply.location).kind === 'away'
  // `open` means a bare TCP connection without a request.
  if (reply.outcome !== 'open') return true
  if (check.kind !== 'tcp' || controller !== undefined) return false
  // From this machine, a load balancer may be in front of the backends. In a Pod, a mesh sidecar may be.
  if (client === 'here') return backendCount === 0
  return client === undefined || !isMeshed(client)
}

/** Returns the hops for the connection to the destination itself, as opposed to its name or its backends. */
function diagnoseConnection(
  { context, settings }: ProbePlan,
  observations: PathObservations,
  dnsHop: Hop | undefined,
  backendHops: readonly Hop[],
  backends: Observations['backends'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const { exchanges } = observations
  const last = exchanges.at(-1)
  const backendReplies = [...observations.direct].map(([backend, reply]) => ({
    reply: reply?.status ? reply : backends.get(backend)?.forwarded,
    limits: backend.limits,
  }))
  const badReplyHop = (exchange: ProbeExchange): Hop | undefined =>
    diagnoseBadReply(observations, exchange, backendHops, backendReplies, candidateCauses)
  // `controllerReply` is the controller's reply through a port-forward. It says more than a bare TCP connection.
  const prefersPortForward = last?.reply.outcome === 'open' && observations.controllerReply !== undefined
  if (last !== undefined && isConnected(last.reply) && !prefersPortForward) {
    const certificateHop = settings.isInsecure
      ? undefined
      : diagnoseCertificate(context, exchanges, candidateCauses.route)
    const replyHop = badReplyHop(last) ?? diagnoseRedirect(exchanges, candidateCauses)
    const hops = [replyHop, diagnoseHttpProxy(observations)].filter((hop) => hop !== undefined)
    // Report a certificate problem only if nothing else failed, so that it cannot hide a failure that affects every
    // client.
    return certificateHop && verdictOf([...hops, ...backendHops]) === 'reaches' ? [certificateHop] : hops
  }
  return diagnoseWithoutResponse(context, observations, dnsHop, backendHops, candidateCauses, badReplyHop)
}

/**
 * Returns the hops for a destination from which the client got no response: why it could not connect, and what the
 * controller replies through a port-forward (`controllerReply`).
 */
function diagnoseWithoutResponse(
  context: ExplainContext,
  observations: PathObservations,
  dnsHop: Hop | undefined,
  backendHops: readonly Hop[],
  candidateCauses: CandidateCauses,
  badReplyHop: (exchange: ProbeExchange) => Hop | undefined,
): readonly Hop[] {
  const { clientPath, exchanges, controllerReply } = observations
  // If the name did not resolve, check the connection to the Service's cluster IP instead.
  const clusterIpExchange = clientPath.clusterIp &&
    observations.clusterIp && { check: clientPath.clusterIp, reply: observations.clusterIp }
  const attempt = dnsHop?.verdict === 'fails' ? clusterIpExchange : exchanges.at(-1)
  const { check, name: controllerName, pod } = clientPath.controller ?? {}
  const unconnectedHop =
    attempt && !isConnected(attempt.reply)
      ? diagnoseUnconnected(context, observations, attempt, backendHops, candidateCauses)
      : undefined
  // A refusal of the port-forward is a certain failure only if the client's own connection failed too.
  if (controllerReply?.outcome === 'refused') {
    const finding = {
      what: `${controllerName} refuses connections to its port ${check?.port}`,
      object: clientPath.service ? refOf(clientPath.service, 'Service') : pod?.ref,
      fix: "connect to a port of the controller, or correct its Service's targetPort",
    }
    return [unconnectedHop ? fails('service', finding) : unknown('service', finding)]
  }
  const controllerHop = check && controllerReply && badReplyHop({ check, reply: controllerReply })
  return [unconnectedHop, controllerHop].filter((hop) => hop !== undefined)
}

/**
 * Explains why the destination did not accept the connection. Returns undefined if a backend's failure already explains
 * it.
 */
function diagnoseUnconnected(
  context: ExplainContext,
  { clientPath, direct, controllerReply, exchanges }: PathObservations,
  { check, reply }: ProbeExchange,
  backendHops: readonly Hop[],
  { policy }: CandidateCauses,
): Hop | undefined {
  const { client, service } = clientPath
  const what = `${printCheck(check)} ${printReply(reply)}`
  const object = service && refOf(service, 'Service')
  // Direct connections to the backends are comparable only without a controller or a redirect in between.
  const directReplies =
    clientPath.controller || exchanges.length > 1 ? [] : [...direct.values()].flatMap((one) => one ?? [])
  const hasBackendFailure = ['fails', 'partly'].includes(verdictOf(backendHops))
  // A failing backend explains the result if a direct connection to a backend failed too. Without direct replies, it
  // explains only a refused connection that did not go through a controller.
  const isExplained =
    directReplies.length > 0 ? !directReplies.every(isConnected) : !clientPath.controller && reply.outcome === 'refused'
  if (hasBackendFailure && isExplained) return undefined
  // The client tried every endpoint directly and no endpoint failure explains the result, so suspect the Service's
  // rules on the client's node.
  const triedAllEndpoints = directReplies.length > 0 && directReplies.length === clientPath.backendCount
  const isPodClient = client !== undefined && client !== 'here'
  if (triedAllEndpoints && isPodClient && service) return serviceRulesHop(context, client, clientPath.backends, what)
  const controllerNote = controllerReply?.status
    ? `, although ${clientPath.controller?.name} answers ${controllerReply.status} through a port-forward`
    : ''
  return fails('service', {
    what: `${what}${controllerNote}${policy ? `; ${printRef(policy)} may apply` : ''}`,
    object: policy ?? object,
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
    return fails('service', {
      what: `${what}, although the endpoints accept connections; the client is one of them, and reaches itself through a Service only with hairpin NAT`,
      object: node,
      fix: `if other Pods on node ${client.nodeName} reach the Service, turn on hairpin mode in the network plugin or the kubelet; else check kube-proxy there`,
    })
  const state = isKubeProxyUnready ? `; ${printRef(kubeProxy.ref)} is not ready: ${stateOf(kubeProxy.object)}` : ''
  return fails('service', {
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
  { route, policy }: CandidateCauses,
): Hop | undefined {
  if (isSuccess(reply)) return undefined
  const { controller, service } = clientPath
  const { status } = reply
  // After a redirect the backends were checked with a different path, so their results do not explain this reply.
  const isRedirected = clientPath.destination !== undefined && check.path !== clientPath.destination.path
  const backendVerdict = verdictOf(backendHops)
  const hasBackendFailure = backendVerdict === 'fails' || backendVerdict === 'partly'
  // First look for two specific causes: a backend's response that exceeds the controller's limits, and a rejected TLS
  // server name.
  if (controller && !isRedirected && !hasBackendFailure) {
    const limitHop = backendReplies.map((one) => diagnoseLimits(controller.name, route, reply, one)).find(Boolean)
    if (limitHop) return limitHop
  }
  const serverNameHop = backendVerdict === 'reaches' ? diagnoseServerName({ check, reply }) : undefined
  if (serverNameHop) return serverNameHop
  // The controller probably just relayed the backend's failure if the status is 5xx or equals a backend's own.
  const isPassedOn =
    status !== undefined && (status >= 500 || backendReplies.some((one) => one.reply?.status === status))
  const isControllersOwnReply =
    controller !== undefined && !isPassedOn && (status !== undefined || reply.peerProtocol !== undefined)
  const isIndependentOfBackends = isControllersOwnReply || isRedirected
  if (backendVerdict !== 'reaches' && !isIndependentOfBackends) return undefined
  const name = controller?.name ?? (service ? printRef(refOf(service, 'Service')) : check.address)
  const responderObject = controller ? route : service && refOf(service, 'Service')
  const object = status === 403 && policy ? policy : responderObject
  const hop = diagnoseReply({ stage: controller ? 'route' : 'service', name, object }, check, reply)
  const isFailure = hop?.verdict === 'fails' || reply.outcome === 'silent'
  if (hop === undefined || !isFailure) return hop
  // If a backend answers the same request well, the fault lies between it and the client. A reply that reveals a
  // protocol mismatch (`peerProtocol`) already has its cause.
  const goodBackendReply = backendReplies.find((one) => one.reply?.status !== undefined && isSuccess(one.reply))?.reply
  const isComparable = !isRedirected && reply.peerProtocol === undefined
  if (goodBackendReply === undefined || !isComparable) return hop
  return fails(hop.stage, {
    what: `${hop.what}, although the backend answers ${goodBackendReply.status} when asked directly${policy ? `; ${printRef(policy)} may apply` : ''}`,
    object: policy ?? object,
    fix: `the cause is beyond what was seen: see the logs of ${controller ? 'the controller' : 'any sidecar or proxy on the way'}`,
  })
}

/** Returns a hop if the last reply redirects within the same host, in a loop or to a URL that was not followed. */
function diagnoseRedirect(exchanges: readonly ProbeExchange[], { route }: CandidateCauses): Hop | undefined {
  const { check, reply } = exchanges.at(-1) ?? {}
  if (check === undefined || reply?.location === undefined) return undefined
  // The `kind` is `away` for another host, `port` or `unmapped` for another port, and `follow` for a redirect that the
  // probe may follow.
  const redirect = redirectOf(check, reply.location)
  const what = `${printCheck(check)} ${printReply(reply)}`
  if (redirect.kind === 'away') return undefined
  if (redirect.kind === 'follow' && exchanges.some((one) => isSameRequest(one.check, redirect.check)))
    return fails('route', {
      what: `the redirects never end: ${what}`,
      object: route,
      fix: 'unless it waits for a cookie, remove one redirect; behind a proxy that ends TLS, make the application trust X-Forwarded-Proto',
    })
  return unknown('route', {
    what: `${what}, which ${redirect.kind === 'port' ? 'names another port and ' : ''}was not followed`,
    object: route,
    fix:
      redirect.kind === 'port'
        ? "if that is the Pod's own port, make the application use relative redirects; else probe that URL"
        : 'probe that URL',
  })
}

/**
 * Returns an `unknown` hop if the application may use an HTTP proxy for this destination, because the probe bypasses
 * that proxy.
 */
function diagnoseHttpProxy({ clientPath, lookup }: PathObservations): Hop | undefined {
  const { client, destination } = clientPath
  // `noProxy` has the entries of NO_PROXY, and is set only if the container has an HTTP proxy configured.
  if (lookup?.noProxy === undefined || client === 'here') return undefined
  if (destination === undefined || destination.kind === 'tcp') return undefined
  const name = destination.address
  // The entries `example.org`, `.example.org` and `*.example.org` each match that domain and its subdomains.
  const isInNoProxy = lookup.noProxy.some((one) => one === '*' || `.${name}`.endsWith(one.replace(/^\*?\.?/, '.')))
  if (isInNoProxy) return undefined
  return unknown('client', {
    what: `the container has HTTP_PROXY or HTTPS_PROXY, and NO_PROXY lacks ${name}; the probe did not use the proxy`,
    object: client?.ref,
    fix: clientPath.service
      ? `if the application honours the proxy, add ${name} to NO_PROXY`
      : 'try the request through the proxy',
  })
}
