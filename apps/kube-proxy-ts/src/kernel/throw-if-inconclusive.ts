// Helps the code that probes iptables and nft to separate conclusive failures from inconclusive ones. A program that is
// missing or rejects a command shows that the node lacks a feature. A program that could not run to completion shows
// nothing.

import { CommandError } from '@kubewire/daemon-kit'
import { AbandonedReadError } from './commit-monitor.ts'
import { isLockError } from './iptables-errors.ts'

/**
 * Rethrows an inconclusive error: the xtables lock was held, the program was killed, or it failed to run for a
 * temporary reason. Returns `undefined` for any other error.
 */
export function throwIfInconclusive(error: unknown): undefined {
  // The iptables and nft wrappers set `cause` to the name of the fatal signal, or to the error from running the
  // program.
  const cause = error instanceof Error ? error.cause : undefined
  const failedTemporarily = cause instanceof CommandError && cause.isRetryable
  if (isLockError(error) || cause === 'SIGKILL' || failedTemporarily || error instanceof AbandonedReadError) throw error
  return undefined
}
