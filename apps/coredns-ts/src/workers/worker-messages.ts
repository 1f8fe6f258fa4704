// The IPC messages between the primary process and the N worker processes that the `-workers N` flag starts.
//
// An HTTP request for `/metrics` or `/ready` reaches one worker, but its response must cover all of them:
//   1. That worker sends `gather` to the primary process.
//   2. The primary process sends `tell` to the first worker and every serving one. Each sends its report in `told`.
//   3. The primary process returns the reports to the requesting worker in `gathered`.
// A reply has the `id` of its request.

/** The values that can be requested from every worker. */
export interface WorkerReports {
  /** The worker's metrics in the Prometheus text format, for `/metrics`. */
  readonly metrics: string
  /** The names of the worker's plugins that are not ready, for `/ready`. */
  readonly waiting: readonly string[]
}

export type WorkerReportKind = keyof WorkerReports

/** A message from a worker to the primary process. */
export type MessageFromWorker =
  /** The worker is listening. `startText` holds its startup lines. */
  | { readonly kind: 'serving'; readonly startText: string }
  /** Requests the report named `reportKind` from all workers. The primary process replies with `gathered`. */
  | { readonly kind: 'gather'; readonly id: number; readonly reportKind: WorkerReportKind }
  /** The worker's reply to a `tell` or `reload` request. */
  | { readonly kind: 'told'; readonly id: number; readonly value: unknown }
  /** The Corefile has changed, so all workers should reload. */
  | { readonly kind: 'changed' }

/** A message from the primary process to a worker. */
export type MessageToWorker =
  /** Requests this worker's report named `reportKind`. The worker replies with `told`. */
  | { readonly kind: 'tell'; readonly id: number; readonly reportKind: WorkerReportKind }
  /** The reply to `gather`. `values` holds the workers' reports. */
  | { readonly kind: 'gathered'; readonly id: number; readonly values: readonly unknown[] }
  /** Requests a reload. The worker replies with `told`, whose value is true if the reload succeeded. */
  | { readonly kind: 'reload'; readonly id: number }
  /** Makes the worker shut down. */
  | { readonly kind: 'end' }
