// A TCP relay on loopback that delays bytes and new connections, and so also TLS handshakes.

import { connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Listening, listen } from '../../harness/listen.ts'

export interface NetworkDelays {
  readonly roundTripMs?: number
  /** The further time before a new connection carries its first bytes. */
  readonly handshakeMs?: number
}

/** Relays to `port`, with the delays that `delays` returns at each moment. */
export function startSlowNetwork(port: number, delays: () => NetworkDelays): Promise<Listening> {
  const relay = (from: Socket, to: Socket, opened: Promise<unknown>): void => {
    let previous = opened
    const later = (step: () => void): void => {
      previous = Promise.all([previous, sleep((delays().roundTripMs ?? 0) / 2)]).then(step)
    }
    from.on('data', (bytes) => later(() => to.write(bytes))).on('close', () => later(() => to.destroy()))
  }
  const server = createServer((client) => {
    const front = connect({ host: '127.0.0.1', port, noDelay: true }).on('error', () => {})
    const opened = sleep(delays().handshakeMs ?? 0)
    relay(client, front, opened)
    relay(front, client, opened)
  })
  return listen(server, 'https')
}
