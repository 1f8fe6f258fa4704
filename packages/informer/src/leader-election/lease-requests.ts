// The API requests with which a candidate in a leader election acquires, renews and releases a Lease. What to write,
// and when that is allowed, is decided in lease-machine.ts.

import { resourcePath } from '../api/resource.ts'
import type { Cluster, ClusterRequest } from '../api/source.ts'
import { unthrottled } from '../api/unthrottled.ts'
import { asWatchError, isConflict, permanentError, WatchError } from '../api/watch-error.ts'
import type { Clock } from '../clock.ts'
import {
  buildAcquiredLease,
  buildReleasedLease,
  canAcquire,
  holdsLease,
  type Lease,
  type LeaseCandidate,
  type LeaseState,
  observeLease,
} from './lease-machine.ts'

const maxReleaseAttempts = 3
const leases = { group: 'coordination.k8s.io', version: 'v1', plural: 'leases', isNamespaced: true }

/** The options of an election (`LeaseOptions`) with the defaults filled in. */
export interface ElectionSettings {
  readonly candidate: LeaseCandidate
  /** The leader steps down if it cannot renew the Lease for this long. */
  readonly renewDeadlineMs: number
  readonly retryPeriodMs: number
  readonly releaseOnAbort: boolean
  readonly clock: Clock
  readonly random: () => number
  /** Returns the time to write into the Lease, in milliseconds since the epoch. */
  readonly wallMs: () => number
  readonly onError: (error: WatchError) => void
}

/** Returns the time left until the leader's renew deadline, or infinity if no renewal is recorded. */
export function msUntilRenewDeadline(state: LeaseState, { clock, renewDeadlineMs }: ElectionSettings): number {
  if (state.renewedAtMs === undefined) return Number.POSITIVE_INFINITY
  return Math.max(0, state.renewedAtMs + renewDeadlineMs - clock.nowMs())
}

export interface AttemptResult {
  readonly state: LeaseState
  /** True if the attempt established who leads. False after an error or a lost race. */
  readonly isLeaderKnown: boolean
}

/** Makes one attempt to acquire or renew the Lease. */
export async function tryAcquireOrRenew(
  cluster: Cluster,
  election: ElectionSettings,
  state: LeaseState,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const { candidate, clock } = election
  // An attempt makes up to three requests. They share one deadline.
  const deadlineMs = clock.nowMs() + attemptTimeoutMs(state, election)
  const limits = (): RequestLimits => ({ signal, timeoutMs: Math.max(1, deadlineMs - clock.nowMs()) })
  try {
    // The leader first tries to renew without reading the Lease. After a conflict it continues like any other
    // candidate.
    if (holdsLease(state, candidate, clock.nowMs())) {
      const renewedState = await writeLease(cluster, election, state, limits())
      if (renewedState !== undefined) return { state: renewedState, isLeaderKnown: true }
    }
    const storedLease = await requestLease(cluster, candidate, { method: 'GET', ...limits() }).catch(ignoreNotFound)
    const observedState =
      storedLease === undefined ? { ...state, lease: undefined } : observeLease(state, storedLease, clock.nowMs())
    // If another candidate holds the Lease, discard the time of this candidate's last renewal.
    if (!canAcquire(observedState, candidate, clock.nowMs()))
      return { state: { ...observedState, renewedAtMs: undefined }, isLeaderKnown: true }
    const writtenState = await writeLease(cluster, election, observedState, limits())
    // If another candidate wrote first, the next attempt finds out which one.
    return { state: writtenState ?? observedState, isLeaderKnown: writtenState !== undefined }
  } catch (thrown) {
    if (!signal.aborted) election.onError(asWatchError(thrown, 'request'))
    return { state, isLeaderKnown: false }
  }
}

/**
 * Returns how long one attempt may take. A leader that has stepped down waits only a second, because it has to renew
 * before its Lease expires to lead again without competition.
 */
function attemptTimeoutMs(state: LeaseState, election: ElectionSettings): number {
  const { candidate, clock, renewDeadlineMs } = election
  const hasSteppedDown = holdsLease(state, candidate, clock.nowMs()) && msUntilRenewDeadline(state, election) === 0
  return hasSteppedDown ? Math.min(1000, renewDeadlineMs) : renewDeadlineMs
}

interface RequestLimits {
  readonly signal?: AbortSignal
  readonly timeoutMs: number
}

// Creates or updates the Lease with this candidate as its holder. Returns `undefined` on a conflict, after which the
// caller must read it again.
async function writeLease(
  cluster: Cluster,
  election: ElectionSettings,
  state: LeaseState,
  limits: RequestLimits,
): Promise<LeaseState | undefined> {
  const { candidate, clock, wallMs } = election
  const body = buildAcquiredLease(state, candidate, wallMs())
  // Count the lease duration from before the request. Other candidates count from when they see the change, which is
  // later.
  const startedAtMs = clock.nowMs()
  const isNew = state.lease === undefined
  try {
    const lease = await requestLease(cluster, candidate, { method: isNew ? 'POST' : 'PUT', body, ...limits })
    return { lease, changeObservedAtMs: startedAtMs, renewedAtMs: startedAtMs }
  } catch (thrown) {
    if (isConflict(thrown)) return undefined
    throw thrown
  }
}

/**
 * Releases the Lease if this candidate holds it. As in client-go, it is read again first, because a write that the
 * shutdown aborted may still have been stored.
 */
export async function releaseLease(cluster: Cluster, { candidate, wallMs, onError }: ElectionSettings): Promise<void> {
  const request = { timeoutMs: 5000 }
  for (let attempt = 1; ; attempt++) {
    try {
      const lease = await requestLease(cluster, candidate, { ...request, method: 'GET' }).catch(ignoreNotFound)
      if (lease?.spec?.holderIdentity === candidate.identity)
        await requestLease(cluster, candidate, { ...request, method: 'PUT', body: buildReleasedLease(lease, wallMs()) })
      return
    } catch (thrown) {
      if (!isConflict(thrown) || attempt === maxReleaseAttempts) return onError(asWatchError(thrown, 'request'))
    }
  }
}

// A renewal must not wait behind the program's other requests. client-go's `resourcelock.NewFromKubeconfig` gives it a
// client of its own.
function requestLease(
  cluster: Cluster,
  { name, namespace }: LeaseCandidate,
  request: Omit<ClusterRequest, 'path'>,
): Promise<Lease> {
  if (!name || !namespace) {
    const message = 'expected a name and a namespace for the Lease'
    throw permanentError({ code: 'INF_REQUEST', step: 'request', message })
  }
  const path = resourcePath(leases, request.method === 'POST' ? { namespace } : { namespace, name })
  return cluster.request(unthrottled({ ...request, path }))
}

function ignoreNotFound(thrown: unknown): undefined {
  if (thrown instanceof WatchError && thrown.status?.code === 404) return undefined
  throw thrown
}
