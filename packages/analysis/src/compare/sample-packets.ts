// Chooses the destinations and sources of the sample packets for `kubewire proxy compare`. That command simulates each
// packet in two rulesets: the one that Kubewire generates, and the one saved from a running kube-proxy.

import type { Packet, PortView, ProxyOptions } from '@kubewire/iptables-gen'
import { type Ip, type IpFamily, ipOf, type Node, parseCidr, parseIp, printRef } from '@kubewire/kube-model'
import { externalClientIp, servicePortAddresses } from '../diff/samples/front-ends.ts'
import type { ComparedRuleset, SourceRange } from './proxy-sides.ts'

/** The destination of a sample packet. */
export interface PacketDestination {
  readonly protocol: string
  readonly ip: Ip
  readonly port: number
  /** The Service, formatted by `printRef`. Absent if the destination appears only in the saved rules. */
  readonly service?: string
}

/** The source of a sample packet, with its name in the report. */
export interface PacketSource extends Pick<Packet, 'entry' | 'source' | 'inInterface'> {
  readonly name: string
}

export const ipv4Loopback: Ip = parseIp('127.0.0.1') as Ip

/** Returns the addresses of every Service port, and any other destination that the saved rules (`running`) match. */
export function sampleDestinations(
  ports: readonly PortView[],
  running: ComparedRuleset | undefined,
  nodeIps: readonly Ip[],
  family: IpFamily,
): readonly PacketDestination[] {
  const fromRules: PacketDestination[] = []
  for (const { protocol, address, port } of running?.listDestinations() ?? []) {
    // A rule for a node port matches no particular address, so one of the node's is used.
    const ip = address === undefined ? nodeIps[0] : parseIp(address)
    if (ip !== undefined) fromRules.push({ protocol, ip, port })
  }
  // In IPv4, kube-proxy can also serve node ports on 127.0.0.1.
  const nodePortIps = family === 4 ? [...nodeIps, ipv4Loopback] : nodeIps
  const fromServices = ports.flatMap((view) => servicePortDestinations(view, nodePortIps))
  // Remove duplicates. The Services come last, so that the entry which names its Service wins.
  const unique = new Map<string, PacketDestination>()
  for (const destination of [...fromRules, ...fromServices])
    unique.set(`${destination.protocol} ${destination.ip.text} ${destination.port}`, destination)
  return [...unique.values()]
}

/**
 * Returns a port's cluster, external and load balancer IPs, and its node port at each of `nodePortIps`. The result may
 * have duplicates.
 */
function servicePortDestinations(view: PortView, nodePortIps: readonly Ip[]): readonly PacketDestination[] {
  // `servicePortAddresses` uses the node's `name` only for a label, which is discarded here.
  const withoutNodePort = servicePortAddresses(view, { ip: undefined, name: '' })
  const withNodePort = nodePortIps.flatMap((ip) => servicePortAddresses(view, { ip, name: '' }))
  const protocol = view.facts.protocol.toLowerCase()
  const service = printRef(view.facts.service)
  return [...withoutNodePort, ...withNodePort].map(({ ip, port }) => ({ protocol, ip, port, service }))
}

/**
 * Returns the standard packet sources: a Pod on the node, the node if its IP is known, and an external client.
 * `detector` is how kube-proxy recognizes traffic from Pods (`--detect-local-mode`).
 */
export function sampleClients(
  node: Node,
  { family, detector }: ProxyOptions,
  nodeIp: Ip | undefined,
): readonly PacketSource[] {
  const nodePodCidr = node.spec?.podCIDRs?.map((text) => parseCidr(text)).find((cidr) => cidr?.family === family)
  const podNetwork = nodePodCidr ?? (detector?.kind === 'cidr' ? detector.cidr : undefined)
  // Without a known Pod network, use an arbitrary address that differs from the external client's.
  const podIp = podNetwork?.address ?? ipOf(family, externalClientIp(family).value - 1n)
  // If kube-proxy recognizes Pod traffic by an interface prefix such as `cali+`, use a name that matches it.
  const inInterface = detector?.kind === 'interface' ? detector.name.replace(/\+$/, '0') : 'pod0'
  return [
    { name: 'a Pod', entry: 'arriving', source: podIp, inInterface },
    ...(nodeIp === undefined ? [] : [{ name: 'the node', entry: 'local', source: nodeIp } as const]),
    externalClient(externalClientIp(family), 'outside'),
  ]
}

function externalClient(source: Ip, name = source.text): PacketSource {
  return { name, entry: 'arriving', source, inInterface: 'uplink0' }
}

/**
 * Returns a client at the first and last address of each source range. If one of the two rulesets allows a wider range
 * than the other, they treat one of these clients differently.
 */
export function clientsAtRangeEnds(ranges: readonly SourceRange[], family: IpFamily): readonly PacketSource[] {
  const ends = ranges.flatMap(({ first, last }) => [ipOf(family, first), ipOf(family, last)])
  return [...new Map(ends.map((ip) => [ip.text, externalClient(ip)])).values()]
}
