// Conntrack entries through netlink: one walk of the table, then a deletion by exact tuple for each stale entry.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Conntrack, ConntrackError, type FlowGroup } from './conntrack.ts'
import { type DumpedEntry, decodeDatagram, encodeDeletions, encodeDump } from './conntrack-messages.ts'
import type { NetlinkSocket } from './netlink.ts'

interface DumpedGroup extends FlowGroup {
  count: number
  readonly identities: string[]
}

// If all entries of a batch are gone already, the errors must fit into the socket's default receive buffer.
const batchEntries = 64

/** Gives the event loop a turn after each datagram, so that syncs and probes go on. */
export function createConntrackNetlink(open: () => NetlinkSocket): Conntrack<DumpedGroup> {
  const withSocket = async <T>(use: (socket: NetlinkSocket) => Promise<T>): Promise<T> => {
    const socket = open()
    return use(socket).finally(socket.close)
  }
  return {
    list: (family, isStale) =>
      withSocket(async (socket) => {
        const groups = new Map<string, DumpedGroup>()
        const collect = ({ flow, identity }: DumpedEntry): void => {
          if (!isStale(flow)) return
          const key = `${flow.destination} ${flow.destinationPort} ${flow.replySource} ${flow.replySourcePort}`
          const group: DumpedGroup = groups.get(key) ?? { ...flow, count: 0, identities: [] }
          group.count = group.identities.push(identity())
          groups.set(key, group)
        }
        socket.send(encodeDump(family))
        for (let data = socket.receive(); data !== undefined; data = socket.receive()) {
          if (decodeDatagram(data, family, collect)) return [...groups.values()]
          await nextTurn()
        }
        throw new ConntrackError('the netlink dump ended early')
      }),
    remove: (family, groups) =>
      withSocket(async (socket) => {
        // The smallest first: a busy Service does not delay the others.
        const identities = groups.toSorted((a, b) => a.count - b.count).flatMap((group) => group.identities)
        for (let at = 0; at < identities.length; at += batchEntries) {
          socket.send(encodeDeletions(family, identities.slice(at, at + batchEntries)))
          for (let data = socket.receive(); data !== undefined; data = socket.receive())
            decodeDatagram(data, family, () => {})
          await nextTurn()
        }
        return groups
      }),
  }
}
