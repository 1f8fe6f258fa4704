// The options shared by `watchResource`, `createInformer` and `createInformerFactory`.

import type { WatchError } from '../api/watch-error.ts'
import type { Clock } from '../clock.ts'
import type { Backoff } from './backoff.ts'

/** Controls how a resource is listed and watched. The defaults match client-go's, where it has an equivalent. */
export interface WatchResourceOptions {
  /**
   * How to list the objects. `streaming` uses a watch with `sendInitialEvents`, and `paged` uses list requests. `auto`,
   * the default, tries streaming, and uses pages for an hour if the server does not support it.
   */
  readonly initialList?: 'auto' | 'streaming' | 'paged'
  /**
   * The number of objects per page. Defaults to 500. A relist is normally not paginated, so that the API server's watch
   * cache can serve it. Setting this option paginates relists too.
   */
  readonly pageSize?: number
  /**
   * The consistency of the first paged list. `any`, the default, allows a possibly stale response from the API server's
   * cache (`resourceVersion=0`). `mostRecent` requests a consistent read.
   */
  readonly listSemantics?: 'any' | 'mostRecent'
  /**
   * Each watch request has a random `timeoutSeconds` between this value and twice this value, so that the watches of
   * many clients do not end together. The watch is resumed when the server ends it. Defaults to 300.
   */
  readonly minWatchTimeoutSeconds?: number
  /**
   * A watch reconnects after this long without an event or bookmark. Defaults to 70 seconds, because kube-apiserver
   * sends a bookmark every 60.
   */
  readonly idleTimeoutMs?: number
  /**
   * The time limit for receiving response headers. Defaults to 5 minutes, because retrying only adds load to a slow
   * server.
   */
  readonly connectTimeoutMs?: number
  /**
   * The delays between failed attempts. By default they grow from 0.8 to 30 seconds, plus jitter, and a request that
   * lost its connection or got a Retry-After header first has up to ten quick retries. A custom backoff replaces both.
   */
  readonly backoff?: Backoff
  /** The clock for delays and timeouts. Defaults to `systemClock`; tests can pass `fakeClock()`. */
  readonly clock?: Clock
  /** The random source for jitter. Defaults to `Math.random`. */
  readonly random?: () => number
  /**
   * Called with each reported error, even if the next retry fixes it. An error does not stop the watch. By default,
   * errors that no subscriber of `errors$` receives are written to stderr.
   */
  readonly onError?: (error: WatchError) => void
}
