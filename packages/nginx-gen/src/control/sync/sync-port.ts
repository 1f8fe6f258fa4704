// The interface through which the synchronizer (synchronizer.ts) reaches nginx, the clock and the log. The controller
// daemon, ingress-ts, implements it, and tests simulate it.
//
// The synchronizer brings nginx up to date with the cluster, and one such run is a "sync". It either reloads nginx, or
// "pushes" data to nginx's shared memory, which needs no reload. That data consists of backends, certificates and
// routes: the entries of the table in which Lua looks up a request's host and path.

import type { Ingress, ObjectRef, Problem } from '@kubewire/kube-model'
import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import type { DataChange } from '../../generate/shared-memory/changes.ts'
import type { ReloadCause } from '../../generate/shared-memory/reload-causes.ts'
import type { Certificate, NamedFile } from '../../read/model/tls.ts'
import type { Rejection } from '../quarantine/match-error.ts'
import type { QuarantineEntry } from '../quarantine/quarantine.ts'
import type { PatternCompiler } from '../quarantine/state-options.ts'

/** An nginx.conf and the files that it refers to. */
export interface CandidateConfig {
  readonly text: string
  readonly files: readonly NamedFile[]
}

/** Runs `nginx -t`. Resolves to `undefined` if nginx accepts the configuration. */
export type ConfigTest = (candidate: CandidateConfig) => Promise<Rejection | undefined>

/** Everything that is needed to start or reload nginx. */
export interface ReloadRequest extends CandidateConfig {
  /** The data for shared memory. The new workers must have its routes before their first request. */
  readonly data: DynamicData
  /** Whether another controller process started nginx, so that it lacks this controller's backends and certificates. */
  readonly isForeign: boolean
}

/** What nginx has newly accepted, for writing statuses, Events and metrics. */
export interface AcceptedChanges {
  /** The Ingresses that are new or changed. */
  readonly ingresses: readonly Ingress[]
  readonly problems: readonly Problem[]
  readonly certificates: readonly (readonly [host: string, certificate: Certificate])[]
  /** The `KIND namespace/name` of each Gateway API route object, such as an HTTPRoute, that was changed or deleted. */
  readonly routes: readonly string[]
  readonly haveGatewaysChanged: boolean
}

/** An event of a sync, for the daemon's log, metrics and Kubernetes Events. */
export type SyncReport =
  | ({ readonly kind: 'accepted' } & AcceptedChanges)
  | {
      readonly kind: 'reloaded'
      /** What required the reload, for the log, such as `setting keep-alive changed`. */
      readonly reasons: readonly string[]
      /** The kind of each reason, for metrics. */
      readonly causes: readonly ReloadCause['kind'][]
      /** The new nginx.conf. */
      readonly text: string
    }
  /** The controller took over a running nginx without a reload. `text` is its nginx.conf. */
  | { readonly kind: 'adopted'; readonly text: string }
  | { readonly kind: 'rejected'; readonly message: string }
  /** An object or setting that nginx rejects was excluded from the configuration. */
  | { readonly kind: 'quarantined'; readonly entry: QuarantineEntry }
  /**
   * A change to an access restriction of `object`, such as `auth-url`, is waiting for a reload that keeps failing.
   * If `isDenied` is true, the restriction is new, and its paths answer 503 until a reload succeeds.
   */
  | { readonly kind: 'access-pending'; readonly object: ObjectRef; readonly isDenied: boolean }
  /**
   * nginx rejects the configuration that an extension generates. `file` is the JavaScript module that `--extension`
   * loads, and its current version is ignored.
   */
  | { readonly kind: 'extension-rejected'; readonly file: string; readonly message: string }
  /** The start of nginx is waiting for `count` referenced Secrets to be read. */
  | { readonly kind: 'unread-secrets'; readonly count: number }
  /** One attempt to push failed. The `SyncEffects` implementation reports this itself, before it tries again. */
  | { readonly kind: 'push-failed'; readonly error: unknown }
  /** The sync failed. `failures` is the number of consecutive failed syncs. */
  | { readonly kind: 'failed'; readonly error: unknown; readonly failures: number }

/**
 * The synchronizer's side effects. A rejected promise fails the sync, which is then retried. `PatternCompiler` adds a
 * method that has the running nginx check whether regexes compile.
 */
export interface SyncEffects extends PatternCompiler {
  nowMs(): number
  /** Sets the timer that wakes the synchronizer at `atMs`. It replaces any earlier request. */
  wakeAt(atMs: number): void
  /**
   * Called just after the synchronizer has read the cluster state. The daemon records its resource versions here, to
   * know which ones the next `accepted` report covers.
   */
  afterUpdate(): void
  /**
   * Waits briefly for newly referenced Secrets, after cluster objects have been translated into configuration.
   * Resolves to true if the translation should be repeated with what has arrived.
   *
   * @param externalNames - the host names of ExternalName Services to start resolving, or `undefined` if unchanged
   * @param hasSyncedOnce - whether the first sync has completed. Until then, the call also waits for those DNS lookups.
   */
  waitForDependencies(externalNames: readonly string[] | undefined, hasSyncedOnce: boolean): Promise<boolean>
  writeFiles(files: readonly NamedFile[]): Promise<void>
  pushChange(change: DataChange): Promise<void>
  /** Pushes the complete data rather than a change. `routes` may be omitted, as after a reload that loaded them. */
  pushAll(data: Omit<DynamicData, 'routes'> & Partial<DynamicData>): Promise<void>
  /** Runs `nginx -t`. Several calls may run concurrently. */
  readonly test: ConfigTest
  /**
   * Starts or reloads nginx, and resolves only when workers with exactly this configuration answer. The result is how
   * many milliseconds it first waited for old workers to exit.
   */
  reload(request: ReloadRequest): Promise<number>
  /** Adds newly pushed routes and their files to a reload in progress, so that the new workers have them too. */
  amendReload(routes: DataChange['routes'], files: readonly NamedFile[]): void
  /** Makes this process the controller of an nginx that another controller process started. */
  takeOver(): Promise<void>
  /** Reports whether workers from before a reload are still running. */
  hasOldWorkers(): boolean
  report(report: SyncReport): void
}
