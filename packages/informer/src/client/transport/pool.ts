// The connections to one server: one for HTTP/2, and another only when that is full or going away; one for each open
// request with HTTP/1.1.

import { abortError, cancellable } from './cancellable.ts'
import { type Connection, connectionError, errorCode, type WireRequest, type WireResponse } from './connection.ts'
import type { Dial } from './dial.ts'

/** A request that is given up after waiting this long for headers casts doubt on its connection. */
const suspectAfterMs = 1000
const maxRepeats = 3

interface Dialing {
  readonly opened: Promise<void>
  readonly stop: AbortController
  waiters: number
}

/** Sends requests over as few connections as possible. */
export class ConnectionPool {
  readonly #dial: Dial
  readonly #connections = new Set<Connection>()
  readonly #dialings = new Set<Dialing>()
  /** What the latest connection was. Until that is known, requests wait for one connection together. */
  #isMultiplexed = true
  #isRetired = false
  #isClosed = false

  constructor(dial: Dial) {
    this.#dial = dial
  }

  get isEmpty(): boolean {
    return this.#connections.size === 0 && this.#dialings.size === 0
  }

  /** Resolves on the response headers. Repeats a request only if that cannot apply it twice. */
  async send(request: WireRequest): Promise<WireResponse> {
    for (let repeats = 0; ; repeats++) {
      let connection = this.#available()
      const wasOpen = connection !== undefined
      while (connection === undefined) {
        await this.#awaitConnection(request.signal)
        connection = this.#available()
      }
      try {
        return await this.#sendOn(connection, request)
      } catch (error) {
        // The server may have closed an idle connection just as we took it.
        const isStale = wasOpen && request.method === 'GET' && errorCode(error) === 'ECONNRESET'
        if (repeats === maxRepeats || !(isStale || errorCode(error) === 'REFUSED_STREAM')) throw error
      }
    }
  }

  /** Closes each connection once its requests have ended. */
  retire(): void {
    this.#isRetired = true
    for (const connection of this.#connections) connection.retire()
  }

  /** Ends every request, and resolves when the sockets are closed. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const { stop } of this.#dialings) stop.abort()
    for (const connection of this.#connections) connection.destroy()
    await Promise.all([...this.#connections].map(({ closed }) => closed))
  }

  #available(): Connection | undefined {
    return [...this.#connections].find((connection) => connection.canSend())
  }

  async #sendOn(connection: Connection, request: WireRequest): Promise<WireResponse> {
    const sentAtMs = performance.now()
    const { signal } = request
    if (signal.aborted) throw abortError()
    // Whatever made a request hang, such as a load balancer, may hold the next one too, which would cost another timeout.
    const distrust = (): void => {
      for (const other of this.#connections) if (other.canSend()) other.retire()
    }
    const distrustIfLate = (): void => {
      if (performance.now() - sentAtMs >= suspectAfterMs) distrust()
    }
    signal.addEventListener('abort', distrustIfLate)
    try {
      const response = await connection.send(request)
      // HTTP/1.1 has no ping that could vouch for the others.
      if (!connection.isMultiplexed) {
        signal.addEventListener('abort', distrust)
        response.body.once('close', () => signal.removeEventListener('abort', distrust))
      }
      return response
    } finally {
      signal.removeEventListener('abort', distrustIfLate)
      if (this.#isRetired) connection.retire()
    }
  }

  async #awaitConnection(signal: AbortSignal): Promise<void> {
    if (this.#isClosed || signal.aborted) throw abortError()
    const shared = this.#isMultiplexed ? [...this.#dialings].find(({ stop }) => !stop.signal.aborted) : undefined
    const dialing = shared ?? this.#startDialing()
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

  #add(connection: Connection): void {
    // Dialing again at once would never end.
    if (this.#isClosed || !connection.canSend()) {
      connection.destroy()
      throw connectionError('ECONNRESET', 'the API server takes no request on a new connection')
    }
    this.#isMultiplexed = connection.isMultiplexed
    this.#connections.add(connection)
    void connection.closed.then(() => this.#connections.delete(connection))
  }
}
