// Hints for `dns explain` when several server blocks of the Corefile match a name. Only the block with the longest zone
// handles the query, so the hints show what the others would have answered. The other blocks are simulated too; nothing
// is sent.

import {
  createDnsServer,
  explainQuery,
  type Listener,
  plainPorts,
  type Query,
  type QueryExplanation,
  type RunningBlock,
} from '@kubewire/dns-core'
import { blockName, foldName, isUnder } from '@kubewire/dns-core/internal'
import type { ClusterSnapshot, Explanation } from '@kubewire/kube-model'

/**
 * Returns a hint for each block with a shorter zone that would answer with records or rewrite the query. `explanation`
 * is the simulated result of the query, and its `zone` is the one that handled it.
 */
export async function serverBlockHints(
  listener: Listener,
  snapshot: ClusterSnapshot,
  query: Query,
  explanation: QueryExplanation,
): Promise<readonly Explanation[]> {
  const { zone } = explanation
  if (zone === undefined) return []
  const hints: Explanation[] = []
  for (const block of listener.blocks) {
    const blockZone = longestMatchingZone(block, listener, query)
    if (blockZone === undefined || blockZone.length >= zone.length) continue
    const alternative = await queryBlock(block, listener, snapshot, query)
    if (alternative === undefined) continue
    const rewrite = queryRewriteIn(alternative)
    if (alternative.outcome !== 'records' && rewrite === undefined) continue
    // `what` summarizes the query, then `→`, then the answer. Keep the part from the arrow on.
    const answer =
      alternative.outcome === 'records' ? alternative.what.slice(alternative.what.indexOf('→')) : `→ ${rewrite}`
    const [otherBlock, handlingBlock] = [blockName(listener, blockZone), blockName(listener, zone)]
    hints.push({
      where: 'hint',
      what: `server block ${otherBlock} has rules for this name (${answer}), but ${handlingBlock} is the longest matching zone and handles the query`,
    })
  }
  return hints
}

/** Returns the block's longest zone on this listener that contains the query name. */
function longestMatchingZone({ plan }: RunningBlock, { scheme, port }: Listener, { name }: Query): string | undefined {
  // The keys are the addresses before the block's opening brace, such as `example.org:53`. `foldName` lowercases.
  const zones = plan.facts.keys.filter((key) => key.scheme === scheme && key.port === port).map(({ zone }) => zone)
  const containing = zones.filter((zone) => isUnder(zone, foldName(name)))
  return containing.sort((a, b) => b.length - a.length)[0]
}

/** Runs the query against a temporary server that has only this block. */
async function queryBlock(
  { plan }: RunningBlock,
  { scheme, port }: Listener,
  snapshot: ClusterSnapshot,
  query: Query,
): Promise<QueryExplanation | undefined> {
  // `plainPorts` supplies the server's environment, not TCP ports: a fixed snapshot, a stopped clock and no network.
  const server = createDnsServer([plan], plainPorts({ snapshot }))
  const listener = server.listeners.find((one) => one.scheme === scheme && one.port === port)
  const alternative = listener === undefined ? undefined : await explainQuery(listener, query)
  server.close()
  return alternative
}

/** Finds the step in which a plugin rewrote the query, and returns its text, such as `query A a. → A b.` */
function queryRewriteIn(step: Explanation): string | undefined {
  if (step.changed?.startsWith('query ') === true) return step.changed
  for (const inner of step.steps ?? []) {
    const found = queryRewriteIn(inner)
    if (found !== undefined) return found
  }
  return undefined
}
