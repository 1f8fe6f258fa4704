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
   * The number of objects per page. Defaults to 500. If set, it also applies to relists that the watch cache would
   * otherwise serve in one response.
   */
  readonly pageSize?: number
  /**
   * The consistency of the first paged list. `any`, the default, allows a cached response (version "0"). `mostRecent`
   * requests a consistent read.
   */
  readonly listSemantics?: 'any' | 'mostRecent'
  /**
   * The minimum of a watch's `timeoutSeconds`. Each watch picks a random timeout of up to twice this value, and is
   * resumed when the server ends it. Defaults to 300.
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
  /** The delays between failed attempts. Defaults to client-go's policy; see `exponentialBackoff`. */
  readonly backoff?: Backoff
  /** The clock for delays and timeouts. Defaults to `systemClock`; tests can pass `fakeClock()`. */
  readonly clock?: Clock
  /** The random source for jitter. Defaults to `Math.random`. */
  readonly random?: () => number
  /** Called for every error, including those that the next retry fixes. */
  readonly onError?: (error: WatchError) => void
}
