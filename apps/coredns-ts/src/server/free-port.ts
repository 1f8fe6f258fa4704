// Unused ports for a server inside another program. Its sockets have SO_REUSEPORT, so their own bind would not fail.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { DnsServer } from '@kubewire/dns-core'

const maxAttempts = 20

/** A port that is unused for both protocols right now. */
export async function freePort(): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await tryPort(0, undefined, 'dns')
    } catch (error) {
      if (attempt === maxAttempts) throw error
    }
  }
}

/** Servers of one process take turns, so that none binds between another's check and its bind. */
let lastTurn: Promise<unknown> = Promise.resolve()

/** Calls `listen`, or rejects with EADDRINUSE if a port of the server is in use. */
export function onUnusedPorts({ listeners }: DnsServer, listen: () => Promise<void>): Promise<void> {
  const turn = lastTurn.then(async () => {
    for (const { port, bind, scheme } of listeners)
      for (const address of bind.length === 0 ? [undefined] : bind) await tryPort(port, address, scheme)
    await listen()
  })
  lastTurn = turn.catch(() => {})
  return turn
}

/** Binds a port alone and releases it. Only plain DNS has a UDP socket. */
async function tryPort(wanted: number, address: string | undefined, scheme: string): Promise<number> {
  const [tcp, udp] = [createServer(), createSocket(address?.includes(':') ? 'udp6' : 'udp4')]
  try {
    await once(tcp.listen({ port: wanted, host: address, exclusive: true }), 'listening')
    const { port } = tcp.address() as AddressInfo
    if (scheme === 'dns') await once(udp.bind({ port, address, exclusive: true }), 'listening')
    return port
  } finally {
    await Promise.all([once(tcp.close(), 'close'), once(udp.close(), 'close')])
  }
}
