// Runs jobs side by side, within their dependencies. Plain Node without dependencies.

/**
 * Starts the first job that is ready whenever fewer than `limit` run. A name in `after` that is not a job is ignored.
 *
 * @param {readonly { name: string, after?: readonly string[], run: () => Promise<unknown> }[]} jobs
 * @param {number} limit
 */
export async function runInOrder(jobs, limit) {
  const waiting = new Map(jobs.map((job) => [job.name, job]))
  const running = new Map()
  const isReady = ({ after = [] }) => after.every((name) => !waiting.has(name) && !running.has(name))
  while (waiting.size + running.size > 0) {
    const next = running.size < limit ? [...waiting.values()].find(isReady) : undefined
    if (next !== undefined) {
      waiting.delete(next.name)
      running.set(
        next.name,
        next.run().finally(() => running.delete(next.name)),
      )
    } else if (running.size > 0) await Promise.race(running.values())
    else throw new Error(`these jobs wait for each other: ${[...waiting.keys()].join(', ')}`)
  }
}
