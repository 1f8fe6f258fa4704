// Simulates iptables targets in the forms that CNI plugins, service meshes and firewalls use, so that a packet can be
// traced through a node's full ruleset. Forms that kube-proxy writes, such as DNAT to one address and port, are handled
// elsewhere. Source: iptables-extensions(8).

import { contains, type Ip, ipOf, parseCidr, parseIp } from '@kubewire/kube-model'
import { parseMark } from '../match/mark.ts'
import type { PacketState } from '../packet.ts'
import { valueAfter } from '../words.ts'
import type { TargetEffect } from './define.ts'
import { markTarget } from './mark.ts'

/**
 * Returns a target's effect, given the arguments after `-j NAME`. `continue` goes on to the next rule, `accept` ends
 * the traversal of the table, and `unknown` means that the arguments are not modelled.
 */
type TargetSimulation = (args: readonly string[], packet: PacketState) => TargetEffect

/** Targets that change nothing that the simulator tracks. */
const passiveTargets = [
  ...['LOG', 'NFLOG', 'ULOG', 'TRACE', 'AUDIT', 'TEE', 'IDLETIMER', 'RATEEST', 'SECMARK', 'CONNSECMARK'],
  ...['TCPMSS', 'TCPOPTSTRIP', 'TOS', 'DSCP', 'ECN', 'CLASSIFY', 'CHECKSUM'],
]
const leaveUnchanged: TargetSimulation = (_, packet) => ({ kind: 'continue', packet })

/** The simulation of each target, by name. */
export const foreignTargetSimulations: ReadonlyMap<string, TargetSimulation> = new Map<string, TargetSimulation>([
  ...passiveTargets.map((name) => [name, leaveUnchanged] as const),
  ['NOTRACK', (_, packet) => simulateCt(['--notrack'], packet)],
  ['CT', simulateCt],
  ['MASQUERADE', (_, packet) => ({ kind: 'accept', packet: { ...packet, isSnat: true } })],
  ['SNAT', simulateSnat],
  ['REDIRECT', simulateRedirect],
  ['DNAT', simulateDnatWithOptions],
  ['NETMAP', simulateNetmap],
  ['TPROXY', simulateTproxy],
  ['CONNMARK', simulateConnmark],
  ['SET', simulateSet],
])

// The first NOTRACK or CT rule decides whether conntrack tracks the packet. `isBeforeTracking` is true until then.
// Later rules have no effect, nor do rules for a packet that comes back over loopback, which is already tracked
// (Linux, xt_CT.c).
function simulateCt(args: readonly string[], packet: PacketState): TargetEffect {
  if (!packet.isBeforeTracking) return { kind: 'continue', packet }
  const untracked = args.includes('--notrack') ? { isUntracked: true } : {}
  return { kind: 'continue', packet: { ...packet, isBeforeTracking: false, ...untracked } }
}

/** Simulates SET by treating the modified ipset's contents as unknown from then on. */
function simulateSet(args: readonly string[], packet: PacketState): TargetEffect {
  const ipSets = new Map(packet.machine.ipSets)
  const wasKnown = ipSets.delete(valueAfter(args, '--add-set') ?? valueAfter(args, '--del-set') ?? '')
  return { kind: 'continue', packet: wasKnown ? { ...packet, machine: { ...packet.machine, ipSets } } : packet }
}

/**
 * Simulates DNAT with `--persistent`, `--random`, only a port, or a port range. A range is supported only if it
 * contains the packet's port, which is then kept.
 */
function simulateDnatWithOptions(args: readonly string[], packet: PacketState): TargetEffect {
  const to = valueAfter(args, '--to-destination') ?? valueAfter(args, '--to') ?? ''
  // The form is `ADDRESS[:FIRST[-LAST]]`, with brackets around an IPv6 address. Without a port, the brackets are
  // optional: the pattern then fails, and all of `to` is the address.
  const [, v6, v4, first, last = first] = /^(?:\[(.+)\]|([\d.]*))(?::(\d+)(?:-(\d+))?)?$/.exec(to) ?? []
  // An empty address, as in `--to-destination :8080`, changes only the port.
  const destination = v4 === '' ? packet.destination : parseIp(v6 ?? v4 ?? to)
  if (destination === undefined) return { kind: 'unknown' }
  const isPortRange = first !== last
  if (isPortRange) {
    const port = Number(packet.destinationPort)
    const isInRange = Number(first) <= port && port <= Number(last)
    if (!isInRange || args.includes('--random')) return { kind: 'unknown' }
  }
  const destinationPort = first === undefined || isPortRange ? packet.destinationPort : Number(first)
  return { kind: 'accept', packet: { ...packet, destination, destinationPort, isDnat: true } }
}

/**
 * Simulates NETMAP, which replaces the network part of an address and keeps the host part. It changes the destination
 * in PREROUTING and OUTPUT, and the source at the other hooks.
 */
function simulateNetmap(args: readonly string[], packet: PacketState): TargetEffect {
  const network = parseCidr(valueAfter(args, '--to') ?? '')
  if (network === undefined) return { kind: 'unknown' }
  const hostMask = network.last - network.first
  const mapped = (ip: Ip): Ip => ipOf(ip.family, network.first | (ip.value & hostMask))
  return packet.hook === 'PREROUTING' || packet.hook === 'OUTPUT'
    ? { kind: 'accept', packet: { ...packet, destination: mapped(packet.destination), isDnat: true } }
    : { kind: 'accept', packet: { ...packet, snatSource: mapped(packet.source).text, isSnat: true } }
}

/** Simulates TPROXY, which hands the packet to a local port without NAT, and optionally changes its mark. */
function simulateTproxy(args: readonly string[], packet: PacketState): TargetEffect {
  // `--on-port 0` means the packet's own destination port.
  const proxyPort = Number(valueAfter(args, '--on-port')) || packet.destinationPort
  const bits = parseMark(valueAfter(args, '--tproxy-mark') ?? '0/0')
  if (proxyPort === undefined || bits === undefined) return { kind: 'unknown' }
  return {
    kind: 'accept',
    packet: { ...packet, proxyPort, mark: ((packet.mark & ~bits.mask) ^ bits.value) >>> 0 },
    assumption: `a transparent proxy listens on port ${proxyPort} and a routing rule delivers the packet locally`,
  }
}

function simulateSnat(args: readonly string[], packet: PacketState): TargetEffect {
  const snatSource = valueAfter(args, '--to-source') ?? valueAfter(args, '--to')
  return snatSource === undefined
    ? { kind: 'unknown' }
    : { kind: 'accept', packet: { ...packet, isSnat: true, snatSource } }
}

// A locally generated packet is redirected to loopback. An incoming one is redirected to the address of its interface,
// which is known only if the host has exactly one non-loopback address of that family.
function simulateRedirect(args: readonly string[], packet: PacketState): TargetEffect {
  const ports = valueAfter(args, '--to-ports') ?? valueAfter(args, '--to-port') ?? valueAfter(args, '--to')
  const destinationPort = ports === undefined ? packet.destinationPort : Number(ports)
  // A port range, such as `8000-8010`, is not modelled.
  if (Number.isNaN(destinationPort)) return { kind: 'unknown' }
  const loopback = parseIp(packet.family === 4 ? '127.0.0.1' : '::1') as Ip
  const hostAddresses = packet.machine.localAddresses.filter(
    (cidr) => cidr.family === packet.family && !contains(cidr, loopback),
  )
  const candidates = packet.hook === 'OUTPUT' ? [loopback] : hostAddresses.map(({ address }) => address)
  const destination = candidates.length === 1 ? candidates[0] : undefined
  const address = destination === undefined ? { isDestinationUnknown: true } : { destination }
  return { kind: 'accept', packet: { ...packet, ...address, destinationPort, isDnat: true, isRedirected: true } }
}

/** Simulates CONNMARK, which sets the connection's mark or copies bits between it and the packet's mark. */
function simulateConnmark(args: readonly string[], packet: PacketState): TargetEffect {
  // Without a conntrack entry there is no connection mark.
  if (packet.isUntracked || packet.isBeforeTracking) return { kind: 'continue', packet }
  const { mark, connectionMark = 0 } = packet
  const maskOf = (option: string): number =>
    Number(valueAfter(args, option) ?? valueAfter(args, '--mask') ?? 0xffffffff)
  // Like `--set-xmark`, this clears the bits of `mask` and then XORs `bits` in.
  const setMarkBits = (field: 'mark' | 'connectionMark', mask: number, bits: number): TargetEffect => {
    const old = packet[field] ?? 0
    const value = ((old & ~mask) ^ bits) >>> 0
    return { kind: 'continue', packet: value === old ? packet : { ...packet, [field]: value } }
  }
  if (args.includes('--save-mark')) return setMarkBits('connectionMark', maskOf('--ctmask'), mark & maskOf('--nfmask'))
  if (args.includes('--restore-mark'))
    return setMarkBits('mark', maskOf('--nfmask'), connectionMark & maskOf('--ctmask'))
  // The remaining options, such as `--set-xmark`, have the same syntax as those of MARK.
  const bits = markTarget.parse([{ name: args[0] ?? '', negated: false, values: args.slice(1) }], 'MARK')
  const hasFurtherOptions = args.length > 2
  return bits === undefined || hasFurtherOptions
    ? { kind: 'unknown' }
    : setMarkBits('connectionMark', bits.mask, bits.value)
}
