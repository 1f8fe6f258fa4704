// Lists the supported iptables matches, for the parser, the printer and the simulator. To add one, create a file in
// this directory and add it to `Match` and `matchDefinitions`.

import { type AddrTypeMatch, addrTypeDefinition } from './addr-type.ts'
import { type DestinationMatch, destinationDefinition, type SourceMatch, sourceDefinition } from './address.ts'
import { type CommentMatch, commentDefinition } from './comment.ts'
import {
  type ConntrackStateMatch,
  conntrackStateDefinition,
  type StateMatch,
  stateDefinition,
} from './conntrack-state.ts'
import type { MatchDefinition } from './define.ts'
import {
  type InInterfaceMatch,
  inInterfaceDefinition,
  type OutInterfaceMatch,
  outInterfaceDefinition,
} from './interface.ts'
import { type MarkMatch, markDefinition } from './mark.ts'
import { type MultiportMatch, multiportDefinition } from './multiport.ts'
import { type NfacctMatch, nfacctDefinition } from './nfacct.ts'
import { type OpaqueMatch, opaqueDefinition } from './opaque.ts'
import { type PhysdevMatch, physdevDefinition } from './physdev.ts'
import { type PortsMatch, portsDefinition } from './ports.ts'
import { type ProtocolMatch, protocolDefinition } from './protocol.ts'
import { type RecentMatch, recentDefinition } from './recent.ts'
import { type SetMatch, setDefinition } from './set.ts'
import { type StatisticMatch, statisticDefinition } from './statistic.ts'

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
 * `-p`, in the order in which iptables-save prints them. `opaqueDefinition` stands for any unsupported match.
 *
 * Each definition accepts only its own kind of match. The cast hides that, so use `matchDefinition` to pick one.
 */
export const matchDefinitions: readonly MatchDefinition<Match>[] = [
  sourceDefinition,
  destinationDefinition,
  inInterfaceDefinition,
  outInterfaceDefinition,
  protocolDefinition,
  commentDefinition,
  addrTypeDefinition,
  conntrackStateDefinition,
  markDefinition,
  multiportDefinition,
  nfacctDefinition,
  physdevDefinition,
  portsDefinition,
  recentDefinition,
  setDefinition,
  stateDefinition,
  statisticDefinition,
  opaqueDefinition,
] as readonly unknown[] as readonly MatchDefinition<Match>[]

const byKind = new Map(matchDefinitions.map((definition) => [definition.kind, definition]))
const byModule = new Map(
  matchDefinitions.flatMap((definition) => definition.modules.map((name) => [name, definition] as const)),
)
const byHeaderOption = new Map(
  matchDefinitions
    .filter((definition) => definition.syntax === 'header')
    .flatMap((definition) => Object.keys(definition.valueCountByOption).map((name) => [name, definition] as const)),
)

/** Returns the definition that prints and evaluates a match. */
export function matchDefinition(match: Match): MatchDefinition<Match> {
  const definition = byKind.get(match.kind)
  if (definition === undefined) throw new Error(`no definition of match ${match.kind}`)
  return definition
}

/** Returns the definition that parses `-m NAME`, if there is one. */
export function findMatchByModule(name: string): MatchDefinition<Match> | undefined {
  return byModule.get(name)
}

/** Returns the definition that parses an option without a module, such as `-s`. */
export function findMatchByHeaderOption(name: string): MatchDefinition<Match> | undefined {
  return byHeaderOption.get(name)
}
