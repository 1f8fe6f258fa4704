// Runs kubectl and helm in parallel behind a synchronous API, for workspace.ts. A worker thread starts the programs,
// and the calling thread blocks until it has a result.
import { spawnSync } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { manifestLimits } from '@kubewire/kube-model/manifest'

/** The output and outcome of a program. */
export interface ProgramExit {
  readonly stdout: string
  readonly stderr: string
  /**
   * Absent if the program succeeded. `code` is a system error such as `ENOENT`, the exit status, or `null` if a signal
   * ended the program.
   */
  readonly failure?: { readonly code: string | number | null; readonly message: string } | undefined
}

/** Runs programs in parallel. */
export interface ProgramRunner {
  /** Schedules a program, and returns a function that blocks until it has exited. */
  start(program: string, args: readonly string[], env?: object): () => ProgramExit
  close(): void
}

interface ProgramJob {
  readonly id: number
  readonly program: string
  readonly args: readonly string[]
  readonly options: { encoding: 'utf8'; env: NodeJS.ProcessEnv; maxBuffer: number; timeout: number }
}

const timeoutMs = 300_000

// The worker's code is a string, so that the bundle needs no separate file for it. The worker runs up to `limit` jobs
// at once, posts each result to `port`, and then increments the shared counter `finished`.
const threadSource = `
const { workerData: { port, finished, limit } } = require('node:worker_threads')
const { execFile } = require('node:child_process')
const waiting = []
let running = 0
function next() {
  if (running === limit || waiting.length === 0) return
  const { id, program, args, options } = waiting.shift()
  const done = (error, stdout = '', stderr = '') => {
    port.postMessage({ id, stdout, stderr, failure: error ? { code: error.code, message: error.message } : undefined })
    Atomics.add(finished, 0, 1)
    Atomics.notify(finished, 0)
    running--
    next()
  }
  running++
  try { execFile(program, args, options, done).stdin?.end() } catch (error) { done(error) }
}
port.on('message', (job) => { waiting.push(job); next() })
`

/**
 * Creates a runner.
 *
 * @param limit - the maximum number of programs that run at once
 */
export function createProgramRunner(limit: number = availableParallelism()): ProgramRunner {
  const exits = new Map<number, ProgramExit>()
  // The worker increments this counter after each result, which wakes the caller from `Atomics.wait`.
  const finished = new Int32Array(new SharedArrayBuffer(4))
  let thread: { readonly worker: Worker; readonly port: MessagePort } | undefined
  // While there is no worker, a single job is held back. If it is awaited before a second one is started, it runs
  // synchronously, which saves starting the worker.
  let deferredJob: ProgramJob | undefined
  let nextJobId = 0

  const send = (job: ProgramJob): void => {
    if (thread === undefined) {
      const { port1, port2: port } = new MessageChannel()
      const workerData = { port, finished, limit }
      thread = {
        worker: new Worker(threadSource, { eval: true, execArgv: [], workerData, transferList: [port] }),
        port: port1,
      }
    }
    thread.port.postMessage(job)
  }

  const waitFor = (job: ProgramJob): ProgramExit => {
    if (deferredJob === job) {
      deferredJob = undefined
      exits.set(job.id, runSynchronously(job))
    }
    for (;;) {
      // Read the counter before the port, so that a result that arrives in between makes `Atomics.wait` return at once.
      const finishedCount = Atomics.load(finished, 0)
      const exit = exits.get(job.id)
      if (exit !== undefined) return exit
      const { message } = (thread && receiveMessageOnPort(thread.port)) ?? {}
      if (message !== undefined) exits.set(message.id, message)
      // A program is stopped after `timeoutMs`, so if no result arrives in twice that time, the worker has failed.
      else if (Atomics.wait(finished, 0, finishedCount, 2 * timeoutMs) === 'timed-out')
        throw new Error(`${job.program} was never started`)
    }
  }

  return {
    start: (program, args, env = {}) => {
      const options = {
        encoding: 'utf8',
        // With Go's default, kubectl and helm spend a third of a short run collecting garbage.
        env: { GOGC: '400', ...process.env, ...env },
        maxBuffer: manifestLimits.maxBytes,
        timeout: timeoutMs,
      } as const
      const job = { id: nextJobId++, program, args, options }
      if (thread === undefined && deferredJob === undefined) deferredJob = job
      else {
        if (deferredJob !== undefined) send(deferredJob)
        send(job)
        deferredJob = undefined
      }
      return () => waitFor(job)
    },
    close: () => {
      thread?.port.close()
      void thread?.worker.terminate()
    },
  }
}

function runSynchronously({ program, args, options }: ProgramJob): ProgramExit {
  const { status, stdout, stderr, error } = spawnSync(program, args, options)
  const { code = status, message = '' } = (error ?? {}) as Partial<NodeJS.ErrnoException>
  return {
    stdout: stdout ?? '',
    stderr: stderr ?? '',
    failure: status === 0 && error === undefined ? undefined : { code, message },
  }
}
