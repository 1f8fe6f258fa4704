// Prints, parses and simulates the iptables match `-m addrtype`, which tests an address's type in the routing table,
// such as LOCAL.

import { type Cidr, contains, type Ip, parseCidr } from '@kubewire/kube-model'
import { isLocalAddress, type PacketState, resultIfPresumed } from '../packet.ts'
import { quoteArgument } from '../words.ts'
import { defineMatch, type MatchDefinition, type MatchEvaluation, negationPrefix } from './define.ts'

/** `-m addrtype [!] --src-type TYPE [!] --dst-type TYPE`. */
export interface AddrTypeMatch {
  readonly kind: 'addr-type'
  readonly source?: { readonly type: string; readonly negated?: boolean }
  readonly destination?: { readonly type: string; readonly negated?: boolean }
}

const multicastRanges = { 4: parseCidr('224.0.0.0/4') as Cidr, 6: parseCidr('ff00::/8') as Cidr }

/** The definition of `-m addrtype`, for the match registry. */
export const addrTypeDefinition: MatchDefinition<AddrTypeMatch> = defineMatch<AddrTypeMatch>({
  kind: 'addr-type',
  syntax: 'module',
  modules: ['addrtype'],
  valueCountByOption: { '--src-type': 1, '--dst-type': 1 },
  print: ({ source, destination }) => {
    const from = source ? `${negationPrefix(source.negated)}--src-type ${quoteArgument(source.type)}` : ''
    const to = destination ? `${negationPrefix(destination.negated)}--dst-type ${quoteArgument(destination.type)}` : ''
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
  evaluate: ({ source, destination }, packet) => {
    const bySource = evaluateSide(source, packet, 'source')
    const byDestination = evaluateSide(destination, packet, 'destination')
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

function evaluateSide(
  side: AddrTypeMatch['source'],
  packet: PacketState,
  end: 'source' | 'destination',
): MatchEvaluation {
  if (side === undefined) return true
  const hasType = hasAddressType(packet, end, side.type)
  if (hasType === undefined) return 'unknown'
  return side.negated ? !hasType : hasType
}

/**
 * Reports whether the packet's source or destination has one of the comma-separated types. Returns `undefined` if that
 * depends on the routing table.
 */
export function hasAddressType(
  packet: PacketState,
  end: 'source' | 'destination',
  commaSeparatedTypes: string,
): boolean | undefined {
  const types = commaSeparatedTypes.toUpperCase().split(',')
  const ip = packet[end]
  if (contains(multicastRanges[ip.family], ip)) return types.includes('MULTICAST')
  if (ip.text === '255.255.255.255' || ip.text === '0.0.0.0') return types.includes('BROADCAST')
  // In IPv6, the kernel tests UNICAST on the address alone, so even a local address has that type (xt_addrtype.c). A
  // list that combines UNICAST with other types is not modelled.
  if (ip.family === 6 && types.includes('UNICAST')) return types.length === 1 ? true : undefined
  // The REDIRECT target changes the destination to an address of this host.
  if (isLocalAddress(packet.machine, ip) || (end === 'destination' && packet.isRedirected))
    return types.includes('LOCAL')
  return hasNonLocalAddressType(packet, ip, types)
}

/** Like `hasAddressType`, for an address that is not local, multicast, 0.0.0.0 or 255.255.255.255. */
function hasNonLocalAddressType(packet: PacketState, ip: Ip, types: readonly string[]): boolean | undefined {
  // A broadcast address has its two lowest bits set, because the smallest subnet that has one is a /30.
  const mayBeBroadcast = (ip.value & 0b11n) === 0b11n
  const impossibleTypes = mayBeBroadcast ? ['LOCAL', 'MULTICAST'] : ['LOCAL', 'MULTICAST', 'BROADCAST']
  if (types.every((type) => impossibleTypes.includes(type))) return false
  // The remaining cases depend on the routing table. The result is `undefined`, unless the simulator was told to assume
  // that such addresses are unicast.
  return resultIfPresumed(packet, 'unicast', types.includes('UNICAST'))
}
