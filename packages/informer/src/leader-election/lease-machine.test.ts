import { describe, expect, it } from 'vitest'
import {
  buildAcquiredLease,
  buildReleasedLease,
  canAcquire,
  holdsLease,
  initialLeaseState,
  type Lease,
  observeLease,
  printMicroTime,
} from './lease-machine.ts'

const claim = { name: 'ingress', namespace: 'edge', identity: 'me', leaseDurationSeconds: 15 }
const heldBy = (holderIdentity: string, renewTime = '2026-01-01T00:00:00.000000Z'): Lease => ({
  metadata: { name: 'ingress', namespace: 'edge', resourceVersion: '7' },
  spec: {
    holderIdentity,
    leaseDurationSeconds: 15,
    renewTime,
    acquireTime: '2025-01-01T00:00:00.000000Z',
    leaseTransitions: 3,
  },
})

describe('a candidate', () => {
  it.each<[string, Lease | undefined, number, number, boolean]>([
    ['may acquire a Lease that does not exist', undefined, 0, 0, true],
    ['may acquire a released Lease', heldBy(''), 0, 0, true],
    ['may renew its own Lease', heldBy('me'), 0, 0, true],
    ['may not acquire a Lease that another candidate has just renewed', heldBy('other'), 1000, 2000, false],
    [
      'may not acquire a Lease that has been unchanged for just under its duration',
      heldBy('other'),
      1000,
      15_999,
      false,
    ],
    ['may acquire a Lease that has been unchanged for its duration', heldBy('other'), 1000, 16_000, true],
    [
      'may not acquire a recently changed Lease although its renewTime is years old',
      heldBy('other', '1999-01-01T00:00:00.000000Z'),
      1000,
      2000,
      false,
    ],
    [
      'may acquire an expired Lease although its renewTime is in the future',
      heldBy('other', '2999-01-01T00:00:00.000000Z'),
      1000,
      16_000,
      true,
    ],
  ])('%s', (_name, lease, seenAtMs, nowMs, may) => {
    const state = lease === undefined ? initialLeaseState : observeLease(initialLeaseState, lease, seenAtMs)
    expect(canAcquire(state, claim, nowMs)).toBe(may)
  })

  it('counts only a changed spec as a renewal by the holder', () => {
    const seen = observeLease(initialLeaseState, heldBy('other'), 1000)
    expect(observeLease(seen, heldBy('other'), 9000).changeObservedAtMs).toBe(1000)
    expect(observeLease(seen, heldBy('other', '2026-01-01T00:00:02.000000Z'), 9000).changeObservedAtMs).toBe(9000)
  })
})

describe('the Lease that a candidate writes', () => {
  const wallMs = Date.parse('2026-02-03T04:05:06.789Z')
  it('has leaseTransitions 0 when it is first created', () => {
    expect(buildAcquiredLease(initialLeaseState, claim, wallMs)).toMatchObject({
      kind: 'Lease',
      metadata: { name: 'ingress', namespace: 'edge' },
      spec: {
        holderIdentity: 'me',
        leaseTransitions: 0,
        acquireTime: '2026-02-03T04:05:06.789000Z',
        renewTime: '2026-02-03T04:05:06.789000Z',
      },
    })
  })
  it('keeps acquireTime, leaseTransitions and resourceVersion on renewal', () => {
    const lease = buildAcquiredLease(observeLease(initialLeaseState, heldBy('me'), 0), claim, wallMs)
    expect(lease.spec).toMatchObject({
      leaseTransitions: 3,
      acquireTime: '2025-01-01T00:00:00.000000Z',
      renewTime: printMicroTime(wallMs),
    })
    expect(lease.metadata?.resourceVersion).toBe('7')
  })
  it('has one more transition after a takeover', () => {
    const lease = buildAcquiredLease(observeLease(initialLeaseState, heldBy('other'), 0), claim, wallMs)
    expect(lease.spec).toMatchObject({ holderIdentity: 'me', leaseTransitions: 4, acquireTime: printMicroTime(wallMs) })
  })
  it('has no holder and a duration of one second on release', () => {
    expect(buildReleasedLease(heldBy('me'), wallMs).spec).toMatchObject({
      holderIdentity: '',
      leaseDurationSeconds: 1,
      leaseTransitions: 3,
    })
  })
})

it('holdsLease is true for the holder until the lease duration after its renewal', () => {
  const state = { lease: heldBy('me'), changeObservedAtMs: 1000, renewedAtMs: 1000 }
  expect([holdsLease(state, claim, 15_999), holdsLease(state, claim, 16_000)]).toEqual([true, false])
  expect(holdsLease({ ...state, lease: heldBy('other') }, claim, 2000)).toBe(false)
})
