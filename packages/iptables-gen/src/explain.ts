// Turns a packet trace from the simulator into a readable tree, for `kubewire proxy explain` and for test failure
// reports. Each rule is attributed to its Service, and steps that several paths have in common appear only once.

import { type Explanation, groupBy, joinHostPort, type ObjectRef, printRef } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import { matchDefinition } from './match/registry.ts'
import type { PacketState } from './packet.ts'
import type { Rule } from './ruleset/rule.ts'
import { type Outcome, type Trace, type TraceStep, unmodelledTarget } from './simulate/trace.ts'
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
  const summary = [...verdictsOf(trace.outcomes), ...(trace.isCut ? ['something else'] : [])].join('; or ')
  return {
    where: `${protocol} ${from} → ${to}`,
    what: summary === '' ? 'nothing is known' : summary,
    ...(trace.isCut ? { why: 'too many matches are unknown; some paths were not followed' } : {}),
    steps: nest(linesFrom(trace.outcomes, 0)),
  }
}

/** Describes each distinct outcome, with the assumptions shared by all paths that lead to it. */
function verdictsOf(outcomes: readonly Outcome[]): readonly string[] {
  // Both maps are keyed by the outcome's description. `shared` has the assumptions common to all its paths, and
  // `fewest` has those of the path that needs the fewest.
  const shared = new Map<string, readonly string[]>()
  const fewest = new Map<string, readonly string[]>()
  for (const outcome of outcomes) {
    const verdict = summarize(outcome)
    const pathAssumptions = [...new Set(outcome.assumptions)]
    if (pathAssumptions.length < (fewest.get(verdict)?.length ?? Infinity)) fewest.set(verdict, pathAssumptions)
    const soFar = shared.get(verdict) ?? pathAssumptions
    shared.set(
      verdict,
      soFar.filter((item) => outcome.assumptions.includes(item)),
    )
  }
  const verdicts = [...shared].map(([verdict, commonAssumptions]) => {
    const example = fewest.get(verdict) ?? []
    if (commonAssumptions.length > 0) return `${verdict}, assuming ${commonAssumptions.join(' and ')}`
    return example.length > 0 && shared.size > 1 ? `${verdict}, assuming for example ${example.join(' and ')}` : verdict
  })
  // A target that the simulator does not model could do anything, so mention it even if only some paths reach it.
  const stated = new Set([...shared.values()].flat())
  const targets = outcomes
    .flatMap(({ assumptions }) => assumptions)
    .filter((item) => item.startsWith(unmodelledTarget) && !stated.has(item))
  return targets.length === 0
    ? verdicts
    : [...verdicts, `something else, unless ${[...new Set(targets)].join(' and ')}`]
}

/** Describes the outcome as a predicate, such as "is dropped". */
function summarize({ verdict, packet, rejectsWith, path }: Outcome): string {
  if (verdict === 'drop') return 'is dropped'
  if (verdict === 'reject') return `is rejected${rejectsWith ? ` with ${rejectsWith}` : ''}`
  const source = packet.isSnat ? `from ${packet.snatSource ?? 'an address of this node'}` : 'with its own source'
  if (packet.proxyPort !== undefined) return `is intercepted by the proxy on port ${packet.proxyPort} of this node`
  if (packet.isRedirected)
    return `is redirected to ${packet.destinationPort === undefined ? '' : `port ${packet.destinationPort} of `}this node ${source}`
  if (!packet.isDnat && path === 'input') return `is delivered to this node ${source}`
  if (!packet.isDnat && packet.snatSource !== undefined) return `continues with source ${packet.snatSource}`
  if (!packet.isDnat && packet.isSnat) return 'continues, masqueraded to an address of this node'
  return packet.isDnat ? `reaches ${endpointOf(packet)} ${source}` : `continues untranslated ${source}`
}

function endpointOf(packet: PacketState): string {
  const { destination, destinationPort } = packet
  return destinationPort === undefined ? destination.text : joinHostPort(destination.text, destinationPort)
}

/** One line of the explanation, and the trace step that it describes. */
interface Line {
  readonly step?: TraceStep
  readonly explanation: Explanation
}

// Returns the steps that all paths share from index `start` on, followed by one subtree for each alternative.
function linesFrom(outcomes: readonly Outcome[], start: number): Line[] {
  const steps = outcomes[0]?.steps ?? []
  if (steps.length > maxSteps) throw new LimitError(`a path through more than ${maxSteps} rules is too long to explain`)
  let depth = start
  while (depth < steps.length && outcomes.every((item) => item.steps[depth] === steps[depth])) depth++
  const common = steps.slice(start, depth).map((step) => ({ step, explanation: explainStep(step) }))
  return [...common, ...forksAt(outcomes, depth)]
}

/**
 * Returns one line for each different step that the paths take at index `depth`, with the rest of the path below it.
 */
function forksAt(outcomes: readonly Outcome[], depth: number): Line[] {
  const groups = groupBy(outcomes, ({ steps }) => steps[depth])
  return [...groups].flatMap(([step, members]): Line[] => {
    // These paths have no more steps, so print their results.
    if (step === undefined) return members.map((outcome) => ({ explanation: ending(outcome) }))
    const rest = linesFrom(members, depth + 1)
    return [{ step, explanation: { ...explainStep(step), steps: nest(rest) } }]
  })
}

// Removes lines from the front of `lines` while `belongs` is true, and nests each chain's rules under the jump to that
// chain.
function nest(lines: Line[], belongs: (step: TraceStep | undefined) => boolean = () => true): Explanation[] {
  const nested: Explanation[] = []
  for (let line = lines[0]; line !== undefined && belongs(line.step); line = lines[0]) {
    lines.shift()
    const { step, explanation } = line
    const target = step?.rule?.target
    // A line that already has steps is a fork, whose subtree contains the rules of the target chain.
    const entersChain = target?.kind === 'jump' && explanation.steps === undefined
    const steps = entersChain ? nest(lines, (next) => next?.chain === target.chain) : []
    nested.push(steps.length === 0 ? explanation : { ...explanation, steps })
  }
  return nested
}

function ending(outcome: Outcome): Explanation {
  const { assumptions, probability } = outcome
  // A probability is relative to the paths with the same assumptions, so the total over all paths can exceed 1.
  const why = assumptions.length === 0 ? {} : { why: `assuming ${[...new Set(assumptions)].join(' and ')}` }
  return { where: 'result', what: summarize(outcome), ...why, probability }
}

function explainStep(step: TraceStep): Explanation {
  const where = `${step.table} ${step.hook === step.chain ? step.chain : `${step.hook} ${step.chain}`}`
  if (step.rule === undefined) return { where, what: 'the policy drops the packet' }
  const { rule } = step
  const what = rule.target === undefined ? 'counts the packet' : targetDefinition(rule.target).describe(rule.target)
  const conditions = conditionsOf(rule)
  const assumed = step.assumes?.length ? `assuming ${step.assumes.join(' and ')}` : ''
  const why = [conditions, assumed].filter((part) => part !== '').join('; ')
  const change = step.after === undefined ? undefined : describeChange(step.before, step.after)
  return {
    where: `${where} rule ${step.position}`,
    what,
    ...(why === '' ? {} : { why }),
    ...(change === undefined ? {} : { changed: change }),
    ...(step.probability === undefined ? {} : { probability: step.probability }),
    ...originOf(rule),
  }
}

function conditionsOf(rule: Rule): string {
  const comment = rule.matches.find((match) => match.kind === 'comment')
  const others = rule.matches
    // The comment is appended below, and a `statistic` match is shown as the step's probability.
    .filter((match) => match.kind !== 'comment' && match.kind !== 'statistic')
    .map((match) => matchDefinition(match).describe(match))
    .filter((text) => text !== '')
  const reason = others.join(', ')
  if (comment === undefined || comment.kind !== 'comment') return reason
  return reason === '' ? `"${comment.text}"` : `${reason}: "${comment.text}"`
}

function describeChange(before: PacketState, after: PacketState): string | undefined {
  if (!before.isRedirected && after.isRedirected) return 'dst becomes this node'
  if (!before.isDnat && after.isDnat) return `dst ${endpointOf(before)} → ${endpointOf(after)}`
  if (!before.isSnat && after.isSnat) return `src becomes ${after.snatSource ?? 'this node'}`
  if (before.mark !== after.mark) return `mark 0x${before.mark.toString(16)} → 0x${after.mark.toString(16)}`
  return undefined
}

function originOf(rule: Rule): { readonly origin: readonly ObjectRef[] } | Record<string, never> {
  const origin = rule.origin ?? originOfComment(rule)
  return origin === undefined ? {} : { origin: [origin] }
}

// Rules read from the kernel have no `origin`, but kube-proxy's comments name the Service as `namespace/name`.
function originOfComment(rule: Rule): ObjectRef | undefined {
  const comment = rule.matches.find((match) => match.kind === 'comment')
  if (comment === undefined || comment.kind !== 'comment') return undefined
  const match = /(?:^|for )([a-z0-9-]+)\/([a-z0-9-]+)(?::[a-z0-9-]+)?(?:$| )/.exec(comment.text)
  const [, namespace, name] = match ?? []
  return namespace === undefined || name === undefined ? undefined : { kind: 'Service', namespace, name }
}

/** Returns the distinct objects whose rules appear in a trace, formatted like `Service shop/web`. */
export function tracedObjects(trace: Trace): readonly string[] {
  const refs = trace.outcomes.flatMap((outcome) =>
    outcome.steps.flatMap((step) => (step.rule === undefined ? [] : (originOf(step.rule)['origin'] ?? []))),
  )
  return [...new Set(refs.map(printRef))]
}
