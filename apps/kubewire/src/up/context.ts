// `kubewire up` starts a demo cluster and runs checks (smoke tests) against it. This file defines how a check runs
// programs in the demo and calls its API server, and has two helpers for printing shell commands. The "full demo"
// runs in network namespaces, which needs root. The demo without root listens on loopback instead.

import { type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { Query, Reply } from '@kubewire/dns-core'
import type { Cluster } from '@kubewire/informer'
import { inNetworkNamespace, splitCommand } from './netns.ts'
import type { DemoLayout, DemoNetworkNamespace } from './plan.ts'
import type { DemoInput } from './read-demo-input.ts'

/** A running demo, as the checks see it. */
export interface DemoContext {
  /** The demo's name, the names of its network namespaces, and its state directory. */
  readonly layout: DemoLayout
  /** A client for the demo's API server. */
  readonly cluster: Cluster
  /** The manifests that the API server is filled from. */
  readonly input: DemoInput
  /** Whether this is the full demo, which is the only one with kube-proxy's rules. */
  readonly isFullDemo: boolean
  readonly hasIngress: boolean
  /** The loopback address of the DNS server, in the demo without root. */
  readonly dnsAddress?: string
  /** A built-in DNS client, present only if dig is not installed. Resolves with the reply or an error message. */
  readonly queryDns?: (query: Query, usesTcp: boolean) => Promise<Reply | string>
  /**
   * Converts a check's description into a command that the user can paste. In the full demo, a leading `[client]` names
   * a network namespace, so `[client] dig …` becomes `ip netns exec kubewire-client dig …`.
   */
  toPasteableCommand(action: string): string
  /** Runs a program in a network namespace and waits for it. A non-zero exit status does not throw. */
  run(namespace: DemoNetworkNamespace, command: readonly [string, ...string[]]): Promise<CommandResult>
  /** Runs `kubewire` itself in a network namespace. */
  runKubewire(namespace: DemoNetworkNamespace, args: readonly string[]): Promise<CommandResult>
  /** Runs a program on the host. */
  runOnHost(command: readonly [string, ...string[]]): Promise<CommandResult>
}

/** Returns the `DemoContext` of the full demo. */
export function createDemoContext(layout: DemoLayout, cluster: Cluster, input: DemoInput): DemoContext {
  const runOnHost = ([program, ...args]: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(program, args, { timeoutMs: 20_000 })
  const run = (namespace: DemoNetworkNamespace, command: readonly [string, ...string[]]): Promise<CommandResult> =>
    runCommand(...splitCommand(inNetworkNamespace(layout.networkNamespaces[namespace], ...command)), {
      timeoutMs: 20_000,
    })
  return {
    layout,
    cluster,
    input,
    run,
    runOnHost,
    runKubewire: (namespace, args) => run(namespace, [process.execPath, process.argv[1] ?? '', ...args]),
    isFullDemo: true,
    hasIngress: true,
    toPasteableCommand: (action) => action.replace(/^\[(\w+)\]/, `${sudoPrefix()}ip netns exec ${layout.name}-$1`),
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
