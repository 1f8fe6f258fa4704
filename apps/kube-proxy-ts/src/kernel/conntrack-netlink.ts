// Lists and deletes stale UDP conntrack entries over netlink. Such entries would keep sending a client's packets to an
// endpoint that is gone. `list` dumps the table once, and `remove` deletes each listed entry individually.

import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Conntrack, ConntrackError, type FlowGroup } from './conntrack.ts'
import { type DumpedEntry, decodeDatagram, encodeDeletions, encodeDumpRequest } from './conntrack-messages.ts'
import type { NetlinkSocket } from './netlink.ts'

/** The `count` entries that share a destination (Service address and port) and a reply source (endpoint). */
interface DumpedGroup extends FlowGroup {
  count: number
  /** The netlink attributes that identify each entry of the group, for deleting it. */
  readonly identities: string[]
}

// The number of deletions per send. If all of them fail with ENOENT, the error replies must still fit in the socket's
// default receive buffer.
const deletionsPerBatch = 64

/**
 * Creates the client. It yields to the event loop after each datagram or batch, so that syncs and health probes are not
 * blocked.
 */
export function createConntrackNetlink(open: () => NetlinkSocket): Conntrack<DumpedGroup> {
  const withSocket = async <T>(use: (socket: NetlinkSocket) => Promise<T>): Promise<T> => {
    const socket = open()
    return use(socket).finally(socket.close)
  }
  return {
    list: (family, isStale) =>
      withSocket(async (socket) => {
        const groups = new Map<string, DumpedGroup>()
        const collect = ({ flow, identifyingAttributes }: DumpedEntry): void => {
          if (!isStale(flow)) return
          const key = `${flow.destination} ${flow.destinationPort} ${flow.replySource} ${flow.replySourcePort}`
          const group: DumpedGroup = groups.get(key) ?? { ...flow, count: 0, identities: [] }
          group.identities.push(identifyingAttributes())
          group.count += 1
          groups.set(key, group)
        }
        socket.send(encodeDumpRequest(family))
        // The kernel produces the dump during `receive`, so `undefined` means that no more data will come.
        // `decodeDatagram` passes each UDP entry to `collect`, and returns true at the end-of-dump message.
        for (let data = socket.receive(); data !== undefined; data = socket.receive()) {
          if (decodeDatagram(data, family, collect)) return [...groups.values()]
          await nextTurn()
        }
        throw new ConntrackError('the netlink dump ended early')
      }),
    remove: (family, groups) =>
      withSocket(async (socket) => {
        // Delete the smallest groups first, so that a Service with many flows does not delay the others.
        const identities = groups.toSorted((a, b) => a.count - b.count).flatMap((group) => group.identities)
        for (let start = 0; start < identities.length; start += deletionsPerBatch) {
          socket.send(encodeDeletions(family, identities.slice(start, start + deletionsPerBatch)))
          // The kernel replies only to failed deletions. Decoding throws for any error except ENOENT (already gone).
          for (let data = socket.receive(); data !== undefined; data = socket.receive())
            decodeDatagram(data, family, () => {})
          await nextTurn()
        }
        return groups
      }),
  }
}
