// Chooses the ports on which `diff` tests a connection against the NetworkPolicies of the old and the new input (the
// two sides). Ports that the rules treat alike need only one sample.

import { declaredPorts } from '../../input/pod-ports.ts'
import type { PolicyRule } from '../../policy/network-policy.ts'
import { uniqueByJsonKey } from './clients.ts'
import type { SampleConnectionEnd } from './pod-classes.ts'

interface ProtocolPort {
  readonly protocol: string
  readonly port: number
}

/**
 * Returns one port from each group of port numbers that the rules treat alike, including the ports that they do not
 * list.
 */
export function sampleRulePorts(rules: readonly PolicyRule[]): readonly ProtocolPort[] {
  const ranges = rules
    .flatMap(({ ports }) => ports)
    .flatMap(({ protocol, port, endPort }) =>
      typeof port === 'number' ? { protocol: protocol || 'TCP', first: port, last: endPort ?? port } : [],
    )
  // The first port of each range and the ports just outside it.
  const candidates = [
    ...ranges.map(({ protocol, first }) => ({ protocol, port: first })),
    // Port 80 is a candidate for the ports that no rule lists.
    ...['TCP', 'UDP', 'SCTP'].map((protocol) => ({ protocol, port: 80 })),
    ...ranges.flatMap(({ protocol, first, last }) => [last + 1, first - 1].map((port) => ({ protocol, port }))),
  ]
  const validPorts = candidates.filter(({ port }) => port > 0 && port < 65_536)
  // The rules treat two ports of one protocol alike if the same ranges contain them.
  const groupKeyOf = ({ protocol, port }: ProtocolPort): unknown => [
    protocol,
    ranges.map((range) => range.protocol === protocol && range.first <= port && port <= range.last),
  ]
  return uniqueByJsonKey(validPorts, groupKeyOf)
}

/**
 * Returns the ports to check on a destination: its declared ports first, then those in `rulePorts`. A port whose number
 * changed is checked with its old number on the old side and its new number on the new side.
 */
export function portsToCheck(
  { peerBySide }: SampleConnectionEnd,
  rulePorts: readonly ProtocolPort[],
): readonly { readonly protocol: string; readonly portBySide: readonly [number, number] }[] {
  const [oldPorts = [], newPorts = []] = peerBySide.map((peer) => (peer.kind === 'pod' ? declaredPorts(peer.pod) : []))
  const isIn = (ports: readonly ProtocolPort[], { protocol, port }: ProtocolPort): boolean =>
    ports.some((one) => one.protocol === protocol && one.port === port)
  const added = newPorts.filter((one) => !isIn(oldPorts, one))
  const renumbered = oldPorts
    .filter((one) => !isIn(newPorts, one))
    .flatMap((from) => {
      const to = added.find(({ name, protocol }) => name === from.name && protocol === from.protocol)
      return to === undefined ? [] : { from, to }
    })
  const renumberedPorts = renumbered.flatMap(({ from, to }) => [from, to])
  const allPorts = uniqueByJsonKey([...newPorts, ...oldPorts, ...rulePorts], ({ protocol, port }) => [protocol, port])
  return [
    ...renumbered.map(({ from, to }) => ({ protocol: to.protocol, portBySide: [from.port, to.port] as const })),
    ...allPorts
      .filter((one) => !isIn(renumberedPorts, one))
      .map(({ protocol, port }) => ({ protocol, portBySide: [port, port] as const })),
  ]
}
