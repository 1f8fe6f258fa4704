// nginx keeps its connection gauges in shared memory, where a worker that crashes leaves its connections for good. The kernel
// knows how many there really are, so the difference is measured after a crash, and taken off from then on.

import { readText } from '@kubewire/daemon-kit/internal'
import { listensOf } from '../nginx/busy-ports.ts'

/** The gauges of nginx's status page. */
export type Gauges = Readonly<Record<'active' | 'reading' | 'writing' | 'waiting', number>>

/** The correction for one nginx. */
export interface LeakCorrection {
  /** To be called after a crash. The next `apply` measures. */
  measureAgain(): void
  /** The gauges that this master has just given, without what has leaked. */
  apply(gauges: Gauges, masterPid: number | undefined): Gauges
}

const nothing: Gauges = { active: 0, reading: 0, writing: 0, waiting: 0 }

/** Creates it for the nginx with this configuration. */
export function createLeakCorrection(configFile: string, read: (path: string) => string = readText): LeakCorrection {
  let leaked = nothing
  let measuredMaster: number | undefined
  let isDue = false
  return {
    measureAgain: () => {
      isDue = true
    },
    apply: (gauges, masterPid) => {
      if (isDue) leaked = leakedShare(gauges, countConnections(read(configFile), read))
      // Another master has new shared memory.
      else if (masterPid !== measuredMaster) leaked = nothing
      isDue = false
      measuredMaster = masterPid
      const less = (name: keyof Gauges): number => Math.max(gauges[name] - leaked[name], 0)
      return { active: less('active'), reading: less('reading'), writing: less('writing'), waiting: less('waiting') }
    },
  }
}

/** The kernel does not know the states, so each is taken to have lost its share. The status request itself is writing. */
function leakedShare(gauges: Gauges, real: number): Gauges {
  const others = gauges.active - 1
  const active = others - real
  if (active <= 0) return nothing
  const shareOf = (count: number): number => Math.round((count * active) / others)
  return {
    active,
    reading: shareOf(gauges.reading),
    writing: shareOf(gauges.writing - 1),
    waiting: shareOf(gauges.waiting),
  }
}

const [established, listening] = ['01', '0A']

/** The clients of an nginx with this configuration. Source: proc_net(5). */
function countConnections(config: string, read: (path: string) => string): number {
  const listens = listensOf(config)
  const socketsOf = (protocol: string): readonly string[][] =>
    `${read(`/proc/net/${protocol}`)}${read(`/proc/net/${protocol}6`)}`
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
  const ports = new Set(listens.map(({ port }) => port))
  // A connection that nobody has accepted, or that was closed, has no inode.
  const accepted = socketsOf('tcp').filter(([, local = '', , state, , , , , , inode]) => {
    const port = Number.parseInt(local.split(':')[1] ?? '', 16)
    return ports.has(`TCP ${port}`) && state !== listening && inode !== '0'
  })
  // UDP clients share a socket, but each session has a connected one for its backend. The script's DNS server is on loopback.
  const hasUdp = listens.some(({ port, host }) => port.startsWith('UDP') && host !== '127.0.0.1')
  const sessions = hasUdp ? socketsOf('udp').filter(([, , , state]) => state === established) : []
  return accepted.length + sessions.length
}
