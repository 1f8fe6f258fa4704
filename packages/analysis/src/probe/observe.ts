// Runs the checks with which `kubewire explain --probe` tests a connection in a live cluster, or prints them for
// `--dry-run`. It first connects from the clients and lists the backends' sockets, and then investigates failures
// through port-forwards. The diagnose*.ts files interpret the results.
//
// A "check" is one DNS lookup, TCP connection or HTTP request. Its "origin" is where it runs: a Pod, or `here` for this
// machine. The "caller" is the Pod that connects to the backends: the ingress controller, or else the client. A
// `ClientPath` holds the checks for one client's way to the backends.

import type { KnownPod } from '../input/pod-index.ts'
import {
  ephemeralContainerCommands,
  execCommand,
  listSocketsCommand,
  localCommand,
  type ProbeCheck,
  type ProbeCommand,
  portForwardCommand,
  printCommand,
  printScriptVariables,
} from './commands.ts'
import type { ClientPath, ProbeBackend, ProbePlan } from './plan-probe.ts'
import {
  isSuccess,
  type ListeningSocket,
  type ObservedLookup,
  type ProbeReply,
  parseLookup,
  parseReply,
} from './read-output.ts'
import { classifyRedirect, isSameRequest } from './redirects.ts'
import { hasRestrictedPodSecurity, type ProbeSession } from './session.ts'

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

const maxRedirects = 4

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

/** Prints the commands of a plan as a shell script, for `--dry-run`. */
export function printProbeScript(plan: ProbePlan): string {
  const { settings, clientPaths } = plan
  const batches = [...groupChecksByOrigin(clientPaths)]
  const backendPods = distinctBackends(clientPaths).flatMap(({ pod }) => pod ?? [])
  const pods = new Set([...batches.flatMap(([origin]) => (origin === 'here' ? [] : origin)), ...backendPods])
  // `section` prints commands that always run. `conditional` prints commands that may run, commented out.
  const section = (title: string, commands: readonly ProbeCommand[]): string =>
    commands.length === 0
      ? ''
      : `\n# ${title}\n${commands.map((command) => `${printCommand(settings, command)}\n`).join('')}`
  const conditional = (title: string, commands: readonly ProbeCommand[]): string =>
    section(title, commands).replaceAll(/^(?=[^#\n])/gm, '# ')
  return [
    printScriptVariables(settings),
    section(
      `The name and the connections. At most ${maxRedirects} redirects within the host are followed in the same way.`,
      batches.flatMap(([origin, checks]) =>
        origin === 'here'
          ? checks.map((check) => localCommand(settings, check))
          : execCommand(settings, origin, checks),
      ),
    ),
    section(
      'The listening sockets.',
      backendPods.map((pod) => listSocketsCommand(settings, pod)),
    ),
    conditional(
      'Only where a connection fails or cannot be tried. kubectl chooses LOCAL_PORT.',
      possiblePortForwards(plan),
    ),
    conditional(
      'Only for at most two Pods that lack a program; their command is then repeated there. The container stays in the spec.',
      (settings.image ? [...pods] : []).flatMap((pod) => {
        const { add, wait } = ephemeralContainerCommands(settings, pod, hasRestrictedPodSecurity(plan, pod))
        return [add, wait]
      }),
    ),
  ].join('')
}

/** Returns every port-forward that a probe may need: to controllers, for readiness probes, and then to backends. */
function possiblePortForwards({ settings, clientPaths }: ProbePlan): readonly ProbeCommand[] {
  const commands: ProbeCommand[] = []
  const add = (pod: KnownPod | undefined, check: ProbeCheck | undefined): void => {
    if (pod && check) commands.push(portForwardCommand(settings, pod, check))
  }
  const backends = distinctBackends(clientPaths)
  for (const { controller } of clientPaths) add(controller?.pod, controller?.check)
  for (const { pod, failingReadinessProbe } of backends) add(pod, failingReadinessProbe?.check)
  for (const { pod, check, skipsRequest } of backends) {
    if (skipsRequest) continue
    const variants = check.kind === 'tcp' ? [check] : [check, withOtherScheme(check), withLocalhostHeader(check)]
    for (const variant of variants) add(pod, variant)
  }
  return commands
}

/**
 * Groups the checks by where they run, so that each Pod needs one `kubectl exec`. The key `here` stands for this
 * machine.
 *
 * A shell script runs a Pod's batch with the programs that the Pod has. To limit memory use, it falls back to Node.js
 * only for the first check, so the request to the destination comes first.
 */
function groupChecksByOrigin(
  clientPaths: readonly ClientPath[],
): ReadonlyMap<KnownPod | 'here', readonly ProbeCheck[]> {
  const batches = new Map<KnownPod | 'here', readonly ProbeCheck[]>()
  const add = (origin: ClientPath['client'], checks: readonly (ProbeCheck | undefined)[]): void => {
    if (origin === undefined) return
    const all = new Set([...(batches.get(origin) ?? []), ...checks.filter((check) => check !== undefined)])
    if (all.size > 0) batches.set(origin, [...all])
  }
  for (const { client, destinationCheck, lookupCheck, clusterIpCheck, backendCallerPod, backends } of clientPaths) {
    add(client, [destinationCheck, lookupCheck, clusterIpCheck])
    add(
      backendCallerPod,
      backends.filter(({ skipsRequest }) => !skipsRequest).map(({ check }) => check),
    )
  }
  return batches
}

function distinctBackends(clientPaths: readonly ClientPath[]): readonly ProbeBackend[] {
  return [...new Set(clientPaths.flatMap(({ backends }) => backends))]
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
  const listSockets = ({ mayAddContainer }: { mayAddContainer: boolean }) => session.listSockets(pod, mayAddContainer)
  const [knownSockets, direct] = await Promise.all([listSockets({ mayAddContainer: false }), directReplies])
  if (skipsRequest) {
    const sockets = knownSockets ?? (await listSockets({ mayAddContainer: true }))
    const mayListen = sockets?.some(({ port }) => port === failingReadinessProbe?.port) ?? true
    return {
      sockets,
      readinessReply:
        mayListen && failingReadinessProbe?.check
          ? await session.checkViaPortForward(pod, failingReadinessProbe.check)
          : undefined,
    }
  }
  const isHttp = check.kind !== 'tcp'
  const allDirectSucceeded = direct.every((reply) => isSuccess(reply) && (!isHttp || reply?.status))
  // A port-forward shows no more than the socket list if the check is plain TCP, or if nothing listens on the port.
  const isListening = knownSockets?.some((one) => one.port === check.port && one.protocol === 'TCP')
  const isDecidedBySockets = knownSockets !== undefined && (!isHttp || !isListening)
  if (allDirectSucceeded || isDecidedBySockets) return { sockets: knownSockets }
  const failedHttpReply = direct.find((reply) => reply?.status !== undefined && !isSuccess(reply))
  // An HTTP error from a direct connection already shows how the backend answers, so it is not repeated.
  const portForwardReply = failedHttpReply ? undefined : await session.checkViaPortForward(pod, check)
  const { outcome, status = 0, peerProtocol, rejectsHost } = failedHttpReply ?? portForwardReply ?? {}
  // Retry with the other scheme, or with `Host: localhost`, if the reply suggests that as the cause. No retry is needed
  // if the reply already shows the server's protocol, or that it rejects the host.
  const mayBeWrongScheme =
    (outcome === 'closed' || outcome === 'silent' || status === 400) && peerProtocol === undefined
  const mayBeWrongHost = [400, 403, 404, 421].includes(status) && peerProtocol === undefined && !rejectsHost
  const isRefused = [...direct, portForwardReply].some((reply) => reply?.outcome === 'refused')
  const [otherSchemeReply, otherHostReply, sockets] = await Promise.all([
    mayBeWrongScheme ? session.checkViaPortForward(pod, withOtherScheme(check)) : undefined,
    mayBeWrongHost ? session.checkViaPortForward(pod, withLocalhostHeader(check)) : undefined,
    knownSockets ?? (isRefused ? listSockets({ mayAddContainer: true }) : undefined),
  ])
  return { sockets, portForwardReply, otherSchemeReply, otherHostReply }
}

function withOtherScheme(check: ProbeCheck): ProbeCheck {
  return { ...check, kind: check.kind === 'http' ? 'https' : 'http' }
}

function withLocalhostHeader(check: ProbeCheck): ProbeCheck {
  return { ...check, hostHeader: 'localhost', tlsServerName: undefined }
}
