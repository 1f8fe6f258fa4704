// The connection pool for one server, used by transport.ts. With HTTP/2 it keeps one connection, and opens another only
// if that is full or closing. With HTTP/1.1 it needs one connection for each open request.

import { superseded } from '../../api/superseded.ts'
import { abortError, runCancellable } from './cancellable.ts'
import { connectionError, errorCode, type HttpConnection, type WireRequest, type WireResponse } from './connection.ts'
import type { Dial } from './dial.ts'

/**
 * If a request is aborted after waiting this long for response headers, the server may be stuck. The pool then
 * stops reusing its connections.
 */
const assumeStuckAfterMs = 1000
const maxRetries = 3

/** A connection attempt, which is aborted when no request waits for it any more. */
interface DialAttempt {
  readonly opened: Promise<void>
  readonly controller: AbortController
  waiterCount: number
}

/** Sends requests over as few connections as possible. */
export class HttpConnectionPool {
  readonly #dial: Dial
  readonly #connections = new Set<HttpConnection>()
  readonly #dialAttempts = new Set<DialAttempt>()
  /** For each HTTP/1.1 connection, when the last request that it answered was sent. */
  readonly #aliveAtMs = new WeakMap<HttpConnection, number>()
  /**
   * Whether the latest connection used HTTP/2. It starts as true, so that the first requests share one connection
   * attempt.
   */
  #isMultiplexed = true
  #closesWhenIdle = false
  #isClosed = false

  constructor(dial: Dial) {
    this.#dial = dial
  }

  get isEmpty(): boolean {
    return this.#connections.size === 0 && this.#dialAttempts.size === 0
  }

  /**
   * Resolves when the response headers arrive. Retries only when that is safe: after a request that the server
   * did not process, or after a reset of a GET on a reused connection.
   */
  async send(request: WireRequest): Promise<WireResponse> {
    for (let retries = 0; ; retries++) {
      let connection = this.#findAvailableConnection()
      const isReused = connection !== undefined
      while (connection === undefined) {
        await this.#awaitConnection(request.signal)
        connection = this.#findAvailableConnection()
      }
      try {
        return await this.#sendOn(connection, request)
      } catch (error) {
        // The server may have closed an idle connection just as it was reused.
        const isStale = isReused && request.method === 'GET' && errorCode(error) === 'ECONNRESET'
        const isSafeToRetry = isStale || errorCode(error) === 'REFUSED_STREAM'
        if (!isSafeToRetry || retries === maxRetries) throw error
      }
    }
  }

  /**
   * Closes each connection once its requests have ended. The pool can still send, but then closes new connections too.
   */
  closeWhenIdle(): void {
    this.#closesWhenIdle = true
    for (const connection of this.#connections) connection.closeWhenIdle()
  }

  /** Aborts all requests, and resolves when the sockets are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const { controller } of this.#dialAttempts) controller.abort()
    for (const connection of this.#connections) connection.destroy()
    await Promise.all([...this.#connections].map(({ closed }) => closed))
  }

  #findAvailableConnection(): HttpConnection | undefined {
    return [...this.#connections].find((connection) => connection.canSend())
  }

  async #sendOn(connection: HttpConnection, request: WireRequest): Promise<WireResponse> {
    const sentAtMs = performance.now()
    const { signal } = request
    if (signal.aborted) throw abortError()
    const closeReusableIfLate = (): void => {
      if (performance.now() - sentAtMs >= assumeStuckAfterMs) this.#closeReusableAfterAbort(signal, sentAtMs)
    }
    signal.addEventListener('abort', closeReusableIfLate)
    try {
      const response = await connection.send(request)
      if (!connection.isMultiplexed) {
        this.#aliveAtMs.set(connection, sentAtMs)
        this.#closeReusableIfBodyAborted(response, signal, sentAtMs)
      }
      return response
    } finally {
      signal.removeEventListener('abort', closeReusableIfLate)
      // This connection may have been opened after the pool's `closeWhenIdle` was called.
      if (this.#closesWhenIdle) connection.closeWhenIdle()
    }
  }

  /**
   * Unlike HTTP/2, HTTP/1.1 has no ping that would find dead idle connections. So any abort while the body is being
   * read closes them, however soon it comes.
   */
  #closeReusableIfBodyAborted(response: WireResponse, signal: AbortSignal, sentAtMs: number): void {
    const onAbort = (): void => this.#closeReusableAfterAbort(signal, sentAtMs)
    signal.addEventListener('abort', onAbort)
    response.body.once('close', () => signal.removeEventListener('abort', onAbort))
  }

  /**
   * Makes the next request open a new connection. An abort may mean that the caller timed out.
   * Whatever made that request hang, such as a stuck load balancer, may affect every reusable connection.
   *
   * A superseded request was only slow, unless a later one overtook it over HTTP/1.1. The connection of that one stays.
   */
  #closeReusableAfterAbort({ reason }: AbortSignal, sentAtMs: number): void {
    const isKept = (connection: HttpConnection): boolean =>
      reason === superseded && (this.#aliveAtMs.get(connection) ?? sentAtMs) > sentAtMs
    if (reason === superseded && ![...this.#connections].some(isKept)) return
    for (const connection of this.#connections)
      if (connection.canSend() && !isKept(connection)) connection.closeWhenIdle()
  }

  /** Waits for a new connection. With HTTP/2, concurrent requests share one connection attempt. */
  async #awaitConnection(signal: AbortSignal): Promise<void> {
    if (this.#isClosed || signal.aborted) throw abortError()
    const sharedAttempt = this.#isMultiplexed
      ? [...this.#dialAttempts].find(({ controller }) => !controller.signal.aborted)
      : undefined
    const dialAttempt = sharedAttempt ?? this.#startDialing()
    dialAttempt.waiterCount++
    try {
      await runCancellable([signal], () => dialAttempt.opened)
    } finally {
      if (--dialAttempt.waiterCount === 0) dialAttempt.controller.abort()
    }
  }

  #startDialing(): DialAttempt {
    const controller = new AbortController()
    const opened = this.#dial(controller.signal)
      .then((connection) => this.#add(connection))
      .finally(() => this.#dialAttempts.delete(dialAttempt))
    const dialAttempt: DialAttempt = { opened, controller, waiterCount: 0 }
    this.#dialAttempts.add(dialAttempt)
    return dialAttempt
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
