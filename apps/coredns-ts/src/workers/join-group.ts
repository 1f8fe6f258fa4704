// With `-workers N`, a primary process runs N worker processes that serve DNS on the same ports. This file is a
// worker's end of the IPC channel to the primary process, through which the workers combine their metrics and
// readiness, and reload the Corefile together.

import type { MessageFromWorker, MessageToWorker, WorkerReportKind, WorkerReports } from './worker-messages.ts'

/** A worker's handle on the group of all workers. */
export interface WorkerGroup {
  /** Whether this is the first worker, which tries the startup and each reload before the others. */
  readonly isFirstWorker: boolean
  /** Collects the metrics or the readiness of every worker, including this one. */
  gatherReports<F extends WorkerReportKind>(reportKind: F): Promise<readonly WorkerReports[F][]>
  /** Reports that the Corefile has changed, so that all workers reload it. */
  requestReload(): void
  /** Reports that this worker is listening. Once all are, the primary prints the startup lines, `startText`. */
  reportServing(startText: string): void
  /** Registers the handler for report and reload requests. Those that arrive before this call are ignored. */
  setRequestHandler(handler: PrimaryRequestHandler): void
}

/** Handles the requests that the primary process sends to this worker. */
export interface PrimaryRequestHandler {
  /** Returns this worker's metrics text, or the names of its plugins that are not ready. */
  report(reportKind: WorkerReportKind): WorkerReports[WorkerReportKind] | Promise<WorkerReports[WorkerReportKind]>
  /** Reloads the Corefile, and resolves to whether the new one is being served. */
  reload(): Promise<boolean>
}

/**
 * Starts listening for messages from the primary process. Calls `onShutDown` when the primary process tells this worker
 * to shut down.
 */
export function joinWorkerGroup(isFirstWorker: boolean, onShutDown: () => void): WorkerGroup {
  // The callbacks of the `gatherReports` calls that await a reply, by request ID.
  const pendingGathers = new Map<number, (values: readonly unknown[]) => void>()
  let requestHandler: PrimaryRequestHandler | undefined
  let nextId = 1
  process.on('message', (message: MessageToWorker) => {
    if (message.kind === 'end') onShutDown()
    else if (message.kind === 'gathered') {
      pendingGathers.get(message.id)?.(message.values)
      pendingGathers.delete(message.id)
    } else if (requestHandler !== undefined) void answerPrimaryRequest(requestHandler, message)
  })
  return {
    isFirstWorker,
    gatherReports<F extends WorkerReportKind>(reportKind: F) {
      const id = nextId++
      return new Promise<readonly WorkerReports[F][]>((resolve) => {
        pendingGathers.set(id, (values) => resolve(values as readonly WorkerReports[F][]))
        send({ kind: 'gather', id, reportKind })
      })
    },
    requestReload: () => send({ kind: 'changed' }),
    reportServing: (startText) => send({ kind: 'serving', startText }),
    setRequestHandler(handler) {
      requestHandler = handler
    },
  }
}

/**
 * Handles a request from the primary process. `reload` asks this worker to reload the Corefile, and `tell` asks for its
 * metrics or readiness, as `reportKind` specifies. Both results are sent back in a `told` message.
 */
async function answerPrimaryRequest(
  requestHandler: PrimaryRequestHandler,
  message: Extract<MessageToWorker, { kind: 'tell' | 'reload' }>,
): Promise<void> {
  const value =
    message.kind === 'reload' ? await requestHandler.reload() : await requestHandler.report(message.reportKind)
  send({ kind: 'told', id: message.id, value })
}

function send(message: MessageFromWorker): void {
  // The channel is closed once the primary process has exited, and this worker then exits too.
  if (process.connected) process.send?.(message)
}
