// Makes asynchronous operations of the HTTP client and transport cancellable by abort signals.

/**
 * Runs `operation` and returns its result, but rejects as soon as any of `signals` aborts. `operation` receives a
 * signal that aborts at the same time, so that it can stop its work. No listener remains on `signals` afterwards.
 */
export async function runCancellable<T>(
  signals: readonly AbortSignal[],
  operation: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signals.some((signal) => signal.aborted)) throw abortError()
  const stop = new AbortController()
  const abort = (): void => stop.abort()
  const aborted = new Promise<never>((_, reject) => stop.signal.addEventListener('abort', () => reject(abortError())))
  for (const signal of signals) signal.addEventListener('abort', abort)
  try {
    return await Promise.race([aborted, operation(stop.signal)])
  } finally {
    for (const signal of signals) signal.removeEventListener('abort', abort)
  }
}

/** Creates the error for a cancelled request. */
export function abortError(): Error {
  return Object.assign(new Error('the request timed out or was aborted'), { code: 'ABORT_ERR' })
}
