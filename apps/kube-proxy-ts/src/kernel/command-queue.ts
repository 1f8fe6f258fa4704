// Keeps commands that read or write the kernel's rules from overlapping.

/** Runs commands one at a time, in the order of the calls. A failed command does not stop the later ones. */
interface CommandQueue {
  readonly enqueue: <T>(start: () => Promise<T>) => Promise<T>
  /** Returns a promise for the end of the commands queued so far, or `undefined` if there are none. */
  readonly pendingCommands: () => Promise<unknown> | undefined
}

export function createCommandQueue(): CommandQueue {
  // Resolves when the last queued command has finished. It is `undefined` while no command runs.
  let queueTail: Promise<unknown> | undefined
  const enqueue = <T>(start: () => Promise<T>): Promise<T> => {
    // Start synchronously if nothing is running. Otherwise the caller's remaining synchronous work would delay the
    // command.
    const next = queueTail === undefined ? start() : queueTail.then(start)
    const end = next
      .catch(() => undefined)
      .then(() => {
        if (queueTail === end) queueTail = undefined
      })
    queueTail = end
    return next
  }
  return { enqueue, pendingCommands: () => queueTail }
}
