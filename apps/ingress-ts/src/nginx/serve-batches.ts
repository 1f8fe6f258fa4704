// Receives what lua/kubewire/batches.lua sends: a line of JSON with rows, and a line with the number of dropped rows.

import { chmodSync, chownSync, rmSync, statSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'

/** Takes the batches of one socket. */
export interface BatchReader<Row> {
  take(rows: readonly Row[]): void
  dropped?(count: number): void
}

/** Listens for batches; the socket may be used by nginx's workers and by root. */
export function serveBatches<Row>(path: string, reader: BatchReader<Row>, log: Log): Promise<Server> {
  const takeLine = (line: string): void => {
    try {
      const value = JSON.parse(line)
      if (typeof value === 'number') reader.dropped?.(value)
      else reader.take(value)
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
      for (const line of text.split('\n')) if (line !== '') takeLine(line)
      socket.end()
    })
  })
  rmSync(path, { force: true })
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(path, () => {
      // The folder `files/` beside it belongs to the group of the workers.
      if (process.getuid?.() === 0) chownSync(path, 0, statSync(path.replace(/[^/]*$/, 'files')).gid)
      chmodSync(path, 0o660)
      resolve(server)
    })
  })
}
