// How a watch behaves; one set of options for `watchResource`, informers and factories.

import type { WatchError } from '../api/watch-error.ts'
import type { Clock } from '../clock.ts'
import type { Backoff } from './backoff.ts'

/** Options of every watch; the defaults are client-go's where it has one. */
export interface WatchResourceOptions {
  /** How the state is obtained: `auto` tries the streamed list once and falls back to pages for an hour. */
  readonly initialList?: 'auto' | 'streaming' | 'paged'
  /** Objects per page; default 500. Set, it is used for every list, also those a cache would serve whole. */
  readonly pageSize?: number
  /** `any` (default): the first list may be answered from a cache (version "0"); `mostRecent`: a consistent read. */
  readonly listSemantics?: 'any' | 'mostRecent'
  /** Each watch asks the server to end it after 1–2 times this; default 300. */
  readonly minWatchTimeoutSeconds?: number
  /** A watch is resumed on a new connection after this long without a frame; default 70 000. Bookmarks come every 60 s. */
  readonly idleTimeoutMs?: number
  /** Until response headers; default 300 000, because asking a slow server again only adds to its load. */
  readonly connectTimeoutMs?: number
  readonly backoff?: Backoff
  readonly clock?: Clock
  readonly random?: () => number
  /** Called for every error, including those that the next retry fixes. */
  readonly onError?: (error: WatchError) => void
}
