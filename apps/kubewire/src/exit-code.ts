// How a command ends: with a code, or with an error that stands for one.

import { ArgumentError } from '@kubewire/analysis/errors'
import { escapeLine } from '@kubewire/kube-model'

/** Exit codes, the same for every command. */
export const exitCode = {
  /** Done, nothing to report. */
  fine: 0,
  /** Done; something was found that a person should look at. */
  findings: 1,
  /** The command line makes no sense. */
  usage: 2,
  /** A file, folder or standard input could not be read or understood, or standard output not be written. */
  unreadable: 3,
  /** No API server answered, or the DNS server of `dns compare` did not. */
  unreachable: 4,
  /** A bug in kubewire: there is no result. */
  internal: 5,
} as const

/** One of `exitCode`. */
export type ExitCode = (typeof exitCode)[keyof typeof exitCode]

/** The command line makes no sense; `main` prints the message and where to find help. */
export class UsageError extends ArgumentError {
  override readonly name = 'UsageError'
}

export { InputError } from '@kubewire/analysis/errors'

/** A server of the cluster did not answer, or none is configured; `main` prints the message. */
export class ClusterError extends Error {
  override readonly name = 'ClusterError'
}

/** The message that goes with `exitCode.internal`. */
export function printInternalError(error: unknown): string {
  const stack = process.env['KUBEWIRE_DEBUG'] && error instanceof Error ? `${error.stack}\n` : ''
  return `kubewire: internal error, so there is no result: ${escapeLine(String(error).slice(0, 200))}\nPlease report it; KUBEWIRE_DEBUG=1 prints the stack.\n${stack}`
}
