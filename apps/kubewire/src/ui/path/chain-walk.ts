// Converts a packet's simulated paths through iptables into a graph: the visited chains, the transitions between them,
// and the probability of each transition. The web UI draws each node of the graph as a box, called a card.

import type { Outcome, TableName } from '@kubewire/iptables-gen'

/** A chain as visited from one netfilter hook. */
export interface ChainVisit {
  readonly id: string
  readonly table: TableName
  readonly hook: string
  readonly chain: string
  /** The 1-based positions of the rules that applied, and 0 if the chain's DROP policy did. */
  readonly appliedPositions: Set<number>
}

/** A transition from a chain to another chain or to the packet's outcome. */
export interface ChainTransition {
  readonly from: string
  readonly to: string
  /** The probability that a packet takes this transition. */
  probability: number
}

/** The visited chains by `chainId`, and the transitions. */
export interface ChainGraph {
  readonly visits: ReadonlyMap<string, ChainVisit>
  readonly transitions: readonly ChainTransition[]
}

/** Returns the ID of a chain's card in the diagram, such as `nat PREROUTING KUBE-SERVICES`. */
export function chainId(table: string, hook: string, chain: string): string {
  return `${table} ${hook} ${chain}`
}

/**
 * Merges all outcomes into one graph. An outcome is one path that the packet can take, with its probability and
 * verdict. There are several if, for example, a Service chooses an endpoint at random.
 *
 * @param startCardId - the ID of the card before the first chain
 * @param endCardIdOf - returns the ID of the card after an outcome's last chain
 */
export function buildChainGraph(
  outcomes: readonly Outcome[],
  startCardId: string,
  endCardIdOf: (outcome: Outcome) => string,
): ChainGraph {
  const visits = new Map<string, ChainVisit>()
  const transitions = new Map<string, ChainTransition>()
  const addTransition = (from: string, to: string, probability: number): void => {
    const transition = transitions.get(`${from}\0${to}`)
    if (transition === undefined) transitions.set(`${from}\0${to}`, { from, to, probability })
    else transition.probability += probability
  }
  const visitChain = (table: TableName, hook: string, chain: string): ChainVisit => {
    const id = chainId(table, hook, chain)
    const visit = visits.get(id) ?? { id, table, hook, chain, appliedPositions: new Set<number>() }
    visits.set(id, visit)
    return visit
  }
  for (const outcome of outcomes) {
    let previousId = startCardId
    let previousTableAndHook = ''
    // The chains visited since the packet entered the current table and hook. A return to one is not a new transition.
    const enteredIds = new Set<string>()
    for (const { table, hook, chain, position, rule } of outcome.steps) {
      const id = chainId(table, hook, chain)
      const tableAndHook = `${table} ${hook}`
      if (tableAndHook !== previousTableAndHook) enteredIds.clear()
      if (!enteredIds.has(id)) addTransition(previousId, id, outcome.probability)
      enteredIds.add(id)
      previousTableAndHook = tableAndHook
      previousId = id
      visitChain(table, hook, chain).appliedPositions.add(position)
      // A jump enters its chain even if no rule matches there, and so leaves no step.
      if (rule?.target?.kind !== 'jump') continue
      const target = visitChain(table, hook, rule.target.chain).id
      if (!enteredIds.has(target)) addTransition(id, target, outcome.probability)
      enteredIds.add(target)
    }
    addTransition(previousId, endCardIdOf(outcome), outcome.probability)
  }
  return { visits, transitions: [...transitions.values()] }
}
