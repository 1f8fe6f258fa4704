// Removes repetition from a trace for the text output of the `explain` commands. `-v` and JSON output show the full
// trace. A trace is a tree of steps, each an `Explanation`: `where` names a place, such as a DNS plugin or an iptables
// chain, `what` says what happened there, and `steps` are the children.

import type { Explanation } from '@kubewire/kube-model'

/**
 * Merges DNS plugins that only pass an answer on into one step (`plugin errors > cache > kubernetes: …`). Of several
 * randomly chosen branches, shows the first in full and only the result of the others.
 */
export function shortenExplanation(explanation: Explanation): Explanation {
  const steps = (explanation.steps ?? []).map(shortenExplanation)
  const merged = mergeWithChild(explanation, steps)
  if (merged !== undefined) return merged
  return { ...explanation, steps: omitRepeatedAnswers(explanation, shortenBranches(steps)) }
}

/** Merges a plugin step with its only child if both have the same `what`. Otherwise returns `undefined`. */
function mergeWithChild(
  { where, what, kind, name }: Explanation,
  steps: readonly Explanation[],
): Explanation | undefined {
  const [child] = steps
  if (kind !== 'plugin' || steps.length > 1) return undefined
  if (child === undefined || child.what !== what) return undefined
  return { ...child, where: `${where} > ${child.name}`, name: `${name} > ${child.name}` }
}

// A plugin's answer with more characters than this is not repeated if the parent step already shows it.
const maxRepeatedLength = 60

function omitRepeatedAnswers({ what }: Explanation, steps: readonly Explanation[]): readonly Explanation[] {
  return steps.map((step) =>
    step.kind === 'plugin' && step.what.length > maxRepeatedLength && what.endsWith(step.what)
      ? { ...step, what: 'gives this answer' }
      : step,
  )
}

/** If the steps are random alternatives, keeps the first one with children, and reduces the others to their results. */
function shortenBranches(steps: readonly Explanation[]): readonly Explanation[] {
  const withChildren = steps.filter(({ steps: children = [] }) => children.length > 0)
  const hasRandomBranch = withChildren.some(({ probability = 1 }) => probability < 1)
  if (!hasRandomBranch) return steps
  const [first] = withChildren
  return steps.map((step) => (step === first ? step : { ...step, steps: resultsOf(step.steps ?? []) }))
}

function resultsOf(steps: readonly Explanation[]): readonly Explanation[] {
  return steps.flatMap((step) => (step.where === 'result' ? [step] : resultsOf(step.steps ?? [])))
}
