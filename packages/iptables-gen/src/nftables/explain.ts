// Traces a packet through an nftables table and explains the result in the same form as for iptables.

import type { Explanation } from '@kubewire/kube-model'
import { explainPacket } from '../explain.ts'
import { isDeliveredLocally, type Machine, type Packet } from '../packet.ts'
import type { Outcome, Trace } from '../simulate/trace.ts'
import { type NftPath, simulateNftPaths } from './simulate.ts'
import type { TraceableTable } from './traceable.ts'

/**
 * The result of `traceNftPacket`. `trace` has the outcome of each path but no steps, because a `Trace` step can hold
 * only an iptables rule. `explanation` is the readable form, and includes the nftables rules.
 */
export interface NftTrace {
  readonly trace: Trace
  readonly explanation: Explanation
}

/**
 * Traces the first packet of a connection through an nftables table. A random choice of endpoint gives the packet
 * several possible paths. A path may rest on assumptions, made about rules that the simulator cannot evaluate. The
 * explanation's first line lists the assumptions of all paths.
 */
export function traceNftPacket(table: TraceableTable, packet: Packet, machine: Machine): NftTrace {
  const paths = simulateNftPaths(table, packet, machine)
  const traceOf = (selectedPaths: readonly NftPath[]): Trace => ({
    packet,
    outcomes: selectedPaths.map((path) => outcomeOf(path, packet)),
    // `isCut` would tell the reader that some paths were not followed.
    isCut: false,
  })
  // Reuse the iptables summary, but without assumptions, which are appended once below.
  const summarize = (selectedPaths: readonly NftPath[]): Explanation =>
    explainPacket(traceOf(selectedPaths.map((path) => ({ ...path, assumptions: [] }))))
  // `where` names the packet's protocol and addresses, and `what` says what happens to it.
  const { where, what } = summarize(paths)
  const assumptions = [...new Set(paths.flatMap((path) => path.assumptions))].map(
    (assumption) => `assuming that ${assumption}`,
  )
  const stepsByPath = paths.map((path) => [
    ...path.steps,
    { where: 'result', what: summarize([path]).what, probability: path.probability },
  ])
  return {
    trace: traceOf(paths),
    explanation: { where, what: [what, ...assumptions].join('; '), steps: mergePathsIntoTree(stepsByPath) },
  }
}

function outcomeOf({ verdict, probability, packet, assumptions }: NftPath, { entry }: Packet): Outcome {
  // The outcome's `path` is the packet's route through the host. `entry` is `local` if the host itself sent it.
  const outboundPath = entry === 'local' ? 'output' : 'forward'
  return {
    verdict,
    probability,
    packet,
    assumptions,
    path: isDeliveredLocally(packet) ? 'input' : outboundPath,
    steps: [],
  }
}

// Merges the paths into a tree: first the steps that they share, then one subtree for each alternative.
function mergePathsIntoTree(paths: readonly (readonly Explanation[])[]): readonly Explanation[] {
  // Paths share the same object for a common step, so grouping by identity finds the forks.
  const restsByFirstStep = new Map<Explanation, Explanation[][]>()
  for (const [first, ...rest] of paths) {
    if (first === undefined) continue
    if (!restsByFirstStep.has(first)) restsByFirstStep.set(first, [])
    restsByFirstStep.get(first)?.push(rest)
  }
  const alternatives: Explanation[] = []
  for (const [step, rests] of restsByFirstStep) {
    const isSharedStep = restsByFirstStep.size === 1
    if (isSharedStep) return [step, ...mergePathsIntoTree(rests)]
    alternatives.push({ ...step, steps: mergePathsIntoTree(rests) })
  }
  return alternatives
}
