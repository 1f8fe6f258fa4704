// Turns a packet trace from the simulator into a readable tree, for `kubewire proxy explain` and for test failure
// reports. A rule is attributed to its Service if it has one. Steps that paths share before they fork appear once.
//
// A trace has one `Outcome` for each path that the packet can take. Paths fork at a random choice, and at a match that
// the simulator cannot evaluate. In the second case, each path records what it assumed.
//
// An `Explanation` is one line of the tree, with its children in `steps`. `where` names the rule, `what` its action and
// `why` its conditions and comment. For example, `where` may be "nat PREROUTING rule 1".

import { type Explanation, groupBy, joinHostPort, type ObjectRef, printRef } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import { matchDefinition } from './match/registry.ts'
import type { PacketState } from './packet.ts'
import type { Rule } from './ruleset/rule.ts'
import { type Outcome, type Trace, type TraceStep, unmodelledTargetPrefix } from './simulate/trace.ts'
import { targetDefinition } from './target/registry.ts'

const maxSteps = 20_000

/**
 * Explains a trace of `simulatePacket`. The result has a summary, and one step for each rule that acted on the packet,
 * with what the rule changed and the Service that it belongs to.
 *
 * @example
 * printExplanation(explainPacket(simulatePacket(ruleset, packet, machine)))
 */
export function explainPacket(trace: Trace): Explanation {
  const { source, sourcePort, destination, destinationPort, protocol } = trace.packet
  const from = sourcePort === undefined ? source.text : joinHostPort(source.text, sourcePort)
  const to = destinationPort === undefined ? destination.text : joinHostPort(destination.text, destinationPort)
  // `isCut` means that the simulator stopped before it had followed every path, so other outcomes are possible.
  const summary = [...describeOutcomes(trace.outcomes), ...(trace.isCut ? ['something else'] : [])].join('; or ')
  return {
    where: `${protocol} ${from} → ${to}`,
    what: summary === '' ? 'nothing is known' : summary,
    ...(trace.isCut ? { why: 'too many matches are unknown; some paths were not followed' } : {}),
    steps: nestUnderJumps(buildLinesFrom(trace.outcomes, 0)),
  }
}

/** Describes each distinct outcome, with the assumptions shared by all paths that lead to it. */
function describeOutcomes(outcomes: readonly Outcome[]): readonly string[] {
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
function describeOutcome({ verdict, packet, rejectsWith, path }: Outcome): string {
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

function printDestination(packet: PacketState): string {
  const { destination, destinationPort } = packet
  return destinationPort === undefined ? destination.text : joinHostPort(destination.text, destinationPort)
}

/** One line of the explanation, and the trace step that it describes. */
interface ExplanationLine {
  readonly step?: TraceStep
  readonly explanation: Explanation
}

// Returns the steps that all paths share from index `start` on, followed by one subtree for each alternative.
function buildLinesFrom(outcomes: readonly Outcome[], start: number): ExplanationLine[] {
  const steps = outcomes[0]?.steps ?? []
  if (steps.length > maxSteps) throw new LimitError(`a path through more than ${maxSteps} rules is too long to explain`)
  // Paths share the step objects from before their fork, so steps are compared by identity.
  let end = start
  while (end < steps.length && outcomes.every((outcome) => outcome.steps[end] === steps[end])) end++
  const shared = steps.slice(start, end).map((step) => ({ step, explanation: explainStep(step) }))
  return [...shared, ...buildForkLines(outcomes, end)]
}

/** Returns one line for each different step that the paths take at `index`, with the rest of the path below it. */
function buildForkLines(outcomes: readonly Outcome[], index: number): ExplanationLine[] {
  const lines: ExplanationLine[] = []
  for (const [step, members] of groupBy(outcomes, ({ steps }) => steps[index])) {
    if (step === undefined) {
      // These paths have no more steps, so print their results.
      for (const outcome of members) lines.push({ explanation: explainResult(outcome) })
    } else {
      const rest = buildLinesFrom(members, index + 1)
      lines.push({ step, explanation: { ...explainStep(step), steps: nestUnderJumps(rest) } })
    }
  }
  return lines
}

/**
 * Nests each chain's rules under the jump to that chain. It removes the lines that it uses from the front of `lines`.
 *
 * @param onlyChain - stops at the first line of another chain, and leaves the rest to the caller
 */
function nestUnderJumps(lines: ExplanationLine[], onlyChain?: string): Explanation[] {
  const nested: Explanation[] = []
  while (lines[0] !== undefined) {
    const { step, explanation } = lines[0]
    if (onlyChain !== undefined && step?.chain !== onlyChain) break
    lines.shift()
    const target = step?.rule?.target
    // A line that already has steps is a fork, whose subtree contains the rules of the target chain.
    const entersChain = target?.kind === 'jump' && explanation.steps === undefined
    const steps = entersChain ? nestUnderJumps(lines, target.chain) : []
    nested.push(steps.length === 0 ? explanation : { ...explanation, steps })
  }
  return nested
}

function explainResult(outcome: Outcome): Explanation {
  const { assumptions, probability } = outcome
  // A probability is relative to the paths with the same assumptions, so the total over all paths can exceed 1.
  const why = assumptions.length === 0 ? {} : { why: `assuming ${[...new Set(assumptions)].join(' and ')}` }
  return { where: 'result', what: describeOutcome(outcome), ...why, probability }
}

function explainStep(step: TraceStep): Explanation {
  // A built-in chain has the name of its hook. Other chains follow the hook's name, as in "PREROUTING KUBE-SERVICES".
  const chains = step.hook === step.chain ? step.chain : `${step.hook} ${step.chain}`
  const where = `${step.table} ${chains}`
  if (step.rule === undefined) return { where, what: 'the policy drops the packet' }
  const { rule } = step
  const what = rule.target === undefined ? 'counts the packet' : targetDefinition(rule.target).describe(rule.target)
  const conditions = describeConditions(rule)
  const assumed = step.assumes?.length ? `assuming ${step.assumes.join(' and ')}` : ''
  const why = [conditions, assumed].filter((part) => part !== '').join('; ')
  const origin = originOf(rule)
  const change = step.after === undefined ? undefined : describeChange(step.before, step.after)
  return {
    where: `${where} rule ${step.position}`,
    what,
    ...(why === '' ? {} : { why }),
    ...(change === undefined ? {} : { changed: change }),
    ...(step.probability === undefined ? {} : { probability: step.probability }),
    ...(origin === undefined ? {} : { origin: [origin] }),
  }
}

function describeConditions(rule: Rule): string {
  const comment = rule.matches.find((match) => match.kind === 'comment')
  const others = rule.matches
    // The comment is appended below, and a `statistic` match is shown as the step's probability.
    .filter((match) => match.kind !== 'comment' && match.kind !== 'statistic')
    .map((match) => matchDefinition(match).describe(match))
    .filter((text) => text !== '')
  const reason = others.join(', ')
  if (comment === undefined) return reason
  return reason === '' ? `"${comment.text}"` : `${reason}: "${comment.text}"`
}

function describeChange(before: PacketState, after: PacketState): string | undefined {
  if (!before.isRedirected && after.isRedirected) return 'dst becomes this node'
  if (!before.isDnat && after.isDnat) return `dst ${printDestination(before)} → ${printDestination(after)}`
  if (!before.isSnat && after.isSnat) return `src becomes ${after.snatSource ?? 'this node'}`
  if (before.mark !== after.mark) return `mark 0x${before.mark.toString(16)} → 0x${after.mark.toString(16)}`
  return undefined
}

function originOf(rule: Rule): ObjectRef | undefined {
  return rule.origin ?? originOfComment(rule)
}

// A generated rule records its Service in `origin`, but a rule read from the kernel does not. kube-proxy's comments
// name the Service at their start or after "for", as in "shop/web:http cluster IP".
function originOfComment(rule: Rule): ObjectRef | undefined {
  const comment = rule.matches.find((match) => match.kind === 'comment')
  if (comment === undefined) return undefined
  const match = /(?:^|for )([a-z0-9-]+)\/([a-z0-9-]+)(?::[a-z0-9-]+)?(?:$| )/.exec(comment.text)
  const [, namespace, name] = match ?? []
  return namespace === undefined || name === undefined ? undefined : { kind: 'Service', namespace, name }
}

/** Returns the distinct objects whose rules appear in a trace, formatted like `Service shop/web`. */
export function tracedObjects(trace: Trace): readonly string[] {
  const objects = new Set<string>()
  for (const { rule } of trace.outcomes.flatMap(({ steps }) => steps)) {
    const origin = rule && originOf(rule)
    if (origin !== undefined) objects.add(printRef(origin))
  }
  return [...objects]
}
