// Prints the commands that `kubewire explain --probe` would run, for `--dry-run`. A check is one DNS lookup, TCP
// connection or HTTP request. Its origin is where it runs: a Pod, or `here` for this machine.

import type { KnownPod } from '../input/known-pods.ts'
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
import type { ProbePlan } from './plan-probe.ts'
import {
  distinctBackends,
  groupChecksByOrigin,
  maxRedirects,
  withLocalhostHeader,
  withOtherScheme,
} from './planned-checks.ts'
import { hasRestrictedPodSecurity } from './session.ts'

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
