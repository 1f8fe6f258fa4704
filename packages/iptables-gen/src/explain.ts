// Turns a packet trace from the simulator into a readable tree, for `kubewire proxy explain` and for test failure
// reports. A rule is attributed to its Service if it has one.
//
// A trace has one `Outcome` for each path that the packet can take. Paths fork at a random choice, and at a match that
// the simulator cannot evaluate. In the second case, each path records what it assumed.
//
// An `Explanation` is one line of the tree, with its children in `steps`. `where` names the rule, `what` its action and
// `why` its conditions and comment. The steps that paths share appear once, and a chain's rules are nested under the
// jump to it. With only `where` shown, a tree starts like this:
//
//   tcp 10.244.1.9 → 10.96.0.10:80
//     nat PREROUTING rule 1
//       nat PREROUTING KUBE-SERVICES rule 3

import { type Explanation, joinHostPort, type ObjectRef } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import { describeOutcome, describeOutcomes, printDestination } from './explain-outcomes.ts'
import { matchDefinition } from './match/registry.ts'
import type { PacketState } from './packet.ts'
import type { Rule } from './ruleset/rule.ts'
import type { Outcome, Trace, TraceStep } from './simulate/trace.ts'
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
  for (const [step, members] of Map.groupBy(outcomes, ({ steps }) => steps[index])) {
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

/** Nests each chain's rules under the jump to that chain. */
function nestUnderJumps(lines: readonly ExplanationLine[]): Explanation[] {
  let nextIndex = 0
  // Reads lines from `nextIndex` on. With `onlyChain`, it stops at the first line of another chain.
  const readLevel = (onlyChain?: string): Explanation[] => {
    const nested: Explanation[] = []
    for (let line = lines[nextIndex]; line !== undefined; line = lines[nextIndex]) {
      const { step, explanation } = line
      if (onlyChain !== undefined && step?.chain !== onlyChain) break
      nextIndex++
      const target = step?.rule?.target
      // A line that already has steps is a fork, whose subtree contains the rules of the target chain.
      const entersChain = target?.kind === 'jump' && explanation.steps === undefined
      const steps = entersChain ? readLevel(target.chain) : []
      nested.push(steps.length === 0 ? explanation : { ...explanation, steps })
    }
    return nested
  }
  return readLevel()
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
