// Prints, parses and simulates the iptables match `-m addrtype`, which tests an address's type in the routing table,
// such as LOCAL.

import { isLocalAddress, type PacketState, presuming } from '../packet.ts'
import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, type MatchEvaluation, not } from './define.ts'

/** `-m addrtype [!] --src-type TYPE [!] --dst-type TYPE`. */
export interface AddrTypeMatch {
  readonly kind: 'addr-type'
  readonly source?: { readonly type: string; readonly negated?: boolean }
  readonly destination?: { readonly type: string; readonly negated?: boolean }
}

/** The definition of `-m addrtype`, for the match registry. */
export const addrType: MatchDefinition<AddrTypeMatch> = defineMatch<AddrTypeMatch>({
  kind: 'addr-type',
  place: 'module',
  modules: ['addrtype'],
  options: { '--src-type': 1, '--dst-type': 1 },
  print: ({ source, destination }) => {
    const from = source ? `${not(source.negated)}--src-type ${quoteArgument(source.type)}` : ''
    const to = destination ? `${not(destination.negated)}--dst-type ${quoteArgument(destination.type)}` : ''
    return from !== '' && to !== '' ? `${from} ${to}` : from + to
  },
  parse: (options) => {
    let match: AddrTypeMatch = { kind: 'addr-type' }
    for (const { name, negated, values } of options) {
      const side = { type: values[0] ?? '', ...(negated ? { negated } : {}) }
      match = name === '--src-type' ? { ...match, source: side } : { ...match, destination: side }
    }
    return match
  },
  holds: ({ source, destination }, packet) => {
    const bySource = typeHolds(source, packet, 'source')
    const byDestination = typeHolds(destination, packet, 'destination')
    if (bySource === false || byDestination === false) return false
    return bySource === true && byDestination === true ? true : 'unknown'
  },
  describe: ({ source, destination }) =>
    [
      source ? `source address is ${source.negated ? 'not ' : ''}${source.type}` : '',
      destination ? `destination address is ${destination.negated ? 'not ' : ''}${destination.type}` : '',
    ]
      .filter((part) => part !== '')
      .join(', '),
})

function typeHolds(side: AddrTypeMatch['source'], packet: PacketState, end: 'source' | 'destination'): MatchEvaluation {
  if (side === undefined) return true
  const holds = hasAddressType(packet, end, side.type)
  return holds === undefined ? 'unknown' : holds !== (side.negated === true)
}

/**
 * Reports whether the packet's source or destination has one of the comma-separated types. Returns `undefined` if that
 * depends on the routing table.
 */
export function hasAddressType(packet: PacketState, end: 'source' | 'destination', list: string): boolean | undefined {
  const types = list.toUpperCase().split(',')
  const ip = packet[end]
  // The multicast ranges are 224.0.0.0/4 and ff00::/8.
  if (ip.family === 4 ? ip.value >> 28n === 0xen : ip.value >> 120n === 0xffn) return types.includes('MULTICAST')
  if (ip.text === '255.255.255.255' || ip.text === '0.0.0.0') return types.includes('BROADCAST')
  // In IPv6, UNICAST describes the address and not its route (xt_addrtype.c).
  if (ip.family === 6 && types.includes('UNICAST')) return types.length === 1 ? true : undefined
  if (isLocalAddress(packet.machine, ip) || (end === 'destination' && packet.isRedirected))
    return types.includes('LOCAL')
  // `excluded` lists the types that the address cannot have. The checks above ruled out LOCAL and MULTICAST. BROADCAST
  // needs the two lowest bits set, because the smallest subnet with a broadcast address is a /30.
  const excluded = ['LOCAL', 'MULTICAST', ...((ip.value & 3n) === 3n ? [] : ['BROADCAST'])]
  if (types.every((type) => excluded.includes(type))) return false
  // The remaining cases depend on the routes, unless the caller told the simulator to assume unicast addresses.
  return presuming(packet, 'unicast', types.includes('UNICAST'))
}
