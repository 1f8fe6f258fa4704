// The states, events and commands of the state machine in sync-machine.ts, which decides how a change reaches nginx: by
// a *push* of data to shared memory, or by `nginx -t` and a reload. A *sync* is one pass from rendering the
// configuration to serving it. A *side push* is a push that runs alongside a slow phase, such as a reload.
//
// The *base configuration* is nginx.conf without its settings classes.

/**
 * What the machine is doing. The less obvious phases are:
 *
 * - `adopting`: taking over an nginx that another controller process started, without a reload;
 * - `checking-regexes`: having the running nginx compile new regexes;
 * - `pushing-early`: pushing what the running configuration can already serve, before a reload;
 * - `isolating`: searching for the object that makes `nginx -t` fail.
 */
export type SyncPhase =
  | 'idle'
  | 'waiting'
  | 'rendering'
  | 'adopting'
  | 'checking-regexes'
  | 'pushing'
  | 'pushing-early'
  | 'testing'
  | 'isolating'
  | 'reloading'

/**
 * The configuration that nginx's workers have loaded: the ID of its base configuration, and the names of its
 * settings classes.
 */
export interface LoadedConfig {
  readonly baseConfigId: string
  readonly settingsClasses: ReadonlySet<string>
}

/** A summary of the configuration that was last rendered. */
interface WantedConfig {
  readonly baseConfigId: string
  readonly settingsClasses: readonly string[]
  /** Whether there are regexes that nginx has not yet checked. */
  readonly hasUncheckedRegexes: boolean
  /** The number of Secrets that are still being fetched. The first sync waits for them. */
  readonly unreadSecretCount: number
  /** True with the ConfigMap's `enable-serial-reloads` while workers of an earlier configuration still run. */
  readonly mustDelayReload: boolean
}

/**
 * What a push sends: only the changes, all data, or all data except the routes. `all-but-routes` is used after a
 * reload, in which nginx loads the routes itself.
 */
export type PushScope = 'changes' | 'all-but-routes' | 'all'

/** The state of the machine. */
export interface NginxSyncState {
  readonly phase: SyncPhase
  /** Whether anything has changed since the last rendering. */
  readonly isDirty: boolean
  /** `undefined` before the first rendering, and after nginx has exited, so that the sync starts over. */
  readonly wanted: WantedConfig | undefined
  /** `undefined` while nginx is not running, or is running an unknown configuration. */
  readonly loaded: LoadedConfig | undefined
  /** Whether another controller process started nginx, so that its shared-memory data is unknown. */
  readonly isForeign: boolean
  /** Whether the first sync has completed. */
  readonly hasSyncedOnce: boolean
  readonly nextPushScope: PushScope
  /** The earliest time at which the next rendering may start. */
  readonly nextRenderMs: number
  /** The earliest time at which the rate limit allows the next reload. */
  readonly nextReloadMs: number
  /** The number of failures since the last successful sync. */
  readonly failures: number
  /**
   * Whether anything has changed since the last rendering or side push. A side push clears this but not `isDirty`,
   * because it may send only a part of the change.
   */
  readonly hasUnpushedChanges: boolean
  /**
   * `undefined` unless a side push is running, and then initially empty. If the slow phase finishes first, its event
   * waits in `deferredEvent` until the push is done.
   */
  readonly sidePush: { readonly deferredEvent?: NginxSyncEvent } | undefined
}

/**
 * An input of the machine. The following kinds may arrive at any time, and the others report the result of a command.
 *
 * - `changed`: the input has changed;
 * - `elapsed`: the time of a `wake` command has come;
 * - `exited`: nginx has exited;
 * - `data-lost`: a push has failed, so all data must be pushed again;
 * - `overdue`: reloads have been failing for a long time. A path whose new access check is not loaded yet may now have
 *   to be denied.
 */
export type NginxSyncEvent =
  | { readonly kind: 'changed' | 'elapsed' | 'exited' | 'data-lost' | 'overdue' }
  | { readonly kind: 'rendered'; readonly wanted: WantedConfig }
  | { readonly kind: 'adopted' | 'regexes-checked' | 'pushed' | 'tested' | 'quarantined' | 'side-pushed' }
  | { readonly kind: 'rejected'; readonly message: string }
  /** `waitedMs` is how long the reload waited for old workers to exit. */
  | { readonly kind: 'reloaded'; readonly loaded: LoadedConfig; readonly waitedMs?: number | undefined }
  /** `hasUnpushedChanges` means that part of the change can still be pushed despite the failure. */
  | { readonly kind: 'failed'; readonly error: unknown; readonly hasUnpushedChanges?: boolean }

/**
 * An action for the synchronizer. The less obvious kinds are:
 *
 * - `accept`: records the served versions of the objects as the last good ones, to fall back on if a later version is
 *   rejected. It also reports the change, which causes statuses to be written;
 * - `report-unread`: reports that the first sync is still waiting for Secrets.
 */
export type NginxSyncCommand =
  | { readonly kind: 'render' | 'adopt' | 'check-regexes' | 'test' | 'reload' | 'accept' | 'report-unread' }
  | { readonly kind: 'push'; readonly scope: PushScope }
  | { readonly kind: 'push-early' | 'side-push'; readonly loaded: LoadedConfig }
  | { readonly kind: 'isolate'; readonly message: string }
  | { readonly kind: 'report-failure'; readonly error: unknown; readonly failures: number }
  | { readonly kind: 'wake'; readonly atMs: number }

/** The result of a transition: the next state, and the commands to execute. */
export interface SyncStep {
  readonly state: NginxSyncState
  readonly commands: readonly NginxSyncCommand[]
}

/** The current time and the rate limit for reloads. */
export interface SyncContext {
  readonly nowMs: number
  readonly reloadsPerSecond: number
}
