// The problem and error codes of this package. A retired code is never reused.

/** A one-line description of each code. `docs/errors.md` is generated from this table. */
export const kitProblemCodes = {
  KIT_FLAG_UNKNOWN: 'A command-line flag is unknown.',
  KIT_FLAG_VALUE: 'A command-line flag without a value, or with a value of the wrong type.',
  KIT_COMMAND_MISSING: 'A program could not be started: not installed or not executable.',
  KIT_COMMAND_TIMEOUT: 'A child process timed out and was killed.',
  KIT_COMMAND_OUTPUT: 'A child process exceeded its output limit and was killed.',
  KIT_COMMAND_ABORTED: 'A child process was killed because the operation was cancelled.',
} as const
