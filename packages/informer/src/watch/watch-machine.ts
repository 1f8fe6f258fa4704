// The pure state machine of a list-and-watch loop: it maps a state and a signal to the next state and a list of
// commands. run-watch.ts executes the commands, and watch-recovery.ts handles failures. It follows client-go 1.36
// `tools/cache/reflector.go` and kube-rs `watcher.rs`, and also detects stalled watches and etcd restores.
//
// A frame is one event of a watch response. A streamed list is a watch with `sendInitialEvents`. Either kind of list is
// emitted as `init`, one `initApply` for each object, and `initDone`.
//
// After an etcd restore, a resumed watch could miss changes without any error. So before it resumes, a "probe" lists
// the object that changed last, the "landmark", and `onProbeResult` decides whether history was lost. If the landmark
// is missing, the watch resumes with `awaitedDeletion` set, and must deliver the landmark's DELETED event.
//
// The main transitions between the phases, where `streaming` reads a streamed list and `listing` an ordinary one:
//
//   idle ─start─▶ streaming ─end bookmark──────────▶ watching ─ended─▶ probing ─▶ connecting ─▶ watching
//           └───▶ listing ──last page──▶ connecting ─opened─▶ ┘                └─ versions went back ─▶ listing
//   a failure ─▶ waiting ─elapsed─▶ listing, streaming, probing or connecting

import type { KubeObject } from '@kubewire/kube-model'
import type { ResourceEvent } from '../api/event.ts'
import { isOlder, newerVersion } from '../api/resource-version.ts'
import type { WatchFrame } from '../api/source.ts'
import { isExpired } from '../api/status.ts'
import { errorOfStatus, WatchError } from '../api/watch-error.ts'
import { isLandmarkObject, landmarkOf } from './landmark.ts'
import {
  beginPage,
  beginProbe,
  beginStreamedOrOrdinaryList,
  beginWatch,
  streamedListIdleTimeoutMs,
  withoutCommands,
} from './watch-begin.ts'
import { onProbeResult } from './watch-probe.ts'
import { onRequestEnd, relistAfterLostHistory } from './watch-recovery.ts'
import type {
  Landmark,
  WatchCommand,
  WatchConnection,
  WatchContext,
  WatchSignal,
  WatchState,
  WatchTransition,
} from './watch-state.ts'

/** The client waits this much longer than `timeoutSeconds` for the server to end the watch. */
const timeoutGraceMs = 15_000
/**
 * The idle timeout after a probe did not find the landmark, while the watch should deliver its DELETED event. A resumed
 * watch replays missed events immediately, so after this much silence that event is not coming.
 */
const replayIdleMs = 5000
/** The precision with which the arrival time of the latest frame (`lastFrameAtMs`) is recorded. */
const activityPrecisionMs = 1000

/**
 * Returns the next state of a watch and the commands to execute. A signal that does not apply to the current phase
 * changes nothing. Most programs need `createInformer` or `watchResource`, which run this state machine.
 *
 * @see client-go `Reflector.ListAndWatchWithContext`
 */
export function watchStep<T>(state: WatchState, signal: WatchSignal<T>, context: WatchContext): WatchTransition<T> {
  switch (signal.kind) {
    case 'start':
      return state.phase === 'idle' ? beginStreamedOrOrdinaryList(state, context) : withoutCommands(state)
    case 'elapsed':
      return state.phase === 'waiting' ? resumeAfterBackoff(state, context) : withoutCommands(state)
    case 'opened':
      return onResponseHeaders(state, context)
    case 'page':
      return onPageRead(state, signal, context)
    case 'frame':
      return onFrame(state, signal, context)
    case 'ended':
      return onRequestEnd(state, { kind: 'ended' }, context)
    case 'failed':
      return state.phase === 'idle' || state.phase === 'waiting'
        ? withoutCommands(state)
        : onRequestEnd(state, signal, context)
    case 'tick':
      return onTick(state, context)
  }
}

/** Continues after a backoff delay. */
function resumeAfterBackoff<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  // `state.listing` tracks an ordinary list in progress. After a failure, it is still set only if a page is to be
  // retried.
  if (state.listing !== undefined) return beginPage(state, state.listing, context)
  const mustRelist = state.resumeWith === 'state'
  if (mustRelist) return beginStreamedOrOrdinaryList(state, context)
  // `hasWaited` records this delay. If resuming fails with 410 Gone or lost history, the relist does not wait again.
  const waited: WatchState = { ...state, hasWaited: true }
  return state.resumeWith === 'probe' ? beginProbe(waited, context) : beginWatch(waited, context)
}

/** Handles the response headers of a request. Only a watch keeps a deadline while its body is read. */
function onResponseHeaders<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const { phase, connection, listing } = state
  if (phase === 'probing') return withoutCommands({ ...state, deadlineMs: undefined })
  if (phase === 'listing') {
    const isFirstPage = listing?.page === 1
    const commands: readonly WatchCommand<T>[] = isFirstPage ? [{ kind: 'emit', event: initEvent(state) }] : []
    return {
      // The objects of this page are about to be emitted, so a retry would repeat them. Clearing the `continue` token
      // prevents that retry.
      state: { ...state, listing: listing && { ...listing, continue: undefined }, deadlineMs: undefined },
      commands,
    }
  }
  if (!connection || (phase !== 'streaming' && phase !== 'connecting')) return withoutCommands(state)
  const open: WatchState = { ...state, connection: { ...connection, openedAtMs: context.nowMs } }
  if (phase === 'streaming') {
    const next: WatchState = { ...open, deadlineMs: context.nowMs + streamedListIdleTimeoutMs(context) }
    return { state: next, commands: [{ kind: 'emit', event: initEvent(state) }] }
  }
  return withoutCommands(withWatchDeadline({ ...open, phase: 'watching' }, context))
}

// Returns the `init` event. If the last version was rejected or the landmark is missing, the server may have lost
// history, and the store must then compare contents, not just versions.
function initEvent<T>(state: WatchState): ResourceEvent<T> {
  const mayHaveLostHistory = state.isVersionUnavailable || state.isLandmarkGone
  return state.hasSynced && mayHaveLostHistory ? { type: 'init', isHistoryUncertain: true } : { type: 'init' }
}

// Sets the deadline of an open watch. A quiet watch is indistinguishable from a hung connection, so both end after the
// idle timeout.
function withWatchDeadline(state: WatchState, { nowMs, settings }: WatchContext): WatchState {
  const { connection } = state
  if (!connection) return state
  const watchEndMs = connection.openedAtMs + connection.timeoutSeconds * 1000 + timeoutGraceMs
  const idleMs = state.awaitedDeletion ? Math.min(replayIdleMs, settings.idleTimeoutMs) : settings.idleTimeoutMs
  return { ...state, deadlineMs: Math.min(nowMs + idleMs, watchEndMs) }
}

// Records that a frame arrived, which resets the failure counts and extends the deadline. Unless other fields change
// too, this happens at most once a second, so that a burst of 100,000 frames does not allocate as many states.
// `hasBookmark` records that the server sends periodic bookmarks, which makes later silence an error.
function recordActivity(
  state: WatchState,
  connection: WatchConnection,
  isPeriodicBookmark: boolean,
  context: WatchContext,
): WatchState {
  const { nowMs } = context
  const isRecentlyRecorded = nowMs - (connection.lastFrameAtMs ?? Number.NEGATIVE_INFINITY) < activityPrecisionMs
  const hasBookmark = connection.hasBookmark || isPeriodicBookmark
  if (isRecentlyRecorded && hasBookmark === connection.hasBookmark && state.consecutiveFailures === 0) return state
  const alive: WatchState = {
    ...state,
    connection: { ...connection, lastFrameAtMs: nowMs, hasBookmark },
    consecutiveFailures: 0,
    failedResumes: 0,
    hasWaited: false,
  }
  if (state.phase !== 'streaming') return withWatchDeadline(alive, context)
  return connection.isEndOverdue ? alive : { ...alive, deadlineMs: nowMs + streamedListIdleTimeoutMs(context) }
}

function onPageRead<T>(
  state: WatchState,
  page: Extract<WatchSignal<T>, { readonly kind: 'page' }>,
  context: WatchContext,
): WatchTransition<T> {
  if (state.phase === 'probing') return onProbeResult(state, page, context)
  const { listing } = state
  if (state.phase !== 'listing' || !listing) return withoutCommands(state)
  if (page.continue) {
    // resourceVersion "0" allows a response from the watch cache, which normally is not paginated. If this server
    // paginates it anyway, `isPaginated` makes later lists request pages too.
    const next: WatchState = { ...state, isPaginated: state.isPaginated || listing.version === '0' }
    return beginPage(next, { ...listing, page: listing.page + 1, continue: page.continue, repeats: 0 }, context)
  }
  if (!page.resourceVersion) {
    const message = 'expected a list with metadata.resourceVersion, got none'
    return onRequestEnd(
      state,
      { kind: 'failed', error: new WatchError({ code: 'INF_BAD_LIST', step: 'list', message }) },
      context,
    )
  }
  const newestListedObject = page.landmark
  const synced = completeList<T>(state, page.resourceVersion, newestListedObject)
  const watch = beginWatch<T>(synced.state, context)
  return { state: watch.state, commands: [...synced.commands, ...watch.commands] }
}

// Completes a list: emits `initDone`, and reports an error if the server's resourceVersion went backwards.
function completeList<T>(
  state: WatchState,
  resourceVersion: string,
  landmark: Landmark | undefined,
): WatchTransition<T> {
  const commands: WatchCommand<T>[] = [{ kind: 'emit', event: { type: 'initDone', resourceVersion } }]
  // With `isVersionUnavailable`, this list requested the most recent state, so an older version proves a rollback. A
  // list from the watch cache may legitimately be older.
  if (state.isVersionUnavailable && isOlder(resourceVersion, state.lastVersion)) {
    commands.push({ kind: 'report', error: rollbackError(state.lastVersion, resourceVersion) })
  }
  const next: WatchState = {
    ...state,
    hasSynced: true,
    lastVersion: resourceVersion,
    landmark,
    isVersionUnavailable: false,
    isLandmarkGone: false,
    awaitedDeletion: undefined,
    listing: undefined,
    consecutiveFailures: 0,
    failedResumes: 0,
  }
  return { state: next, commands }
}

function rollbackError(before: string | undefined, after: string): WatchError {
  const message = `resourceVersion went from ${before} back to ${after}; the resource was relisted`
  return new WatchError({ code: 'INF_VERSION_ROLLBACK', step: 'list', message })
}

function onFrame<T>(
  state: WatchState,
  { frame, landmark }: Extract<WatchSignal<T>, { readonly kind: 'frame' }>,
  context: WatchContext,
): WatchTransition<T> {
  const { phase, connection } = state
  if (!connection || (phase !== 'watching' && phase !== 'streaming')) return withoutCommands(state)
  if (frame.type === 'ERROR') {
    const error = errorOfStatus(frame.status, 'watch', isExpired(frame.status) ? 'watch resume' : 'watch')
    return onRequestEnd(state, { kind: 'failed', error }, context)
  }
  // A bookmark during a streamed list does not show that the server sends periodic ones.
  const isPeriodicBookmark = phase === 'watching' && frame.type === 'BOOKMARK'
  const active = recordActivity(state, connection, isPeriodicBookmark, context)
  if (phase === 'streaming') return onStreamedListFrame(recordOverdueEnd(active, frame), frame, landmark, context)
  if (active.awaitedDeletion === undefined) return onWatchFrame(active, frame)
  return onFrameAwaitingDeletion(active, frame, active.awaitedDeletion, context)
}

/** A frame that does not end the watch. `INVALID` is one that could not be read, and is reported and skipped. */
type NonErrorFrame<T> = Exclude<WatchFrame<T>, { readonly type: 'ERROR' }>

// The end bookmark normally precedes every change and every other bookmark. A server that omits it sends changes until
// the watch times out, so they must not count as progress of the list.
function recordOverdueEnd<T>(state: WatchState, frame: NonErrorFrame<T>): WatchState {
  const { connection } = state
  const isHiddenAddition = frame.type === 'DELETED' && frame.isHidden && !frame.isModified
  const mayBeInitialObject = frame.type === 'ADDED' || frame.type === 'INVALID' || isHiddenAddition
  if (mayBeInitialObject || !connection || connection.isEndOverdue) return state
  return { ...state, connection: { ...connection, isEndOverdue: true } }
}

/** Handles a frame of a streamed list. `landmark` is the most recently changed object of that list so far. */
function onStreamedListFrame<T>(
  state: WatchState,
  frame: NonErrorFrame<T>,
  landmark: Landmark | undefined,
  context: WatchContext,
): WatchTransition<T> {
  if (frame.type === 'BOOKMARK') {
    // Ignore an end bookmark without a version, because the watch could not resume from it.
    if (!frame.isInitialEventsEnd || !frame.resourceVersion) return withoutCommands(state)
    const synced = completeList<T>(state, frame.resourceVersion, landmark)
    return { state: withWatchDeadline({ ...synced.state, phase: 'watching' }, context), commands: synced.commands }
  }
  if (frame.type === 'INVALID') return { state, commands: [{ kind: 'report', error: frame.error }] }
  // The initial ADDED events are not in version order, so they do not advance `lastVersion`.
  const event = frame.type === 'DELETED' ? deleteEvent(frame) : ({ type: 'initApply', object: frame.object } as const)
  return { state, commands: [{ kind: 'emit', event }] }
}

/**
 * Handles a frame after a probe did not find the landmark. The landmark's DELETED event proves that no history was
 * lost. It must arrive before the watch reaches `byVersion`, the resourceVersion of the probe's response.
 */
function onFrameAwaitingDeletion<T>(
  state: WatchState,
  frame: NonErrorFrame<T>,
  { landmark, byVersion }: NonNullable<WatchState['awaitedDeletion']>,
  context: WatchContext,
): WatchTransition<T> {
  const transition = onWatchFrame(state, frame)
  if (frame.type === 'DELETED' && isLandmarkObject(landmark, frame.object as KubeObject)) {
    const confirmed: WatchState = { ...transition.state, isLandmarkGone: false, awaitedDeletion: undefined }
    return { ...transition, state: withWatchDeadline(confirmed, context) }
  }
  const mayStillArrive = isOlder(transition.state.lastVersion, byVersion)
  return mayStillArrive ? transition : relistAfterLostHistory(state, context)
}

function onWatchFrame<T>(state: WatchState, frame: NonErrorFrame<T>): WatchTransition<T> {
  const next = advanceVersion(state, frame)
  switch (frame.type) {
    case 'INVALID':
      return { state: next, commands: [{ kind: 'report', error: frame.error }] }
    case 'BOOKMARK': {
      if (!frame.resourceVersion) return withoutCommands(next)
      const event: ResourceEvent<T> = { type: 'bookmark', resourceVersion: frame.resourceVersion }
      return { state: next, commands: [{ kind: 'emit', event }] }
    }
    case 'DELETED':
      return { state: next, commands: [{ kind: 'emit', event: deleteEvent(frame) }] }
    default:
      return { state: next, commands: [{ kind: 'emit', event: { type: 'apply', object: frame.object } }] }
  }
}

/** Advances `lastVersion` and the landmark for one watch event. */
function advanceVersion<T>(state: WatchState, frame: NonErrorFrame<T>): WatchState {
  if (frame.type === 'BOOKMARK' || frame.type === 'INVALID') {
    const lastVersion = newerVersion(state.lastVersion, frame.resourceVersion)
    return lastVersion === state.lastVersion ? state : { ...state, lastVersion }
  }
  const changedObject = landmarkOf(frame.object as KubeObject)
  // A late event does not move the version or the landmark back.
  if (changedObject === undefined || isOlder(changedObject.version, state.lastVersion)) return state
  // A deleted object cannot be the landmark. A deletion keeps the previous landmark, unless that is the deleted object.
  const landmarkAfterDeletion = state.landmark?.uid === changedObject.uid ? undefined : state.landmark
  const landmark = frame.type === 'DELETED' ? landmarkAfterDeletion : changedObject
  return { ...state, lastVersion: newerVersion(state.lastVersion, changedObject.version), landmark }
}

/** `isHidden` means that the object still exists, but the informer's transform has filtered it out. */
function deleteEvent<T>(frame: { readonly object: T; readonly isHidden?: true }): ResourceEvent<T> {
  return { type: 'delete', object: frame.object, ...(frame.isHidden ? { isHidden: true } : {}) }
}

function onTick<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  if (state.deadlineMs === undefined || context.nowMs < state.deadlineMs) return withoutCommands(state)
  return onRequestEnd(state, { kind: 'silent' }, context)
}
