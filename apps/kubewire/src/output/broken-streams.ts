// Handles write errors on standard output and standard error, such as a closed pipe or a full disk. main.ts installs
// the handlers.

/** How the process exits after a write to standard output has failed. */
export interface WriteErrorExit {
  readonly exitCode: number
  /** The message for standard error. Absent for a silent exit. */
  readonly message?: string
}

/**
 * Chooses the exit for a write error. A closed pipe (`| head`) exits silently, as SIGPIPE would. Any other error is
 * reported.
 */
export function exitForWriteError({ code = '', message }: NodeJS.ErrnoException): WriteErrorExit {
  // 141 is 128 + SIGPIPE. Node.js ignores the signal itself.
  if (code === 'EPIPE') return { exitCode: 141 }
  const why = code === 'ENOSPC' ? 'no space left on the device' : message
  // kubewire exits with 3 if its input cannot be read or its output cannot be written.
  return { exitCode: 3, message: `kubewire: standard output cannot be written: ${why}\n` }
}

/** Installs the error handlers on this process's standard output and standard error. */
export function handleStdioErrors(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    const { exitCode, message = '' } = exitForWriteError(error)
    if (message === '') process.exit(exitCode)
    process.stderr.write(message, () => process.exit(exitCode))
  })
  // Ignore errors of standard error. They cannot be reported anywhere, and the result on standard output is still
  // valid.
  process.stderr.on('error', () => {})
}
