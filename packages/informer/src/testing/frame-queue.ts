// An async iterable queue, through which a fake API server in tests delivers the events ("frames") of one watch.

/** A queue with one reader. */
export interface FrameQueue<F> {
  push(frame: F): void
  /** Ends the iteration after the queued frames. If `error` is given, the iteration then throws it. */
  end(error?: Error): void
  frames(): AsyncIterable<F>
  /** Resolves when the reader has stopped iterating, or when the queue is aborted before the reader has started. */
  readonly closed: Promise<void>
}

/** Creates a queue. When `signal` aborts, the iteration ends without the remaining frames and without an error. */
export function createFrameQueue<F>(signal: AbortSignal): FrameQueue<F> {
  const queuedFrames: F[] = []
  let isEnded = false
  let failure: Error | undefined
  let wakeReader: (() => void) | undefined
  let resolveClosed: () => void = () => undefined
  const closed = new Promise<void>((resolve) => {
    resolveClosed = resolve
  })
  const end = (error?: Error): void => {
    isEnded = true
    failure ??= error
    wakeReader?.()
  }
  let hasStartedReading = false
  signal.addEventListener('abort', () => {
    end()
    // If iteration never started, the generator's `finally` block will not run, so close here.
    if (!hasStartedReading) resolveClosed()
  })
  return {
    push: (frame) => {
      queuedFrames.push(frame)
      wakeReader?.()
    },
    end,
    frames: async function* () {
      hasStartedReading = true
      try {
        for (;;) {
          while (queuedFrames.length > 0 && !signal.aborted) yield queuedFrames.shift() as F
          if (isEnded) break
          await new Promise<void>((resolve) => {
            wakeReader = resolve
          })
        }
        if (failure !== undefined && !signal.aborted) throw failure
      } finally {
        resolveClosed()
      }
    },
    closed,
  }
}
