// Leader election with a Lease: `runAsLeader`, `watchLeadership`, and the loop that both run. The requests are in
// lease-requests.ts. The defaults are those of client-go's `tools/leaderelection`: lease duration 15 s, renew deadline
// 10 s, retry period 2 s, jitter factor 1.2.
//
// Two deadlines run from a leader's last renewal. It stops acting as leader at the renew deadline. The Lease expires
// later, after the lease duration, and only then may another candidate take it.

import { Observable } from 'rxjs'
import type { Cluster } from '../api/source.ts'
import type { WatchError } from '../api/watch-error.ts'
import { type Clock, systemClock, wallClockMs } from '../clock.ts'
import { createErrorLog } from '../error-log.ts'
import { onAbort } from '../on-abort.ts'
import { holdsLease, initialLeaseState, type LeaseState, leaseHolder } from './lease-machine.ts'
import { type ElectionSettings, releaseLease, tryAcquireOrRenew } from './lease-requests.ts'
import { renewLease } from './renew-lease.ts'

/**
 * The Lease and the timing of an election. `leaseDurationSeconds` must exceed `renewDeadlineSeconds`, which must exceed
 * 1.2 × `retryPeriodSeconds`.
 */
export interface LeaseOptions {
  /** The name of the Lease, which is created if it does not exist. */
  readonly name: string
  /** The namespace of the Lease. */
  readonly namespace: string
  /** A name that is unique among the candidates, such as the Pod name. An empty one becomes a UUID, with a warning. */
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
   * neither is finding that the Lease does not exist yet. By default, errors are written to stderr.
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
 * @throws Error if the durations contradict each other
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
 * rejects. The Lease is renewed until `lead` has returned, and is then released. Closing the cluster ends the renewals
 * at once, and leaves the Lease to expire unless `lease.signal` has already aborted.
 */
export async function runAsLeader(
  cluster: Cluster,
  lease: LeaseOptions & { readonly signal: AbortSignal },
  lead: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const election = resolveElectionSettings(lease)
  if (typeof lead !== 'function') throw new Error('expected a function to run as the leader')
  const lifetime = new AbortController()
  // `async` turns a synchronous exception into a rejection, after which the Lease is released.
  const terms = createTermRunner(
    async (signal) => lead(signal),
    () => lifetime.abort(),
  )
  if (lease.signal.aborted) terms.stop()
  const stopListening = onAbort(lease.signal, terms.stop)
  const unregister = cluster.onClose?.(() => {
    // A shutdown that has already begun still releases the Lease.
    lifetime.abort(lease.signal.aborted ? undefined : clusterClosed)
    terms.stop()
  })
  try {
    await runElection(cluster, election, lifetime.signal, terms.onLeadershipChange, terms.end)
  } finally {
    stopListening()
    unregister?.()
  }
  terms.throwIfFailed()
}

/** Runs the `lead` function of `runAsLeader`. A term is one call of `lead`, from gaining leadership to losing it. */
interface TermRunner {
  /** Begins a term when leadership is gained, and ends it when leadership is lost. */
  onLeadershipChange(leadership: Leadership): Promise<void>
  /** Aborts the signal of the current term, if any, and stops the election once `lead` has returned. */
  stop(): void
  /** Aborts the signal of the current term, if any, and waits until `lead` has returned. */
  end(): Promise<void>
  /** Throws the first rejection of `lead`, if any. */
  throwIfFailed(): void
}

function createTermRunner(lead: (signal: AbortSignal) => Promise<void>, stopElection: () => void): TermRunner {
  // Set while `lead` runs.
  let term: AbortController | undefined
  let ended = Promise.resolve()
  let isStopping = false
  // The first rejection of `lead`. It is wrapped, because the rejected value may be `undefined`.
  let failure: { readonly error: unknown } | undefined
  const runTerm = async (): Promise<void> => {
    term = new AbortController()
    const { signal } = term
    await lead(signal).catch((error: unknown) => {
      failure ??= { error }
    })
    term = undefined
    // If `lead` returns without having been aborted, its job is done and the election ends.
    if (isStopping || failure !== undefined || !signal.aborted) stopElection()
  }
  const end = (): Promise<void> => {
    term?.abort()
    return ended
  }
  return {
    onLeadershipChange: async ({ isLeader }) => {
      if (!isLeader) await end()
      else if (term === undefined) ended = runTerm()
    },
    stop: () => {
      isStopping = true
      if (term === undefined) stopElection()
      else term.abort()
    },
    end,
    throwIfFailed: () => {
      if (failure !== undefined) throw failure.error
    },
  }
}

function resolveElectionSettings(options: LeaseOptions): ElectionSettings {
  const { leaseDurationSeconds = 15, renewDeadlineSeconds = 10, retryPeriodSeconds = 2 } = options
  const { name, namespace, clock = systemClock, random = Math.random } = options
  const isValid =
    leaseDurationSeconds > renewDeadlineSeconds && renewDeadlineSeconds > jitterFactor * retryPeriodSeconds
  if (!isValid) {
    throw new Error('expected leaseDurationSeconds > renewDeadlineSeconds > 1.2 × retryPeriodSeconds')
  }
  return {
    candidate: { name, namespace, identity: options.identity || generateIdentity(options), leaseDurationSeconds },
    renewDeadlineMs: renewDeadlineSeconds * 1000,
    retryPeriodMs: retryPeriodSeconds * 1000,
    releaseOnAbort: options.releaseOnAbort !== false,
    clock,
    random,
    wallMs: options.wallMs ?? (() => wallClockMs(clock)),
    onError: options.onError ?? createErrorLog(`election for Lease ${namespace}/${name}`, clock),
  }
}

// A Lease without a holder identity counts as released, so every candidate could take it. The option `random` is of no
// use here, because candidates may share its seed.
function generateIdentity({ name, namespace }: LeaseOptions): string {
  const identity = crypto.randomUUID()
  console.warn(`election for Lease ${namespace}/${name}: no identity was given, using ${identity}`)
  return identity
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
  let lastReported: Leadership | undefined
  // True if the shutdown interrupted an attempt. Its write may have been stored, so this candidate may hold the Lease
  // without knowing it.
  let isWriteInDoubt = false
  const reportIfChanged = async ({ isLeader }: Pick<Leadership, 'isLeader'>): Promise<void> => {
    const leadership = { isLeader, leader: leaseHolder(state) }
    if (lastReported?.isLeader === isLeader && lastReported.leader === leadership.leader) return
    lastReported = leadership
    await onChange(leadership)
  }
  while (!signal.aborted) {
    const attempt = await (lastReported?.isLeader ? renewLease : tryAcquireOrRenew)(cluster, election, state, signal)
    state = attempt.state
    isWriteInDoubt = signal.aborted && !attempt.isLeaderKnown
    if (signal.aborted) break
    // Report the leader if the attempt established who leads. After an error or a lost race, a leader must still
    // check whether it has passed its renew deadline.
    if (attempt.isLeaderKnown || lastReported?.isLeader)
      await reportIfChanged({ isLeader: isLeaderWithinDeadline(state, election) })
    // A leader's period counts from the start of its renewal, as its deadline does. Other candidates add jitter.
    const pauseMs = lastReported?.isLeader
      ? Math.max(0, (state.renewedAtMs ?? 0) + retryPeriodMs - clock.nowMs())
      : retryPeriodMs * (1 + jitterFactor * random())
    await clock.sleep(pauseMs, signal)
    // If the deadline passed during the pause, step down before the next request, which may hang.
    if (lastReported?.isLeader && !isLeaderWithinDeadline(state, election)) await reportIfChanged({ isLeader: false })
  }
  await beforeRelease()
  if (signal.reason === clusterClosed) return
  const mayHoldLease = isWriteInDoubt || leaseHolder(state) === election.candidate.identity
  if (election.releaseOnAbort && mayHoldLease) await releaseLease(cluster, election)
}

// Reports whether this candidate may still act as leader. It stops at the renew deadline, which comes before others may
// take the Lease.
function isLeaderWithinDeadline(state: LeaseState, { candidate, clock, renewDeadlineMs }: ElectionSettings): boolean {
  const nowMs = clock.nowMs()
  return holdsLease(state, candidate, nowMs) && nowMs < (state.renewedAtMs ?? 0) + renewDeadlineMs
}
