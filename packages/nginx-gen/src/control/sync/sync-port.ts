// The interface through which the synchronizer (synchronizer.ts) reaches nginx, the clock and the log. The controller
// daemon, ingress-ts, implements it, and tests simulate it.
//
// The synchronizer brings nginx up to date with the cluster, and one such run is a "sync". It either reloads nginx, or
// "pushes" backends, certificates and routes to nginx's shared memory, which needs no reload.

import type { Ingress, ObjectRef, Problem } from '@kubewire/kube-model'
import type { DynamicData } from '../../generate/shared-memory/backends.ts'
import type { DataChange, ReloadCause } from '../../generate/shared-memory/changes.ts'
import type { Certificate, NamedFile } from '../../read/model/tls.ts'
import type { Rejection } from '../quarantine/isolate.ts'
import type { Quarantined } from '../quarantine/quarantine.ts'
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
export interface Accepted {
  /** The Ingresses that are new or changed. */
  readonly ingresses: readonly Ingress[]
  readonly problems: readonly Problem[]
  readonly certificates: readonly (readonly [host: string, certificate: Certificate])[]
  /** The `KIND namespace/name` of each Gateway API route that was changed or deleted. */
  readonly routes: readonly string[]
  readonly haveGatewaysChanged: boolean
}

/**
 * An event that the synchronizer reports to the daemon. `adopted` means that it took over a running nginx without a
 * reload, and `quarantined` that it excluded something that nginx rejects.
 */
export type SyncReport =
  | ({ readonly kind: 'accepted' } & Accepted)
  | {
      readonly kind: 'reloaded'
      readonly reasons: readonly string[]
      readonly causes: readonly ReloadCause['kind'][]
      readonly text: string
    }
  | { readonly kind: 'adopted'; readonly text: string }
  | { readonly kind: 'rejected'; readonly message: string }
  | { readonly kind: 'quarantined'; readonly entry: Quarantined }
  /**
   * A change to the access checks of an Ingress or route is waiting for a reload that keeps failing. If `isDenied` is
   * set, its paths answer 503.
   */
  | { readonly kind: 'access-pending'; readonly object: ObjectRef; readonly isDenied: boolean }
  /** nginx rejects what the operator's extension in `file` adds to nginx.conf, so that version of it is ignored. */
  | { readonly kind: 'extension-rejected'; readonly file: string; readonly message: string }
  /** The start of nginx is waiting for `count` referenced Secrets to be read. */
  | { readonly kind: 'unread-secrets'; readonly count: number }
  /** Reported by the `SyncPort` implementation, which retries the push itself. */
  | { readonly kind: 'push-failed'; readonly error: unknown }
  | { readonly kind: 'failed'; readonly error: unknown; readonly failures: number }

/** The synchronizer's side effects. A rejected promise fails the sync, which is then retried. */
export interface SyncPort extends PatternCompiler {
  nowMs(): number
  /** Sets the timer that wakes the synchronizer at `atMs`. It replaces any earlier request. */
  wakeAt(atMs: number): void
  /** Called just before the synchronizer reads the cluster state that the next `accepted` report will describe. */
  beforeUpdate(): void
  /**
   * Called after cluster objects have been translated into configuration. Waits briefly for the Secrets that they
   * refer to for the first time, and resolves to true if the translation should be repeated.
   *
   * @param externalNames - the host names of ExternalName Services to start resolving, if they have changed
   * @param hasStarted - whether the first sync has completed. Until then, the call also waits for those DNS lookups.
   */
  settle(externalNames: readonly string[] | undefined, hasStarted: boolean): Promise<boolean>
  writeFiles(files: readonly NamedFile[]): Promise<void>
  pushChange(change: DataChange): Promise<void>
  /** Pushes the complete data rather than a change. `routes` may be omitted, as after a reload that loaded them. */
  pushAll(data: Omit<DynamicData, 'routes'> & Partial<DynamicData>): Promise<void>
  /** Runs `nginx -t`. Several calls may run concurrently. */
  readonly test: ConfigTest
  /** Starts or reloads nginx, and resolves only when workers with exactly this configuration answer. */
  reload(request: ReloadRequest): Promise<void>
  /** Adds newly pushed routes and their files to a reload in progress, so that the new workers have them too. */
  amendReload(routes: DataChange['routes'], files: readonly NamedFile[]): void
  /** Makes this process the controller of an nginx that another controller process started. */
  takeOver(): Promise<void>
  /** Reports whether workers from before a reload are still running. */
  hasOldWorkers(): boolean
  report(report: SyncReport): void
}
