// Answers the workers of both nginx when they ask which of their sessions would now be refused: one line of JSON each way.

import { createServer, type Server, type Socket } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import { decodeQuestion, type SessionRules, WorkerAnswers, type WorkerOrders } from '@kubewire/nginx-gen/internal'
import { listenForWorkers } from '../nginx/listen-for-workers.ts'
import type { SessionReport } from './session-report.ts'
import { isRunning } from './worker-files.ts'

/** What the answers come from. */
export interface SessionParts {
  /** `undefined` until the first sync, when every session would seem to have lost its Ingress. */
  readonly rules: () => SessionRules | undefined
  readonly ordersFor: (pid: number) => WorkerOrders
  readonly report: SessionReport
  readonly log: Log
}

/** A question has at most 1,000 sessions. */
const mostQuestionBytes = 64 * 2 ** 20
const questionLimitMs = 5000
/** After this long, other work gets its turn. */
const turnMs = 25
const sweepIntervalMs = 2000

/** Listens on this path. A worker that gets no answer keeps what it knew, and asks again. */
export async function serveSessions(path: string, { rules, ordersFor, report, log }: SessionParts): Promise<Server> {
  const answers = new WorkerAnswers()
  const pids = new Set<number>()
  const answerLine = (line: string): string => {
    const question = decodeQuestion(JSON.parse(line))
    if (question === undefined) throw new Error('expected the process ID of a worker')
    pids.add(question.pid)
    report.noteQuestion(question)
    const current = rules()
    if (current === undefined) return ''
    const endMs = performance.now() + turnMs
    const answered = answers.answer(question, ordersFor(question.pid), current, () => performance.now() < endMs)
    report.noteAnswer(answered)
    return `${JSON.stringify(answered.answer)}\n`
  }
  const forgetEnded = (): void => {
    for (const pid of [...pids].filter((one) => !isRunning(one))) {
      pids.delete(pid)
      answers.forget(pid)
      report.forget(pid)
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
  const timer = setInterval(forgetEnded, sweepIntervalMs).unref()
  server.on('error', (error) =>
    log.error('failed to accept an nginx worker, which will ask again', { error: `${error}` }),
  )
  return server.on('close', () => clearInterval(timer))
}

function readLine(socket: Socket, onLine: (line: string) => void): void {
  let text = ''
  socket.setEncoding('utf8').setTimeout(questionLimitMs, () => socket.destroy())
  socket.on('error', () => socket.destroy())
  socket.on('data', (chunk: string) => {
    text += chunk
    if (text.length > mostQuestionBytes) socket.destroy()
    else if (chunk.endsWith('\n')) onLine(text)
  })
}
