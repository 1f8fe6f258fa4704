// The polling loop of tests and benchmarks. Unlike `expect.poll`, it also works outside vitest.

import { setTimeout as sleep } from 'node:timers/promises'

interface PollOptions {
  /** Default: 30 s. */
  readonly limitMs?: number
  /** The pause between attempts, or a function of the time waited so far. Default: 25 ms. */
  readonly intervalMs?: number | ((elapsedMs: number) => number)
}

/** Calls `read` until its value is accepted or the time is up. Resolves to the last value in either case. */
export async function poll<T>(
  read: () => T | Promise<T>,
  accepts: (value: T) => boolean,
  { limitMs = 30_000, intervalMs = 25 }: PollOptions = {},
): Promise<T> {
  const startMs = performance.now()
  for (;;) {
    const value = await read()
    const elapsedMs = performance.now() - startMs
    if (accepts(value) || elapsedMs > limitMs) return value
    await sleep(typeof intervalMs === 'number' ? intervalMs : intervalMs(elapsedMs))
  }
}

/** Resolves to the milliseconds until `read` returns `wanted`, and rejects when the time is up. */
export async function pollUntil(read: () => unknown, wanted: unknown, options: PollOptions = {}): Promise<number> {
  const startMs = performance.now()
  const found = await poll(read, (value) => value === wanted, options)
  if (found !== wanted) throw new Error(`expected ${wanted} of ${read}, got ${found}`)
  return performance.now() - startMs
}
