// Converts the trace of a packet through kube-proxy's iptables rules into the web UI's diagram. Chains become cards
// (boxes) in columns, jumps become wires (lines), and the endpoints come last. The packet's path is
// highlighted. Chains that it could have jumped to are dimmed.

import { explainPacket, type Outcome, type Ruleset, type Trace } from '@kubewire/iptables-gen'
import { printSaveRule } from '@kubewire/iptables-gen/internal'
import { type Explanation, printPercent } from '@kubewire/kube-model'
import { buildChainCard, type CardWithoutColumn, commentOf } from './chain-card.ts'
import { buildChainGraph, type ChainGraph, type ChainVisit, chainId } from './chain-walk.ts'
import { collapseLongColumns } from './collapse-path.ts'
import { type ColumnConstraint, computeColumns } from './layers.ts'
import type { ObjectIndex } from './object-index.ts'
import { destinationOf, hostPort, summarizeOutcomes } from './packet-summary.ts'
import { type Card, cardDefaults, type TraceResult, type Wire } from './path.ts'

// The ID of the first card, which shows the packet. In every diagram, the card of what is traced has the kind
// `question`.
const packetCardId = 'question'

/**
 * Returns the diagram and headline of a packet trace. `objectIndex` finds the Service or Pod of an IP address.
 */
export function buildPacketResult(
  ruleset: Ruleset,
  trace: Trace,
  objectIndex: ObjectIndex,
): Omit<TraceResult, 'explanation'> {
  // A trace has several outcomes if a rule picks an endpoint at random. `chainGraph` has the chains that the packet
  // visits in any outcome, and its transitions between them.
  const chainGraph = buildChainGraph(trace.outcomes, packetCardId, endCardIdOf)
  const explanation = explainPacket(trace)
  const steps = stepsByLocation(explanation)
  const endCards = new Map(trace.outcomes.map((outcome) => [endCardIdOf(outcome), endCard(outcome, objectIndex)]))
  const dimmed = dimmedChains(ruleset, chainGraph)
  const unplacedCards: readonly CardWithoutColumn[] = [
    packetCard(trace, objectIndex),
    ...[...chainGraph.visits.values()].map((visit) =>
      buildChainCard(ruleset, visit, jumpComment(ruleset, chainGraph, visit), (location) => steps.get(location)),
    ),
    ...dimmed.cards,
    ...endCards.values(),
  ]
  const wires = [...highlightedWires(chainGraph), ...dimmed.wires]
  const cards = assignColumns(unplacedCards, wires, new Set(endCards.keys()))
  return { ...summarizeOutcomes(trace, objectIndex), diagram: collapseLongColumns({ cards, wires }) }
}

/** Gives each card its column. The cards in `endIds` go in the last one. */
function assignColumns(
  unplacedCards: readonly CardWithoutColumn[],
  wires: readonly Wire[],
  endIds: ReadonlySet<string>,
): Card[] {
  // `minColumnGap` is the minimum number of columns by which a wire advances.
  const columnsById = computeColumns(
    unplacedCards.map(({ id }) => id),
    wires.map(({ from, to }): ColumnConstraint => ({ from, to, minColumnGap: startsAtHook(from, to) ? 0 : 1 })),
  )
  const lastColumn = Math.max(...columnsById.values())
  return unplacedCards.map((draft) => ({
    ...draft,
    column: endIds.has(draft.id) ? lastColumn : (columnsById.get(draft.id) ?? 0),
  }))
}

/**
 * Reports whether a wire leads from a built-in chain to a chain of the same table and hook. Both are then drawn in one
 * column.
 */
function startsAtHook(from: string, to: string): boolean {
  // The ID of a chain's card is `TABLE HOOK CHAIN`, such as `nat PREROUTING KUBE-SERVICES`. A built-in chain has the
  // name of its netfilter hook.
  const [table, hook, chain] = from.split(' ')
  return hook !== undefined && hook === chain && to.startsWith(`${table} ${hook} `)
}

function packetCard({ packet }: Trace, objectIndex: ObjectIndex): CardWithoutColumn {
  const { source, sourcePort, destination, destinationPort, protocol } = packet
  return {
    ...cardDefaults,
    id: packetCardId,
    kind: 'question',
    label: `${protocol} packet`,
    title: hostPort(destination.text, destinationPort),
    note: `from ${hostPort(source.text, sourcePort)}`,
    objects: objectIndex.objectsWithAddress(destination.text),
  }
}

// A probability from this value up counts as certain. It is below 1 to allow for rounding errors in sums.
const certaintyThreshold = 0.9999

/** Returns the wires that the packet takes. Where the path branches, each is labelled with its probability. */
function highlightedWires({ transitions }: ChainGraph): readonly Wire[] {
  return transitions.map(({ from, to, probability }) => {
    const isBranch = transitions.some(
      (other) => other.from === from && other.to !== to && other.probability < certaintyThreshold,
    )
    const label = isBranch && probability < certaintyThreshold ? { probabilityLabel: printPercent(probability) } : {}
    return { from, to, isHighlighted: true, ...label }
  })
}

/** Returns the comment of the rule that jumped to the chain. */
function jumpComment(
  ruleset: Ruleset,
  { visits, transitions }: ChainGraph,
  { id, chain }: ChainVisit,
): string | undefined {
  for (const { from } of transitions.filter(({ to }) => to === id)) {
    const visit = visits.get(from)
    if (visit === undefined) continue
    const rules = ruleset.tables[visit.table]?.get(visit.chain)?.rules ?? []
    // The positions are iptables rule numbers, which start at 1.
    const jump = [...visit.appliedPositions]
      .map((position) => rules[position - 1])
      .find((rule) => rule?.target?.kind === 'jump' && rule.target.chain === chain)
    const comment = commentOf(jump)
    if (comment !== undefined) return comment
  }
  return undefined
}

/** Returns dimmed cards and wires for the chains that visited chains could have jumped to. */
function dimmedChains(
  ruleset: Ruleset,
  { visits }: ChainGraph,
): { readonly cards: readonly CardWithoutColumn[]; readonly wires: readonly Wire[] } {
  const cards = new Map<string, CardWithoutColumn>()
  const wires = new Map<string, Wire>()
  for (const [from, { table, hook, chain }] of visits) {
    const rules = ruleset.tables[table]?.get(chain)?.rules ?? []
    // A long chain, such as KUBE-SERVICES, would add a card for every Service, so only its last rule is considered.
    for (const rule of rules.length > 10 ? rules.slice(-1) : rules) {
      if (rule.target?.kind !== 'jump') continue
      const id = chainId(table, hook, rule.target.chain)
      if (visits.has(id)) continue
      cards.set(id, {
        ...cardDefaults,
        id,
        kind: 'chain',
        label: table,
        detailLabel: `${table} · ${hook}`,
        title: rule.target.chain,
        note: commentOf(rule) ?? 'not matched',
        isHighlighted: false,
        detailLines: [{ text: printSaveRule(rule, ruleset.family), isHighlighted: false }],
      })
      wires.set(`${from}\0${id}`, { from, to: id, isHighlighted: false })
    }
  }
  return { cards: [...cards.values()], wires: [...wires.values()] }
}

/** Returns the ID of an outcome's final card. Outcomes with the same ID share one card. */
function endCardIdOf({ verdict, packet }: Outcome): string {
  return verdict === 'accept' ? `end ${destinationOf(packet)} ${packet.isSnat}` : `end ${verdict}`
}

function endCard(outcome: Outcome, objectIndex: ObjectIndex): CardWithoutColumn {
  const { verdict, rejectsWith, packet } = outcome
  const id = endCardIdOf(outcome)
  if (verdict !== 'accept') {
    const title = verdict === 'drop' ? 'dropped' : 'rejected'
    const note = rejectsWith === undefined ? {} : { note: `with ${rejectsWith}` }
    return { ...cardDefaults, id, kind: 'outcome', label: 'verdict', title, ...note, tone: 'bad' }
  }
  const { title, label, name } = objectIndex.describeEndpoint(packet.destination.text, packet.destinationPort)
  return {
    ...cardDefaults,
    id,
    kind: packet.isDnat ? 'endpoint' : 'outcome',
    label: packet.isDnat ? label : 'untranslated',
    title: packet.isDnat ? title : name,
    note: packet.isSnat ? 'source: this node' : 'source: unchanged',
    tone: packet.isDnat ? 'good' : 'plain',
    objects: objectIndex.objectsWithAddress(packet.destination.text),
  }
}

/** Indexes the steps of an explanation by their location, such as `nat PREROUTING rule 1`. */
function stepsByLocation(explanation: Explanation, into = new Map<string, Explanation>()): Map<string, Explanation> {
  if (!into.has(explanation.where)) into.set(explanation.where, explanation)
  for (const step of explanation.steps ?? []) stepsByLocation(step, into)
  return into
}
