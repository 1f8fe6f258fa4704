// The state, input signals and output commands of the state machine (`watchStep`) that lists a resource and then
// watches it, like client-go's `Reflector`. They are plain data; the machine's caller does the I/O.
//
// A "frame" is one event of a watch response, and a "streamed list" is a watch with `sendInitialEvents`.
//
// After an etcd restore, the server has "lost history", and a resumed watch could miss changes without any error. To
// detect this, the state keeps the object that changed last, the "landmark". Before an interrupted watch resumes, a
// "probe" lists just that object. If it has gone back to an older version, all objects are listed again.

import type { ResourceEvent } from '../api/event.ts'
import type { ListOptions, WatchFrame, WatchOptions } from '../api/source.ts'
import type { WatchError } from '../api/watch-error.ts'

/** The settings of the watch state machine: `WatchResourceOptions` with the defaults filled in. */
export interface WatchSettings {
  readonly initialList: 'auto' | 'streaming' | 'paged'
  readonly pageSize: number
  /** True if the caller set `pageSize`, which then also applies to relists. */
  readonly isPageSizeExplicit: boolean
  readonly listSemantics: 'any' | 'mostRecent'
  readonly minWatchTimeoutSeconds: number
  readonly idleTimeoutMs: number
  readonly connectTimeoutMs: number
}

/** The state of the current watch request. */
export interface WatchConnection {
  /** When the response headers arrived, or `NaN` before that. */
  readonly openedAtMs: number
  readonly timeoutSeconds: number
  /** When the last frame arrived, to within a second. `undefined` before the first frame. */
  readonly lastFrameAtMs: number | undefined
  /** True once a bookmark has arrived after the initial events. Only then is a silent watch reported as an error. */
  readonly hasBookmark: boolean
  /** True once a streamed list has sent anything but an initial object. No frame postpones its deadline after that. */
  readonly isEndOverdue?: boolean
}

/** The state of an ordinary (not streamed) list in progress. */
export interface Listing {
  /** The requested resourceVersion. `''` means the most recent. */
  readonly version: string
  readonly page: number
  /** True if the list was restarted without pagination, because a continue token had expired. */
  readonly isFull: boolean
  /**
   * The continue token of the requested page. It is cleared when the response starts: the page's objects are then
   * being emitted, so it can no longer be retried.
   */
  readonly continue?: string | undefined
  /** The number of retries of this page. */
  readonly repeats?: number
}

/** The identity and resourceVersion of the most recently changed object, which a probe reads again. */
export interface Landmark {
  readonly name: string
  readonly namespace: string | undefined
  readonly uid: string
  readonly version: string
}

/** The state of one watch. Start with `initialWatchState` and advance it with `watchStep`. */
export interface WatchState {
  // Progress

  /**
   * The current activity:
   *
   * - `listing` reads an ordinary list, and `streaming` reads the initial events of a watch.
   * - `probing` checks for lost history before a watch resumes.
   * - `connecting` awaits the response headers of a watch.
   * - `waiting` is the backoff delay.
   */
  readonly phase: 'idle' | 'listing' | 'streaming' | 'probing' | 'connecting' | 'watching' | 'waiting'
  readonly hasSynced: boolean
  /** The resourceVersion from which the watch resumes. */
  readonly lastVersion: string | undefined
  /**
   * True if `lastVersion` cannot be used: the server rejected it, lost history, or let a relist time out. The next list
   * then requests the most recent state.
   */
  readonly isVersionUnavailable: boolean

  // Detection of lost history

  /** `undefined` if no object has been seen, or if the most recently changed one was deleted. */
  readonly landmark: Landmark | undefined
  /**
   * True if the probe did not find the landmark. The next list then warns its consumer that history may be lost. It is
   * set and cleared together with `awaitedDeletion`.
   */
  readonly isLandmarkGone?: boolean
  /**
   * The landmark that the probe did not find, and the resourceVersion of the probe's response (`byVersion`). If the
   * landmark was simply deleted, the resumed watch delivers that deletion by that version. Otherwise history was lost.
   */
  readonly awaitedDeletion?: { readonly landmark: Landmark; readonly byVersion: string } | undefined

  // Backoff

  /**
   * What to do after the backoff delay. `state` reads all objects again, `watch` resumes the watch, and `probe` checks
   * for lost history before it resumes.
   */
  readonly resumeWith: 'state' | 'watch' | 'probe'
  readonly consecutiveFailures: number
  /** The number of consecutive attempts to resume that failed although the server was reachable. */
  readonly failedResumes?: number
  /** True from the end of a backoff delay until the next list or frame. A relist then needs no second delay. */
  readonly hasWaited?: boolean

  // What the server supports

  /** True if the server paginated a list with `resourceVersion=0`. Relists are then paginated too. */
  readonly isPaginated: boolean
  /** After the server has turned out not to support streamed lists, ordinary lists are used until this time. */
  readonly pagedUntilMs: number

  // The open request

  readonly listing: Listing | undefined
  readonly connection: WatchConnection | undefined
  /** The time at which the open request is abandoned unless a signal arrives first. */
  readonly deadlineMs: number | undefined
}

/**
 * An input of the watch state machine. `opened` means that the response headers have arrived, `page` that a page of a
 * list has been read completely, and `ended` that the server closed a watch. `elapsed` ends a backoff delay, and `tick`
 * checks `deadlineMs`.
 */
export type WatchSignal<T> =
  | { readonly kind: 'start' }
  | { readonly kind: 'opened' }
  | {
      readonly kind: 'page'
      readonly resourceVersion: string
      readonly continue?: string
      /** The most recently changed object of the list so far. For a probe, the object that it found. */
      readonly landmark: Landmark | undefined
    }
  /** `landmark` is the most recently changed object among the initial events so far. */
  | { readonly kind: 'frame'; readonly frame: WatchFrame<T>; readonly landmark: Landmark | undefined }
  | { readonly kind: 'ended' }
  | { readonly kind: 'failed'; readonly error: WatchError }
  | { readonly kind: 'elapsed' }
  | { readonly kind: 'tick' }

/** An action that the watch state machine asks its caller to perform. */
export type WatchCommand<T> =
  | { readonly kind: 'list'; readonly options: ListOptions; readonly isProbe: boolean }
  | { readonly kind: 'watch'; readonly options: WatchOptions }
  | { readonly kind: 'emit'; readonly event: ResourceEvent<T> }
  | { readonly kind: 'report'; readonly error: WatchError }
  /** Wait for the next backoff delay, but at least `atLeastMs`, and then send `elapsed`. */
  | { readonly kind: 'wait'; readonly atLeastMs: number }
  /** Abort the open request, and send no more signals from it. */
  | { readonly kind: 'disconnect' }

/** The result of `watchStep`: the next state and the commands to execute in order. */
export interface WatchTransition<T> {
  readonly state: WatchState
  readonly commands: readonly WatchCommand<T>[]
}

/** The settings, current time and random source for `watchStep`. */
export interface WatchContext {
  readonly settings: WatchSettings
  readonly nowMs: number
  /** Returns x with 0 ≤ x < 1. It is used to spread out watch timeouts. */
  readonly random: () => number
}

/** The state of a watch that has not started. */
export const initialWatchState: WatchState = {
  phase: 'idle',
  resumeWith: 'state',
  hasSynced: false,
  lastVersion: undefined,
  landmark: undefined,
  isVersionUnavailable: false,
  isPaginated: false,
  pagedUntilMs: Number.NEGATIVE_INFINITY,
  listing: undefined,
  connection: undefined,
  deadlineMs: undefined,
  consecutiveFailures: 0,
}
