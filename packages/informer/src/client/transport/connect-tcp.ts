// Opens a TCP connection by racing the IP addresses of a host (Happy Eyeballs, RFC 8305). Node's own `autoSelectFamily`
// is not used: it abandons each attempt when it starts the next, so it can fail to reach a server with high latency.

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { tcpKeepAliveMs } from './http1.ts'

/** The same delay as in Go's net.Dialer, which Kubernetes' own clients use. */
const nextAddressAfterMs = 300

/**
 * Resolves with the first socket that connects, or rejects with the earliest error if all addresses fail. `signal` has
 * no effect once the socket is connected.
 */
export async function connectTcp(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const lookupResults = await lookup(host, { all: true })
  const addresses = lookupResults.map(({ address }) => address)
  return raceAddresses(addresses, (address, attemptSignal) => connectAddress(address, port, attemptSignal), signal)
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
  const untriedAddresses = alternateFamilies(addresses)
  const runningAttempts = new Set<AbortController>()
  let firstError: unknown
  let timer: NodeJS.Timeout | undefined
  return new Promise((resolve, reject) => {
    const stopAll = (): void => {
      untriedAddresses.length = 0
      clearTimeout(timer)
      signal.removeEventListener('abort', stopAll)
      for (const controller of runningAttempts) controller.abort()
    }
    const startNext = (): void => {
      clearTimeout(timer)
      const address = untriedAddresses.shift()
      if (address === undefined) return
      const controller = new AbortController()
      runningAttempts.add(controller)
      timer = setTimeout(startNext, nextAddressAfterMs)
      const onConnected = (socket: T): void => {
        runningAttempts.delete(controller)
        stopAll()
        resolve(socket)
      }
      const onFailed = (error: unknown): void => {
        runningAttempts.delete(controller)
        firstError ??= error
        startNext()
        if (runningAttempts.size > 0) return
        stopAll()
        reject(firstError)
      }
      attempt(address, controller.signal).then(onConnected, onFailed)
    }
    signal.addEventListener('abort', stopAll)
    startNext()
  })
}

/** Interleaves IPv4 and IPv6 addresses, starting with the family of the first one. */
function alternateFamilies(addresses: readonly string[]): string[] {
  const startsWithIpv6 = addresses[0]?.includes(':')
  const firstFamily = addresses.filter((address) => address.includes(':') === startsWithIpv6)
  const otherFamily = addresses.filter((address) => address.includes(':') !== startsWithIpv6)
  const alternating: string[] = []
  while (alternating.length < addresses.length) {
    for (const family of [firstFamily, otherFamily]) {
      const address = family.shift()
      if (address !== undefined) alternating.push(address)
    }
  }
  return alternating
}

async function connectAddress(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const options = { host, port, noDelay: true, keepAlive: true, keepAliveInitialDelay: tcpKeepAliveMs }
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
