// The IPC messages between the primary process of `-workers N` (run-workers.ts) and its workers (join-group.ts).

/** The values that can be requested from every worker. */
export interface WorkerReports {
  /** The worker's metrics in the Prometheus text format, for `/metrics`. */
  readonly metrics: string
  /** The names of the worker's plugins that are not ready, for `/ready`. */
  readonly waiting: readonly string[]
}

export type WorkerReportKind = keyof WorkerReports

/** A message from a worker to the primary process. */
export type FromWorker =
  /** The worker is listening. `startText` holds its startup lines. */
  | { readonly kind: 'serving'; readonly startText: string }
  /** Requests the report named `fact` from all workers. The primary process replies with `gathered`. */
  | { readonly kind: 'gather'; readonly id: number; readonly fact: WorkerReportKind }
  /** The worker's reply to a `tell` or `reload` request. */
  | { readonly kind: 'told'; readonly id: number; readonly value: unknown }
  /** The Corefile has changed, so all workers should reload. */
  | { readonly kind: 'changed' }

/**
 * A message from the primary process to a worker. `tell` requests one of the worker's `WorkerReports`, `gathered`
 * answers its `gather` with the reports of all workers, and `end` makes it shut down.
 */
export type ToWorker =
  | { readonly kind: 'tell'; readonly id: number; readonly fact: WorkerReportKind }
  | { readonly kind: 'gathered'; readonly id: number; readonly values: readonly unknown[] }
  /** Requests a reload. The worker replies with `told`, whose value is true if the reload succeeded. */
  | { readonly kind: 'reload'; readonly id: number }
  | { readonly kind: 'end' }
