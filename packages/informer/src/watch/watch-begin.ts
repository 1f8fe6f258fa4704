// Builds the requests of an informer's list-and-watch loop, which is a state machine. Each `begin…` function is pure:
// it returns the next state, and the request as a command for the caller to execute. The request parameters follow
// client-go 1.36 `reflector.go` (list, watch, watchList).
//
// All objects are read either with an ordinary list request, or with a "streamed list", which is a watch with
// `sendInitialEvents`. The setting `initialList` chooses between them: `paged` (ordinary), `streaming`, or `auto`,
// which tries streaming first. `state.lastVersion` is the last resourceVersion seen. If `state.isVersionUnavailable` is
// set, that version cannot be used, so the next list requests the most recent state.

import type { ListOptions, WatchOptions } from '../api/source.ts'
import type { Listing, WatchContext, WatchState, WatchTransition } from './watch-state.ts'

/**
 * With `initialList: 'auto'`, a streamed list is abandoned after this much silence without the bookmark that marks its
 * end.
 */
const endBookmarkTimeoutMs = 10_000

/**
 * Returns the idle timeout of a streamed list. With `initialList: 'auto'` it is short, so that the watch soon falls
 * back to an ordinary list if the server never marks the end.
 */
export function streamedListIdleTimeoutMs({ settings }: WatchContext): number {
  return settings.initialList === 'auto'
    ? endBookmarkTimeoutMs
    : Math.max(endBookmarkTimeoutMs, settings.connectTimeoutMs)
}

/**
 * Starts a list of all objects. The list is streamed unless the settings, or a recent failure to stream, forbid it.
 */
export function beginStreamedOrOrdinaryList<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const { initialList } = context.settings
  const canStream = initialList === 'streaming' || (initialList === 'auto' && context.nowMs >= state.pagedUntilMs)
  // `hasWaited` lets one relist skip its backoff delay, because a delay has just elapsed. This list uses that up.
  const next: WatchState = { ...state, hasWaited: false }
  return canStream ? beginStreamedList(next, context) : beginOrdinaryList(next, context)
}

function beginStreamedList<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const timeoutSeconds = pickTimeoutSeconds(context)
  const options: WatchOptions = {
    resourceVersion: state.isVersionUnavailable ? '' : (state.lastVersion ?? ''),
    resourceVersionMatch: 'NotOlderThan',
    sendInitialEvents: true,
    allowWatchBookmarks: true,
    timeoutSeconds,
  }
  return beginWatchRequest(state, 'streaming', options, context)
}

/** Starts an ordinary list at its first page. `isFull` turns pagination off, whatever the settings. */
export function beginOrdinaryList<T>(
  state: WatchState,
  context: WatchContext,
  { isFull: isUnpaginated = false }: { readonly isFull?: boolean } = {},
): WatchTransition<T> {
  const { settings } = context
  // Version "0" allows a response from the server's watch cache, and an empty version requests the most recent state.
  const initialVersion = settings.listSemantics === 'any' ? '0' : ''
  const version = state.isVersionUnavailable ? '' : (state.lastVersion ?? initialVersion)
  const isSpecificVersion = version !== '' && version !== '0'
  const isPaged = !isUnpaginated && shouldPaginate(state, context, isSpecificVersion)
  const options: ListOptions = {
    ...(isPaged ? { limit: settings.pageSize } : {}),
    ...(version === '' ? {} : { resourceVersion: version }),
    // With a limit, the server would by default return exactly that version, which may be too old to watch from.
    ...(isPaged && isSpecificVersion ? { resourceVersionMatch: 'NotOlderThan' } : {}),
  }
  const next: WatchState = {
    ...state,
    phase: 'listing',
    listing: { version, page: 1, isFull: isUnpaginated },
    connection: undefined,
    deadlineMs: context.nowMs + settings.connectTimeoutMs,
  }
  return { state: next, commands: [{ kind: 'list', options, isProbe: false }] }
}

function shouldPaginate(state: WatchState, { settings }: WatchContext, isSpecificVersion: boolean): boolean {
  if (settings.isPageSizeExplicit) return true
  const serverPaginatesCache = state.isPaginated
  if (serverPaginatesCache) return true
  // A relist at a specific version is sent without a limit, because only then does the watch cache serve it (client-go
  // `Reflector.list`).
  return !isSpecificVersion
}

/**
 * Requests a later page. The continue token encodes the version, so `resourceVersion` and `resourceVersionMatch` must
 * be omitted.
 */
export function beginPage<T>(
  state: WatchState,
  listing: Listing,
  { nowMs, settings }: WatchContext,
): WatchTransition<T> {
  const next: WatchState = { ...state, phase: 'listing', listing, deadlineMs: nowMs + settings.connectTimeoutMs }
  const options: ListOptions = { limit: settings.pageSize, continue: listing.continue ?? '' }
  return { state: next, commands: [{ kind: 'list', options, isProbe: false }] }
}

/**
 * Starts a probe: a small list request that checks, before a watch resumes, that the server has not lost history, as in
 * an etcd restore. The watch itself would not show this: from a version that the server has not reached, it stays
 * silent instead of failing (kube-apiserver 1.36).
 *
 * The probe lists only the object that changed last (`landmark`), or any one object if that is unknown. The handler of
 * the response relists if the resourceVersion of the list or of the landmark has gone back.
 */
export function beginProbe<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const deadlineMs = context.nowMs + context.settings.connectTimeoutMs
  const next: WatchState = { ...state, phase: 'probing', connection: undefined, listing: undefined, deadlineMs }
  const { landmark } = state
  const namespaceSelector = landmark?.namespace === undefined ? '' : `,metadata.namespace=${landmark.namespace}`
  const options: ListOptions = {
    limit: 1,
    ...(landmark === undefined
      ? {}
      : { fieldSelector: `metadata.name=${escapeFieldValue(landmark.name)}${namespaceSelector}` }),
  }
  return { state: next, commands: [{ kind: 'list', options, isProbe: true }] }
}

/** Source: apimachinery `fields.EscapeValue`. The names of RBAC objects may contain these characters. */
function escapeFieldValue(value: string): string {
  return value.replace(/[\\,=]/g, '\\$&')
}

/** Starts a watch from the last resourceVersion. */
export function beginWatch<T>(state: WatchState, context: WatchContext): WatchTransition<T> {
  const options: WatchOptions = {
    resourceVersion: state.lastVersion ?? '',
    allowWatchBookmarks: true,
    timeoutSeconds: pickTimeoutSeconds(context),
  }
  return beginWatchRequest(state, 'connecting', options, context)
}

/** Returns a transition to `state` without commands. */
export function withoutCommands<T>(state: WatchState): WatchTransition<T> {
  return { state, commands: [] }
}

function beginWatchRequest<T>(
  state: WatchState,
  phase: 'streaming' | 'connecting',
  options: WatchOptions,
  { nowMs, settings }: WatchContext,
): WatchTransition<T> {
  const next: WatchState = {
    ...state,
    phase,
    listing: undefined,
    connection: {
      openedAtMs: Number.NaN, // Set when the response headers arrive.
      timeoutSeconds: options.timeoutSeconds ?? 0,
      lastFrameAtMs: undefined,
      hasBookmark: false,
    },
    deadlineMs: nowMs + settings.connectTimeoutMs,
  }
  return { state: next, commands: [{ kind: 'watch', options }] }
}

// As in client-go, the timeout is uniformly random in [min, 2·min), so that the watches of many clients do not end
// together.
function pickTimeoutSeconds({ settings, random }: WatchContext): number {
  return Math.floor(settings.minWatchTimeoutSeconds * (1 + random()))
}
