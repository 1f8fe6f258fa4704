// What follows when a list, a watch or its silence failed: which error is told, whether to wait, and whether to
// follow changes again or to read the whole state again. Pure; the other half of `watch-machine.ts`.
// Source: client-go 1.36 `reflector.go` (list, watch, handleAnyWatch), informer reference §2 and §14.2.

import { WatchError } from '../api/watch-error.ts'
import { beginList, beginProbe, beginState, beginWatch, stay } from './watch-begin.ts'
import type { WatchCommand, WatchContext, WatchState, WatchTransition } from './watch-state.ts'

/** A connection's end: by the server, with an error, or by our giving up on silence. */
export type Outage =
  | { readonly kind: 'ended' }
  | { readonly kind: 'failed'; readonly error: WatchError }
  | { readonly kind: 'silent' }

/** How long a server that refused a streamed initial list is not asked for one again. */
const pagedForMs = 3_600_000
/** A watch that ends sooner and brought nothing must not be reopened at once (client-go: "very short watch"). */
const shortWatchMs = 1000
/** A watch that ends this close to its own timeout was ended by the server on purpose. */
const timeoutSlackMs = 5000
/** As for any request in client-go. */
const maxPageRepeats = 10
/** A server that keeps failing a watch may be unable to replay an event, and only a list gets past that. */
const maxFailedResumes = 3

/** The step after an outage, in whatever phase it came. */
export function recover<T>(state: WatchState, outage: Outage, context: WatchContext): WatchTransition<T> {
  if (outage.kind === 'failed' && outage.error.code === 'INF_EXPIRED') {
    const isResumed = state.phase === 'connecting' || state.phase === 'watching'
    if (isResumed && state.awaitedDeletion) return relistOtherHistory(state, context)
    if (state.hasWaited) return expiredWhileWaiting(state, outage.error, context)
  }
  switch (state.phase) {
    case 'listing':
      return outage.kind === 'ended'
        ? stay(state)
        : listFailed(unsureOf(state, outage), errorOf(state, outage), context)
    case 'probing':
      return outage.kind === 'ended' ? stay(state) : resumeFailed(state, errorOf(state, outage))
    case 'streaming':
      return streamingFailed(unsureOf(state, outage), outage, context)
    case 'connecting':
      return resumeFailed(state, errorOf(state, outage))
    case 'watching':
      if (outage.kind === 'ended') return watchEnded(state, context)
      if (outage.kind === 'silent' && state.awaitedDeletion) return relistOtherHistory(state, context)
      // An idle server may send no bookmarks, so silence is an error only once they have begun.
      if (outage.kind === 'silent' && !state.connection?.hasBookmark)
        return disconnected(beginProbe({ ...state, failedResumes: 0 }, context))
      return watchBroke(state, errorOf(state, outage), context)
    default:
      return stay(state)
  }
}

/** The server cannot show the landmark's deletion. All clients notice that together, so the list follows one delay. */
export function relistOtherHistory<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  if (state.hasWaited) return disconnected(beginState(state, context))
  const next: WatchState = {
    ...state,
    phase: 'waiting',
    resumeWith: 'state',
    connection: undefined,
    deadlineMs: undefined,
  }
  return disconnected({ state: next, commands: [{ kind: 'wait', atLeastMs: 0 }] })
}

// A restarted server has no history. The delay that just ended has spread its clients, so the list needs no second one.
function expiredWhileWaiting<T>(state: WatchState, error: WatchError, context: WatchContext): WatchTransition<T> {
  const list = beginState<T>(state, context)
  return disconnected({ state: list.state, commands: [{ kind: 'report', error }, ...list.commands] })
}

// A server that is behind the version asked for keeps the request waiting before it says so; perhaps longer than we do.
function unsureOf(state: WatchState, outage: Outage): WatchState {
  return outage.kind === 'silent' && state.hasSynced ? { ...state, isVersionUnavailable: true } : state
}

function listFailed<T>(state: WatchState, error: WatchError, context: WatchContext): WatchTransition<T> {
  const isRefusedVersion = error.code === 'INF_EXPIRED' || error.code === 'INF_TOO_LARGE_VERSION'
  const { listing } = state
  if (isRefusedVersion && listing) {
    // The token's snapshot is gone: one list without pages cannot be cut in the middle (client-go `pager.List`).
    if (listing.page > 1 && error.code === 'INF_EXPIRED') return disconnected(beginList(state, context, true))
    // The version is gone or not there yet: ask at once, and only once, for whatever is most recent.
    if (listing.version !== '') return disconnected(beginList({ ...state, isVersionUnavailable: true }, context))
  }
  const wait = waitAfter<T>(state, error, 'state')
  const repeats = (listing?.repeats ?? 0) + 1
  if (listing?.continue === undefined || !isPassing(error) || repeats > maxPageRepeats) return wait
  return { ...wait, state: { ...wait.state, listing: { ...listing, repeats } } }
}

function streamingFailed<T>(state: WatchState, outage: Outage, context: WatchContext): WatchTransition<T> {
  const { initialList } = context.settings
  const canFallBack = initialList === 'auto'
  if (outage.kind !== 'failed') {
    // It took the request and never marked the end: an old server, or a proxy in between.
    return canFallBack ? fallBack(state, context, pagedForMs) : waitAfter(state, errorOf(state, outage), 'state')
  }
  const { error } = outage
  switch (error.code) {
    case 'INF_EXPIRED':
    case 'INF_TOO_LARGE_VERSION':
      if (!state.isVersionUnavailable)
        return disconnected(beginState({ ...state, isVersionUnavailable: true }, context))
      return waitAfter(state, error, 'state')
    case 'INF_SERVER': {
      const code = error.status?.code ?? 500
      // 400, 405, 415, 422: it does not know the parameters. 5xx says nothing about them: only this round is paged.
      return canFallBack ? fallBack(state, context, code < 500 ? pagedForMs : 0) : waitAfter(state, error, 'state')
    }
    case 'INF_FORBIDDEN':
    case 'INF_NOT_FOUND':
    case 'INF_BAD_FRAME':
      return canFallBack ? fallBack(state, context, 0) : waitAfter(state, error, 'state')
    default:
      return waitAfter(state, error, 'state')
  }
}

function fallBack<T>(state: WatchState, context: WatchContext, forMs: number): WatchTransition<T> {
  const pagedUntilMs = forMs > 0 ? context.nowMs + forMs : state.pagedUntilMs
  return disconnected(beginList({ ...state, pagedUntilMs }, context))
}

// The stream ended as it should, early, or without ever being one.
function watchEnded<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const { connection } = state
  if (!connection) return stay(state)
  const lastedMs = context.nowMs - connection.openedAtMs
  if (lastedMs < shortWatchMs && connection.lastFrameAtMs === undefined) {
    const message = `the watch closed after ${lastedMs} ms without any event`
    return waitAfter(state, new WatchError({ code: 'INF_SHORT_WATCH', step: 'watch', message }), 'state')
  }
  if (lastedMs >= connection.timeoutSeconds * 1000 - timeoutSlackMs) return disconnected(beginWatch(state, context))
  // Ended early: a server that went away, perhaps to come back with older data. See where its versions stand first.
  return disconnected(beginProbe(state, context))
}

function watchBroke<T>(state: WatchState, error: WatchError, context: WatchContext): WatchTransition<T> {
  switch (error.code) {
    case 'INF_CONNECT':
    case 'INF_IDLE': {
      const { connection } = state
      const lastedMs = connection ? context.nowMs - connection.openedAtMs : 0
      if (lastedMs < shortWatchMs && connection?.lastFrameAtMs === undefined) return waitAfter(state, error, 'probe')
      const probe = disconnected<T>(
        beginProbe({ ...state, consecutiveFailures: state.consecutiveFailures + 1 }, context),
      )
      return { state: probe.state, commands: [{ kind: 'report', error }, ...probe.commands] }
    }
    default:
      return resumeFailed(state, error)
  }
}

// A passing error says nothing about the version, so the watch resumes. After any other, the state is listed again.
function resumeFailed<T>(state: WatchState, error: WatchError): WatchTransition<T> {
  if (!isPassing(error)) return waitAfter(state, error, 'state')
  // A load balancer without a backend fails the probe too, and would fail a list.
  const isOutage = isUnreachable(error) || (state.phase === 'probing' && error.code === 'INF_SERVER')
  const failedResumes = (state.failedResumes ?? 0) + (isOutage ? 0 : 1)
  return waitAfter({ ...state, failedResumes }, error, failedResumes > maxFailedResumes ? 'state' : 'probe')
}

// A starting API server answers 403 until it has read the RBAC rules.
function isPassing(error: WatchError): boolean {
  if (error.code === 'INF_SERVER') return error.isRetryable
  return isUnreachable(error) || error.code === 'INF_FORBIDDEN'
}

function isUnreachable({ code, status }: WatchError): boolean {
  if (code === 'INF_SERVER') return status?.retryAfterSeconds !== undefined
  return code === 'INF_CONNECT' || code === 'INF_TLS' || code === 'INF_THROTTLED' || code === 'INF_UNAUTHORIZED'
}

function waitAfter<T>(state: WatchState, error: WatchError, resumeWith: WatchState['resumeWith']): WatchTransition<T> {
  const next: WatchState = {
    ...state,
    phase: 'waiting',
    resumeWith,
    listing: undefined,
    connection: undefined,
    deadlineMs: undefined,
    consecutiveFailures: state.consecutiveFailures + 1,
  }
  const atLeastMs = (error.status?.retryAfterSeconds ?? 0) * 1000
  return { state: next, commands: [{ kind: 'disconnect' }, { kind: 'report', error }, { kind: 'wait', atLeastMs }] }
}

function disconnected<T>({ state, commands }: WatchTransition<T>): WatchTransition<T> {
  return { state, commands: [{ kind: 'disconnect' } satisfies WatchCommand<T>, ...commands] }
}

function errorOf(state: WatchState, outage: Outage): WatchError {
  if (outage.kind === 'failed') return outage.error
  const step = state.phase === 'listing' || state.phase === 'probing' ? 'list' : 'watch'
  if (outage.kind === 'ended') {
    return new WatchError({
      code: 'INF_CONNECT',
      step,
      message: 'the API server closed the response before it was complete',
    })
  }
  const isOpen = state.phase === 'watching' || (state.connection && !Number.isNaN(state.connection.openedAtMs))
  if (!isOpen) return new WatchError({ code: 'INF_CONNECT', step, message: 'timed out waiting for response headers' })
  return new WatchError({ code: 'INF_IDLE', step, message: 'timed out waiting for watch events or bookmarks' })
}
