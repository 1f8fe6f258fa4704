// State, signals and commands of a self-healing watch as plain data. `watch-machine.ts` steps it.

import type { ResourceEvent } from '../api/event.ts'
import type { ListOptions, WatchFrame, WatchOptions } from '../api/source.ts'
import type { WatchError } from '../api/watch-error.ts'

/** The settings of the watch state machine, constant during one watch. */
export interface WatchSettings {
  readonly initialList: 'auto' | 'streaming' | 'paged'
  readonly pageSize: number
  /** The user chose the page size, so it is used for every list. */
  readonly isPageSizeExplicit: boolean
  readonly listSemantics: 'any' | 'mostRecent'
  readonly minWatchTimeoutSeconds: number
  readonly idleTimeoutMs: number
  readonly connectTimeoutMs: number
}

/** Facts of the open connection. */
export interface Connection {
  readonly openedAtMs: number
  readonly timeoutSeconds: number
  /** To the second; `undefined` before the first frame. */
  readonly lastFrameAtMs: number | undefined
  /** The server has sent a bookmark other than the one that ends the initial events. */
  readonly hasBookmark: boolean
}

/** A list under way. */
export interface Listing {
  /** The version asked for; `''` is the most recent. */
  readonly version: string
  readonly page: number
  readonly isFull: boolean
  /** The token of a later page, until its response has begun. */
  readonly continue?: string | undefined
  /** How often this page was asked for again. */
  readonly repeats?: number
}

/** An object by which a server's history is recognised: the latest change we know of. */
export interface Landmark {
  readonly name: string
  readonly namespace: string | undefined
  readonly uid: string
  readonly version: string
}

/** State of one watch; `initialWatchState` is the first. */
export interface WatchState {
  readonly phase: 'idle' | 'listing' | 'streaming' | 'probing' | 'connecting' | 'watching' | 'waiting'
  /** What follows the wait. */
  readonly resumeWith: 'state' | 'watch' | 'probe'
  readonly hasSynced: boolean
  readonly lastVersion: string | undefined
  /** `undefined` when there is none, or when the latest change was a deletion. */
  readonly landmark: Landmark | undefined
  /** The server rejected `lastVersion`, so the next request is for the most recent state. */
  readonly isVersionUnavailable: boolean
  /** The probe did not find the landmark: the next list may belong to another history. */
  readonly isLandmarkGone?: boolean
  /** The landmark that is gone. If it was simply deleted, the resumed watch says so by this version. */
  readonly awaitedDeletion?: { readonly landmark: Landmark; readonly byVersion: string } | undefined
  /** Attempts to resume that a reachable server has failed since a watch last worked. */
  readonly failedResumes?: number
  /** A backoff delay has passed, and no list has begun and no frame has come since. */
  readonly hasWaited?: boolean
  /** This server cuts even its cached lists into pages. */
  readonly isPaginated: boolean
  /** Until then a streamed initial list is not tried again. */
  readonly pagedUntilMs: number
  readonly listing: Listing | undefined
  readonly connection: Connection | undefined
  /** When to give the connection up if no signal comes first. */
  readonly deadlineMs: number | undefined
  readonly consecutiveFailures: number
}

/** An input of the watch state machine: a response, a frame, a failure or a timer. */
export type WatchSignal<T> =
  | { readonly kind: 'start' }
  | { readonly kind: 'opened' }
  | {
      readonly kind: 'page'
      readonly resourceVersion: string
      readonly continue?: string
      /** Of all objects of this list so far; of a probe, what it found. */
      readonly landmark: Landmark | undefined
    }
  /** `landmark`: of all initial events so far. */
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
  /** Wait for the next back-off delay, but at least so long, then say `elapsed`. */
  | { readonly kind: 'wait'; readonly atLeastMs: number }
  /** Drop the open connection; nothing more may be heard of it. */
  | { readonly kind: 'disconnect' }

/** Result of a step. */
export interface WatchTransition<T> {
  readonly state: WatchState
  readonly commands: readonly WatchCommand<T>[]
}

/** What a step may use besides its arguments. */
export interface WatchContext {
  readonly settings: WatchSettings
  readonly nowMs: number
  /** 0 ≤ x < 1; spreads watch timeouts. */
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
