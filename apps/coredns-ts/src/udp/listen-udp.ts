// Opens the UDP sockets of one address and port for open-listeners.ts.
//
// A reply must be sent from the address that the query was sent to. On a wildcard socket, only the backend that calls
// libc can do that (`knowsLocalAddress`). The one that uses `node:dgram` cannot, so there are three cases:
//
//   address    knowsLocalAddress   sockets
//   specific   either              one on that address
//   wildcard   true                `0.0.0.0` and `::`
//   wildcard   false               `0.0.0.0`, `::`, and one for each address of the machine, rescanned periodically

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { ListenEndpoint, OpenEndpoint } from '../query/endpoint.ts'
import { machineAddresses } from '../sockets/machine-addresses.ts'
import { hasReusePort } from '../sockets/reuse-port.ts'
import { createDatagramReceiver } from './datagram-receiver.ts'
import type { DatagramSocket, UdpBackend } from './udp-backend.ts'

/** The process-wide settings for opening sockets. */
export interface ListenSocketOptions {
  readonly backend: UdpBackend
  /**
   * Whether to check that no other program uses the port, before binding it with SO_REUSEADDR. Of several server
   * processes (`-workers N`), only the first checks, because the others share its ports.
   */
  readonly checksPortIsUnused: boolean
}

const scanIntervalMs = 1000
/** The limit on per-address sockets. A node with kube-proxy in IPVS mode has an address for every Service. */
const maxMachineAddresses = 256

/**
 * Opens the UDP sockets of an endpoint, which is an address and port. Rejects if a required address cannot be bound.
 */
export async function listenUdp(
  { backend, checksPortIsUnused }: ListenSocketOptions,
  initialEndpoint: ListenEndpoint,
): Promise<OpenEndpoint> {
  let endpoint = initialEndpoint
  const { port } = initialEndpoint
  // An empty address is the wildcard, which is served by several sockets on one port.
  const isWildcardListener = initialEndpoint.address === ''
  const sockets = new Map<string, DatagramSocket>()
  const hasIpv6 = machineAddresses().some((address) => address.includes(':'))
  const wildcards = hasIpv6 ? ['0.0.0.0', '::'] : ['0.0.0.0']
  const wildcardSeenByPlugins = hasIpv6 ? '::' : '0.0.0.0'

  const needsSocketPerAddress = isWildcardListener && !backend.knowsLocalAddress
  // The addresses that must be bound. A failure to bind any other address is ignored.
  const requiredAddresses = (): string[] => {
    if (isWildcardListener && backend.knowsLocalAddress) return wildcards
    // `handlersByAddress` is keyed by the `bind` addresses that this endpoint serves, with an empty string for the
    // wildcard.
    return [...endpoint.handlersByAddress.keys()].flatMap((address) => (address === '' ? wildcards : address))
  }
  const open = async (address: string): Promise<void> => {
    if (sockets.has(address)) return
    const family = address.includes(':') ? 6 : 4
    const receiver = createDatagramReceiver(() => endpoint, family, wildcardSeenByPlugins)
    sockets.set(address, await backend.open({ address, port, family, isWildcardListener }, receiver))
  }
  const closeExcept = async (kept: readonly string[]): Promise<void> => {
    for (const [address, socket] of sockets) {
      if (kept.includes(address)) continue
      sockets.delete(address)
      await socket.close()
    }
  }
  // Opens and closes sockets to match the machine's addresses. `::` is always tried, in case IPv6 is added later.
  const reconcileSockets = async (): Promise<void> => {
    try {
      const wantedAddresses = [...requiredAddresses(), '::', ...machineAddresses().slice(0, maxMachineAddresses)]
      // If an address cannot be bound yet, the wildcard socket serves it, and the next scan tries again.
      for (const address of wantedAddresses) await open(address).catch(() => {})
      await closeExcept(wantedAddresses)
    } catch (cause) {
      // `errorBoundary` logs unexpected exceptions. All handlers share it, so the default one, at '', will do.
      endpoint.handlerAt('').queryHandler.errorBoundary.report('listing network addresses', cause)
    }
  }
  // Without SO_REUSEPORT, the per-address sockets need SO_REUSEADDR to share the port with the wildcard socket.
  const usesReuseAddr = needsSocketPerAddress && !hasReusePort
  if (usesReuseAddr && checksPortIsUnused) await checkUdpPortUnused(port)
  try {
    for (const address of requiredAddresses()) await open(address)
  } catch (error) {
    await closeExcept([])
    throw error
  }
  let stopScanning: (() => Promise<void>) | undefined
  if (needsSocketPerAddress) stopScanning = await scanRepeatedly(reconcileSockets)
  else if (isWildcardListener) {
    // Open the IPv6 wildcard even without an IPv6 address, because one may be added later. A failure is ignored, since
    // the kernel may have no IPv6.
    await open('::').catch(() => {})
  }
  return {
    update(next) {
      endpoint = next
    },
    async close() {
      await stopScanning?.()
      await closeExcept([])
    },
  }
}

/** Runs `scan` now and then periodically. Resolves after the first scan, to a function that stops the later ones. */
async function scanRepeatedly(scan: () => Promise<void>): Promise<() => Promise<void>> {
  let timer: NodeJS.Timeout | undefined
  let latestScan = Promise.resolve()
  const scanAndSchedule = async (): Promise<void> => {
    const usageBefore = process.cpuUsage()
    await scan()
    // Wait at least 100 times as long as the scan's system time, which limits that time to 1% of a core.
    const scanSystemMs = process.cpuUsage(usageBefore).system / 1000
    const delayMs = Math.max(scanIntervalMs, 100 * scanSystemMs)
    timer = setTimeout(() => {
      latestScan = scanAndSchedule()
    }, delayMs)
  }
  await scanAndSchedule()
  return async () => {
    await latestScan
    clearTimeout(timer)
  }
}

/**
 * Rejects if another program uses the port. A bind with SO_REUSEADDR would not detect that, so this binds once without
 * it.
 */
async function checkUdpPortUnused(port: number): Promise<void> {
  const socket = createSocket({ type: 'udp4' })
  // `exclusive` makes a `node:cluster` worker bind the socket itself, instead of sharing one through the primary
  // process.
  socket.bind({ port, address: '0.0.0.0', exclusive: true })
  try {
    await once(socket, 'listening')
  } finally {
    await new Promise<void>((resolve) => socket.close(() => resolve()))
  }
}
