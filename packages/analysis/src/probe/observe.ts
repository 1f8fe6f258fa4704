// Runs the checks with which `kubewire explain --probe` tests a connection in a live cluster. It first connects from
// the clients and lists the backends' sockets, and then investigates failures through port-forwards. The diagnose-*.ts
// files interpret the results.
//
// A check is one DNS lookup, TCP connection or HTTP request. Its origin is where it runs: a Pod, or `here` for this
// machine. A `ClientPath` holds the checks for one client's path to the backends.

import type { KnownPod } from '../input/known-pods.ts'
import type { ProbeCheck } from './commands.ts'
import { type ObservedLookup, parseLookup } from './parse-lookup.ts'
import type { ListeningSocket } from './parse-sockets.ts'
import type { ProbeBackend } from './plan-backends.ts'
import type { ClientPath, ProbePlan } from './plan-probe.ts'
import {
  distinctBackends,
  groupChecksByOrigin,
  maxRedirects,
  withLocalhostHeader,
  withOtherScheme,
} from './planned-checks.ts'
import { isSuccess, type ProbeReply, parseReply } from './read-output.ts'
import { classifyRedirect, isSameRequest } from './redirects.ts'
import type { ProbeSession } from './session.ts'

/** A request or connection attempt, with its result. */
export interface ProbeExchange {
  readonly check: ProbeCheck
  readonly reply: ProbeReply
}

/** The observations along one client's path. */
export interface PathObservations {
  readonly clientPath: ClientPath
  readonly lookupResult: ObservedLookup | undefined
  /** The request to the destination, then one for each redirect that was followed. */
  readonly exchanges: readonly ProbeExchange[]
  /** The result of connecting to the Service's cluster IP, which needs no DNS lookup. */
  readonly clusterIpReply: ProbeReply | undefined
  /**
   * The result of connecting directly to each backend, from the Pod that normally does so: the controller, or else the
   * client.
   */
  readonly directReplyByBackend: ReadonlyMap<ProbeBackend, ProbeReply | undefined>
  /** The controller's reply through a port-forward, tried if the client got no HTTP response. */
  readonly controllerPortForwardReply: ProbeReply | undefined
}

/** The observations of one backend Pod. All replies here were obtained through a port-forward. */
export interface BackendObservations {
  readonly sockets?: readonly ListeningSocket[] | undefined
  readonly portForwardReply?: ProbeReply | undefined
  /** The reply to the same request with HTTP and HTTPS swapped. */
  readonly otherSchemeReply?: ProbeReply | undefined
  /** The reply to the same request with `Host: localhost`. */
  readonly otherHostReply?: ProbeReply | undefined
  /** The reply to the request of the Pod's failing readiness probe. */
  readonly readinessReply?: ProbeReply | undefined
}

/** All observations of one probe. */
export interface ProbeObservations {
  readonly pathObservations: readonly PathObservations[]
  readonly backendObservations: ReadonlyMap<ProbeBackend, BackendObservations>
}

/** Reports whether the user gave headers, and the request was sent without them. */
export function lacksUserHeaders({ check, reply }: ProbeExchange): boolean {
  return check.sendsHeaders === 'if-verified' ? reply.certificateProblem !== undefined : check.sendsHeaders === 'never'
}

/** Runs the checks of a plan, and any follow-up checks that their results call for. */
export async function runProbeChecks({ clientPaths }: ProbePlan, session: ProbeSession): Promise<ProbeObservations> {
  const results = startChecks(clientPaths, session)
  const observeBackendEntry = async (backend: ProbeBackend): Promise<readonly [ProbeBackend, BackendObservations]> => {
    const callers = clientPaths
      .filter(({ backends }) => backends.includes(backend))
      .map(({ backendCallerPod }) => backendCallerPod)
    const direct = Promise.all(callers.map((caller) => results.reply(caller, backend.check)))
    return [backend, await observeBackend(session, backend, direct)]
  }
  const [observations, backends] = await Promise.all([
    Promise.all(clientPaths.map((clientPath) => observePath(session, results, clientPath))),
    Promise.all(distinctBackends(clientPaths).map(observeBackendEntry)),
  ])
  return { pathObservations: observations, backendObservations: new Map(backends) }
}

/** Waits for the result of one planned check. */
interface CheckResults {
  /** The output of the check, or an empty string if it did not run. */
  output(origin: ClientPath['client'], check: ProbeCheck | undefined): Promise<string>
  reply(origin: ClientPath['client'], check: ProbeCheck | undefined): Promise<ProbeReply | undefined>
}

/** Starts all planned checks at once, in one batch for each origin. */
function startChecks(clientPaths: readonly ClientPath[], session: ProbeSession): CheckResults {
  const batches = groupChecksByOrigin(clientPaths)
  const running = new Map([...batches].map(([origin, checks]) => [origin, session.runChecks(origin, checks)]))
  const output: CheckResults['output'] = async (origin, check) => {
    if (origin === undefined || check === undefined) return ''
    const outputs = await running.get(origin)
    const index = batches.get(origin)?.indexOf(check)
    return index === undefined ? '' : (outputs?.[index] ?? '')
  }
  return { output, reply: async (origin, check) => parseReply(await output(origin, check), check?.kind ?? '') }
}

/** Collects the results of one client's checks, and follows up on redirects and on a missing HTTP response. */
async function observePath(
  session: ProbeSession,
  results: CheckResults,
  clientPath: ClientPath,
): Promise<PathObservations> {
  const { client, backendCallerPod, controller } = clientPath
  const firstReply = await results.reply(client, clientPath.destinationCheck)
  const lookupOutput = await results.output(client, clientPath.lookupCheck)
  const directReplyByBackend = new Map<ProbeBackend, ProbeReply | undefined>()
  for (const backend of clientPath.backends)
    directReplyByBackend.set(backend, await results.reply(backendCallerPod, backend.check))
  return {
    clientPath,
    lookupResult: lookupOutput === '' ? undefined : parseLookup(lookupOutput),
    exchanges: await followRedirects(session, clientPath, firstReply),
    clusterIpReply: await results.reply(client, clientPath.clusterIpCheck),
    directReplyByBackend,
    controllerPortForwardReply: firstReply?.status
      ? undefined
      : await (controller?.pod && controller.check && session.checkViaPortForward(controller.pod, controller.check)),
  }
}

async function followRedirects(
  session: ProbeSession,
  clientPath: ClientPath,
  firstReply: ProbeReply | undefined,
): Promise<readonly ProbeExchange[]> {
  const { client, destinationCheck } = clientPath
  if (client === undefined || destinationCheck === undefined || firstReply === undefined) return []
  let last = { check: destinationCheck, reply: firstReply }
  const exchanges = [last]
  while (last.reply.location !== undefined && exchanges.length <= maxRedirects) {
    const redirect = classifyRedirect(last.check, last.reply.location)
    if (redirect.kind !== 'follow' || exchanges.some(({ check }) => isSameRequest(check, redirect.check))) break
    const [output = ''] = await session.runChecks(client, [redirect.check])
    const reply = parseReply(output, redirect.check.kind)
    if (reply === undefined) break
    last = { check: redirect.check, reply }
    exchanges.push(last)
  }
  return exchanges
}

/**
 * Lists a backend's sockets. If they and the replies to the direct connections are inconclusive, sends the request and
 * variants of it through a port-forward. A backend with `skipsRequest`, such as an unready Pod, gets at most the
 * request of its failing readiness probe.
 */
async function observeBackend(
  session: ProbeSession,
  { pod, check, skipsRequest, failingReadinessProbe }: ProbeBackend,
  directReplies: Promise<readonly (ProbeReply | undefined)[]>,
): Promise<BackendObservations> {
  if (pod === undefined) return {}
  // Listing the sockets may need an ephemeral container, which cannot be removed from the Pod. The first attempt adds
  // none. It is repeated with one only if it fails and the list turns out to be needed.
  const mayAddContainer = false
  const [knownSockets, direct] = await Promise.all([session.listSockets(pod, mayAddContainer), directReplies])
  if (skipsRequest) return observeWithoutRequest(session, pod, failingReadinessProbe, knownSockets)
  const isHttp = check.kind !== 'tcp'
  const allDirectSucceeded = direct.every((reply) => isSuccess(reply) && (!isHttp || reply?.status))
  // A port-forward shows no more than the socket list if the check is plain TCP, or if nothing listens on the port.
  const isListening = knownSockets?.some((one) => one.port === check.port && one.protocol === 'TCP')
  const isDecidedBySockets = knownSockets !== undefined && (!isHttp || !isListening)
  if (allDirectSucceeded || isDecidedBySockets) return { sockets: knownSockets }
  return observeViaPortForward(session, pod, check, direct, knownSockets)
}

/** Lists the sockets of a backend that gets no client request, and repeats its failing readiness probe, if any. */
async function observeWithoutRequest(
  session: ProbeSession,
  pod: KnownPod,
  readinessProbe: ProbeBackend['failingReadinessProbe'],
  knownSockets: BackendObservations['sockets'],
): Promise<BackendObservations> {
  const mayAddContainer = true
  const sockets = knownSockets ?? (await session.listSockets(pod, mayAddContainer))
  const mayListen = sockets?.some(({ port }) => port === readinessProbe?.port) ?? true
  const readinessReply =
    mayListen && readinessProbe?.check ? await session.checkViaPortForward(pod, readinessProbe.check) : undefined
  return { sockets, readinessReply }
}

/** Sends the request through a port-forward, and then the variants of it that may explain a failure. */
async function observeViaPortForward(
  session: ProbeSession,
  pod: KnownPod,
  check: ProbeCheck,
  directReplies: readonly (ProbeReply | undefined)[],
  knownSockets: BackendObservations['sockets'],
): Promise<BackendObservations> {
  const failedHttpReply = directReplies.find((reply) => reply?.status !== undefined && !isSuccess(reply))
  // An HTTP error from a direct connection already shows how the backend answers, so it is not repeated.
  const portForwardReply = failedHttpReply ? undefined : await session.checkViaPortForward(pod, check)
  const { outcome, status = 0, peerProtocol, rejectsHost } = failedHttpReply ?? portForwardReply ?? {}
  // Retry with the other scheme, or with `Host: localhost`, if the reply suggests that as the cause. No retry is needed
  // if the reply already shows the server's protocol, or that it rejects the host.
  const mayBeWrongScheme =
    (outcome === 'closed' || outcome === 'silent' || status === 400) && peerProtocol === undefined
  const mayBeWrongHost = [400, 403, 404, 421].includes(status) && peerProtocol === undefined && !rejectsHost
  const isRefused = [...directReplies, portForwardReply].some((reply) => reply?.outcome === 'refused')
  const mayAddContainer = true
  const [otherSchemeReply, otherHostReply, sockets] = await Promise.all([
    mayBeWrongScheme ? session.checkViaPortForward(pod, withOtherScheme(check)) : undefined,
    mayBeWrongHost ? session.checkViaPortForward(pod, withLocalhostHeader(check)) : undefined,
    knownSockets ?? (isRefused ? session.listSockets(pod, mayAddContainer) : undefined),
  ])
  return { sockets, portForwardReply, otherSchemeReply, otherHostReply }
}
