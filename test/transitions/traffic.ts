// Requests one after the other, each on a new connection and without retries, for as long as a test does something else.

import { setTimeout as delay } from 'node:timers/promises'

export interface Traffic {
  /** Resolves after this many further requests, failed or not. */
  more(count: number): Promise<void>
  /** Resolves to the failures. */
  stop(): Promise<readonly string[]>
}

/** @param request - resolves to what went wrong, if anything did */
export function startTraffic(request: () => Promise<string | undefined>): Traffic {
  const failures: string[] = []
  let sent = 0
  let isStopped = false
  const sending = (async () => {
    for (; !isStopped; await delay(10)) {
      const failure = await request()
      if (failure !== undefined) failures.push(failure)
      sent++
    }
  })()
  return {
    async more(count) {
      for (const goal = sent + count; sent < goal && !isStopped;) await delay(10)
    },
    async stop() {
      isStopped = true
      await sending
      return failures
    },
  }
}
