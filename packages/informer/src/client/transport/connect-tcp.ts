// Connects to the first address of a host that answers. Source: RFC 8305, with the delay of Go's net.Dialer.
// Node's own `autoSelectFamily` abandons an address when it tries the next, so it never reaches a distant server.

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { keepAliveMs } from './http1.ts'

const nextAddressAfterMs = 300

/** Rejects with the error of the first address if none answers. The signal has no effect once the socket is connected. */
export async function connectTcp(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const found = await lookup(host, { all: true })
  const addresses = found.map(({ address }) => address)
  return raceAddresses(addresses, (address, stop) => connectAddress(address, port, stop), signal)
}

/** Starts the next attempt when one fails or is slow, and keeps the earlier ones running. Stops them all at the end. */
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

function alternateFamilies(addresses: readonly string[]): string[] {
  const isIpv6 = (address = ''): boolean => address.includes(':')
  const preferred = addresses.filter((address) => isIpv6(address) === isIpv6(addresses[0]))
  const others = addresses.filter((address) => !preferred.includes(address))
  return addresses.flatMap((_, index) => [preferred[index], others[index]]).filter((address) => address !== undefined)
}

async function connectAddress(host: string, port: number, signal: AbortSignal): Promise<Socket> {
  const options = { host, port, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs }
  // An error also reaches whatever is using the socket.
  const socket = connect(options).on('error', () => undefined)
  try {
    await once(socket, 'connect', { signal })
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}
