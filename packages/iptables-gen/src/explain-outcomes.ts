// Puts into words what happens to a simulated packet, such as "is dropped" or "reaches 10.244.1.5:8080 with its own
// source".
//
// A trace has one `Outcome` for each path that the packet can take. At a match that the simulator cannot evaluate, it
// follows both possibilities, and each path records what it assumed in `assumptions`.

import { joinHostPort } from '@kubewire/kube-model'
import type { PacketState } from './packet.ts'
import { type Outcome, unmodelledTargetPrefix } from './simulate/trace.ts'

/** Describes each distinct outcome, with the assumptions shared by all paths that lead to it. */
export function describeOutcomes(outcomes: readonly Outcome[]): readonly string[] {
  const assumptionsByResult = groupAssumptions(outcomes)
  const descriptions: string[] = []
  const statedAssumptions = new Set<string>()
  for (const [result, { commonAssumptions, fewestAssumptions }] of assumptionsByResult) {
    // If the paths share no assumption and other results are possible, show one set of assumptions that leads here.
    const needsExample = fewestAssumptions.length > 0 && assumptionsByResult.size > 1
    if (commonAssumptions.length > 0) descriptions.push(`${result}, assuming ${commonAssumptions.join(' and ')}`)
    else if (needsExample) descriptions.push(`${result}, assuming for example ${fewestAssumptions.join(' and ')}`)
    else descriptions.push(result)
    for (const assumption of commonAssumptions) statedAssumptions.add(assumption)
  }
  // A target that the simulator does not model could do anything, so mention it even if only some paths reach it.
  const unstatedAssumptions = unmodelledTargetAssumptions(outcomes).filter(
    (assumption) => !statedAssumptions.has(assumption),
  )
  if (unstatedAssumptions.length > 0) descriptions.push(`something else, unless ${unstatedAssumptions.join(' and ')}`)
  return descriptions
}

/** Returns the distinct assumptions of the form "the unmodelled target NAME neither changes nor drops the packet". */
function unmodelledTargetAssumptions(outcomes: readonly Outcome[]): readonly string[] {
  const distinct = new Set(outcomes.flatMap(({ assumptions }) => assumptions))
  return [...distinct].filter((assumption) => assumption.startsWith(unmodelledTargetPrefix))
}

/** The assumptions of the paths that have the same result. */
interface ResultAssumptions {
  /** The assumptions that all these paths make. */
  commonAssumptions: readonly string[]
  /** The assumptions of the path that makes the fewest. */
  fewestAssumptions: readonly string[]
}

function groupAssumptions(outcomes: readonly Outcome[]): ReadonlyMap<string, ResultAssumptions> {
  const byResult = new Map<string, ResultAssumptions>()
  for (const outcome of outcomes) {
    const result = describeOutcome(outcome)
    const assumptions = [...new Set(outcome.assumptions)]
    const group = byResult.get(result) ?? { commonAssumptions: assumptions, fewestAssumptions: assumptions }
    group.commonAssumptions = group.commonAssumptions.filter((assumption) => assumptions.includes(assumption))
    if (assumptions.length < group.fewestAssumptions.length) group.fewestAssumptions = assumptions
    byResult.set(result, group)
  }
  return byResult
}

/** Describes the outcome in words that complete "The packet …", such as "is dropped". */
export function describeOutcome({ verdict, packet, rejectsWith, path }: Outcome): string {
  if (verdict === 'drop') return 'is dropped'
  if (verdict === 'reject') return `is rejected${rejectsWith ? ` with ${rejectsWith}` : ''}`
  const source = packet.isSnat ? `from ${packet.snatSource ?? 'an address of this node'}` : 'with its own source'
  if (packet.proxyPort !== undefined) return `is intercepted by the proxy on port ${packet.proxyPort} of this node`
  if (packet.isRedirected) {
    const port = packet.destinationPort === undefined ? '' : `port ${packet.destinationPort} of `
    return `is redirected to ${port}this node ${source}`
  }
  if (packet.isDnat) return `reaches ${printDestination(packet)} ${source}`
  if (path === 'input') return `is delivered to this node ${source}`
  if (packet.snatSource !== undefined) return `continues with source ${packet.snatSource}`
  if (packet.isSnat) return 'continues, masqueraded to an address of this node'
  return `continues untranslated ${source}`
}

export function printDestination(packet: PacketState): string {
  const { destination, destinationPort } = packet
  return destinationPort === undefined ? destination.text : joinHostPort(destination.text, destinationPort)
}
