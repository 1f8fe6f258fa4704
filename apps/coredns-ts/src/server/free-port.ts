// Finds free ports and detects used ones for `startDnsServer`, which embeds the server in another program. The server's
// own sockets use SO_REUSEPORT, so binding them succeeds even if another DNS server already shares the port that way.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { DnsServer } from '@kubewire/dns-core'

const maxAttempts = 20

/** Returns a port that is currently unused for both UDP and TCP. */
export async function findFreePort(): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await bindAndRelease(0, undefined, 'dns')
    } catch (error) {
      if (attempt === maxAttempts) throw error
    }
  }
}

/**
 * Resolves when the latest `listenIfPortsUnused` call has finished. Each call waits for the previous one, so that no
 * server of this process can bind a port between another server's check and its bind.
 */
let previousCall: Promise<unknown> = Promise.resolve()

/** Checks that all of the server's ports are unused, and then calls `listen`. Rejects with EADDRINUSE otherwise. */
export function listenIfPortsUnused({ listeners }: DnsServer, listen: () => Promise<void>): Promise<void> {
  const thisCall = previousCall.then(async () => {
    // A listener without `bind` addresses listens on the wildcard, for which `bindAndRelease` takes `undefined`.
    for (const { port, bind, scheme } of listeners)
      for (const address of bind.length === 0 ? [undefined] : bind) await bindAndRelease(port, address, scheme)
    await listen()
  })
  previousCall = thisCall.catch(() => {})
  return thisCall
}

/**
 * Binds a port without SO_REUSEPORT, releases it and returns its number. If `requestedPort` is 0, the kernel picks a
 * TCP port. The same UDP port is checked only for the scheme `dns`, because `tls` and `https` use TCP alone.
 */
async function bindAndRelease(requestedPort: number, address: string | undefined, scheme: string): Promise<number> {
  const [tcp, udp] = [createServer(), createSocket(address?.includes(':') ? 'udp6' : 'udp4')]
  try {
    await once(tcp.listen({ port: requestedPort, host: address, exclusive: true }), 'listening')
    const { port } = tcp.address() as AddressInfo
    if (scheme === 'dns') await once(udp.bind({ port, address, exclusive: true }), 'listening')
    return port
  } finally {
    await Promise.all([once(tcp.close(), 'close'), once(udp.close(), 'close')])
  }
}
