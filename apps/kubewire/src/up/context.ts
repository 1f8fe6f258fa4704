// The interface through which the checks of `kubewire up` use the running demo: running programs in its network
// namespaces, and calling its API server.

import { type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { Query, Reply } from '@kubewire/dns-core'
import type { Cluster } from '@kubewire/informer'
import type { DemoInput } from './follow-input.ts'
import { inNamespace, splitCommand } from './netns.ts'
import type { DemoNamespace, DemoPlan } from './plan.ts'

/** A running demo, as the checks see it. */
export interface DemoContext {
  readonly plan: DemoPlan
  readonly cluster: Cluster
  /** The manifests that the API server is filled from. */
  readonly input: DemoInput
  /** Whether this is the full demo, with network namespaces and kube-proxy-ts. */
  readonly isFullDemo: boolean
  readonly hasIngress: boolean
  /** The loopback address of the DNS server, in the demo without root. */
  readonly dnsAddress?: string
  /** A built-in DNS client, present only if dig is not installed. Resolves with the reply or an error message. */
  readonly queryDns?: (query: Query, usesTcp: boolean) => Promise<Reply | string>
  /** Converts a check's description, such as `[client] dig …`, into a command that the user can paste. */
  commandLine(action: string): string
  /** Runs a program in a network namespace and waits for it. A non-zero exit status does not throw. */
  run(namespace: DemoNamespace, command: readonly [string, ...string[]]): Promise<CommandResult>
  /** Runs `kubewire` itself in a network namespace. */
  runSelf(namespace: DemoNamespace, args: readonly string[]): Promise<CommandResult>
  /** Runs a program on the host. */
  runOnHost(command: readonly [string, ...string[]]): Promise<CommandResult>
}

/** Returns the `DemoContext` of the full demo. */
export function demoContext(plan: DemoPlan, cluster: Cluster, input: DemoInput): DemoContext {
  const runOnHost = ([program, ...args]: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(program, args, { timeoutMs: 20_000 })
  const run = (namespace: DemoNamespace, command: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(...splitCommand(inNamespace(plan.namespaces[namespace], ...command)), { timeoutMs: 20_000 })
  return {
    plan,
    cluster,
    input,
    run,
    runOnHost,
    runSelf: (namespace, args) => run(namespace, [process.execPath, process.argv[1] ?? '', ...args]),
    isFullDemo: true,
    hasIngress: true,
    commandLine: (action) => action.replace(/^\[(\w+)\]/, `${sudoPrefix()}ip netns exec ${plan.name}-$1`),
  }
}

/** Quotes an argument for a POSIX shell, if it needs quoting. */
export function shellQuote(arg: string): string {
  return /^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", String.raw`'\''`)}'`
}

/** Returns `sudo ` if the demo was started with sudo, because the user's other terminal is then not root. */
export function sudoPrefix(): string {
  return process.env['SUDO_UID'] === undefined ? '' : 'sudo '
}
