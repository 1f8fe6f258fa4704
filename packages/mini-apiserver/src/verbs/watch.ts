// Implements watch requests for `handleResource`: the initial events or the replay of history, later changes, bookmarks
// and the timeout. It writes events to a sink, and http/watch-stream.ts sends them to the client.

import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import { type ApiStatusError, expired } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import type { ParsedListOptions } from '../request/list-options.ts'
import type { ServerState } from '../server-state.ts'
import type { StorageChange } from '../storage/collection.ts'
import { withResourceVersion } from '../storage/storage.ts'
import { isSelected, type ObjectSelection } from './selection.ts'
import { futureVersionTimeoutMs, tooLargeVersionError } from './wait-for-version.ts'

/** One event of a watch. */
export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR'
  readonly object: JsonObject
}

/** Receives the events of a watch. */
export interface WatchSink {
  send(event: WatchEvent): void
  /** Called when the server ends the watch. */
  end(): void
}

/**
 * Starts a watch. The first events may be sent before this function returns.
 *
 * @returns a function that stops the watch, to call when the client disconnects
 */
export function watchObjects(
  state: ServerState,
  kind: ApiKind,
  selection: ObjectSelection,
  options: ParsedListOptions,
  sink: WatchSink,
): () => void {
  const cleanups: (() => void)[] = []
  let isOver = false
  const stop = () => {
    isOver = true
    for (const cleanUp of cleanups.splice(0)) cleanUp()
  }
  const end = () => {
    if (isOver) return
    stop()
    sink.end()
  }
  const timeoutMs = timeoutSecondsOf(state, options) * 1000
  const watch: Watch = { kind, selection, options, sink, cleanups, timeoutMs, end }
  const run = (): void => startEvents(state, watch)
  cleanups.push(state.clock.after(timeoutMs, end))
  const requestedVersion = Number(options.resourceVersion || '0')
  // The requested version may be ahead of the server's. A watch that sets `sendInitialEvents`, even to false, then
  // waits for that version, and fails if it does not come. Any other watch starts at once and skips changes up to it.
  const mustWait = options.sendsInitialEvents !== undefined && requestedVersion > state.storage.currentVersion()
  if (mustWait) cleanups.push(runAtVersion(state, requestedVersion, run, (error) => fail(watch, error)))
  else run()
  return stop
}

/** One running watch. */
interface Watch {
  readonly kind: ApiKind
  readonly selection: ObjectSelection
  readonly options: ParsedListOptions
  readonly sink: WatchSink
  /** The functions that cancel its timers and its subscription. They are called when it stops. */
  readonly cleanups: (() => void)[]
  readonly timeoutMs: number
  /** Stops the watch and ends the response. */
  readonly end: () => void
}

/** Sends the existing objects or replays the history, and then subscribes to later changes. */
function startEvents(state: ServerState, watch: Watch): void {
  const { kind, selection, options, sink, cleanups } = watch
  const collection = state.storage.collection(kind.collectionName)
  const requestedVersion = Number(options.resourceVersion || '0')
  // By default, a watch without a version or from "0" starts with the existing objects.
  const sendsExistingObjects = options.sendsInitialEvents ?? requestedVersion === 0
  // The version up to which the client is current. Only later changes are sent from the subscription.
  let sentVersion = state.storage.currentVersion()
  if (sendsExistingObjects) {
    for (const stored of collection.list()) {
      const object = kind.fromStorage(stored)
      if (isSelected(selection, object, kind)) sink.send({ type: 'ADDED', object })
    }
    sendInitialBookmark(watch, sentVersion)
  } else if (requestedVersion > 0) {
    const changes = collection.changesAfter(requestedVersion)
    if (!changes) {
      fail(watch, expired(`too old resource version: ${requestedVersion} (${collection.oldestVersion})`))
      return
    }
    for (const change of changes) sendChange(watch, change)
    sentVersion = Math.max(sentVersion, requestedVersion)
  }
  cleanups.push(
    collection.subscribe((change) => {
      if (change.version > sentVersion) sendChange(watch, change)
    }),
  )
  if (options.allowsBookmarks) cleanups.push(...scheduleBookmarks(state, watch, sentVersion))
}

// Sends a bookmark after the existing objects, if the client allows bookmarks. With `sendInitialEvents=true` it is
// annotated as the end of the initial events. Otherwise it is sent only for an explicit `resourceVersion=0`.
function sendInitialBookmark({ kind, options, sink }: Watch, version: number): void {
  if (!options.allowsBookmarks) return
  const endsInitialEvents = options.sendsInitialEvents === true
  if (endsInitialEvents || options.resourceVersion === '0') sink.send(bookmark(kind, version, { endsInitialEvents }))
}

/**
 * Sends the event for one change. An object that starts or stops matching the selectors appears as ADDED or DELETED.
 */
function sendChange({ kind, selection, sink }: Watch, { before, after, version }: StorageChange): void {
  const old = before && kind.fromStorage(before)
  const next = after && kind.fromStorage(after)
  const wasSelected = old !== undefined && isSelected(selection, old, kind)
  const isNowSelected = next !== undefined && isSelected(selection, next, kind)
  if (isNowSelected) sink.send({ type: wasSelected ? 'MODIFIED' : 'ADDED', object: next })
  // A DELETED event has the object's previous state, but the resourceVersion of the change.
  else if (wasSelected) sink.send({ type: 'DELETED', object: withResourceVersion(old, version) })
}

/**
 * Sends a bookmark at each interval, and one more two seconds before the timeout so that the client can resume from a
 * recent version. Returns the functions that cancel the timers.
 *
 * @param startVersion - the version from which the client watches. It may be ahead of the server's, and a bookmark must
 * not take the client back.
 */
function scheduleBookmarks(state: ServerState, { kind, sink, timeoutMs }: Watch, startVersion: number): (() => void)[] {
  const { clock, bookmarkIntervalMs, storage } = state
  const send = () => sink.send(bookmark(kind, Math.max(startVersion, storage.currentVersion())))
  let cancelNext = (): void => {}
  const repeat = () => {
    cancelNext = clock.after(bookmarkIntervalMs, () => {
      send()
      repeat()
    })
  }
  repeat()
  const cancelLast = timeoutMs > 2000 ? clock.after(timeoutMs - 2000, send) : () => {}
  return [() => cancelNext(), cancelLast]
}

/** Returns a bookmark event, which contains an empty object of the kind with the given resourceVersion. */
function bookmark(kind: ApiKind, version: number, { endsInitialEvents = false } = {}): WatchEvent {
  const metadata: JsonObject = { resourceVersion: String(version) }
  if (endsInitialEvents) metadata['annotations'] = { 'k8s.io/initial-events-end': 'true' }
  return { type: 'BOOKMARK', object: { kind: kind.kind, apiVersion: apiVersionOf(kind), metadata, ...kind.emptyBody } }
}

function fail({ sink, end }: Watch, error: ApiStatusError): void {
  sink.send({ type: 'ERROR', object: error.status })
  end()
}

/**
 * Calls `run` once the server has reached `version`, or `onTimeout` after `futureVersionTimeoutMs`. Returns a function
 * that cancels the wait.
 */
function runAtVersion(
  state: ServerState,
  version: number,
  run: () => void,
  onTimeout: (error: ApiStatusError) => void,
): () => void {
  const untilMs = state.clock.nowMs() + futureVersionTimeoutMs
  let cancelPoll = (): void => {}
  const poll = () => {
    if (state.storage.currentVersion() >= version) run()
    else if (state.clock.nowMs() >= untilMs) onTimeout(tooLargeVersionError(version, state.storage.currentVersion()))
    else cancelPoll = state.clock.after(100, poll)
  }
  poll()
  return () => cancelPoll()
}

// As in kube-apiserver, the timeout defaults to a random time between 30 and 60 minutes.
function timeoutSecondsOf({ random }: ServerState, { timeoutSeconds }: ParsedListOptions): number {
  return timeoutSeconds ? timeoutSeconds : 1800 * (1 + random())
}

/** Returns the API object of an event, or `undefined` for an ERROR event. */
export function eventObject(event: WatchEvent): ApiObject | undefined {
  return event.type === 'ERROR' ? undefined : (event.object as ApiObject)
}
