// Starts any server on loopback, and ends it with its connections.

import { once } from 'node:events'
import type { AddressInfo, Server, Socket } from 'node:net'

export interface Listening {
  readonly port: number
  readonly url: string
  /** The open TCP connections. */
  readonly sockets: ReadonlySet<Socket>
  /** How many there were in all. */
  accepted(): number
  close(): void
}

export async function listen(server: Server, scheme: string): Promise<Listening> {
  const sockets = new Set<Socket>()
  let accepted = 0
  server.on('connection', (socket) => {
    accepted++
    sockets.add(socket.setNoDelay())
    socket.on('error', () => {}).once('close', () => sockets.delete(socket))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return { port, url: `${scheme}://127.0.0.1:${port}`, sockets, accepted: () => accepted, close }
}
