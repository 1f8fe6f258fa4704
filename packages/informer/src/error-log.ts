// The default handlers for errors that a program does not handle, like client-go's `DefaultWatchErrorHandler`.

import type { WatchError } from './api/watch-error.ts'
import { type Clock, systemClock } from './clock.ts'

const repeatIntervalMs = 60_000

/** Returns a handler that writes each kind of error to stderr at most once a minute. It ignores a routine 410. */
export function createErrorLog(subject: string, clock: Clock = systemClock): (error: WatchError) => void {
  const loggedAtMs = new Map<string, number>()
  return ({ code, status, step, message, cause }) => {
    if (code === 'INF_EXPIRED') return
    // Messages may differ at each attempt or for each object, so they do not identify a repeat.
    const kind = `${code} ${status?.code}`
    const lastMs = loggedAtMs.get(kind)
    if (lastMs !== undefined && clock.nowMs() - lastMs < repeatIntervalMs) return
    loggedAtMs.set(kind, clock.nowMs())
    const line = `${subject}: ${message} (${code})`
    // The stack trace helps only if the program's own function threw.
    if (step === 'transform' || step === 'index') console.error('%s', line, cause)
    else console.error(line)
  }
}

/** Returns a handler that writes failed reconciles to stderr. It repeats a key's error about once a minute. */
export function createReconcileLog(): (error: unknown, key: unknown, isGivenUp: boolean) => void {
  const lastSummaries = new Map<unknown, unknown>()
  let clearedAtMs = Number.NEGATIVE_INFINITY
  return (error, key, isGivenUp) => {
    if (systemClock.nowMs() - clearedAtMs >= repeatIntervalMs) {
      lastSummaries.clear()
      clearedAtMs = systemClock.nowMs()
    }
    // After the first line, client-node's messages have response headers, which differ at each attempt.
    const summary = error instanceof Error ? String(error).split('\n', 1)[0] : error
    if (!isGivenUp && lastSummaries.has(key) && lastSummaries.get(key) === summary) return
    lastSummaries.set(key, summary)
    console.error('reconcile of %o failed, %s:', key, isGivenUp ? 'giving up' : 'retrying', error)
  }
}
