// Creates, configures and removes the network namespaces of `kubewire up`, using `ip`. The host's own namespace is
// never configured.

import { existsSync } from 'node:fs'
import { runCommand } from '@kubewire/daemon-kit'

/** Whether the kernel supports IPv6. If not, the demo omits all IPv6 addresses, routes and checks. */
export const hasIpv6: boolean = existsSync('/proc/sys/net/ipv6')

/** A failure to set up or run the demo. `kubewire up` prints the message and exits with 1. */
export class DemoError extends Error {
  override readonly name = 'DemoError'
}

/** Runs a program and returns its standard output. Throws a DemoError unless it exits with 0. */
export async function runOrThrow(program: string, args: readonly string[], input = ''): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(program, args, { input, timeoutMs: 20_000 })
  if (exitCode === 0) return stdout
  throw new DemoError(`${program} ${args.join(' ')}: ${stderr.trim() || stdout.trim() || `exit status ${exitCode}`}`)
}

/** Prefixes a command so that it runs in a network namespace. */
export function inNetworkNamespace(namespace: string, ...command: readonly string[]): readonly [string, ...string[]] {
  return ['ip', 'netns', 'exec', namespace, ...command]
}

/**
 * Creates a namespace with `lo` up. IPv6 duplicate address detection is turned off, because it would delay every
 * address.
 */
export async function createNetworkNamespace(namespace: string): Promise<void> {
  await runOrThrow('ip', ['netns', 'add', namespace])
  const script = `ip link set lo up
for c in all default lo; do echo 0 > /proc/sys/net/ipv6/conf/$c/accept_dad 2>/dev/null; done; true`
  await runOrThrow(...splitCommand(inNetworkNamespace(namespace, 'sh', '-c', script)))
}

/** Runs lines of `ip -batch` in a namespace. Lines with an IPv6 address are skipped if the kernel lacks IPv6. */
export async function runIpBatch(namespace: string, lines: readonly string[]): Promise<void> {
  const usable = lines.filter((line) => hasIpv6 || !line.includes(':'))
  if (usable.length > 0) await runOrThrow('ip', ['-n', namespace, '-batch', '-'], `${usable.join('\n')}\n`)
}

/**
 * Returns `ip -batch` lines that add (`replace`) or remove (`del`) addresses. An address without a prefix length gets
 * /32 or /128. `nodad` skips IPv6 duplicate address detection, so that the address is usable at once.
 */
export function ipAddressCommands(verb: 'replace' | 'del', addresses: readonly string[], device: string): string[] {
  return addresses.map((address) => {
    const isIpv6 = address.includes(':')
    const cidr = address.includes('/') ? address : `${address}/${isIpv6 ? 128 : 32}`
    return `addr ${verb} ${cidr} dev ${device}${isIpv6 && verb === 'replace' ? ' nodad' : ''}`
  })
}

/** Kills the processes in a namespace and removes it. Does nothing if the namespace does not exist. */
export async function removeNetworkNamespace(namespace: string): Promise<void> {
  const { stdout, exitCode } = await runCommand('ip', ['netns', 'pids', namespace])
  if (exitCode !== 0) return
  for (const pid of stdout.split('\n').filter((line) => line !== '')) {
    try {
      process.kill(Number(pid), 'SIGKILL')
    } catch {
      // The process has already exited.
    }
  }
  await runCommand('ip', ['netns', 'del', namespace])
}

/** Splits a command into its program and its arguments. */
export function splitCommand(command: readonly [string, ...string[]]): [string, readonly string[]] {
  const [program, ...args] = command
  return [program, args]
}
