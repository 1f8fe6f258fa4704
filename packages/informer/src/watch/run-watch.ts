// Drives the watch state machine (watch-machine.ts) for `createInformer` and `watchResource`. It executes the machine's
// commands on a `ResourceSource`, and feeds responses, errors and timeouts back as signals. All requests and timers of
// a watch are here. It never fails, and runs until it is closed.
//
// A `WatchSignal` is an input of the state machine, and is called `input` here. `signal` is always an `AbortSignal`. A
// frame is one event of a watch response, and a streamed list is a watch with `sendInitialEvents`.
//
// The objects of a list go straight to the sink as `initApply` events, since they need no decision. The state machine
// learns only which of them changed last (the "landmark"). After an outage, it lists just that object (a "probe") to
// check that the server has not lost history.

import type { KubeObject } from '@kubewire/kube-model'
import type { ResourceEvent } from '../api/event.ts'
import type { ListOptions, ResourceSource, WatchFrame, WatchOptions } from '../api/source.ts'
import { asWatchError, type WatchError, type WatchStep, withRetry } from '../api/watch-error.ts'
import { type Clock, nextTurn, systemClock } from '../clock.ts'
import { laterLandmark } from './landmark.ts'
import { createRetryDelays, type RetryDelays } from './retry-delay.ts'
import { watchStep } from './watch-machine.ts'
import type { WatchResourceOptions } from './watch-options.ts'
import {
  initialWatchState,
  type Landmark,
  type WatchCommand,
  type WatchSettings,
  type WatchSignal,
  type WatchState,
} from './watch-state.ts'

/** Receives the output of a running watch. */
export interface WatchOutput<T> {
  event(event: ResourceEvent<T>): void
  error(error: WatchError): void
  /** Called after each step that changed the state. */
  state?(state: WatchState): void
}

/** The handle that `runWatch` returns. */
export interface RunningWatch {
  /** Aborts the open request and resolves when it has ended. The sink receives nothing afterwards. */
  close(): Promise<void>
}

/** Starts a watch that delivers to `sink` until `close`. */
export function runWatch<T extends KubeObject>(
  source: ResourceSource<T>,
  options: WatchResourceOptions,
  sink: WatchOutput<T>,
): RunningWatch {
  return new WatchRun(source, options, sink)
}

/**
 * The interval at which an event of a streamed list is passed through the state machine, to extend its idle deadline.
 */
const keepAliveIntervalMs = 500
/** The minimum time that a watch must stay open before the backoff is reset. */
const healthyWatchMs = 5000
/** The reader yields to the event loop after this much synchronous work. */
const timeSliceMs = 5

class WatchRun<T extends KubeObject> implements RunningWatch {
  readonly #source: ResourceSource<T>
  readonly #sink: WatchOutput<T>
  readonly #settings: WatchSettings
  readonly #clock: Clock
  readonly #random: () => number
  readonly #delays: RetryDelays
  readonly #lifetime = new AbortController()
  #currentRequest = new AbortController()
  #state = initialWatchState
  // The most recently changed object that the current request has listed so far.
  #landmark: Landmark | undefined
  // The requests and timers that `close` must wait for.
  readonly #pending = new Set<Promise<void>>()
  // `#wake` interrupts the sleep of `#tickAtDeadlines`, which would otherwise last until `#asleepUntilMs`.
  #wake = new AbortController()
  #asleepUntilMs = Number.POSITIVE_INFINITY
  // When an object of the current streamed list last went through the state machine.
  #lastKeepAliveAtMs = Number.NEGATIVE_INFINITY
  // The most recent backoff delay.
  #lastDelayMs = 0
  // Whether the current request has received successful response headers.
  #hasResponse = false

  constructor(source: ResourceSource<T>, options: WatchResourceOptions, sink: WatchOutput<T>) {
    const { clock = systemClock, random = Math.random } = options
    this.#source = source
    this.#sink = sink
    this.#clock = clock
    this.#random = random
    this.#delays = createRetryDelays(options.backoff, clock, random)
    this.#settings = settingsOf(options)
    this.#track(this.#tickAtDeadlines())
    this.#dispatch({ kind: 'start' })
  }

  async close(): Promise<void> {
    this.#lifetime.abort()
    this.#currentRequest.abort()
    this.#wake.abort()
    await Promise.allSettled([...this.#pending])
  }

  /** Passes an input to the state machine, and executes the resulting commands. */
  #dispatch(input: WatchSignal<T>): void {
    if (this.#lifetime.signal.aborted) return
    const before = this.#state
    const context = { settings: this.#settings, nowMs: this.#clock.nowMs(), random: this.#random }
    const { state, commands } = watchStep(before, input, context)
    this.#state = state
    if (input.kind === 'opened') this.#hasResponse = true

    const hasWatchEnded = before.phase === 'watching' && state.phase !== 'watching'
    if (hasWatchEnded) this.#resetBackoffIfHealthy(before, context.nowMs)
    // Without this reset, each throttled page of a long list would wait twice as long as the previous one.
    const pageRetries = before.listing?.repeats ?? 0
    if (input.kind === 'page' && pageRetries > 0) this.#delays.reset()
    const delayMs = this.#nextDelayMs(input, commands)
    for (const command of commands) this.#execute(command, delayMs)
    if (state !== before) this.#sink.state?.(state)
    // If the deadline moved earlier, the timer must be set again.
    if (state.deadlineMs !== undefined && state.deadlineMs < this.#asleepUntilMs) this.#wake.abort()
  }

  #execute(command: WatchCommand<T>, delayMs: number | undefined): void {
    // A subscriber may have closed the watch while handling the previous command.
    if (this.#lifetime.signal.aborted) return
    switch (command.kind) {
      case 'emit':
        this.#sink.event(command.event)
        break
      case 'report':
        this.#sink.error(delayMs === undefined ? command.error : withRetry(command.error, delayMs))
        break
      case 'disconnect':
        this.#currentRequest.abort()
        break
      case 'wait':
        this.#track(this.#wait(delayMs ?? 0))
        break
      case 'list':
        this.#track(this.#runRequest('list', (signal) => this.#readList(command.options, command.isProbe, signal)))
        break
      case 'watch':
        this.#track(this.#runRequest('watch', (signal) => this.#readWatch(command.options, signal)))
    }
  }

  /** If the commands include `wait`, advances the backoff and returns its delay, which a reported error also states. */
  #nextDelayMs(input: WatchSignal<T>, commands: readonly WatchCommand<T>[]): number | undefined {
    const wait = commands.find((command) => command.kind === 'wait')
    if (wait === undefined) return undefined
    // A request that failed before it got a successful response may be retried quickly, without backoff.
    const requestError = input.kind === 'failed' && !this.#hasResponse ? input.error : undefined
    this.#lastDelayMs = this.#delays.next(requestError, wait.atLeastMs)
    return this.#lastDelayMs
  }

  // Resets the backoff if the watch stayed open for longer than both `healthyWatchMs` and the previous delay, because
  // the server has then recovered. A server that drops every watch quickly still gets growing delays. client-go resets
  // only after two minutes, so it reconnects up to a minute late to a server that restarts more often than that.
  #resetBackoffIfHealthy({ connection }: WatchState, nowMs: number): void {
    if (connection !== undefined && nowMs - connection.openedAtMs > Math.max(healthyWatchMs, this.#lastDelayMs))
      this.#delays.reset()
  }

  async #wait(delayMs: number): Promise<void> {
    await this.#clock.sleep(delayMs, this.#lifetime.signal)
    this.#dispatch({ kind: 'elapsed' })
  }

  /** Aborts the previous request and runs `request` as the current one. Its failure becomes a `failed` input. */
  async #runRequest(step: WatchStep, request: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.#currentRequest.abort()
    this.#currentRequest = new AbortController()
    this.#hasResponse = false
    const { signal } = this.#currentRequest
    if (this.#lifetime.signal.aborted) return
    try {
      await request(signal)
    } catch (thrown) {
      // After an abort the state machine has moved on, so errors of the old request are ignored.
      if (!signal.aborted) this.#dispatch({ kind: 'failed', error: asWatchError(thrown, step) })
    }
  }

  /** Reads one page. The objects and errors of a probe are not emitted, because it only checks the landmark. */
  async #readList(options: ListOptions, isProbe: boolean, signal: AbortSignal): Promise<void> {
    const page = await this.#source.list(options, signal)
    if (signal.aborted) return
    this.#dispatch({ kind: 'opened' })
    const isFirstPage = options.continue === undefined
    if (isFirstPage) this.#landmark = undefined
    const timeSlice = createTimeSlice(this.#clock)
    for await (const object of page.items) {
      if (signal.aborted) return
      this.#landmark = laterLandmark(this.#landmark, object)
      if (!isProbe) this.#sink.event({ type: 'initApply', object })
      if (timeSlice.isOver()) await timeSlice.pause()
    }
    if (signal.aborted) return
    if (!isProbe) for (const error of page.problems ?? []) this.#sink.error(error)
    this.#dispatch({
      kind: 'page',
      resourceVersion: page.resourceVersion,
      landmark: this.#landmark,
      ...(page.continue ? { continue: page.continue } : {}),
    })
  }

  async #readWatch(options: WatchOptions, signal: AbortSignal): Promise<void> {
    const frames = await this.#source.watch(options, signal)
    if (signal.aborted) return
    this.#landmark = undefined
    this.#lastKeepAliveAtMs = Number.NEGATIVE_INFINITY
    this.#dispatch({ kind: 'opened' })
    const timeSlice = createTimeSlice(this.#clock)
    for await (const frame of frames) {
      if (signal.aborted) return
      if (this.#isInitial(frame)) this.#emitInitialObject(frame.object)
      else this.#dispatch({ kind: 'frame', frame, landmark: this.#landmark })
      if (timeSlice.isOver()) await timeSlice.pause()
    }
    if (!signal.aborted) this.#dispatch({ kind: 'ended' })
  }

  /** Reports whether a frame is one of the existing objects that a streamed list (`sendInitialEvents`) starts with. */
  #isInitial(frame: WatchFrame<T>): frame is Extract<WatchFrame<T>, { readonly type: 'ADDED' | 'MODIFIED' }> {
    return this.#state.phase === 'streaming' && (frame.type === 'ADDED' || frame.type === 'MODIFIED')
  }

  // Emits an event of a streamed list directly, since it needs no decision. One event per `keepAliveIntervalMs` goes
  // through the state machine, to show that the connection is alive.
  #emitInitialObject(object: T): void {
    this.#landmark = laterLandmark(this.#landmark, object)
    const nowMs = this.#clock.nowMs()
    if (nowMs - this.#lastKeepAliveAtMs < keepAliveIntervalMs) {
      this.#sink.event({ type: 'initApply', object })
      return
    }
    this.#lastKeepAliveAtMs = nowMs
    this.#dispatch({ kind: 'frame', frame: { type: 'ADDED', object }, landmark: this.#landmark })
  }

  // Sends `tick` when the state's deadline passes. One timer serves all connections, and events only move the deadline,
  // so they start no timers.
  async #tickAtDeadlines(): Promise<void> {
    while (!this.#lifetime.signal.aborted) {
      this.#wake = new AbortController()
      this.#asleepUntilMs = this.#state.deadlineMs ?? Number.POSITIVE_INFINITY
      await this.#clock.sleep(this.#asleepUntilMs - this.#clock.nowMs(), this.#wake.signal)
      this.#dispatch({ kind: 'tick' })
    }
  }

  #track(work: Promise<void>): void {
    this.#pending.add(work)
    void work.finally(() => this.#pending.delete(work))
  }
}

/** Measures synchronous work, so that a reader can yield to the event loop every `timeSliceMs`. */
function createTimeSlice(clock: Clock): { isOver(): boolean; pause(): Promise<void> } {
  let startedAtMs = clock.nowMs()
  return {
    isOver: () => clock.nowMs() - startedAtMs >= timeSliceMs,
    pause: async () => {
      await nextTurn()
      startedAtMs = clock.nowMs()
    },
  }
}

function settingsOf(options: WatchResourceOptions): WatchSettings {
  return {
    initialList: options.initialList ?? 'auto',
    pageSize: options.pageSize ?? 500,
    isPageSizeExplicit: options.pageSize !== undefined,
    listSemantics: options.listSemantics ?? 'any',
    minWatchTimeoutSeconds: options.minWatchTimeoutSeconds ?? 300,
    idleTimeoutMs: options.idleTimeoutMs ?? 70_000,
    connectTimeoutMs: options.connectTimeoutMs ?? 300_000,
  }
}
