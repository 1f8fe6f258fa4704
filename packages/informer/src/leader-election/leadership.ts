// Leader election with a Lease: `runAsLeader` and `watchLeadership`. This file makes the requests and handles the
// timing; the pure decisions are in lease-machine.ts. The defaults are those of client-go's `tools/leaderelection`:
// lease duration 15 s, renew deadline 10 s, retry period 2 s, jitter factor 1.2.
//
// Two deadlines run from a leader's last renewal. It stops acting as leader at the renew deadline (`isLeaderWithinDeadline`). The
// Lease expires later, after the lease duration (`holdsLease`), and only then may another candidate take it.

import { Observable } from 'rxjs'
import type { Cluster } from '../api/source.ts'
import { asWatchError, isConflict, WatchError } from '../api/watch-error.ts'
import { type Clock, systemClock, wallClockMs as wallMsOf } from '../clock.ts'
import {
  buildAcquiredLease,
  buildReleasedLease,
  canAcquire,
  holdsLease,
  initialLeaseState,
  type Lease,
  type LeaseCandidate,
  type LeaseState,
  leaseHolder,
  observeLease,
} from './lease-machine.ts'

/**
 * The Lease and the timing of an election. `leaseDurationSeconds` must exceed `renewDeadlineSeconds`, which must exceed
 * 1.2 × `retryPeriodSeconds`.
 */
export interface LeaseOptions {
  /** The name of the Lease, which is created if it does not exist. */
  readonly name: string
  /** The namespace of the Lease. */
  readonly namespace: string
  /** A name that is unique among the candidates, such as the Pod name, or the host name with a random suffix. */
  readonly identity: string
  /** Other candidates may take the Lease after seeing no renewal for this long. Defaults to 15. */
  readonly leaseDurationSeconds?: number
  /** The leader steps down if it cannot renew the Lease for this long. Defaults to 10. */
  readonly renewDeadlineSeconds?: number
  /** The interval between attempts to acquire or renew the Lease. Defaults to 2. */
  readonly retryPeriodSeconds?: number
  /** Releases the Lease on shutdown, so that another candidate can lead immediately; default true. */
  readonly releaseOnAbort?: boolean
  /** The clock for intervals and deadlines. Defaults to `systemClock`. */
  readonly clock?: Clock
  /** The random source for jitter. Defaults to `Math.random`. */
  readonly random?: () => number
  /**
   * Returns the time to write into the Lease, in milliseconds since the epoch. Defaults to the system time, or to the
   * time of `clock` if you pass one.
   */
  readonly wallMs?: () => number
  /**
   * Called when a request fails. The election continues. Losing a race to another candidate is not an error, and
   * neither is finding that the Lease does not exist yet.
   */
  readonly onError?: (error: WatchError) => void
}

/** The leader of an election, as this candidate last saw it. */
export interface Leadership {
  readonly isLeader: boolean
  /** The identity of the leader, or `undefined` if there is none. */
  readonly leader: string | undefined
}

const jitterFactor = 1.2
const maxReleaseAttempts = 3
/**
 * The abort reason when the `Cluster`, which is the API client, is closed. No more requests may be sent then, so the
 * Lease is left to expire.
 */
const clusterClosed = Symbol('the cluster was closed')

/**
 * Takes part in an election while subscribed. Emits the leader once it is known, and then every change of leader. If
 * the Lease cannot be renewed within the renew deadline, `isLeader` becomes false before other candidates may take
 * over. By default, unsubscribing releases the Lease. Closing the cluster ends the election without releasing it. Most
 * programs need `runAsLeader` instead.
 *
 * @throws Error when the durations contradict each other
 */
export function watchLeadership(cluster: Cluster, options: LeaseOptions): Observable<Leadership> {
  const election = resolveElectionSettings(options)
  return new Observable((subscriber) => {
    const lifetime = new AbortController()
    let isLeader = false
    const unregister = cluster.onClose?.(() => {
      lifetime.abort(clusterClosed)
      if (isLeader) subscriber.next({ isLeader: false, leader: undefined })
      subscriber.complete()
    })
    void runElection(cluster, election, lifetime.signal, (leadership) => {
      isLeader = leadership.isLeader
      subscriber.next(leadership)
    })
    return () => {
      unregister?.()
      lifetime.abort()
    }
  })
}

/**
 * Runs `lead` whenever this candidate holds the Lease. The signal passed to `lead` aborts when leadership is lost or
 * `lease.signal` aborts, and `lead` must then return. After a loss, the candidate tries to acquire the Lease again.
 *
 * Resolves when `lease.signal` aborts, the cluster closes, or `lead` returns while still leading. Rejects if `lead`
 * rejects. The Lease is released only after `lead` has returned, and not if the cluster is closed.
 */
export async function runAsLeader(
  cluster: Cluster,
  lease: LeaseOptions & { readonly signal: AbortSignal },
  lead: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const election = resolveElectionSettings(lease)
  const lifetime = new AbortController()
  const stop = (): void => lifetime.abort()
  if (lease.signal.aborted) stop()
  lease.signal.addEventListener('abort', stop)
  const unregister = cluster.onClose?.(() => lifetime.abort(clusterClosed))
  // A term is one call of `lead`. It has the controller of its signal, and a promise for its end.
  let term: { readonly controller: AbortController; readonly ended: Promise<void> } | undefined
  // The first rejection of `lead`. It is wrapped, because the rejected value may be `undefined`.
  let failure: { readonly error: unknown } | undefined
  const beginTerm = (): void => {
    const controller = new AbortController()
    const ended = lead(controller.signal).then(
      () => {
        // If `lead` returns without having been aborted, its job is done and the election ends.
        if (!controller.signal.aborted) stop()
      },
      (error: unknown) => {
        failure ??= { error }
        stop()
      },
    )
    term = { controller, ended }
  }
  const abortTerm = (): void => term?.controller.abort()
  const endTerm = async (): Promise<void> => {
    abortTerm()
    await term?.ended
    term = undefined
  }
  const onChange = async ({ isLeader }: Leadership): Promise<void> => {
    if (isLeader && term === undefined) beginTerm()
    else if (!isLeader && term !== undefined) await endTerm()
  }
  // On shutdown, notify `lead` immediately. `runElection` then awaits `endTerm`, and only afterwards releases the Lease.
  lifetime.signal.addEventListener('abort', abortTerm)
  try {
    await runElection(cluster, election, lifetime.signal, onChange, endTerm)
  } finally {
    lease.signal.removeEventListener('abort', stop)
    unregister?.()
  }
  if (failure !== undefined) throw failure.error
}

/** `LeaseOptions` with the defaults filled in. */
interface ElectionSettings {
  readonly candidate: LeaseCandidate
  readonly renewDeadlineMs: number
  readonly retryPeriodMs: number
  readonly releaseOnAbort: boolean
  readonly clock: Clock
  readonly random: () => number
  readonly wallMs: () => number
  readonly onError: (error: WatchError) => void
}

function resolveElectionSettings(options: LeaseOptions): ElectionSettings {
  const { leaseDurationSeconds = 15, renewDeadlineSeconds = 10, retryPeriodSeconds = 2 } = options
  const { name, namespace, identity, clock = systemClock, random = Math.random } = options
  const isValid =
    leaseDurationSeconds > renewDeadlineSeconds && renewDeadlineSeconds > jitterFactor * retryPeriodSeconds
  if (!isValid) {
    throw new Error('expected leaseDurationSeconds > renewDeadlineSeconds > 1.2 × retryPeriodSeconds')
  }
  return {
    candidate: { name, namespace, identity, leaseDurationSeconds },
    renewDeadlineMs: renewDeadlineSeconds * 1000,
    retryPeriodMs: retryPeriodSeconds * 1000,
    releaseOnAbort: options.releaseOnAbort !== false,
    clock,
    random,
    wallMs: options.wallMs ?? (() => wallMsOf(clock)),
    onError: options.onError ?? (() => undefined),
  }
}

/**
 * Acquires and renews the Lease until `signal` aborts, and reports each change of leadership. It then awaits
 * `beforeRelease` and releases the Lease, unless the cluster was closed or `releaseOnAbort` is false.
 */
async function runElection(
  cluster: Cluster,
  election: ElectionSettings,
  signal: AbortSignal,
  onChange: (leadership: Leadership) => void | Promise<void>,
  beforeRelease: () => Promise<void> = async () => undefined,
): Promise<void> {
  const { clock, retryPeriodMs, random } = election
  let state = initialLeaseState
  // What `onChange` was last called with.
  let lastReported: Leadership | undefined
  // True if the shutdown interrupted an attempt. Its write may have been stored, so this candidate may hold the Lease
  // without knowing it.
  let isWriteInDoubt = false
  // Calls `onChange`, unless nothing has changed.
  const reportIfChanged = async ({ isLeader }: Pick<Leadership, 'isLeader'>): Promise<void> => {
    const leadership = { isLeader, leader: leaseHolder(state) }
    if (lastReported?.isLeader === isLeader && lastReported.leader === leadership.leader) return
    lastReported = leadership
    await onChange(leadership)
  }
  while (!signal.aborted) {
    const attempt = await tryAcquireOrRenew(cluster, election, state, signal)
    state = attempt.state
    isWriteInDoubt = signal.aborted && !attempt.isLeaderKnown
    if (signal.aborted) break
    // Report the result of a decided attempt. After an error or a lost race there is none, but a leader must still
    // check whether it has passed its renew deadline.
    if (attempt.isLeaderKnown || lastReported?.isLeader)
      await reportIfChanged({ isLeader: isLeaderWithinDeadline(state, election) })
    // A leader wakes up no later than its renew deadline. Other candidates add jitter.
    const pauseMs = lastReported?.isLeader
      ? Math.min(retryPeriodMs, msUntilRenewDeadline(state, election))
      : retryPeriodMs * (1 + jitterFactor * random())
    await clock.sleep(pauseMs, signal)
    // If the deadline passed during the pause, step down before the next request, which may hang.
    if (lastReported?.isLeader && !isLeaderWithinDeadline(state, election)) await reportIfChanged({ isLeader: false })
  }
  await beforeRelease()
  if (signal.reason === clusterClosed) return
  const mayHoldLease = isWriteInDoubt || leaseHolder(state) === election.candidate.identity
  if (election.releaseOnAbort && mayHoldLease) await release(cluster, election)
}

// Reports whether this candidate may still act as leader. It stops at the renew deadline, which comes before others may
// take the Lease.
function isLeaderWithinDeadline(state: LeaseState, { candidate, clock, renewDeadlineMs }: ElectionSettings): boolean {
  const nowMs = clock.nowMs()
  return holdsLease(state, candidate, nowMs) && nowMs < (state.renewedAtMs ?? 0) + renewDeadlineMs
}

/** Returns the time left until the leader's renew deadline, or infinity if no renewal is recorded. */
function msUntilRenewDeadline(state: LeaseState, { clock, renewDeadlineMs }: ElectionSettings): number {
  if (state.renewedAtMs === undefined) return Number.POSITIVE_INFINITY
  return Math.max(0, state.renewedAtMs + renewDeadlineMs - clock.nowMs())
}

interface AttemptResult {
  readonly state: LeaseState
  /** True if the attempt established who leads. False after an error or a lost race. */
  readonly isLeaderKnown: boolean
}

/** Makes one attempt to acquire or renew the Lease. */
async function tryAcquireOrRenew(
  cluster: Cluster,
  election: ElectionSettings,
  state: LeaseState,
  signal: AbortSignal,
): Promise<AttemptResult> {
  const { candidate, clock } = election
  // An attempt makes up to three requests. They share one deadline. Otherwise a leader could still be waiting for
  // them when its Lease expires.
  const deadlineMs = clock.nowMs() + attemptTimeoutMs(state, election)
  const limits = (): RequestLimits => ({ signal, timeoutMs: Math.max(1, deadlineMs - clock.nowMs()) })
  try {
    // The leader first tries to renew without reading the Lease. After a conflict it continues like any other
    // candidate.
    if (holdsLease(state, candidate, clock.nowMs())) {
      const renewedState = await writeLease(cluster, election, state, limits())
      if (renewedState !== undefined) return { state: renewedState, isLeaderKnown: true }
    }
    const storedLease = await cluster
      .request<Lease>({ method: 'GET', path: leasePath(candidate), ...limits() })
      .catch(ignoreNotFound)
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
 * Returns how long one attempt may take. For the holder of the Lease it is the time left until its renew deadline, so
 * that a hanging request cannot hide the loss of leadership for long. That time is raised to at least one second, and
 * capped at `renewDeadlineMs`. Other candidates get `renewDeadlineMs`.
 */
function attemptTimeoutMs(state: LeaseState, election: ElectionSettings): number {
  const { candidate, clock, renewDeadlineMs } = election
  if (!holdsLease(state, candidate, clock.nowMs())) return renewDeadlineMs
  return Math.min(Math.max(1000, msUntilRenewDeadline(state, election)), renewDeadlineMs)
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
    const lease = await cluster.request<Lease>({
      method: isNew ? 'POST' : 'PUT',
      path: isNew ? collectionPath(candidate) : leasePath(candidate),
      body,
      ...limits,
    })
    return { lease, changeObservedAtMs: startedAtMs, renewedAtMs: startedAtMs }
  } catch (thrown) {
    if (isConflict(thrown)) return undefined
    throw thrown
  }
}

// Releases the Lease if this candidate holds it. As in client-go, it is read again first, because a write that the
// shutdown aborted may still have been stored.
async function release(cluster: Cluster, { candidate, wallMs, onError }: ElectionSettings): Promise<void> {
  const request = { path: leasePath(candidate), timeoutMs: 5000 }
  for (let attempt = 1; ; attempt++) {
    try {
      const lease = await cluster.request<Lease>({ ...request, method: 'GET' }).catch(ignoreNotFound)
      if (lease?.spec?.holderIdentity === candidate.identity)
        await cluster.request({ ...request, method: 'PUT', body: buildReleasedLease(lease, wallMs()) })
      return
    } catch (thrown) {
      if (!isConflict(thrown) || attempt === maxReleaseAttempts) return onError(asWatchError(thrown, 'request'))
    }
  }
}

function leasePath(candidate: LeaseCandidate): string {
  return `${collectionPath(candidate)}/${encodeURIComponent(candidate.name)}`
}

function collectionPath({ namespace }: LeaseCandidate): string {
  return `/apis/coordination.k8s.io/v1/namespaces/${encodeURIComponent(namespace)}/leases`
}

function ignoreNotFound(thrown: unknown): undefined {
  if (thrown instanceof WatchError && thrown.status?.code === 404) return undefined
  throw thrown
}
