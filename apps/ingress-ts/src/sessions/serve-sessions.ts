// The Unix socket on which nginx's workers re-authorize their open sessions, such as WebSockets, gRPC streams and TCP
// connections. A worker submits its sessions, and the controller replies which of them the current configuration would
// deny, so that revoking access also ends existing sessions. The request and the response are one line of JSON each.

import { createServer, type Server, type Socket } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import {
  decodeWorkerQuery,
  type SessionRules,
  type WorkerInstructions,
  WorkerQueryHandler,
} from '@kubewire/nginx-gen/internal'
import { listenForWorkers } from '../nginx/listen-for-workers.ts'
import type { SessionReporter } from './session-report.ts'
import { isProcessRunning } from './worker-files.ts'

/** The dependencies of `serveSessions`. */
export interface SessionParts {
  /**
   * Returns the access rules to check sessions against. Returns `undefined` until the controller has first applied the
   * cluster state to nginx, because until then every session would appear to have lost its Ingress.
   */
  readonly accessRules: () => SessionRules | undefined
  /** Returns the additional instructions for a worker, such as to end all its sessions. */
  readonly instructionsFor: (pid: number) => WorkerInstructions
  /** Reports denied and ended sessions to the operator. */
  readonly reporter: SessionReporter
  readonly log: Log
}

/** The size limit of a request, which contains at most 1,000 sessions. */
const maxRequestBytes = 64 * 2 ** 20
const requestTimeoutMs = 5000
/** No more of a request's sessions are checked after this time, to free the event loop. The worker resubmits them. */
const timeSliceMs = 25
/** How often the state of workers that have exited is discarded. */
const sweepIntervalMs = 2000

/** Listens on `path`. A worker that gets no response keeps its previous decisions, and tries again. */
export async function serveSessions(
  path: string,
  { accessRules, instructionsFor, reporter, log }: SessionParts,
): Promise<Server> {
  // Decides on the submitted sessions, and keeps state for each worker until `forget` is called.
  const reauthorizer = new WorkerQueryHandler()
  const pids = new Set<number>()
  const answerLine = (line: string): string => {
    const request = decodeWorkerQuery(JSON.parse(line))
    if (request === undefined)
      throw new Error('expected a process ID and a sequence number; stop the nginx workers of ingress-ts 0.3.0')
    pids.add(request.pid)
    reporter.recordRequest(request)
    const currentRules = accessRules()
    const instructions = instructionsFor(request.pid)
    // Both responses make the worker keep its previous decisions. An order to stop cannot wait for the rules, because
    // the first sync may be waiting for that worker to exit.
    if (currentRules === undefined)
      return instructions.stop ? `${JSON.stringify({ refusals: [], changed: [], stop: true })}\n` : ''
    const endMs = performance.now() + timeSliceMs
    // `outcome.answer` is for the worker. The other fields, such as the newly denied sessions, are for `reporter`.
    const outcome = reauthorizer.answer(request, instructions, currentRules, () => performance.now() < endMs)
    reporter.recordResponse(outcome)
    return `${JSON.stringify(outcome.answer)}\n`
  }
  const forgetExitedWorkers = (): void => {
    for (const pid of [...pids].filter((workerPid) => !isProcessRunning(workerPid))) {
      pids.delete(pid)
      reauthorizer.forget(pid)
      reporter.forgetWorker(pid)
    }
  }
  const server = createServer((socket) => {
    readLine(socket, (line) => {
      try {
        socket.end(answerLine(line))
      } catch (error) {
        log.error('failed to check the sessions of an nginx worker, which will ask again', { error: `${error}` })
        socket.destroy()
      }
    })
  })
  await listenForWorkers(server.unref(), path)
  const timer = setInterval(forgetExitedWorkers, sweepIntervalMs).unref()
  server.on('error', (error) =>
    log.error('failed to accept an nginx worker, which will ask again', { error: `${error}` }),
  )
  return server.on('close', () => clearInterval(timer))
}

function readLine(socket: Socket, onLine: (line: string) => void): void {
  let text = ''
  socket.setEncoding('utf8').setTimeout(requestTimeoutMs, () => socket.destroy())
  socket.on('error', () => socket.destroy())
  socket.on('data', (chunk: string) => {
    text += chunk
    if (text.length > maxRequestBytes) socket.destroy()
    else if (chunk.endsWith('\n')) onLine(text)
  })
}
