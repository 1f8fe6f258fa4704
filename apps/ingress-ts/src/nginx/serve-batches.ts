// Receives batches of request metrics or trace spans from nginx's workers (lua/kubewire/batches.lua). A worker opens a
// connection for each batch, sends two lines of JSON and closes it. The first line is an array of rows, whose format
// is up to the reader. The second is the number of rows that were dropped by a rate limit or a failed send.

import { createServer, type Server } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import { listenForWorkers } from './listen-for-workers.ts'

/** The consumer of the batches that arrive on one socket. */
export interface BatchConsumer<Row> {
  consumeBatch(rows: readonly Row[]): void
  countDropped?(count: number): void
}

/** Listens for batches on a Unix socket that nginx's workers may connect to. */
export function serveBatches<Row>(path: string, consumer: BatchConsumer<Row>, log: Log): Promise<Server> {
  const handleLine = (line: string): void => {
    try {
      const value = JSON.parse(line)
      if (typeof value === 'number') consumer.countDropped?.(value)
      else consumer.consumeBatch(value)
    } catch {
      log.warn('a batch from nginx is not valid, skipping it', { socket: path, bytes: line.length })
    }
  }
  const server = createServer((socket) => {
    let text = ''
    socket.setEncoding('utf8')
    socket.on('data', (chunk: string) => {
      text += chunk
    })
    socket.on('error', () => socket.destroy())
    socket.on('end', () => {
      for (const line of text.split('\n')) if (line !== '') handleLine(line)
      socket.end()
    })
  })
  return listenForWorkers(server, path)
}
