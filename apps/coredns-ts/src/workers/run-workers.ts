// The primary process of `-workers N`, started by main.ts. It serves no queries: it forks the workers, forwards reloads
// and shutdown to them, and relays their requests for each other's metrics and readiness.
//
// Each worker is a complete server with its own watches, and shares every port with the others. The first worker tries
// the startup and each reload alone, so a failure there does not affect the others.

import cluster, { type Worker } from 'node:cluster'
import { once } from 'node:events'
import type { MessageFromWorker, MessageToWorker, WorkerReportKind } from './worker-messages.ts'

/** A handle on the running workers. */
export interface RunningWorkers {
  /** The startup lines, which list the served zones and the version. */
  readonly startupText: string
  /** Reloads the workers one at a time, beginning with the first, and stops at the first failure. */
  reload(): Promise<void>
  /** Shuts all workers down, and resolves to the highest of their exit codes. */
  shutDown(): Promise<number>
}

/** A worker that does not report its metrics or readiness within this time is omitted from the result. */
const reportTimeoutMs = 2000
/** The timeout for one worker's reload, which may have to wait for lists from the API server. */
const reloadTimeoutMs = 60_000

/** The environment variable that holds a worker's number, starting at 1. */
export const workerNumberVariable = 'KUBEWIRE_WORKER'

/**
 * Starts the first worker and, once it is serving, the other `count - 1`. If a worker fails to start, stops the rest
 * and resolves to its exit code.
 *
 * @param onWorkerLost - called with the number and exit code of a worker that exits unexpectedly. The caller should
 * then stop the others, as a crash would stop every thread of a single process.
 */
export async function runWorkers(
  count: number,
  onWorkerLost: (workerNumber: number, exitCode: number) => void,
): Promise<RunningWorkers | number> {
  // Let the workers accept connections themselves. The round-robin policy would pass each connection through this
  // process.
  cluster.schedulingPolicy = cluster.SCHED_NONE
  const supervisor = new WorkerSupervisor(onWorkerLost)
  const otherNumbers = Array.from({ length: count }, (_, i) => i + 1).slice(1)
  let startupExitCode = await supervisor.start(1)
  if (startupExitCode === undefined) {
    const exitCodes = await Promise.all(otherNumbers.map((workerNumber) => supervisor.start(workerNumber)))
    startupExitCode = exitCodes.find((code) => code !== undefined)
  }
  if (startupExitCode === undefined) return supervisor
  await supervisor.shutDown()
  return startupExitCode
}

class WorkerSupervisor implements RunningWorkers {
  startupText = ''
  private readonly onWorkerLost: (workerNumber: number, exitCode: number) => void
  private readonly workers = new Map<number, Worker>()
  private readonly servingWorkers = new Set<Worker>()
  /** The callbacks of the requests that await a worker's reply, by request ID. */
  private readonly pendingRequests = new Map<number, (value: unknown) => void>()
  private nextId = 1
  private isShuttingDown = false
  private highestExitCode = 0
  /** The latest reload. The next one is chained to it, so that reloads never overlap. */
  private latestReload: Promise<void> = Promise.resolve()

  constructor(onWorkerLost: (workerNumber: number, exitCode: number) => void) {
    this.onWorkerLost = onWorkerLost
  }

  /** Forks a worker. Resolves to `undefined` once it is serving, or to its exit code if it exits first. */
  async start(workerNumber: number): Promise<number | undefined> {
    const worker = cluster.fork({ [workerNumberVariable]: String(workerNumber) })
    this.workers.set(workerNumber, worker)
    const started = new Promise<undefined>((resolve) => {
      worker.on('message', (message: MessageFromWorker) => {
        if (message.kind === 'serving') {
          this.servingWorkers.add(worker)
          this.startupText = message.startText
          resolve(undefined)
        } else this.receive(worker, message)
      })
    })
    // A worker that a signal has killed has no exit code, and counts as having exited with 1.
    const exited = once(worker, 'exit').then(([code]) => Number(code ?? 1))
    const startupExitCode = await Promise.race([started, exited])
    const hasStarted = startupExitCode === undefined
    void exited.then((code) => {
      this.workers.delete(workerNumber)
      this.highestExitCode = Math.max(this.highestExitCode, code)
      // A failed start is reported through the return value instead.
      if (!this.isShuttingDown && hasStarted) this.onWorkerLost(workerNumber, code)
    })
    return startupExitCode
  }

  reload(): Promise<void> {
    this.latestReload = this.latestReload.then(async () => {
      for (const worker of this.workers.values()) {
        const isLoaded = await this.request(worker, (id) => ({ kind: 'reload', id }), reloadTimeoutMs)
        if (isLoaded !== true) return
      }
    })
    return this.latestReload
  }

  async shutDown(): Promise<number> {
    this.isShuttingDown = true
    const exits = [...this.workers.values()].map(async (worker) => {
      const exit = once(worker, 'exit')
      send(worker, { kind: 'end' })
      await exit
    })
    await Promise.all(exits)
    return this.highestExitCode
  }

  private receive(worker: Worker, message: Exclude<MessageFromWorker, { kind: 'serving' }>): void {
    switch (message.kind) {
      // The worker's reply to a request: its metrics or readiness for `tell`, or whether it succeeded for `reload`.
      case 'told':
        this.pendingRequests.get(message.id)?.(message.value)
        return
      // The worker asks for a reload of all workers, for example because the Corefile has changed.
      case 'changed':
        void this.reload()
        return
      // The worker asks for the metrics or readiness of all workers. `reportKind` says which of the two.
      case 'gather':
        void this.gatherReports(message.reportKind).then((values) =>
          send(worker, { kind: 'gathered', id: message.id, values }),
        )
    }
  }

  /** Requests each worker's metrics or readiness with a `tell` message, and returns the replies that arrive in time. */
  private async gatherReports(reportKind: WorkerReportKind): Promise<readonly unknown[]> {
    // Query the serving workers. The first worker is included even while it starts, so that it can answer `/ready` and
    // `/metrics` before the others exist.
    const [first] = this.workers.values()
    const targets = [...this.workers.values()].filter((worker) => worker === first || this.servingWorkers.has(worker))
    const reports = targets.map((worker) =>
      this.request(worker, (id) => ({ kind: 'tell', id, reportKind }), reportTimeoutMs),
    )
    return (await Promise.all(reports)).filter((value) => value !== undefined)
  }

  /** Sends a request to a worker, and resolves to its reply, or to `undefined` if the worker exits or times out. */
  private request(worker: Worker, buildMessage: (id: number) => MessageToWorker, timeoutMs: number): Promise<unknown> {
    const id = this.nextId++
    return new Promise((resolve) => {
      const end = (value: unknown): void => {
        clearTimeout(timer)
        worker.off('exit', giveUp)
        this.pendingRequests.delete(id)
        resolve(value)
      }
      const giveUp = (): void => end(undefined)
      const timer = setTimeout(giveUp, timeoutMs)
      worker.once('exit', giveUp)
      this.pendingRequests.set(id, end)
      send(worker, buildMessage(id))
    })
  }
}

function send(worker: Worker, message: MessageToWorker): void {
  if (worker.isConnected()) worker.send(message)
}
