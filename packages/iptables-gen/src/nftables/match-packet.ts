// Evaluates the conditions of an nftables rule against a packet, for the simulator in walk-chain.ts.

import { contains, type Ip, parseCidr, parseIp } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { isLocalAddress, type PacketState } from '../packet.ts'
import type { PacketField } from './table.ts'
import type { NftAddressRange, TraceableCondition, TraceableTable } from './traceable.ts'

/** Reports whether the packet meets one condition. `table` supplies the sets that a condition may refer to. */
export function matchesCondition(table: TraceableTable, condition: TraceableCondition, packet: PacketState): boolean {
  const address = (field: 'saddr' | 'daddr'): Ip => (field === 'saddr' ? packet.source : packet.destination)
  switch (condition.kind) {
    case 'new-connection':
      return packet.connection === 'NEW'
    case 'translated':
      return packet.isDnat
    case 'address':
      return contains(condition.cidr, address(condition.field)) !== (condition.isNegated === true)
    case 'source-not-among':
      return !condition.cidrs.some((cidr) => contains(cidr, packet.source))
    case 'in-set':
      return membersOf(table.sets.get(condition.set)?.elements ?? []).has(packetLookupKey(condition.fields, packet))
    case 'local-address':
      return isLocalAddress(packet.machine, address(condition.field))
    case 'in-interface': {
      // An unknown input interface gets an empty name, which the pattern `*` matches but `eth*` does not.
      const name = packet.inInterface ?? ''
      const pattern = condition.name
      const matches = pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern
      // A locally generated packet has no input interface.
      const isFromInterface = matches && packet.hook !== 'OUTPUT'
      return condition.isNegated ? !isFromInterface : isFromInterface
    }
    case 'not':
      return !matchesCondition(table, condition.condition, packet)
    case 'port':
      return packet.protocol === condition.protocol && packet.destinationPort === condition.port
    case 'in-ranges':
      return condition.ranges.some((range) => covers(range, address(condition.field)))
    case 'source-not-in':
      if (packet.protocol !== condition.protocol) return false
      return !isSourceAllowed(table.sets.get(condition.set)?.elements ?? [], packet)
    case 'marked':
      return (packet.mark & condition.mark) !== 0
    case 'protocol':
      return packet.protocol === condition.protocol
  }
}

/** Reports whether an element, which is `address . port . source range`, allows the packet to reach its destination. */
function isSourceAllowed(elements: readonly string[], packet: PacketState): boolean {
  const keyPrefix = `${packetLookupKey(['daddr', 'dport'], packet)} . `
  return elements.some(
    (element) =>
      element.startsWith(keyPrefix) && covers(parseAddressRange(element.slice(keyPrefix.length)), packet.source),
  )
}

/** Converts a set's elements to a `Set` for fast lookups. The result is cached for each array. */
const membersOf = memoizeByIdentity((elements: readonly string[]) => new Set(elements))

/** Builds the packet's lookup key for a set or map, such as `10.96.0.1 . tcp . 80`. */
export function packetLookupKey(fields: readonly PacketField[], packet: PacketState): string {
  const values: { readonly [field in PacketField]: string } = {
    saddr: packet.source.text,
    daddr: packet.destination.text,
    l4proto: packet.protocol,
    dport: String(packet.destinationPort),
  }
  return fields.map((field) => values[field]).join(' . ')
}

/** Parses an address, a CIDR or `FIRST-LAST` into an inclusive range. Returns `undefined` for an invalid address. */
export function parseAddressRange(text: string): NftAddressRange | undefined {
  if (text.includes('/')) return parseCidr(text)
  const ends = text.split('-').map((end) => parseIp(end))
  const [first, last] = [ends[0], ends.at(-1)]
  if (first === undefined || last === undefined) return undefined
  return { first: first.value, last: last.value }
}

function covers(range: NftAddressRange | undefined, { value }: Ip): boolean {
  return range !== undefined && range.first <= value && value <= range.last
}
