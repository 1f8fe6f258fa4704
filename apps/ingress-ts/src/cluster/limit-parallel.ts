// Bounds how much is under way at once: the rest waits its turn, in order.

/** Runs a task once there is room for it. */
export type ParallelLimit = <T>(task: () => Promise<T>) => Promise<T>

/** Lets at most `most` tasks run at a time. */
export function limitParallel(most: number): ParallelLimit {
  const waiting: (() => void)[] = []
  let running = 0
  return async (task) => {
    // Whoever ends hands over its place, so that nobody overtakes.
    if (running >= most) await new Promise<void>((resolve) => waiting.push(resolve))
    else running++
    try {
      return await task()
    } finally {
      const next = waiting.shift()
      if (next === undefined) running--
      else next()
    }
  }
}

/** Runs a task of a namespace once there is room for it. */
export type NamespaceLimit = <T>(namespace: string, task: () => Promise<T>) => Promise<T>

/** Lets at most `most` tasks run at a time, and `mostEach` of one namespace, so none waits behind another's backlog. */
export function limitByNamespace(mostEach: number, most: number): NamespaceLimit {
  const all = limitParallel(most)
  const lanes = new Map<string, { readonly limit: ParallelLimit; tasks: number }>()
  return async (namespace, task) => {
    const lane = lanes.get(namespace) ?? { limit: limitParallel(mostEach), tasks: 0 }
    lanes.set(namespace, lane)
    lane.tasks++
    try {
      return await lane.limit(() => all(task))
    } finally {
      if (--lane.tasks === 0) lanes.delete(namespace)
    }
  }
}
