// Runs the list-and-watch loop of one resource, like client-go's `Reflector`, until it is closed. Failures are reported
// and retried. A pure state machine (`watchStep`) makes the decisions. This file executes its commands, such as sending
// a request or waiting, and passes responses, errors and timeouts back to it as inputs (`WatchSignal`).
//
// A "frame" is one event of a watch response, and a "streamed list" is a watch with `sendInitialEvents`. Listed objects
// need no decision, so they go straight to the caller's handlers as `initApply` events.
//
// The "landmark" is the object that changed last. Before an interrupted watch resumes, the state machine lists just
// that object (a "probe"). An older version of it reveals that the server lost changes, as in an etcd restore.

import type { KubeObject } from '@kubewire/kube-model'
import type { ResourceEvent } from '../api/event.ts'
import type { ListOptions, ResourceSource, WatchFrame, WatchOptions } from '../api/source.ts'
import { asWatchError, type WatchError, type WatchStep, withRetryDelay } from '../api/watch-error.ts'
import { type Clock, nextEventLoopTurn, systemClock } from '../clock.ts'
import { DeadlineTimer } from './deadline-timer.ts'
import { advanceLandmark } from './landmark.ts'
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
export interface WatchHandlers<T> {
  onEvent(event: ResourceEvent<T>): void
  onError(error: WatchError): void
  /** Called after each step that changed the state. */
  onStateChange?(state: WatchState): void
}

/** The handle that `runWatch` returns. */
export interface RunningWatch {
  /** Aborts the open request and resolves when it has ended. The handlers receive nothing afterwards. */
  close(): Promise<void>
}

/** Starts a watch that delivers to `handlers` until `close`. */
export function runWatch<T extends KubeObject>(
  source: ResourceSource<T>,
  options: WatchResourceOptions,
  handlers: WatchHandlers<T>,
): RunningWatch {
  return new ListWatchLoop(source, options, handlers)
}

/**
 * During a streamed list, one object per this interval goes through the state machine, which would otherwise consider
 * the connection idle and time it out.
 */
const keepAliveIntervalMs = 500
/** The minimum time that a watch must stay open before the backoff is reset. */
const healthyWatchMs = 5000
/** The reader yields to the event loop after this much synchronous work. */
const timeSliceMs = 5

class ListWatchLoop<T extends KubeObject> implements RunningWatch {
  readonly #source: ResourceSource<T>
  readonly #handlers: WatchHandlers<T>
  readonly #settings: WatchSettings
  readonly #clock: Clock
  readonly #random: () => number
  readonly #retryDelays: RetryDelays
  readonly #lifetime = new AbortController()
  #currentRequest = new AbortController()
  #state = initialWatchState
  // The most recently changed object that the current request has listed so far.
  #landmark: Landmark | undefined
  // The requests and timers that `close` must wait for.
  readonly #pendingTasks = new Set<Promise<void>>()
  // Times out requests.
  readonly #deadlineTimer: DeadlineTimer
  // When an object of the current streamed list last went through the state machine.
  #lastKeepAliveAtMs = Number.NEGATIVE_INFINITY
  // The most recent backoff delay.
  #lastDelayMs = 0
  // Whether the current request has received successful response headers.
  #hasResponse = false

  constructor(source: ResourceSource<T>, options: WatchResourceOptions, handlers: WatchHandlers<T>) {
    const { clock = systemClock, random = Math.random } = options
    this.#source = source
    this.#handlers = handlers
    this.#clock = clock
    this.#random = random
    this.#retryDelays = createRetryDelays(options.backoff, clock, random)
    this.#settings = resolveWatchSettings(options)
    // The state machine ignores an early `tick`, so a watch event can postpone the deadline without restarting the
    // timer.
    this.#deadlineTimer = new DeadlineTimer(
      clock,
      () => this.#state.deadlineMs,
      () => this.#dispatch({ kind: 'tick' }),
    )
    this.#track(this.#deadlineTimer.run(this.#lifetime.signal))
    this.#dispatch({ kind: 'start' })
  }

  async close(): Promise<void> {
    this.#lifetime.abort()
    this.#currentRequest.abort()
    this.#deadlineTimer.wake()
    await Promise.allSettled([...this.#pendingTasks])
  }

  /** Passes an input to the state machine, and executes the resulting commands. */
  #dispatch(input: WatchSignal<T>): void {
    if (this.#lifetime.signal.aborted) return
    const before = this.#state
    const context = { settings: this.#settings, nowMs: this.#clock.nowMs(), random: this.#random }
    const { state, commands } = watchStep(before, input, context)
    this.#state = state
    if (input.kind === 'opened') this.#hasResponse = true
    this.#resetBackoffIfRecovered(before, input, context.nowMs)
    const delayMs = this.#advanceBackoff(input, commands)
    for (const command of commands) this.#execute(command, delayMs)
    if (state !== before) this.#handlers.onStateChange?.(state)
    this.#deadlineTimer.wakeIfEarlier(state.deadlineMs)
  }

  #execute(command: WatchCommand<T>, delayMs: number | undefined): void {
    // A subscriber may have closed the watch while handling the previous command.
    if (this.#lifetime.signal.aborted) return
    switch (command.kind) {
      case 'emit':
        this.#handlers.onEvent(command.event)
        break
      case 'report':
        this.#handlers.onError(delayMs === undefined ? command.error : withRetryDelay(command.error, delayMs))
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

  /** Resets the backoff if the step from `before` to the current state shows that the server has recovered. */
  #resetBackoffIfRecovered(before: WatchState, input: WatchSignal<T>, nowMs: number): void {
    // A watch that stayed open for longer than both `healthyWatchMs` and the previous delay shows that. A server that
    // drops every watch quickly still gets growing delays. client-go resets only after two minutes without a failure,
    // so a server that restarts more often drives its delay up to a minute.
    const hasWatchEnded = before.phase === 'watching' && this.#state.phase !== 'watching'
    if (hasWatchEnded && before.connection !== undefined) {
      const lastedMs = nowMs - before.connection.openedAtMs
      if (lastedMs > Math.max(healthyWatchMs, this.#lastDelayMs)) this.#retryDelays.reset()
    }
    // So does a retried page that succeeds. Otherwise each throttled page of a long list would wait twice as long as
    // the previous one.
    const pageRetries = before.listing?.repeats ?? 0
    if (input.kind === 'page' && pageRetries > 0) this.#retryDelays.reset()
  }

  /** If the commands include `wait`, advances the backoff and returns its delay, which a reported error also states. */
  #advanceBackoff(input: WatchSignal<T>, commands: readonly WatchCommand<T>[]): number | undefined {
    const wait = commands.find((command) => command.kind === 'wait')
    if (wait === undefined) return undefined
    // Only an error before the response headers is passed on. If it is a lost connection or has a Retry-After header,
    // `#retryDelays` by default allows a few quick retries before the exponential backoff starts.
    const requestError = input.kind === 'failed' && !this.#hasResponse ? input.error : undefined
    this.#lastDelayMs = this.#retryDelays.nextDelayMs(requestError, wait.atLeastMs)
    return this.#lastDelayMs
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
      this.#landmark = advanceLandmark(this.#landmark, object)
      if (!isProbe) this.#handlers.onEvent({ type: 'initApply', object })
      if (timeSlice.isOver()) await timeSlice.pause()
    }
    if (signal.aborted) return
    if (!isProbe) for (const error of page.problems ?? []) this.#handlers.onError(error)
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
      if (this.#isInitialObject(frame)) this.#emitInitialObject(frame)
      else this.#dispatch({ kind: 'frame', frame, landmark: this.#landmark })
      if (timeSlice.isOver()) await timeSlice.pause()
    }
    if (!signal.aborted) this.#dispatch({ kind: 'ended' })
  }

  /** Reports whether a frame is one of the existing objects that a streamed list (`sendInitialEvents`) starts with. */
  #isInitialObject(frame: WatchFrame<T>): frame is Extract<WatchFrame<T>, { readonly type: 'ADDED' | 'MODIFIED' }> {
    return this.#state.phase === 'streaming' && (frame.type === 'ADDED' || frame.type === 'MODIFIED')
  }

  // Emits an ADDED event of a streamed list directly, since it needs no decision. One event per `keepAliveIntervalMs`
  // goes through the state machine, to show that the connection is alive.
  #emitInitialObject(frame: Extract<WatchFrame<T>, { readonly type: 'ADDED' | 'MODIFIED' }>): void {
    const { type, object } = frame
    this.#landmark = advanceLandmark(this.#landmark, object)
    const nowMs = this.#clock.nowMs()
    if (type === 'ADDED' && nowMs - this.#lastKeepAliveAtMs < keepAliveIntervalMs) {
      this.#handlers.onEvent({ type: 'initApply', object })
      return
    }
    this.#lastKeepAliveAtMs = nowMs
    this.#dispatch({ kind: 'frame', frame, landmark: this.#landmark })
  }

  #track(work: Promise<void>): void {
    this.#pendingTasks.add(work)
    void work.finally(() => this.#pendingTasks.delete(work))
  }
}

/** Measures synchronous work, so that a reader can yield to the event loop every `timeSliceMs`. */
function createTimeSlice(clock: Clock): { isOver(): boolean; pause(): Promise<void> } {
  let startedAtMs = clock.nowMs()
  return {
    isOver: () => clock.nowMs() - startedAtMs >= timeSliceMs,
    pause: async () => {
      await nextEventLoopTurn()
      startedAtMs = clock.nowMs()
    },
  }
}

function resolveWatchSettings(options: WatchResourceOptions): WatchSettings {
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
