// Makes any wait end with a signal.

/** Rejects as soon as one of the signals aborts, and passes that on to `wait`. Leaves no listener behind. */
export async function cancellable<T>(
  signals: readonly AbortSignal[],
  wait: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (signals.some((signal) => signal.aborted)) throw abortError()
  const stop = new AbortController()
  const abort = (): void => stop.abort()
  const aborted = new Promise<never>((_, reject) => stop.signal.addEventListener('abort', () => reject(abortError())))
  for (const signal of signals) signal.addEventListener('abort', abort)
  try {
    return await Promise.race([aborted, wait(stop.signal)])
  } finally {
    for (const signal of signals) signal.removeEventListener('abort', abort)
  }
}

/** The error of a request that was cancelled. */
export function abortError(): Error {
  return Object.assign(new Error('the request timed out or was aborted'), { code: 'ABORT_ERR' })
}
