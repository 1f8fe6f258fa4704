// What can stand between a proxy and its first rules.

/** A fault of the API server, or of the network before it. Times count from the first connection. */
export interface Fault {
  /** Every list's headers come this late. */
  readonly headersAfterMs?: number
  /** Every list's body comes this long after its headers. */
  readonly bodyAfterMs?: number
  /** Requests are answered 429 with `Retry-After: 1` for this long. */
  readonly throttlesForMs?: number
  /** Added to each direction. The first SYN of each connection is lost too, so that connecting takes a second. */
  readonly delayMs?: number
  /** Beside the server's address, its name has this one. */
  readonly otherAddress?: 'silent' | 'unroutable'
  /** Connections get no answer for this long, and stay so. */
  readonly stallsForMs?: number
  /** Connections are reset right behind the server's first TLS bytes for this long. */
  readonly resetsForMs?: number
  /** The proxy is stopped for this long when it has asked for the Services. The server closes the connection meanwhile. */
  readonly pausesReaderMs?: number
}

export const cases: Readonly<Record<string, Fault>> = {
  'no fault': {},
  'headers after 34 s': { headersAfterMs: 34_000 },
  'a body after 65 s': { bodyAfterMs: 65_000 },
  'a round trip of 1 s': { delayMs: 500 },
  'a silent address of two': { otherAddress: 'silent' },
  'a distant address and one without a route': { delayMs: 160, otherAddress: 'unroutable' },
  'a stalled handshake': { stallsForMs: 2000 },
  'handshakes reset for 8 s': { resetsForMs: 8000 },
  'a slow reader': { pausesReaderMs: 20_000 },
  '429 for 20 s': { throttlesForMs: 20_000 },
}
