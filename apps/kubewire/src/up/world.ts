// The running demo as checks and the tour see it: programs inside namespaces, and the API server.

import { type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { Query, Reply } from '@kubewire/dns-core'
import type { Cluster } from '@kubewire/informer'
import type { DemoInput } from './follow-input.ts'
import { inside, split } from './netns.ts'
import type { DemoNamespace, DemoPlan } from './plan.ts'

/** What can be asked of a running demo. */
export interface DemoWorld {
  readonly plan: DemoPlan
  readonly cluster: Cluster
  /** What the API server follows. */
  readonly input: DemoInput
  /** Whether there are network namespaces and kube-proxy-ts. */
  readonly hasNode: boolean
  readonly hasIngress: boolean
  /** Where DNS listens on this machine, if it has a high port. */
  readonly dnsAddress?: string
  /** Present where there is no dig. Resolves with the reply, or with why there is none. */
  readonly askDns?: (query: Query, usesTcp: boolean) => Promise<Reply | string>
  /** What a check asks, such as `[client] dig …`, as people type it. */
  commandLine(asked: string): string
  /** Runs a program to its end inside a namespace; never throws for an exit status. */
  run(namespace: DemoNamespace, command: readonly [string, ...string[]]): Promise<CommandResult>
  /** Runs `kubewire` itself inside a namespace. */
  runSelf(namespace: DemoNamespace, words: readonly string[]): Promise<CommandResult>
  /** Runs a program outside of all namespaces. */
  runHere(command: readonly [string, ...string[]]): Promise<CommandResult>
}

/** The world of a demo that is up. */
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

/** A word as a shell reads it back. */
export function quoteWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}

/** Whoever started the demo with sudo is an ordinary user in the next terminal. */
export function sudoPrefix(): string {
  return process.env['SUDO_UID'] === undefined ? '' : 'sudo '
}
