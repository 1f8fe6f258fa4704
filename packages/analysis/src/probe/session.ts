// Runs the commands of one `explain --probe`, which tests a connection in a live cluster. The caller supplies the
// function that executes a command. The session can add ephemeral containers to Pods that lack tools, and records what
// could not be run. A "check" is one DNS lookup, TCP connection or HTTP request.

import { printRef } from '@kubewire/kube-model'
import type { KnownPod } from '../input/known-pods.ts'
import {
  ephemeralContainerCommands,
  execCommand,
  listSocketsCommand,
  localCommand,
  type ProbeCheck,
  type ProbeCommand,
  type ProbeCommandResult,
  portForwardCommand,
} from './commands.ts'
import { type ListeningSocket, parseSockets } from './parse-sockets.ts'
import type { ProbePlan } from './plan-probe.ts'
import { extractCheckOutput, lacksTool, type ProbeReply, parseReply } from './read-output.ts'

/** Runs a command. The promise must never reject, and must resolve by the probe's deadline. */
export type RunProbeCommand = (command: ProbeCommand) => Promise<ProbeCommandResult>

/**
 * The operations of a probe. An operation that cannot be performed returns an empty result. It adds the reason to
 * `gaps`, the list of what the probe could not check.
 */
export interface ProbeSession {
  /** Runs checks in a Pod or on this machine (`here`), and returns the output of each. */
  runChecks(origin: KnownPod | 'here', checks: readonly ProbeCheck[]): Promise<readonly string[]>
  /** Lists a Pod's listening sockets. `mayAddContainer` allows an ephemeral container if the Pod lacks grep. */
  listSockets(pod: KnownPod, mayAddContainer: boolean): Promise<readonly ListeningSocket[] | undefined>
  /** Runs a check against a Pod through `kubectl port-forward`. */
  checkViaPortForward(pod: KnownPod, check: ProbeCheck): Promise<ProbeReply | undefined>
  readonly gaps: ReadonlySet<string>
  /** The changes that the probe made to the cluster. */
  readonly changes: readonly string[]
}

/** What the operations of one session share. */
interface SessionState {
  readonly plan: ProbePlan
  readonly run: RunProbeCommand
  readonly gaps: Set<string>
  readonly changes: string[]
  /** The name of the ephemeral container of each Pod that was given one, or undefined if adding it failed. */
  readonly ephemeralContainers: Map<KnownPod, Promise<string | undefined>>
}

/** The maximum number of Pods that get an ephemeral container. */
const maxEphemeralContainers = 2
const deadlineMessage = 'time ran out before every check had ended'
const missingProgramError = /executable file .*not found|exec: .*no such file or directory/i

/** Reports whether the Pod's namespace enforces the Pod Security level `restricted`. */
export function hasRestrictedPodSecurity({ context }: ProbePlan, { namespace }: KnownPod): boolean {
  const { labels } = context.snapshot.namespaces.get(namespace)?.metadata ?? {}
  return labels?.['pod-security.kubernetes.io/enforce'] === 'restricted'
}

/** Creates the session for a plan. Its `gaps` start with those of the plan. */
export function createProbeSession(plan: ProbePlan, run: RunProbeCommand): ProbeSession {
  const state: SessionState = { plan, run, gaps: new Set(plan.gaps), changes: [], ephemeralContainers: new Map() }
  return {
    gaps: state.gaps,
    changes: state.changes,
    runChecks: (origin, checks) =>
      origin === 'here' ? runChecksLocally(state, checks) : runChecksInPod(state, origin, checks),
    listSockets: (pod, mayAddContainer) => listSockets(state, pod, mayAddContainer),
    checkViaPortForward: (pod, check) => checkViaPortForward(state, pod, check),
  }
}

async function runChecksLocally(
  { plan, run, gaps }: SessionState,
  checks: readonly ProbeCheck[],
): Promise<readonly string[]> {
  const results = await Promise.all(checks.map((one) => run(localCommand(plan.settings, one))))
  for (const { failure } of results)
    if (failure) gaps.add(failure === 'deadline' ? deadlineMessage : 'Node failed on this machine')
  return results.map(({ stdout, failure }) => (failure ? '' : stdout))
}

async function runChecksInPod(
  state: SessionState,
  pod: KnownPod,
  checks: readonly ProbeCheck[],
): Promise<readonly string[]> {
  const { plan, gaps } = state
  const mayAddContainer = true
  const command = (container?: string): ProbeCommand => execCommand(plan.settings, pod, checks, container)
  const result = await execInPod(state, pod, command, mayAddContainer)
  if (result.failure) {
    const hasNoShell = missingProgramError.test(result.stderr + result.stdout)
    gaps.add(hasNoShell ? missingToolMessage(plan, pod, 'shell') : describeFailure(result, pod, 'create pods/exec'))
    return []
  }
  const outputs = checks.map((_, index) => extractCheckOutput(result.stdout, index))
  if (lacksTool(outputs[0] ?? ''))
    gaps.add(missingToolMessage(plan, pod, checks[0]?.kind === 'https' ? 'curl, openssl or node' : 'curl, bash or nc'))
  else if (checks.some(({ kind }, index) => kind !== 'resolve' && !parseReply(outputs[index] ?? '', kind)))
    gaps.add(`the output of a program in ${printRef(pod.ref)} was not understood; --dry-run prints the command`)
  return outputs
}

async function listSockets(
  state: SessionState,
  pod: KnownPod,
  mayAddContainer: boolean,
): Promise<readonly ListeningSocket[] | undefined> {
  const { plan, gaps } = state
  const command = (container?: string): ProbeCommand => listSocketsCommand(plan.settings, pod, container)
  const result = await execInPod(state, pod, command, mayAddContainer)
  // The command greps the socket tables in /proc/net. grep exits with 2 if the IPv6 tables are missing, as on a
  // kernel without IPv6, but the IPv4 sockets are still listed.
  const isComplete = result.failure === undefined || /exit code 2\b/.test(result.stderr)
  const sockets = isComplete ? parseSockets(result.stdout) : undefined
  const missingGrepMessage = missingToolMessage(plan, pod, 'grep to list its sockets')
  // An earlier attempt without an ephemeral container may have added `missingGrepMessage` to `gaps`.
  if (sockets !== undefined) gaps.delete(missingGrepMessage)
  else
    gaps.add(
      missingProgramError.test(result.stderr + result.stdout)
        ? missingGrepMessage
        : describeFailure(result, pod, 'create pods/exec'),
    )
  return sockets
}

async function checkViaPortForward(
  { plan, run, gaps }: SessionState,
  pod: KnownPod,
  check: ProbeCheck,
): Promise<ProbeReply | undefined> {
  const result = await run(portForwardCommand(plan.settings, pod, check))
  // kubectl accepts the local connection before it connects to the Pod, so a refusal shows only on its stderr.
  if (/forwarding.*connection refused/is.test(result.stderr)) return { outcome: 'refused' }
  const reply = result.failure ? undefined : parseReply(result.stdout, check.kind)
  // If the container runtime cannot forward ports, kubectl reports an error and the connection closes, which says
  // nothing about the Pod. A reset or a broken pipe is not such an error, because it shows that a connection was
  // made.
  const isError =
    /error (?:creating|forwarding)/.test(result.stderr) && !/reset by peer|broken pipe/.test(result.stderr)
  // A refusal on the local port means that kubectl was not listening.
  const isBroken = reply?.outcome === 'refused' || (isError && reply?.status === undefined)
  if (reply !== undefined && !isBroken) return reply
  gaps.add(describeFailure(result, pod, 'create pods/portforward'))
  return undefined
}

/**
 * Runs a command in the Pod's own container. If that lacks the program, runs it in an ephemeral container, if
 * `mayAddContainer` and `--probe-image` are set. Once a Pod has an ephemeral container, all commands run in it.
 */
async function execInPod(
  state: SessionState,
  pod: KnownPod,
  command: (container?: string) => ProbeCommand,
  mayAddContainer: boolean,
): Promise<ProbeCommandResult> {
  const { plan, run, ephemeralContainers } = state
  const existing = await ephemeralContainers.get(pod)
  const result = await run(command(existing))
  // Either the container runtime could not start the program, or the shell script that runs the checks found no tool,
  // such as curl, for the first one.
  const lacksProgram =
    missingProgramError.test(result.stderr + result.stdout.slice(0, 300)) ||
    lacksTool(extractCheckOutput(result.stdout, 0))
  const canAddContainer = mayAddContainer && plan.settings.image && !existing
  if (!lacksProgram || !canAddContainer) return result
  if (!ephemeralContainers.has(pod) && ephemeralContainers.size < maxEphemeralContainers)
    ephemeralContainers.set(pod, addContainer(state, pod))
  const container = await ephemeralContainers.get(pod)
  return container === undefined ? result : run(command(container))
}

/** Adds an ephemeral container to the Pod, and returns its name once it runs. */
async function addContainer({ plan, run, gaps, changes }: SessionState, pod: KnownPod): Promise<string | undefined> {
  const { container, add, wait } = ephemeralContainerCommands(plan.settings, pod, hasRestrictedPodSecurity(plan, pod))
  const added = await run(add)
  if (added.failure === undefined || added.failure === 'deadline')
    changes.push(
      `the ephemeral container ${container} ${added.failure ? 'may have been' : 'was'} added to ${printRef(pod.ref)}; it ends after a minute, and stays in the spec until the Pod is deleted`,
    )
  if (added.failure) {
    gaps.add(describeFailure(added, pod, 'patch pods/ephemeralcontainers'))
    return undefined
  }
  const started = await run(wait)
  if (started.failure === undefined) return container
  gaps.add(`the ephemeral container of ${printRef(pod.ref)} did not start in time; see the Pod's events`)
  return undefined
}

function missingToolMessage({ settings }: ProbePlan, pod: KnownPod, tools: string): string {
  return `${printRef(pod.ref)} has no ${tools}${settings.image ? '' : '; --probe-image IMAGE adds an ephemeral container'}`
}

/** Describes why a kubectl command failed. `permission` is the RBAC permission that it needs. */
function describeFailure({ failure, stderr }: ProbeCommandResult, pod: KnownPod, permission: string): string {
  if (failure === 'no-kubectl') return 'kubectl is not on PATH'
  if (failure === 'deadline') return deadlineMessage
  if (/forbidden.*cannot \w+ resource/is.test(stderr))
    return `it needs permission to ${permission} in namespace ${pod.namespace}`
  return `kubectl failed for ${printRef(pod.ref)}: ${stderr.trim().split('\n').at(-1)?.slice(0, 300) || 'no output'}`
}
