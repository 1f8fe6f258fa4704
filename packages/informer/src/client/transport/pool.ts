// The connection pool for one server, used by transport.ts. With HTTP/2 it keeps one connection, and opens another only
// if that is full or closing. With HTTP/1.1 it needs one connection for each open request.

import { abortError, cancellable } from './cancellable.ts'
import { connectionError, errorCode, type HttpConnection, type WireRequest, type WireResponse } from './connection.ts'
import type { Dial } from './dial.ts'

/**
 * If a request is aborted after waiting this long for response headers, the server may be stuck. The pool then retires
 * the connections that it could reuse: they take no new requests, and close when their open ones end.
 */
const suspectAfterMs = 1000
const maxRetries = 3

/** A connection attempt, which is aborted when no request waits for it any more. */
interface Dialing {
  readonly opened: Promise<void>
  readonly stop: AbortController
  waiters: number
}

/** Sends requests over as few connections as possible. */
export class HttpConnectionPool {
  readonly #dial: Dial
  readonly #connections = new Set<HttpConnection>()
  readonly #dialings = new Set<Dialing>()
  /**
   * Whether the latest connection used HTTP/2. It starts as true, so that the first requests share one connection
   * attempt.
   */
  #isMultiplexed = true
  #isRetired = false
  #isClosed = false

  constructor(dial: Dial) {
    this.#dial = dial
  }

  get isEmpty(): boolean {
    return this.#connections.size === 0 && this.#dialings.size === 0
  }

  /**
   * Resolves when the response headers arrive. Retries only when that is safe: after a refused stream, or after a reset
   * of a GET on a reused connection.
   */
  async send(request: WireRequest): Promise<WireResponse> {
    for (let retries = 0; ; retries++) {
      let connection = this.#available()
      const wasOpen = connection !== undefined
      while (connection === undefined) {
        await this.#awaitConnection(request.signal)
        connection = this.#available()
      }
      try {
        return await this.#sendOn(connection, request)
      } catch (error) {
        // The server may have closed an idle connection just as it was reused.
        const isStale = wasOpen && request.method === 'GET' && errorCode(error) === 'ECONNRESET'
        const isSafeToRetry = isStale || errorCode(error) === 'REFUSED_STREAM'
        if (!isSafeToRetry || retries === maxRetries) throw error
      }
    }
  }

  /** Closes each connection once its requests have ended. The pool can still send, but retires new connections too. */
  retire(): void {
    this.#isRetired = true
    for (const connection of this.#connections) connection.retire()
  }

  /** Aborts all requests, and resolves when the sockets are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const { stop } of this.#dialings) stop.abort()
    for (const connection of this.#connections) connection.destroy()
    await Promise.all([...this.#connections].map(({ closed }) => closed))
  }

  #available(): HttpConnection | undefined {
    return [...this.#connections].find((connection) => connection.canSend())
  }

  async #sendOn(connection: HttpConnection, request: WireRequest): Promise<WireResponse> {
    const sentAtMs = performance.now()
    const { signal } = request
    if (signal.aborted) throw abortError()
    // An abort may mean that the caller timed out. Whatever made this request hang, such as a stuck load balancer, may
    // affect every reusable connection. Retiring them makes the next request open a new one instead of hanging too.
    const retireAvailable = (): void => {
      for (const other of this.#connections) if (other.canSend()) other.retire()
    }
    const retireAvailableIfLate = (): void => {
      if (performance.now() - sentAtMs >= suspectAfterMs) retireAvailable()
    }
    signal.addEventListener('abort', retireAvailableIfLate)
    try {
      const response = await connection.send(request)
      // Unlike HTTP/2, HTTP/1.1 has no ping that would find dead idle connections. So any abort while the body is being
      // read also retires them, however soon it comes.
      if (!connection.isMultiplexed) {
        signal.addEventListener('abort', retireAvailable)
        response.body.once('close', () => signal.removeEventListener('abort', retireAvailable))
      }
      return response
    } finally {
      signal.removeEventListener('abort', retireAvailableIfLate)
      // This connection may have been opened after the pool was retired.
      if (this.#isRetired) connection.retire()
    }
  }

  /** Waits for a new connection. With HTTP/2, concurrent requests share one connection attempt. */
  async #awaitConnection(signal: AbortSignal): Promise<void> {
    if (this.#isClosed || signal.aborted) throw abortError()
    const dialingInProgress = this.#isMultiplexed
      ? [...this.#dialings].find(({ stop }) => !stop.signal.aborted)
      : undefined
    const dialing = dialingInProgress ?? this.#startDialing()
    dialing.waiters++
    try {
      await cancellable([signal], () => dialing.opened)
    } finally {
      if (--dialing.waiters === 0) dialing.stop.abort()
    }
  }

  #startDialing(): Dialing {
    const stop = new AbortController()
    const opened = this.#dial(stop.signal)
      .then((connection) => this.#add(connection))
      .finally(() => this.#dialings.delete(dialing))
    const dialing: Dialing = { opened, stop, waiters: 0 }
    this.#dialings.add(dialing)
    return dialing
  }

  #add(connection: HttpConnection): void {
    // A new connection that cannot take a request fails the waiting requests, because dialing again immediately could
    // loop forever.
    if (this.#isClosed || !connection.canSend()) {
      connection.destroy()
      throw connectionError('ECONNRESET', 'the API server takes no request on a new connection')
    }
    this.#isMultiplexed = connection.isMultiplexed
    this.#connections.add(connection)
    void connection.closed.then(() => this.#connections.delete(connection))
  }
}
