// Answers the workers of both nginx when they ask which of their sessions would now be refused: one line of JSON each way.

import { createServer, type Server, type Socket } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import {
  answerWorker,
  decodeQuestion,
  type SessionRules,
  type WorkerOrders,
  whyRefused,
} from '@kubewire/nginx-gen/internal'
import { listenForWorkers } from '../nginx/listen-for-workers.ts'

/** What the answers come from. */
export interface SessionParts {
  /** `undefined` until the first sync, when every session would seem to have lost its Ingress. */
  readonly rules: () => SessionRules | undefined
  readonly ordersFor: (pid: number) => WorkerOrders
  /** Called every second for a refused session that cannot be ended alone. */
  readonly onStuck: (reason: string) => void
  readonly log: Log
}

/** A question has at most 1,000 sessions. */
const mostQuestionBytes = 64 * 2 ** 20
const questionLimitMs = 5000

/** Listens on this path. A worker that gets no answer keeps what it knew, and asks again. */
export function serveSessions(path: string, parts: SessionParts): Promise<Server> {
  const server = createServer((socket) => {
    readLine(socket, (line) => {
      try {
        socket.end(answerLine(line, parts) ?? '')
      } catch (error) {
        parts.log.error('failed to check the sessions of an nginx worker, which will ask again', { error: `${error}` })
        socket.destroy()
      }
    })
  })
  return listenForWorkers(server.unref(), path)
}

function answerLine(line: string, { rules, ordersFor, onStuck }: SessionParts): string | undefined {
  const question = decodeQuestion(JSON.parse(line))
  if (question === undefined) throw new Error('expected the process ID of a worker')
  const current = rules()
  if (current === undefined) return undefined
  for (const session of question.stuck) {
    const reason = whyRefused(session, current)
    if (reason !== undefined) onStuck(reason)
  }
  return `${JSON.stringify(answerWorker(question, ordersFor(question.pid), current))}\n`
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
