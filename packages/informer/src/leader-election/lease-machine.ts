// The pure logic of leader election, used by lease-requests.ts: whether a candidate may acquire the Lease, and what it
// writes. Source: client-go `tools/leaderelection` (LeaderElector.tryAcquireOrRenew). Expiry is measured on the local
// clock from when the Lease was last seen to change. The timestamps in the Lease are never compared with that clock,
// so clock skew cannot cause a takeover.

import type { KubeObject } from '@kubewire/kube-model'

/** A coordination.k8s.io/v1 Lease, which records the current leader. */
export interface Lease extends KubeObject {
  readonly spec?: LeaseSpec
}

/** `spec` of a Lease; times are RFC 3339 with microseconds. */
export interface LeaseSpec {
  readonly holderIdentity?: string
  readonly leaseDurationSeconds?: number
  readonly acquireTime?: string
  readonly renewTime?: string
  readonly leaseTransitions?: number
}

/** One candidate's view of the Lease. */
export interface LeaseState {
  /** The lease as last seen or written. */
  readonly lease: Lease | undefined
  /** When this candidate last saw the Lease's `spec` change, on its own clock. */
  readonly changeObservedAtMs: number
  /** When this candidate last acquired or renewed the Lease. */
  readonly renewedAtMs: number | undefined
}

/** The Lease to acquire, the candidate's identity and the lease duration. */
export interface LeaseCandidate {
  readonly name: string
  readonly namespace: string
  readonly identity: string
  readonly leaseDurationSeconds: number
}

/** The state before the Lease has been read. */
export const initialLeaseState: LeaseState = {
  lease: undefined,
  changeObservedAtMs: Number.NEGATIVE_INFINITY,
  renewedAtMs: undefined,
}

/** Returns the state after reading the Lease. Only a changed `spec` counts as a renewal by its holder. */
export function observeLease(state: LeaseState, lease: Lease, nowMs: number): LeaseState {
  const isSame = JSON.stringify(lease.spec) === JSON.stringify(state.lease?.spec)
  return isSame && state.lease !== undefined ? { ...state, lease } : { ...state, lease, changeObservedAtMs: nowMs }
}

/** Returns the last known holder, or `undefined` if there is none. */
export function leaseHolder({ lease }: LeaseState): string | undefined {
  return lease?.spec?.holderIdentity || undefined
}

/**
 * Reports whether the candidate may write the Lease: it is the holder, there is no holder, or the holder has not
 * renewed for the lease duration.
 */
export function canAcquire(state: LeaseState, candidate: LeaseCandidate, nowMs: number): boolean {
  const holder = leaseHolder(state)
  if (holder === undefined || holder === candidate.identity) return true
  const durationMs = (state.lease?.spec?.leaseDurationSeconds ?? candidate.leaseDurationSeconds) * 1000
  return nowMs >= state.changeObservedAtMs + durationMs
}

/** Reports whether the candidate is the last known holder and its Lease has not expired at `nowMs`. */
export function holdsLease(state: LeaseState, candidate: LeaseCandidate, nowMs: number): boolean {
  if (leaseHolder(state) !== candidate.identity || state.renewedAtMs === undefined) return false
  return nowMs < state.renewedAtMs + candidate.leaseDurationSeconds * 1000
}

/** Returns the Lease to write in order to acquire or renew it. `wallMs` is the current Unix time in milliseconds. */
export function buildAcquiredLease(state: LeaseState, candidate: LeaseCandidate, wallMs: number): Lease {
  const previousSpec = state.lease?.spec
  const isHolder = previousSpec?.holderIdentity === candidate.identity
  // `leaseTransitions` counts changes of the holder. Creating the Lease is not one.
  const isTransition = state.lease !== undefined && !isHolder
  const time = printMicroTime(wallMs)
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { ...state.lease?.metadata, name: candidate.name, namespace: candidate.namespace },
    spec: {
      ...previousSpec,
      holderIdentity: candidate.identity,
      // The field is an integer. Rounding down would let another candidate take over while this one still leads.
      leaseDurationSeconds: Math.ceil(candidate.leaseDurationSeconds),
      acquireTime: isHolder ? (previousSpec?.acquireTime ?? time) : time,
      renewTime: time,
      leaseTransitions: (previousSpec?.leaseTransitions ?? 0) + (isTransition ? 1 : 0),
    },
  }
}

/** Returns the Lease to write in order to release it: no holder and a duration of one second (client-go `release`). */
export function buildReleasedLease(lease: Lease, wallMs: number): Lease {
  const time = printMicroTime(wallMs)
  return {
    ...lease,
    spec: { ...lease.spec, holderIdentity: '', leaseDurationSeconds: 1, acquireTime: time, renewTime: time },
  }
}

/** Formats a time as the API's MicroTime, which is RFC 3339 with six fractional digits. */
export function printMicroTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace('Z', '000Z')
}
