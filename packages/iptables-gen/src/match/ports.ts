// Prints, parses and simulates the iptables matches `-m tcp`, `-m udp` and `-m sctp`, which test port ranges.
// kube-proxy also writes them without any port. In a simulation, a match is `unknown` if it depends on a port that the
// simulated packet does not specify, unless the simulator may assume an ephemeral source port and that decides it.

import { hasSourcePortIn, type PacketState } from '../packet.ts'
import { defineMatch, type MatchDefinition, negationPrefix, type RuleOption } from './define.ts'

/** An inclusive range of ports. */
export interface PortRange {
  readonly first: number
  readonly last: number
  readonly negated?: boolean
}

/** A port match for one transport protocol. Without a range, it matches every packet of that protocol. */
export interface PortsMatch {
  readonly kind: 'ports'
  readonly protocol: 'tcp' | 'udp' | 'sctp'
  readonly source?: PortRange
  readonly destination?: PortRange
}

/** `-m tcp|udp|sctp [--sport …] [--dport …]`. */
export const portsDefinition: MatchDefinition<PortsMatch> = defineMatch<PortsMatch>({
  kind: 'ports',
  syntax: 'module',
  modules: ['tcp', 'udp', 'sctp'],
  valueCountByOption: { '--sport': 1, '--dport': 1, '--source-port': 1, '--destination-port': 1 },
  print: ({ source, destination }) => {
    const from = source ? printRange('--sport ', source) : ''
    const to = destination ? printRange('--dport ', destination) : ''
    return from !== '' && to !== '' ? `${from} ${to}` : from + to
  },
  parse: (options, module) => {
    let match: PortsMatch = { kind: 'ports', protocol: module as PortsMatch['protocol'] }
    for (const option of options) {
      const range = parseRange(option)
      if (range === undefined) return undefined
      const isSource = option.name === '--sport' || option.name === '--source-port'
      match = isSource ? { ...match, source: range } : { ...match, destination: range }
    }
    return match
  },
  evaluate: (match, packet) => {
    if (packet.protocol !== match.protocol) return false
    const bySource = evaluateSourcePort(match.source, packet)
    const byDestination = evaluatePortRange(match.destination, packet.destinationPort)
    if (bySource === false || byDestination === false) return false
    return bySource === true && byDestination === true ? true : 'unknown'
  },
  describe: (match) =>
    [
      match.source ? `source port ${describeRange(match.source)}` : '',
      match.destination ? `port ${describeRange(match.destination)}` : '',
    ]
      .filter((part) => part !== '')
      .join(', '),
})

function evaluateSourcePort(range: PortRange | undefined, packet: PacketState): boolean | 'unknown' {
  if (range === undefined) return true
  // Unlike a destination port, an unspecified source port may be assumed to be in the kernel's ephemeral range.
  const isInRange = hasSourcePortIn(packet, range.first, range.last)
  if (isInRange === undefined) return 'unknown'
  return range.negated ? !isInRange : isInRange
}

function evaluatePortRange(range: PortRange | undefined, port: number | undefined): boolean | 'unknown' {
  if (range === undefined) return true
  if (port === undefined) return 'unknown'
  const isInRange = port >= range.first && port <= range.last
  return range.negated ? !isInRange : isInRange
}

function printRange(option: string, { negated, first, last }: PortRange): string {
  return `${negationPrefix(negated)}${option}${first === last ? first : `${first}:${last}`}`
}

function describeRange(range: PortRange): string {
  return printRange('', range)
}

function parseRange(option: RuleOption): PortRange | undefined {
  const match = /^([0-9]{0,5})(?::([0-9]{0,5}))?$/.exec(option.values[0] ?? '')
  if (match === null || option.values[0] === '') return undefined
  // In `FIRST:LAST`, either end may be omitted.
  const [, firstText, lastText] = match
  const first = Number(firstText || 0)
  const last = lastText === undefined ? first : Number(lastText || 65535)
  return option.negated ? { first, last, negated: true } : { first, last }
}
