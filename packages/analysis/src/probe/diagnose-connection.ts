// Interprets what `explain --probe` observed of a client's connection to its destination, as opposed to the DNS lookup
// before it and the backends behind it. The results are hops, the steps of the report.
//
// An exchange is one request or TCP connection (`check`) with its `reply`. `exchanges` has the client's request and the
// redirects that were followed. The client `'here'` is the machine that runs kubewire.

import { printRef, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { failingHop, type Hop, inconclusiveHop, verdictOf } from '../engine/hop.ts'
import { describeUnreadyPod } from '../engine/service/pod-state.ts'
import type { KnownPod } from '../input/known-pods.ts'
import { printCheck } from './commands.ts'
import type { CandidateCauses } from './diagnose-backend.ts'
import { type BackendReply, diagnoseResponseLimits } from './diagnose-limits.ts'
import { diagnoseReply } from './diagnose-reply.ts'
import { diagnoseCertificate, diagnoseServerName } from './diagnose-tls.ts'
import { lacksUserHeaders, type PathObservations, type ProbeExchange, type ProbeObservations } from './observe.ts'
import type { ProbeBackend } from './plan-backends.ts'
import type { ProbePlan } from './plan-probe.ts'
import { isConnected, isSuccess, type ProbeReply, printReply } from './read-output.ts'
import { classifyRedirect, isSameRequest } from './redirects.ts'

/** What was observed for one client, and what has been concluded so far. */
interface ConnectionEvidence {
  readonly plan: ProbePlan
  readonly observations: PathObservations
  readonly backendObservations: ProbeObservations['backendObservations']
  readonly dnsHop: Hop | undefined
  readonly backendHops: readonly Hop[]
  /** The objects to name for a failure: the Ingress or route, and a policy that could not be evaluated offline. */
  readonly candidateCauses: CandidateCauses
}

/** Returns the hops for the connection to the destination. A good reply needs none. */
export function diagnoseConnection(evidence: ConnectionEvidence): readonly Hop[] {
  const { observations, backendHops, candidateCauses } = evidence
  const { context, settings } = evidence.plan
  const { exchanges } = observations
  const lastExchange = exchanges.at(-1)
  // The controller's reply through a port-forward says more than a bare TCP connection (the outcome `open`).
  const prefersPortForward =
    lastExchange?.reply.outcome === 'open' && observations.controllerPortForwardReply !== undefined
  if (lastExchange !== undefined && isConnected(lastExchange.reply) && !prefersPortForward) {
    const certificateHop = settings.isInsecure
      ? undefined
      : diagnoseCertificate(context, exchanges, candidateCauses.route)
    const isReplyInconclusive = mayNeedUserHeaders(lastExchange)
    if (isReplyInconclusive && verdictOf(backendHops) !== 'reaches') return []
    const replyHop = isReplyInconclusive
      ? (certificateHop ?? droppedHeadersHop(lastExchange, candidateCauses))
      : (diagnoseBadReply(evidence, lastExchange) ?? diagnoseRedirect(exchanges, candidateCauses))
    const hops = [replyHop, diagnoseHttpProxy(observations)].filter((hop) => hop !== undefined)
    // Report a certificate problem only if nothing else failed, so that it cannot hide a failure that affects every
    // client.
    return certificateHop && verdictOf([...hops, ...backendHops]) === 'reaches' ? [certificateHop] : hops
  }
  return diagnoseWithoutResponse(evidence)
}

/**
 * Reports whether a request lacked the user's headers, and got a reply that they might have prevented: a client error,
 * 500, a closed connection, or a redirect of an unverified server, such as to a login. A rejected protocol or host has
 * another cause.
 */
function mayNeedUserHeaders(exchange: ProbeExchange): boolean {
  const { outcome, status = 0, peerProtocol, rejectsHost, certificateProblem } = exchange.reply
  const isOtherProtocol = peerProtocol !== undefined && !(peerProtocol === 'tls' && certificateProblem !== undefined)
  const hasOtherCause = status === 421 || isOtherProtocol || rejectsHost === true
  const lowestStatus = exchange.check.sendsHeaders === 'if-verified' ? 300 : 400
  const isRefusal = outcome === 'closed' || (status >= lowestStatus && status <= 500)
  return lacksUserHeaders(exchange) && isRefusal && !hasOtherCause
}

function droppedHeadersHop({ check, reply }: ProbeExchange, { route }: CandidateCauses): Hop {
  return inconclusiveHop('route', {
    what: `${printCheck(check)} ${printReply(reply)}; it followed a redirect from HTTPS to HTTP, and so had no header of -H`,
    object: route,
    fix: 'make the redirect keep https://; behind a proxy that ends TLS, make the application trust X-Forwarded-Proto',
  })
}

/**
 * Returns the hops for a destination from which the client got no response: why it could not connect, and what the
 * controller replies through a port-forward.
 */
function diagnoseWithoutResponse(evidence: ConnectionEvidence): readonly Hop[] {
  const { observations, dnsHop } = evidence
  const { clientPath, exchanges, controllerPortForwardReply } = observations
  // If the name did not resolve, check the connection to the Service's cluster IP instead.
  const clusterIpExchange = clientPath.clusterIpCheck &&
    observations.clusterIpReply && { check: clientPath.clusterIpCheck, reply: observations.clusterIpReply }
  const attempt = dnsHop?.verdict === 'fails' ? clusterIpExchange : exchanges.at(-1)
  const { check, name: controllerName, pod } = clientPath.controller ?? {}
  const unconnectedHop = attempt && !isConnected(attempt.reply) ? diagnoseConnectFailure(evidence, attempt) : undefined
  // A refusal of the port-forward is a certain failure only if the client's own connection failed too.
  if (controllerPortForwardReply?.outcome === 'refused') {
    const finding = {
      what: `${controllerName} refuses connections to its port ${check?.port}`,
      object: clientPath.service ? refOf(clientPath.service, 'Service') : pod?.ref,
      fix: "connect to a port of the controller, or correct its Service's targetPort",
    }
    return [unconnectedHop ? failingHop('service', finding) : inconclusiveHop('service', finding)]
  }
  const controllerHop =
    check && controllerPortForwardReply && diagnoseBadReply(evidence, { check, reply: controllerPortForwardReply })
  return [unconnectedHop, controllerHop].filter((hop) => hop !== undefined)
}

/**
 * Explains why the destination did not accept the connection. Returns undefined if a backend's failure already explains
 * it.
 */
function diagnoseConnectFailure(evidence: ConnectionEvidence, { check, reply }: ProbeExchange): Hop | undefined {
  const { plan, observations, backendHops } = evidence
  const { clientPath, directReplyByBackend, controllerPortForwardReply, exchanges } = observations
  const { unevaluatedPolicy } = evidence.candidateCauses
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
  if (triedAllEndpoints && isPodClient && service)
    return serviceRulesHop(plan.context, client, clientPath.backends, what)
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

/** Returns a hop for a bad reply that the backends' own hops do not explain. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a flat list of causes, in order of precedence
function diagnoseBadReply(evidence: ConnectionEvidence, { check, reply }: ProbeExchange): Hop | undefined {
  if (isSuccess(reply)) return undefined
  const { clientPath } = evidence.observations
  const { route, unevaluatedPolicy } = evidence.candidateCauses
  const backendReplies = backendRepliesOf(evidence)
  const { controller, service } = clientPath
  const { status } = reply
  // After a redirect the backends were checked with a different path, so their results do not explain this reply.
  const isRedirected = clientPath.destinationCheck !== undefined && check.path !== clientPath.destinationCheck.path
  const backendVerdict = verdictOf(evidence.backendHops)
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
  const isIndependentOfBackends =
    (controller !== undefined && isControllersOwnReply(reply, backendReplies)) || isRedirected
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

/** Returns each backend's HTTP response to a direct request, or else its reply through a port-forward. */
function backendRepliesOf({ observations, backendObservations }: ConnectionEvidence): readonly BackendReply[] {
  return [...observations.directReplyByBackend].map(([backend, reply]) => ({
    reply: reply?.status ? reply : backendObservations.get(backend)?.portForwardReply,
    limits: backend.responseLimits,
  }))
}

/** Reports whether a bad reply seems to come from the ingress controller itself, rather than from a backend. */
function isControllersOwnReply({ status, peerProtocol }: ProbeReply, backendReplies: readonly BackendReply[]): boolean {
  if (status === undefined) return peerProtocol !== undefined
  // The controller probably just relayed the backend's failure if the status is 5xx or equals a backend's own.
  const isRelayedFromBackend = status >= 500 || backendReplies.some((one) => one.reply?.status === status)
  return !isRelayedFromBackend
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
  return inconclusiveHop('route', {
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
export function diagnoseHttpProxy({ clientPath, lookupResult }: PathObservations): Hop | undefined {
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
  return inconclusiveHop('client', {
    what: `the container has HTTP_PROXY or HTTPS_PROXY, and NO_PROXY lacks ${name}; the probe did not use the proxy`,
    object: client?.ref,
    fix: clientPath.service
      ? `if the application honours the proxy, add ${name} to NO_PROXY`
      : 'try the request through the proxy',
  })
}
