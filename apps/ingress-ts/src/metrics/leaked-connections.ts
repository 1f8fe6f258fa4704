// Corrects nginx's connection gauges after a worker crash. nginx keeps the gauges in shared memory, and never
// subtracts the connections of a crashed worker; these are the "leaked" connections. After a crash, the gauges are
// compared with the kernel's socket tables, and the difference is subtracted from then on.

import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import { parseListenDirectives } from '../nginx/busy-ports.ts'

/** The connection gauges of nginx's `stub_status` page. */
export type ConnectionGauges = Readonly<Record<'active' | 'reading' | 'writing' | 'waiting', number>>

/** The correction for one nginx instance. */
export interface LeakCorrection {
  /** Makes the next `subtractLeaked` measure the leak. Call it after a worker has crashed. */
  scheduleMeasurement(): void
  /** Returns the gauges that this master process has just reported, minus the leaked connections. */
  subtractLeaked(gauges: ConnectionGauges, masterPid: number | undefined): ConnectionGauges
}

const noLeak: ConnectionGauges = { active: 0, reading: 0, writing: 0, waiting: 0 }

/** Creates the correction for the nginx that runs `configFile`, whose `listen` directives identify its sockets. */
export function createLeakCorrection(
  configFile: string,
  read: (path: string) => string = readTextOrEmpty,
): LeakCorrection {
  let leaked = noLeak
  let previousMasterPid: number | undefined
  let isMeasurementDue = false
  return {
    scheduleMeasurement: () => {
      isMeasurementDue = true
    },
    subtractLeaked: (gauges, masterPid) => {
      // A new master process has fresh shared memory, so nothing has leaked.
      if (masterPid !== previousMasterPid) leaked = noLeak
      if (isMeasurementDue) leaked = estimateLeakPerGauge(gauges, countConnections(read(configFile), read))
      isMeasurementDue = false
      previousMasterPid = masterPid
      const corrected = (name: keyof ConnectionGauges): number => Math.max(gauges[name] - leaked[name], 0)
      return {
        active: corrected('active'),
        reading: corrected('reading'),
        writing: corrected('writing'),
        waiting: corrected('waiting'),
      }
    },
  }
}

/**
 * Returns the leak of each gauge, given the kernel's count of connections. The kernel does not know whether a
 * connection is reading, writing or waiting, so the leak is split in proportion to those gauges. The request that
 * fetched `stub_status` is itself one active, writing connection, so 1 is subtracted from those two gauges.
 */
function estimateLeakPerGauge(gauges: ConnectionGauges, kernelConnections: number): ConnectionGauges {
  const clientConnections = gauges.active - 1
  const leakedConnections = clientConnections - kernelConnections
  if (leakedConnections <= 0) return noLeak
  const shareOf = (count: number): number => Math.round((count * leakedConnections) / clientConnections)
  return {
    active: leakedConnections,
    reading: shareOf(gauges.reading),
    writing: shareOf(gauges.writing - 1),
    waiting: shareOf(gauges.waiting),
  }
}

/** Socket states as /proc/net/tcp and /proc/net/udp print them. */
const established = '01'
const listening = '0A'

interface KernelSocket {
  readonly localPort: number
  readonly state: string | undefined
  readonly inode: string | undefined
}

/** Parses a line of /proc/net/tcp or /proc/net/udp. The local address has the form `HEX_ADDRESS:HEX_PORT`. */
function parseSocket(line: string): KernelSocket {
  const columns = line.trim().split(/\s+/)
  const hexPort = columns[1]?.split(':')[1] ?? ''
  return { localPort: Number.parseInt(hexPort, 16), state: columns[3], inode: columns[9] }
}

/** Counts the client connections and UDP sessions of the nginx with this configuration. Source: proc_net(5). */
function countConnections(config: string, read: (path: string) => string): number {
  const listens = parseListenDirectives(config)
  const socketsOf = (protocol: string): readonly KernelSocket[] =>
    `${read(`/proc/net/${protocol}`)}${read(`/proc/net/${protocol}6`)}`.split('\n').map(parseSocket)
  // The `protocolAndPort` of a `listen` directive includes its protocol, as in `TCP 80`.
  const ports = new Set(listens.map(({ protocolAndPort }) => protocolAndPort))
  const accepted = socketsOf('tcp')
    .filter(({ localPort }) => ports.has(`TCP ${localPort}`))
    // A connection has inode 0 before it is accepted and after it is closed.
    .filter(({ state, inode }) => state !== listening && inode !== '0')
  // UDP clients share nginx's listening socket, but each session has its own connected socket to a backend, so those
  // are counted. A UDP listener on 127.0.0.1 is ignored: it is nginx's internal DNS server, not a proxied port.
  const hasUdp = listens.some(({ protocolAndPort, host }) => protocolAndPort.startsWith('UDP') && host !== '127.0.0.1')
  const sessions = hasUdp ? socketsOf('udp').filter(({ state }) => state === established) : []
  return accepted.length + sessions.length
}
