// The exit codes of all commands, and the errors that a command throws to exit with one of them.

import { ArgumentError } from '@kubewire/analysis/errors'
import { escapeLine } from '@kubewire/kube-model'

/** Exit codes, the same for every command. */
export const exitCode = {
  /** The command succeeded and found nothing to report. */
  ok: 0,
  /** The command ran and found something that needs attention. */
  findings: 1,
  /** The command line is invalid. */
  usage: 2,
  /** The input could not be read or parsed or exceeds a limit, or standard output could not be written. */
  unreadable: 3,
  /** The API server, or the DNS server of `dns compare`, could not be queried. */
  unreachable: 4,
  /** A bug in kubewire: there is no result. */
  internal: 5,
} as const

/** One of the values of `exitCode`. */
export type ExitCode = (typeof exitCode)[keyof typeof exitCode]

/** An invalid command line. kubewire prints the message and where to find help, and exits with `exitCode.usage`. */
export class UsageError extends ArgumentError {
  override readonly name = 'UsageError'
}

export { InputError } from '@kubewire/analysis/errors'

/**
 * A server of the cluster could not be queried, or no cluster is configured. kubewire prints the message, and exits
 * with `exitCode.unreachable`.
 */
export class ClusterError extends Error {
  override readonly name = 'ClusterError'
}

/** Formats an unexpected error for `exitCode.internal`. The stack is included only if KUBEWIRE_DEBUG is set. */
export function printInternalError(error: unknown): string {
  const stack = process.env['KUBEWIRE_DEBUG'] && error instanceof Error ? `${error.stack}\n` : ''
  return `kubewire: internal error, so there is no result: ${escapeLine(String(error).slice(0, 200))}\nPlease report it; KUBEWIRE_DEBUG=1 prints the stack.\n${stack}`
}
