// The packet and host model of the simulators that trace a packet through iptables or nftables rules. If a match
// depends on something that the model leaves unknown, a simulator "follows both branches": it traces the packet once
// as matching and once as not matching.

import { type Cidr, contains, type Ip, type IpFamily } from '@kubewire/kube-model'
import type { Presumption } from './presumptions.ts'

/** The packet to simulate, before any rule has processed it. By default, it is the first of its connection. */
export interface Packet {
  /** `local` if a process on this host sends it (OUTPUT), or `arriving` if it comes in on an interface (PREROUTING). */
  readonly entry: 'local' | 'arriving'
  /** The protocol name in lower case, such as `tcp`, `udp`, `sctp` or `icmp`. */
  readonly protocol: string
  /** The source address, from `parseIp`. */
  readonly source: Ip
  /** The destination address, from `parseIp`. */
  readonly destination: Ip
  /** Absent for a protocol without ports. */
  readonly sourcePort?: number
  /** Absent for a protocol without ports. */
  readonly destinationPort?: number
  /**
   * The interface on which the packet arrives. If absent, the iptables simulator follows both branches of an interface
   * match.
   */
  readonly inInterface?: string
  /** The interface on which the packet leaves. */
  readonly outInterface?: string
  /** The 32-bit packet mark. The default is 0. */
  readonly mark?: number
  /** The conntrack state. The default is NEW. */
  readonly connection?: 'NEW' | 'ESTABLISHED' | 'RELATED' | 'INVALID'
}

/** The state of the simulated host, other than its rules. */
export interface Machine {
  /** The host's own addresses, including 127.0.0.0/8 or ::1. */
  readonly localAddresses: readonly Cidr[]
  /** The names of the `-m recent` lists that already contain the packet's source address. */
  readonly recentLists?: ReadonlySet<string>
  /** The members of ipsets, by set name. For any other set, the simulator follows both branches of a match. */
  readonly ipSets?: ReadonlyMap<string, readonly IpSetMember[]>
  /**
   * Conditions that the simulator assumes to be true, instead of following both branches. For example,
   * `ephemeral-port` assumes that an unspecified source port is in the kernel's ephemeral range.
   */
  readonly presumes?: readonly Presumption[]
}

/** An ipset member, with a CIDR or a port for each dimension of the set. */
export type IpSetMember = readonly (Cidr | { readonly protocol?: string; readonly port: number })[]

/** A packet during simulation, with the changes that rules have made so far. */
export interface PacketState {
  readonly family: IpFamily
  readonly protocol: string
  readonly source: Ip
  readonly destination: Ip
  readonly sourcePort: number | undefined
  readonly destinationPort: number | undefined
  readonly inInterface: string | undefined
  readonly outInterface: string | undefined
  readonly mark: number
  readonly connection: 'NEW' | 'ESTABLISHED' | 'RELATED' | 'INVALID'
  /** True once DNAT has changed the destination. */
  readonly isDnat: boolean
  /** True once a rule has selected SNAT or masquerading. `source` keeps the original address. */
  readonly isSnat: boolean
  /** The new source address, if the rule specifies one. */
  readonly snatSource?: string
  /** True if REDIRECT sent the packet to this host. */
  readonly isRedirected?: boolean
  /** True if it is unknown which local address REDIRECT chose. `destination` then still has the old address. */
  readonly isDestinationUnknown?: boolean
  /** The local port to which TPROXY delivers the unchanged packet. */
  readonly proxyPort?: number
  /** The destination before it was translated. */
  readonly original?: { readonly destination: Ip; readonly destinationPort: number | undefined }
  /** True in the raw table, until a rule decides whether to track the packet. */
  readonly isBeforeTracking?: boolean
  /** True if the packet is exempt from connection tracking, and therefore skips the nat table. */
  readonly isUntracked?: boolean
  /** The conntrack mark. The default is 0. */
  readonly connectionMark?: number
  readonly machine: Machine
  /** The current hook, such as `OUTPUT`. It determines whether the packet has an input or output interface. */
  readonly hook: string
}

/** Returns the initial simulation state of a packet. */
export function initialPacketState(packet: Packet, machine: Machine): PacketState {
  return {
    family: packet.destination.family,
    protocol: packet.protocol.toLowerCase(),
    source: packet.source,
    destination: packet.destination,
    sourcePort: packet.sourcePort,
    destinationPort: packet.destinationPort,
    inInterface: packet.inInterface,
    outInterface: packet.outInterface,
    mark: packet.mark ?? 0,
    connection: packet.connection ?? 'NEW',
    isDnat: false,
    isSnat: false,
    machine,
    hook: '',
  }
}

/** Reports whether an address belongs to the host. */
export function isLocalAddress(machine: Machine, ip: Ip): boolean {
  return machine.localAddresses.some((cidr) => contains(cidr, ip))
}

/** Reports whether the packet, in its current state, will be delivered to this host. */
export function isDeliveredLocally(packet: PacketState): boolean {
  return (
    packet.isRedirected === true || packet.proxyPort !== undefined || isLocalAddress(packet.machine, packet.destination)
  )
}

/**
 * Returns the result of a match that depends on `condition`: `value` if the simulator may assume the condition
 * (`Machine.presumes`), and otherwise `undefined`, which means unknown.
 */
export function resultIfPresumed(packet: PacketState, condition: Presumption, value: boolean): boolean | undefined {
  return packet.machine.presumes?.includes(condition) ? value : undefined
}

/** The default of net.ipv4.ip_local_port_range. */
const ephemeralPorts = { first: 32768, last: 60999 }

/** Reports whether the source port is in the inclusive range, or returns `undefined` if that is unknown. */
export function hasSourcePortIn(packet: PacketState, first: number, last: number): boolean | undefined {
  if (packet.sourcePort !== undefined) return packet.sourcePort >= first && packet.sourcePort <= last
  // An unspecified port may be assumed to be ephemeral. That decides only a range with all ephemeral ports or none.
  const excludesEphemeralPorts = last < ephemeralPorts.first || first > ephemeralPorts.last
  if (excludesEphemeralPorts) return resultIfPresumed(packet, 'ephemeral-port', false)
  const coversEphemeralPorts = first <= ephemeralPorts.first && last >= ephemeralPorts.last
  return coversEphemeralPorts ? resultIfPresumed(packet, 'ephemeral-port', true) : undefined
}

/** Reports whether the packet matches one state of `-m conntrack --ctstate`. */
export function matchesConntrackState(packet: PacketState, state: string): boolean {
  if (packet.isUntracked) return state === 'UNTRACKED'
  // Before conntrack has seen a packet, it has no entry, which the kernel reports as INVALID.
  if (packet.isBeforeTracking) return state === 'INVALID'
  return state === packet.connection || (state === 'DNAT' && packet.isDnat) || (state === 'SNAT' && packet.isSnat)
}
