// Interprets what `explain --probe` observed for one client: the lookup, the reply from the destination, and whether a
// backend explains that reply. The results are hops, the steps of the connection's path. Called from diagnose-probe.ts.
//
// `clientPath.front` is the ingress controller or Gateway on the path, if any. Among the observations (`seen`), `front`
// is its reply through a port-forward, and `direct` has the backends' replies to direct connections.

import { joinHostPort, printRef, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import { combineShares, fails, type Hop, unknown, verdictOf } from '../engine/hop.ts'
import { stateOf } from '../engine/no-backend.ts'
import type { ProbeCheck } from './commands.ts'
import { type CandidateCauses, diagnoseBackend, diagnoseReply } from './diagnose-backend.ts'
import { type BackendReply, diagnoseLimits } from './diagnose-limits.ts'
import { diagnoseName, leadsElsewhere } from './diagnose-name.ts'
import { diagnoseCertificate, diagnoseServerName } from './diagnose-tls.ts'
import type { Observations, PathObservations, ProbeExchange } from './observe.ts'
import { isMeshed, type ProbePlan } from './plan-probe.ts'
import { isConnected, isGood, printReply } from './read-output.ts'
import { isSameRequest, redirectOf } from './redirects.ts'

/** The observed hops of one client's connection. */
export interface PathDiagnosis {
  readonly hops: readonly Hop[]
  /** True if the connection was observed to work end to end. */
  readonly works: boolean
  readonly notes: readonly string[]
}

/** Returns the hops in path order: the DNS lookup, the connection to the destination, and the backends. */
export function diagnosePath(
  plan: ProbePlan,
  seen: PathObservations,
  backends: Observations['backends'],
  candidateCauses: CandidateCauses,
): PathDiagnosis {
  const { clientPath, exchanges, direct } = seen
  const last = exchanges.at(-1)
  const works = last !== undefined && isGood(last.reply) && isEndToEnd(seen, last)
  const hopPerBackend = clientPath.backends.flatMap((backend) => {
    const hop = diagnoseBackend(clientPath, backend, direct.get(backend), backends.get(backend) ?? {}, candidateCauses)
    if (hop === undefined) return []
    // If the request to the backend was only guessed and no real request was sent, a failure that blames the route may
    // be due to a wrong guess.
    const isUncertain =
      hop.verdict === 'fails' && backend.isGuess && last === undefined && hop.cause?.object === candidateCauses.route
    const forwarded = backends.get(backend)?.forwarded?.outcome
    const isSilent = [direct.get(backend)?.outcome, forwarded].includes('silent')
    // The real request confirms a suspected backend failure: it failed too where a port-forward was refused, or got 504
    // where the backend was silent.
    const isConfirmed =
      hop.verdict === 'unknown' &&
      last !== undefined &&
      (forwarded === 'refused' ? !isGood(last.reply) : isSilent && last.reply.status === 504)
    return { ...hop, verdict: isUncertain ? 'unknown' : isConfirmed ? 'fails' : hop.verdict }
  })
  const isAllBad =
    hopPerBackend.length === clientPath.backendCount && hopPerBackend.every(({ verdict }) => verdict !== 'reaches')
  // Backend checks only imitate the real request if a controller (`front`) sends that request, or if they used
  // port-forwards. If the real request worked although all such checks failed, ignore the checks.
  const isImitation = clientPath.front !== undefined || [...direct.values()].every((reply) => reply === undefined)
  const isOverruled = works && isAllBad && isImitation
  // If the connection works, count each backend that was not observed as passing (an empty path).
  const unseen: Hop[][] = works ? Array.from({ length: clientPath.backendCount - hopPerBackend.length }, () => []) : []
  const backendHops = (
    isOverruled ? [] : combineShares([...hopPerBackend.map((hop) => [hop]), ...unseen], 'endpoints')
  ).map(
    (hop): Hop =>
      works && hop.verdict === 'fails'
        ? { ...hop, verdict: 'partly', what: `one connection worked, but ${hop.what}` }
        : hop,
  )
  // For a destination outside the cluster, direct connections may be blocked on purpose, with an HTTP proxy as the
  // intended route.
  const proxy = clientPath.service === undefined && clientPath.backendCount === 0 ? diagnoseProxy(seen) : undefined
  if (proxy !== undefined) return { hops: [proxy], works: false, notes: [] }
  const name = diagnoseName(plan.context, seen)
  const connection = diagnoseConnection(plan, seen, name, backendHops, backends, candidateCauses)
  // If the cluster IP is unreachable too, list the DNS failure last: a broken kube-proxy or network also breaks the
  // cluster DNS.
  const isNameSecond = name?.verdict === 'fails' && seen.clusterIp !== undefined && !isConnected(seen.clusterIp)
  const rest = [...connection, ...backendHops]
  return {
    hops: name === undefined ? rest : isNameSecond ? [...rest, name] : [name, ...rest],
    works,
    notes: isOverruled
      ? hopPerBackend.slice(0, 1).map(({ what }) => `the connection works, although when asked directly, ${what}`)
      : [],
  }
}

/** Describes a check for a message, such as `a connection to 10.0.0.1:80`. */
export function printCheck({ kind, address, port, host, path }: ProbeCheck): string {
  const hostPort = joinHostPort(address, port)
  if (kind === 'tcp') return `a connection to ${hostPort}`
  const isNamed = host === hostPort || (host === address && port === (kind === 'https' ? 443 : 80))
  return `a request for ${kind}://${host}${path}${isNamed ? '' : ` to ${hostPort}`}`
}

/**
 * Reports whether a successful reply came from the final destination. A proxy can accept a connection or send a
 * redirect regardless of its backends.
 */
function isEndToEnd(seen: PathObservations, { check, reply }: ProbeExchange): boolean {
  const { client, front, backendCount } = seen.clientPath
  if (leadsElsewhere(seen)) return false
  // A redirect is final only if it comes from the application and leads to another host.
  if (reply.location !== undefined) return !front && redirectOf(check, reply.location).kind === 'away'
  // `open` means a bare TCP connection without a request.
  if (reply.outcome !== 'open') return true
  const isProxied = front !== undefined || (client === 'here' ? backendCount > 0 : client && isMeshed(client))
  return check.kind === 'tcp' && !isProxied
}

/** Returns the hops for the connection to the destination itself, as opposed to its name or its backends. */
function diagnoseConnection(
  { context, settings }: ProbePlan,
  seen: PathObservations,
  name: Hop | undefined,
  backendHops: readonly Hop[],
  backends: Observations['backends'],
  candidateCauses: CandidateCauses,
): readonly Hop[] {
  const { clientPath, exchanges } = seen
  const last = exchanges.at(-1)
  const backendReplies = [...seen.direct].map(([backend, reply]) => ({
    reply: reply?.status ? reply : backends.get(backend)?.forwarded,
    limits: backend.limits,
  }))
  const answer = (exchange: ProbeExchange): Hop | undefined =>
    diagnoseAnswer(seen, exchange, backendHops, backendReplies, candidateCauses)
  if (last !== undefined && isConnected(last.reply) && (last.reply.outcome !== 'open' || !seen.front)) {
    const certificate = settings.isInsecure ? undefined : diagnoseCertificate(context, exchanges, candidateCauses.route)
    const hops = [answer(last) ?? diagnoseRedirect(exchanges, candidateCauses), diagnoseProxy(seen)].flatMap(
      (hop) => hop ?? [],
    )
    // Report a certificate problem only if nothing else failed, so that it cannot hide a failure that affects every
    // client.
    return certificate && verdictOf([...hops, ...backendHops]) === 'reaches' ? [certificate] : hops
  }
  // If the name did not resolve, check the connection to the Service's cluster IP instead.
  const byAddress = clientPath.clusterIp && seen.clusterIp && { check: clientPath.clusterIp, reply: seen.clusterIp }
  const attempt = name?.verdict === 'fails' ? byAddress : last
  const { check, name: controller, pod } = clientPath.front ?? {}
  const unconnected =
    attempt && !isConnected(attempt.reply)
      ? diagnoseUnconnected(context, seen, attempt, backendHops, candidateCauses)
      : undefined
  if (seen.front?.outcome === 'refused')
    return [
      (unconnected ? fails : unknown)('service', {
        what: `${controller} refuses connections to its port ${check?.port}`,
        object: clientPath.service ? refOf(clientPath.service, 'Service') : pod?.ref,
        fix: "connect to a port of the controller, or correct its Service's targetPort",
      }),
    ]
  return [unconnected, check && seen.front && answer({ check, reply: seen.front })].flatMap((hop) => hop ?? [])
}

/**
 * Explains why the destination did not accept the connection. Returns undefined if a backend's failure already explains
 * it.
 */
function diagnoseUnconnected(
  context: ExplainContext,
  { clientPath, direct, front, exchanges }: PathObservations,
  { check, reply }: ProbeExchange,
  backendHops: readonly Hop[],
  { policy }: CandidateCauses,
): Hop | undefined {
  const { client, service } = clientPath
  const what = `${printCheck(check)} ${printReply(reply)}`
  const object = service && refOf(service, 'Service')
  // Direct connections to the backends are comparable only without a controller or a redirect in between.
  const directReplies = clientPath.front || exchanges.length > 1 ? [] : [...direct.values()].flatMap((one) => one ?? [])
  const hasBackendFailure = ['fails', 'partly'].includes(verdictOf(backendHops))
  const isExplained =
    directReplies.length > 0 ? !directReplies.every(isConnected) : !clientPath.front && reply.outcome === 'refused'
  if (hasBackendFailure && isExplained) return undefined
  // The client tried every endpoint directly and no endpoint failure explains the result, so suspect the Service's
  // rules on the client's node.
  if (
    directReplies.length > 0 &&
    directReplies.length === clientPath.backendCount &&
    client !== 'here' &&
    client &&
    service
  ) {
    const proxy = context.pods.all.find(
      ({ name, nodeName, ref }) => ref.kind === 'Pod' && name.startsWith('kube-proxy') && nodeName === client.nodeName,
    )
    const state = proxy && !proxy.isReady ? `; ${printRef(proxy.ref)} is not ready: ${stateOf(proxy.object)}` : ''
    if (state === '' && clientPath.backends.some(({ pod }) => pod === client))
      return fails('service', {
        what: `${what}, although the endpoints accept connections; the client is one of them, and reaches itself through a Service only with hairpin NAT`,
        object: { kind: 'Node', name: client.nodeName ?? '' },
        fix: `if other Pods on node ${client.nodeName} reach the Service, turn on hairpin mode in the network plugin or the kubelet; else check kube-proxy there`,
      })
    return fails('service', {
      what: `${what}, although the endpoints accept connections: node ${client.nodeName} does not forward the Service's address${state}`,
      object: proxy?.ref ?? { kind: 'Node', name: client.nodeName ?? '' },
      fix: `check that kube-proxy, or what replaces it, runs on node ${client.nodeName}; then its logs, and the node's firewall`,
    })
  }
  const controllerNote = front?.status
    ? `, although ${clientPath.front?.name} answers ${front.status} through a port-forward`
    : ''
  return fails('service', {
    what: `${what}${controllerNote}${policy ? `; ${printRef(policy)} may apply` : ''}`,
    object: policy ?? object,
    fix: `the cause is beyond what was seen: check the address and port, and any load balancer, port mapping or firewall on the way`,
  })
}

/**
 * Returns a hop for a bad reply that the backends' own hops do not explain. `backendReplies` has the backends' replies to direct
 * requests.
 */
function diagnoseAnswer(
  { clientPath }: PathObservations,
  { check, reply }: ProbeExchange,
  backendHops: readonly Hop[],
  backendReplies: readonly BackendReply[],
  { route, policy }: CandidateCauses,
): Hop | undefined {
  if (isGood(reply)) return undefined
  const { front, service } = clientPath
  const { status } = reply
  // After a redirect the backends were checked with a different path, so their results do not explain this reply.
  const isRedirected = check.path !== (clientPath.destination ?? check).path
  const mayBeLimit = front && !isRedirected && !['fails', 'partly'].includes(verdictOf(backendHops))
  const limit = mayBeLimit && backendReplies.map((one) => diagnoseLimits(front.name, route, reply, one)).find(Boolean)
  const certain = limit || (verdictOf(backendHops) === 'reaches' && diagnoseServerName({ check, reply }))
  if (certain) return certain
  // The controller probably just relayed the backend's failure if the status is 5xx or equals a backend's own.
  const isPassedOn =
    status !== undefined && (status >= 500 || backendReplies.some((one) => one.reply?.status === status))
  const isOfFront = front !== undefined && !isPassedOn && (status !== undefined || reply.speaks !== undefined)
  if (verdictOf(backendHops) !== 'reaches' && !isOfFront && !isRedirected) return undefined
  const name = front?.name ?? (service ? printRef(refOf(service, 'Service')) : check.address)
  const object = (status === 403 && policy) || (front ? route : service && refOf(service, 'Service'))
  const hop = diagnoseReply({ stage: front ? 'route' : 'service', name, object }, check, reply)
  const good = backendReplies.find((one) => one.reply?.status !== undefined && isGood(one.reply))?.reply
  const isFailure = hop?.verdict === 'fails' || reply.outcome === 'silent'
  if (hop === undefined || !isFailure || good === undefined || isRedirected || reply.speaks !== undefined) return hop
  return fails(hop.stage, {
    what: `${hop.what}, although the backend answers ${good.status} when asked directly${policy ? `; ${printRef(policy)} may apply` : ''}`,
    object: policy ?? object,
    fix: `the cause is beyond what was seen: see the logs of ${front ? 'the controller' : 'any sidecar or proxy on the way'}`,
  })
}

function diagnoseRedirect(exchanges: readonly ProbeExchange[], { route }: CandidateCauses): Hop | undefined {
  const { check, reply } = exchanges.at(-1) ?? {}
  if (check === undefined || reply?.location === undefined) return undefined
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
function diagnoseProxy({ clientPath, lookup }: PathObservations): Hop | undefined {
  const { client, destination } = clientPath
  if (lookup?.unproxied === undefined || client === 'here' || destination === undefined || destination.kind === 'tcp')
    return undefined
  const name = destination.address
  const isExempt = lookup.unproxied.some((one) => one === '*' || `.${name}`.endsWith(one.replace(/^\*?\.?/, '.')))
  if (isExempt) return undefined
  return unknown('client', {
    what: `the container has HTTP_PROXY or HTTPS_PROXY, and NO_PROXY lacks ${name}; the probe did not use the proxy`,
    object: client?.ref,
    fix: clientPath.service
      ? `if the application honours the proxy, add ${name} to NO_PROXY`
      : 'try the request through the proxy',
  })
}
