// What can happen to a leader's requests. A fault begins with a renewal, 2 s into the renew deadline of 10 s.

import type { NetworkDelays } from './slow-network.ts'

/** What happens to one request. */
export type Treatment =
  /** Passed on at once. */
  | { readonly kind: 'pass' }
  /** Neither passed on nor answered. */
  | { readonly kind: 'ignore' }
  /** Passed on, but the response is lost, or ends after its headers. */
  | { readonly kind: 'loseResponse' | 'stallBody' }
  | { readonly kind: 'delayRequest' | 'delayResponse'; readonly ms: number }
  | { readonly kind: 'reject'; readonly status: number; readonly retryAfter?: string }
  /** It and all later requests on its connection are ignored. */
  | { readonly kind: 'freeze' }
  /** Its connection is reset. */
  | { readonly kind: 'reset' }
  /** Passed on after another client has edited the Lease. */
  | { readonly kind: 'conflict' }

export interface ElectionFault {
  /** `index` counts the requests, and `elapsedMs` the time, since the fault began. */
  treat(index: number, elapsedMs: number): Treatment
  /**
   * Whether the server answers again a second before the renew deadline, or a slow response comes before it. If that
   * depends on the client's connections, the informer must keep the terms that client-go keeps.
   */
  readonly endsInTime: boolean | undefined
  readonly network?: NetworkDelays
  /** True if the server is only slow, so that a leader needs no new HTTP/2 connection. */
  readonly keepsConnection?: true
}

const pass: Treatment = { kind: 'pass' }
const ignore: Treatment = { kind: 'ignore' }
const unavailable: Treatment = { kind: 'reject', status: 503 }

const first = (...treatments: Treatment[]): ElectionFault => ({
  treat: (index) => treatments[index] ?? pass,
  endsInTime: true,
})
const lasting = (seconds: number, treatment: Treatment): ElectionFault => ({
  treat: (_index, elapsedMs) => (elapsedMs < seconds * 1000 ? treatment : pass),
  endsInTime: seconds <= 7,
})
const slow = (treat: ElectionFault['treat'], network: NetworkDelays = {}): ElectionFault => ({
  treat,
  network,
  endsInTime: true,
  keepsConnection: true,
})

export const electionCases: Readonly<Record<string, ElectionFault>> = {
  'no fault': first(),
  'one renewal is ignored': first(ignore),
  'one response is lost': first({ kind: 'loseResponse' }),
  'one body stalls': first({ kind: 'stallBody' }),
  'a read hangs after a conflict': first({ kind: 'conflict' }, ignore),
  'one connection freezes': { ...first({ kind: 'freeze' }), endsInTime: undefined },
  'one renewal arrives 4 s late': first({ kind: 'delayRequest', ms: 4000 }),
  'every response takes 4 s': slow(() => ({ kind: 'delayResponse', ms: 4000 })),
  'every request arrives 4 s late': slow(() => ({ kind: 'delayRequest', ms: 4000 })),
  'every round trip takes 3.3 s': slow(() => pass, { roundTripMs: 3300 }),
  'every round trip takes 3.7 s': slow(() => pass, { roundTripMs: 3700 }),
  'responses and handshakes take 3.6 s': slow(() => ({ kind: 'delayResponse', ms: 3600 }), { handshakeMs: 3600 }),
  'one response takes 4.5 s, and handshakes 8 s': slow(first({ kind: 'delayResponse', ms: 4500 }).treat, {
    handshakeMs: 8000,
  }),
  'only one response within 7 s, at its end': {
    treat: (index, elapsedMs) => (index === 0 ? { kind: 'delayResponse', ms: 7000 } : elapsedMs < 7000 ? ignore : pass),
    endsInTime: true,
  },
  '503 for 5 s': lasting(5, unavailable),
  '503 for 7 s': lasting(7, unavailable),
  '503 for 9 s': lasting(9, unavailable),
  '429 for 7 s': lasting(7, { kind: 'reject', status: 429, retryAfter: '1' }),
  'resets for 7 s': lasting(7, { kind: 'reset' }),
  'silence for 4 s': lasting(4, ignore),
  'silence for 7 s': lasting(7, ignore),
  'silence for 30 s': lasting(30, ignore),
  'lost responses for 30 s': lasting(30, { kind: 'loseResponse' }),
}
