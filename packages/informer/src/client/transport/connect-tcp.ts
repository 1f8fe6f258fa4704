// Opens a TCP connection by racing the IP addresses of a host (Happy Eyeballs, RFC 8305). Node's own `autoSelectFamily`
// is not used: it abandons each attempt when it starts the next, so it can fail to reach a server with high latency.

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { keepAliveMs } from './http1.ts'

/** The same delay as in Go's net.Dialer, which Kubernetes' own clients use. */
const nextAddressAfterMs = 300

/**
 * Resolves with the first socket that connects, or rejects with the earliest error if all addresses fail. `signal` has
 * no effect once the socket is connected.
 */
export async function connectTcp(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const found = await lookup(host, { all: true })
  const addresses = found.map(({ address }) => address)
  return raceAddresses(addresses, (address, stop) => connectAddress(address, port, stop), signal)
}

/**
 * Tries the addresses in turn. The next attempt starts when one fails or takes 300 ms, and earlier attempts keep
 * running. The first success aborts all the others. `addresses` must not be empty, and `attempt` must reject when its
 * signal aborts; otherwise the result may never settle.
 */
export function raceAddresses<T>(
  addresses: readonly string[],
  attempt: (address: string, signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  signal.throwIfAborted()
  const waiting = alternateFamilies(addresses)
  const running = new Set<AbortController>()
  let firstError: unknown
  let timer: NodeJS.Timeout | undefined
  return new Promise((resolve, reject) => {
    const stopAll = (): void => {
      waiting.length = 0
      clearTimeout(timer)
      signal.removeEventListener('abort', stopAll)
      for (const stop of running) stop.abort()
    }
    const startNext = (): void => {
      clearTimeout(timer)
      const address = waiting.shift()
      if (address === undefined) return
      const stop = new AbortController()
      running.add(stop)
      timer = setTimeout(startNext, nextAddressAfterMs)
      const onConnected = (socket: T): void => {
        running.delete(stop)
        stopAll()
        resolve(socket)
      }
      const onFailed = (error: unknown): void => {
        running.delete(stop)
        firstError ??= error
        startNext()
        if (running.size > 0) return
        stopAll()
        reject(firstError)
      }
      attempt(address, stop.signal).then(onConnected, onFailed)
    }
    signal.addEventListener('abort', stopAll)
    startNext()
  })
}

/** Interleaves IPv4 and IPv6 addresses, starting with the family of the first one. */
function alternateFamilies(addresses: readonly string[]): string[] {
  const isIpv6 = (address = ''): boolean => address.includes(':')
  const preferred = addresses.filter((address) => isIpv6(address) === isIpv6(addresses[0]))
  const others = addresses.filter((address) => !preferred.includes(address))
  return addresses.flatMap((_, index) => [preferred[index], others[index]]).filter((address) => address !== undefined)
}

async function connectAddress(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const options = { host, port, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
  // This listener only prevents an uncaught exception. The user of the socket receives the error too.
  const socket = connect(options).on('error', () => undefined)
  try {
    await once(socket, 'connect', { signal })
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}
