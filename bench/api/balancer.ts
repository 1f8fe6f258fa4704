// A TCP load balancer between two UNIX sockets that counts, with the idle timeout that kubeadm recommends for HAProxy.

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'

const idleTimeoutMs = 35_000

export interface Balancer {
  /** Sent by the API server. */
  bytes: number
  /** Connections closed for being idle. */
  cut: number
  open(): number
  /** Passes nothing more on the open connections. Resolves when the client has given them all up. */
  goSilent(): Promise<unknown>
  close(): void
}

export async function startBalancer(path: string, target: string): Promise<Balancer> {
  const upstreams = new Map<Socket, Socket>()
  const server = createServer((client) => {
    const upstream = connect(target).on('data', (chunk) => {
      balancer.bytes += chunk.length
    })
    const end = (): void => {
      upstreams.delete(client.destroy())
      upstream.destroy()
    }
    upstreams.set(client, upstream)
    for (const socket of [client, upstream]) socket.on('error', end).on('close', end)
    client.pipe(upstream).pipe(client)
    client.setTimeout(idleTimeoutMs, () => {
      balancer.cut++
      end()
    })
  })
  const balancer: Balancer = {
    bytes: 0,
    cut: 0,
    open: () => upstreams.size,
    goSilent() {
      for (const [client, upstream] of upstreams) upstream.unpipe(client.setTimeout(0))
      return Promise.all([...upstreams.keys()].map((client) => new Promise((done) => client.once('close', done))))
    },
    close: () => server.close(),
  }
  await once(server.listen(path), 'listening')
  return balancer
}
