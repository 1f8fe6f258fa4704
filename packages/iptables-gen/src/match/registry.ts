// Lists the supported iptables matches, for the parser, the printer and the simulator. To add one, create a file in
// this directory and add it to `Match` and `matches`.

import { type AddrTypeMatch, addrType } from './addr-type.ts'
import { type DestinationMatch, destination, type SourceMatch, source } from './address.ts'
import { type CommentMatch, comment } from './comment.ts'
import { type ConntrackStateMatch, conntrackState, type StateMatch, state } from './conntrack-state.ts'
import type { MatchDefinition } from './define.ts'
import { type InInterfaceMatch, inInterface, type OutInterfaceMatch, outInterface } from './interface.ts'
import { type MarkMatch, mark } from './mark.ts'
import { type MultiportMatch, multiport } from './multiport.ts'
import { type NfacctMatch, nfacct } from './nfacct.ts'
import { type OpaqueMatch, opaque } from './opaque.ts'
import { type PhysdevMatch, physdev } from './physdev.ts'
import { type PortsMatch, ports } from './ports.ts'
import { type ProtocolMatch, protocol } from './protocol.ts'
import { type RecentMatch, recent } from './recent.ts'
import { type SetMatch, set } from './set.ts'
import { type StatisticMatch, statistic } from './statistic.ts'

/** A condition of an iptables rule, such as `-d 10.0.0.1` or `-m comment`. */
export type Match =
  | SourceMatch
  | DestinationMatch
  | InInterfaceMatch
  | OutInterfaceMatch
  | ProtocolMatch
  | CommentMatch
  | AddrTypeMatch
  | ConntrackStateMatch
  | MarkMatch
  | MultiportMatch
  | NfacctMatch
  | PhysdevMatch
  | PortsMatch
  | RecentMatch
  | SetMatch
  | StateMatch
  | StatisticMatch
  | OpaqueMatch

/**
 * All match definitions. The first five are the "header" matches, which need no `-m` module: `-s`, `-d`, `-i`, `-o` and
 * `-p`, in the order in which iptables-save prints them. `opaque` stands for any unsupported match.
 *
 * Each definition accepts only its own kind of match. The cast hides that, so use `matchDefinition` to pick one.
 */
export const matches: readonly MatchDefinition<Match>[] = [
  source,
  destination,
  inInterface,
  outInterface,
  protocol,
  comment,
  addrType,
  conntrackState,
  mark,
  multiport,
  nfacct,
  physdev,
  ports,
  recent,
  set,
  state,
  statistic,
  opaque,
] as readonly unknown[] as readonly MatchDefinition<Match>[]

const byKind = new Map(matches.map((definition) => [definition.kind, definition]))
const byModule = new Map(matches.flatMap((definition) => definition.modules.map((name) => [name, definition] as const)))
const byHeaderOption = new Map(
  matches
    .filter((definition) => definition.syntax === 'header')
    .flatMap((definition) => Object.keys(definition.options).map((name) => [name, definition] as const)),
)

/** Returns the definition that prints and evaluates a match. */
export function matchDefinition(match: Match): MatchDefinition<Match> {
  const definition = byKind.get(match.kind)
  if (definition === undefined) throw new Error(`no definition of match ${match.kind}`)
  return definition
}

/** Returns the definition that parses `-m NAME`, if there is one. */
export function matchOfModule(name: string): MatchDefinition<Match> | undefined {
  return byModule.get(name)
}

/** Returns the definition that parses an option without a module, such as `-s`. */
export function matchOfHeaderOption(name: string): MatchDefinition<Match> | undefined {
  return byHeaderOption.get(name)
}
