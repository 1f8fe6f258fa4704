// Prints, parses and simulates the iptables match `-m multiport`, which tests a list of ports and port ranges.
// kube-proxy does not write it, but firewalls on the same node do. iptables' limit of 15 ports is not checked here.

import { hasSourcePortIn } from '../packet.ts'
import { defineMatch, type MatchDefinition, negationPrefix } from './define.ts'

/** Matches if the packet's source port, destination port or either of them is in one of the ranges. */
export interface MultiportMatch {
  readonly kind: 'multiport'
  /** Which of the packet's ports is tested. */
  readonly of: 'source' | 'destination' | 'either'
  readonly negated?: boolean
  /** Inclusive ranges of ports. */
  readonly ranges: readonly (readonly [number, number])[]
}

const optionBySide = { source: '--sports', destination: '--dports', either: '--ports' } as const
const descriptionBySide = { source: 'source port', destination: 'port', either: 'a port' } as const
const sideByOption: { readonly [option: string]: MultiportMatch['of'] } = {
  '--sports': 'source',
  '--source-ports': 'source',
  '--dports': 'destination',
  '--destination-ports': 'destination',
  '--ports': 'either',
}

/** `-m multiport [!] --dports 80,8000:8080`. */
export const multiportDefinition: MatchDefinition<MultiportMatch> = defineMatch<MultiportMatch>({
  kind: 'multiport',
  syntax: 'module',
  modules: ['multiport'],
  // Each option takes one value, the comma-separated list.
  valueCountByOption: Object.fromEntries(Object.keys(sideByOption).map((name) => [name, 1])),
  print: ({ of, negated, ranges }) => `${negationPrefix(negated)}${optionBySide[of]} ${printRanges(ranges)}`,
  // Returns `undefined` unless there is exactly one option and all its ranges are valid.
  parse: ([option, ...rest]) => {
    const of = sideByOption[option?.name ?? '']
    const ranges = option?.values[0]?.split(',').map(parseRange) ?? []
    if (option === undefined || of === undefined || rest.length > 0) return undefined
    const validRanges = ranges.filter((range) => range !== undefined)
    if (validRanges.length < ranges.length) return undefined
    return { kind: 'multiport', of, ...(option.negated ? { negated: true } : {}), ranges: validRanges }
  },
  evaluate: ({ of, negated, ranges }, packet) => {
    const port = packet.destinationPort
    // One result for each range and tested port. A simulated packet may leave a port unspecified, and the result is
    // `undefined` if it then cannot be decided.
    const results: (boolean | undefined)[] = []
    for (const [first, last] of ranges) {
      if (of !== 'destination') results.push(hasSourcePortIn(packet, first, last))
      if (of !== 'source') results.push(port === undefined ? undefined : port >= first && port <= last)
    }
    if (results.includes(true)) return negated !== true
    return results.includes(undefined) ? 'unknown' : negated === true
  },
  describe: ({ of, negated, ranges }) => `${descriptionBySide[of]} ${negated ? 'not ' : ''}in ${printRanges(ranges)}`,
})

function printRanges(ranges: MultiportMatch['ranges']): string {
  return ranges.map(([first, last]) => (first === last ? `${first}` : `${first}:${last}`)).join(',')
}

function parseRange(text: string): readonly [number, number] | undefined {
  const match = /^([0-9]{1,5})(?::([0-9]{1,5}))?$/.exec(text)
  if (match === null) return undefined
  const first = Number(match[1])
  const last = Number(match[2] ?? match[1])
  return first <= last && last <= 65_535 ? [first, last] : undefined
}
