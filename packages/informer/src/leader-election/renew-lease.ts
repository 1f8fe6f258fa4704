// Renews a leader's Lease. A request that hangs cannot be told from one that is slow, so further attempts start beside
// it, and the first to succeed counts. Each write names the Lease's resourceVersion, so attempts cannot undo each other.

import type { Cluster } from '../api/source.ts'
import { superseded } from '../api/superseded.ts'
import { WatchError } from '../api/watch-error.ts'
import { onAbort } from '../on-abort.ts'
import { holdsLease, type LeaseState } from './lease-machine.ts'
import { type AttemptResult, type ElectionSettings, msUntilRenewDeadline, tryAcquireOrRenew } from './lease-requests.ts'

/** Makes attempts until one establishes who leads, the renew deadline passes, or `signal` aborts. */
export async function renewLease(
  cluster: Cluster,
  election: ElectionSettings,
  state: LeaseState,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const { candidate, clock } = election
  const attempts = new AbortController()
  const stopListening = onAbort(signal, () => attempts.abort())
  let pendingCount = 0
  let startAttempt = (): void => {}
  const decisive = new Promise<AttemptResult>((resolve, reject) => {
    startAttempt = () => {
      pendingCount++
      tryAcquireOrRenew(cluster, election, state, attempts.signal).then((result) => {
        pendingCount--
        // An attempt that lost the race for a deleted or released Lease does not know the leader, but ends the term.
        if (result.isLeaderKnown || !holdsLease(result.state, candidate, clock.nowMs())) resolve(result)
      }, reject)
    }
  })
  try {
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      const leftMs = msUntilRenewDeadline(state, election)
      if (leftMs === 0) break
      const isWorthTrying = isFirst || leftMs > shortestAttemptMs(election)
      if (isWorthTrying) startAttempt()
      // Attempts become more frequent towards the deadline, so that a late recovery of the server is not missed.
      const pauseMs = isWorthTrying ? Math.min(election.retryPeriodMs, leftMs / 2) : leftMs
      const result = await Promise.race([decisive, clock.sleep(pauseMs, attempts.signal)])
      if (result === undefined) continue
      attempts.abort(superseded)
      return result
    }
    if (pendingCount > 0 && !signal.aborted) election.onError(noResponseError(election))
    return { state, isLeaderKnown: false }
  } finally {
    stopListening()
    attempts.abort()
  }
}

function shortestAttemptMs({ retryPeriodMs }: ElectionSettings): number {
  return Math.min(200, retryPeriodMs / 10)
}

function noResponseError({ candidate }: ElectionSettings): WatchError {
  const message = `renew Lease ${candidate.namespace}/${candidate.name}: no response before the renew deadline`
  return new WatchError({ code: 'INF_CONNECT', step: 'request', message })
}
