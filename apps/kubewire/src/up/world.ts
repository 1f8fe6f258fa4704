// The interface through which the checks of `kubewire up` use the running demo: running programs in its network
// namespaces, and calling its API server.

import { type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { Query, Reply } from '@kubewire/dns-core'
import type { Cluster } from '@kubewire/informer'
import type { DemoInput } from './follow-input.ts'
import { inside, split } from './netns.ts'
import type { DemoNamespace, DemoPlan } from './plan.ts'

/** A running demo, as the checks see it. */
export interface DemoWorld {
  readonly plan: DemoPlan
  readonly cluster: Cluster
  /** The manifests that the API server is filled from. */
  readonly input: DemoInput
  /** Whether this is the full demo, with network namespaces and kube-proxy-ts. */
  readonly hasNode: boolean
  readonly hasIngress: boolean
  /** The loopback address of the DNS server, in the demo without root. */
  readonly dnsAddress?: string
  /** A built-in DNS client, present only if dig is not installed. Resolves with the reply or an error message. */
  readonly askDns?: (query: Query, usesTcp: boolean) => Promise<Reply | string>
  /** Converts a check's description, such as `[client] dig …`, into a command that the user can paste. */
  commandLine(asked: string): string
  /** Runs a program in a namespace and waits for it. A non-zero exit status does not throw. */
  run(namespace: DemoNamespace, command: readonly [string, ...string[]]): Promise<CommandResult>
  /** Runs `kubewire` itself in a namespace. */
  runSelf(namespace: DemoNamespace, words: readonly string[]): Promise<CommandResult>
  /** Runs a program on the host. */
  runHere(command: readonly [string, ...string[]]): Promise<CommandResult>
}

/** Returns the `DemoWorld` of the full demo. */
export function demoWorld(plan: DemoPlan, cluster: Cluster, input: DemoInput): DemoWorld {
  const runHere = ([program, ...args]: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(program, args, { timeoutMs: 20_000 })
  const run = (namespace: DemoNamespace, command: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(...split(inside(plan.namespaces[namespace], ...command)), { timeoutMs: 20_000 })
  return {
    plan,
    cluster,
    input,
    run,
    runHere,
    runSelf: (namespace, words) => run(namespace, [process.execPath, process.argv[1] ?? '', ...words]),
    hasNode: true,
    hasIngress: true,
    commandLine: (asked) => asked.replace(/^\[(\w+)\]/, `${sudoPrefix()}ip netns exec ${plan.name}-$1`),
  }
}

/** Quotes an argument for a POSIX shell, if it needs quoting. */
export function shellQuote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}

/** Returns `sudo ` if the demo was started with sudo, because the user's other terminal is then not root. */
export function sudoPrefix(): string {
  return process.env['SUDO_UID'] === undefined ? '' : 'sudo '
}
