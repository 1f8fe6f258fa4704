// Interprets the exit status and stderr of a failed iptables command, and builds the error for it.
//
// A "native nft rule" is one that another program added with `nft`, and that iptables-nft cannot parse.

import { CommandError, type CommandResult } from '@kubewire/daemon-kit'

/** The exit statuses of iptables (xtables.h). `otherProblem` includes a missing or already existing chain or rule. */
export const exitStatus = { otherProblem: 1, parameterProblem: 2, resourceProblem: 4 } as const

/** Thrown when an iptables command fails or cannot be started. */
export class IptablesError extends Error {
  override readonly name = 'IptablesError'
  readonly code: 'IPT_RESTORE' | 'IPT_SAVE' | 'IPT_COMMAND' | 'IPT_LOCK' | 'IPT_MISSING' | 'IPT_UNSUPPORTED'
  readonly exitCode: number | undefined
  /** Whether a retry may succeed. False only if the program is not installed. */
  readonly isRetryable: boolean
  /** Whether the kernel denied access, as it does without the necessary capability. */
  isDenied = false
  constructor(code: IptablesError['code'], message: string, exitCode: number | undefined, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.exitCode = exitCode
    this.isRetryable = code !== 'IPT_MISSING'
  }
}

/**
 * Reports whether a command failed because the xtables lock was held or resources ran out. Such an error gives no
 * information about the kernel or the rules.
 */
export function isLockError(error: unknown): boolean {
  return error instanceof IptablesError && error.code === 'IPT_LOCK'
}

// Exit status 4 alone does not prove a held lock, because iptables-nft also uses it when the kernel rejects a request.
export function isLocked({ exitCode, stderr }: CommandResult): boolean {
  return (
    exitCode === exitStatus.resourceProblem &&
    !/Permission denied|not permitted|not supported|Invalid argument|No such file/.test(stderr)
  )
}

export function isUnsupported({ stderr }: CommandResult): boolean {
  return /(?:Protocol|Address family) not supported|generation id: Invalid argument|Table does not exist/.test(stderr)
}

export function failedOnNativeRule({ stderr }: CommandResult): boolean {
  return stderr.includes('Parsing nftables rule failed')
}

/** Reports whether iptables-nft has called a table or chain "incompatible", as it does for native nft rules. */
export function isIncompatible({ stderr }: CommandResult): boolean {
  return stderr.includes('is incompatible')
}

/** Converts a failure to run the program, such as a timeout, into an `IptablesError`. */
export async function withIptablesErrors<T extends CommandResult>(command: Promise<T>): Promise<T> {
  try {
    return await command
  } catch (cause) {
    const isMissing = cause instanceof CommandError && cause.code === 'KIT_COMMAND_MISSING' && !cause.isRetryable
    const message = cause instanceof Error ? cause.message : String(cause)
    throw new IptablesError(isMissing ? 'IPT_MISSING' : 'IPT_COMMAND', message, undefined, cause)
  }
}

export function commandError(code: IptablesError['code'], commandLine: string, result: CommandResult): IptablesError {
  const text = result.stderr.trim().slice(0, 2000)
  const error = new IptablesError(
    code,
    `${commandLine} exited with status ${result.exitCode ?? result.signal}: ${text}`,
    result.exitCode,
    result.signal,
  )
  error.isDenied = text.includes('Permission denied (you must be root)')
  return error
}

// Builds the error for a failed restore. iptables reports only the number of the rejected line, so the surrounding
// input lines are added. A long-lived process also counts the lines of its earlier inputs, `linesBefore`.
export function restoreError(
  commandLine: string,
  result: CommandResult,
  chunks: Iterable<string>,
  linesBefore = 0,
): IptablesError {
  const error = commandError(isLocked(result) ? 'IPT_LOCK' : 'IPT_RESTORE', commandLine, result)
  const lineNumber = Number(/line:? ([0-9]+)/.exec(result.stderr)?.[1] ?? 0) - linesBefore
  if (lineNumber <= 0) return error
  const inputLines = [...chunks].join('').split('\n')
  // The rejected line, with the one before and the one after it. Line numbers start at 1.
  const around = inputLines.slice(Math.max(0, lineNumber - 2), lineNumber + 1)
  return new IptablesError(
    error.code,
    `${error.message}; around line ${lineNumber}: ${around.join(' | ')}`,
    result.exitCode,
  )
}
