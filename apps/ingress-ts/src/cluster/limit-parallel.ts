// Concurrency limits for requests to the API server: Secret reads, Events and status writes. Tasks over the limit wait
// in FIFO order.

/** Runs a task as soon as a slot is free. */
export type ParallelLimit = <T>(task: () => Promise<T>) => Promise<T>

/** Creates a limit of `max` concurrent tasks. */
export function limitParallel(max: number): ParallelLimit {
  const waiting: (() => void)[] = []
  let runningCount = 0
  return async (task) => {
    // A finishing task passes its slot directly to the first waiting one, so a new task cannot jump the queue.
    if (runningCount >= max) await new Promise<void>((resolve) => waiting.push(resolve))
    else runningCount++
    try {
      return await task()
    } finally {
      const next = waiting.shift()
      if (next === undefined) runningCount--
      else next()
    }
  }
}

/** Runs a task as soon as both its namespace and the overall limit have a free slot. */
export type NamespaceLimit = <T>(namespace: string, task: () => Promise<T>) => Promise<T>

/**
 * Creates a limit of `max` concurrent tasks in total and `maxPerNamespace` per namespace, so that other namespaces need
 * not wait behind one namespace's whole backlog.
 */
export function limitByNamespace(maxPerNamespace: number, max: number): NamespaceLimit {
  const overallLimit = limitParallel(max)
  // The limit of each namespace that has tasks, with the number of its waiting and running tasks.
  const namespaceLimits = new Map<string, { readonly limit: ParallelLimit; taskCount: number }>()
  return async (namespace, task) => {
    const namespaceLimit = namespaceLimits.get(namespace) ?? { limit: limitParallel(maxPerNamespace), taskCount: 0 }
    namespaceLimits.set(namespace, namespaceLimit)
    namespaceLimit.taskCount++
    try {
      return await namespaceLimit.limit(() => overallLimit(task))
    } finally {
      namespaceLimit.taskCount--
      if (namespaceLimit.taskCount === 0) namespaceLimits.delete(namespace)
    }
  }
}
