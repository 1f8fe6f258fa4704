// `simulatePacket`, the entry point of the iptables simulator, used by `kubewire proxy explain` and the test matchers.
// It takes a packet through the netfilter hooks of one host, and walk-chain.ts evaluates each chain. It models only
// netfilter, and knows nothing about Services or kube-proxy's chain names.
//
// A rule that may or may not match, such as a random one, forks the simulation. Each `PacketBranch` is one of the
// resulting paths through the rules, and ends as one `Outcome`.

import { parseIp } from '@kubewire/kube-model'
import { initialPacketState, isForThisMachine, type Machine, type Packet, type PacketState } from '../packet.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { nothingAssumed } from './assumptions.ts'
import { forward, type HookStage, input, loopback, output, postrouting, prerouting } from './hooks.ts'
import type { Outcome, Trace, TraceStep } from './trace.ts'
import { type ChainResult, type PacketBranch, type StepList, type WalkLimits, walkChain } from './walk-chain.ts'

/** The number of times that one simulation may fork at a match that it cannot evaluate. */
const maxForks = 2000

/**
 * Simulates the first packet of a connection against a ruleset. Pass the result to `explainPacket` for readable output.
 *
 * Random choices are enumerated with their exact probabilities. For a match that cannot be evaluated, both branches are
 * followed, and the outcome lists it in `assumptions`.
 *
 * @param ruleset - from `buildRuleset` or `parseSave`
 * @param machine - the host's local addresses, and optionally the contents of `recent` lists and ipsets
 * @returns every path that the packet can take, unless `isCut` says that the simulation reached a limit
 * @example
 * simulatePacket(ruleset, packet, { localAddresses: [] }).outcomes.map((o) => o.packet.destination.text)
 */
export function simulatePacket(ruleset: Ruleset, packet: Packet, machine: Machine): Trace {
  // All branches share and update this object, which bounds the work of the whole simulation.
  const limits: WalkLimits = { forksLeft: maxForks, isCut: false, matchCount: 0 }
  const run: Run = { ruleset, limits, outcomes: [] }
  const start: PacketBranch = {
    packet: initialPacketState(packet, machine),
    probability: 1,
    steps: undefined,
    assumed: nothingAssumed,
  }
  if (packet.entry === 'local') runOutgoing(run, start)
  else runArriving(run, start)
  return { packet, outcomes: run.outcomes, isCut: limits.isCut }
}

interface Run {
  readonly ruleset: Ruleset
  readonly limits: WalkLimits
  readonly outcomes: Outcome[]
}

function runArriving(run: Run, start: PacketBranch): void {
  // A packet that is denied in PREROUTING has not been routed yet, and is reported as forwarded.
  for (const branch of runStages(run, prerouting, [start], 'forward')) {
    if (isForThisMachine(branch.packet)) {
      for (const end of runStages(run, input, [branch], 'input')) finishAccepted(run, end, 'input')
    } else {
      for (const end of runStages(run, [...forward, ...postrouting], [branch], 'forward'))
        finishAccepted(run, end, 'forward')
    }
  }
}

function runOutgoing(run: Run, start: PacketBranch): void {
  const afterOutput = runStages(run, output, [withOutInterface(start, start)], 'output').map((branch) =>
    withOutInterface(branch, start),
  )
  for (const branch of runStages(run, postrouting, afterOutput, 'output')) {
    if (!isForThisMachine(branch.packet)) {
      finishAccepted(run, branch, 'output')
      continue
    }
    // A packet that the host sends to itself comes back in on `lo`, with its source as SNAT left it.
    const source = parseIp(branch.packet.snatSource ?? '') ?? branch.packet.source
    const back = { ...branch, packet: { ...branch.packet, source, inInterface: 'lo' } }
    for (const end of runStages(run, loopback, [back], 'input')) finishAccepted(run, end, 'input')
  }
}

// Sets the output interface: `lo` for a local destination, and otherwise the interface that the packet had at `start`.
// It is called both before and after OUTPUT, because DNAT there reroutes the packet.
function withOutInterface(branch: PacketBranch, start: PacketBranch): PacketBranch {
  const outInterface = isForThisMachine(branch.packet) ? 'lo' : start.packet.outInterface
  return { ...branch, packet: { ...branch.packet, outInterface } }
}

/**
 * Runs the stages, each of which is one table at one hook, in order. Records dropped and rejected paths as outcomes,
 * and returns the paths that continue. `path` is the route through the host that those outcomes report.
 */
function runStages(
  run: Run,
  stages: readonly HookStage[],
  start: readonly PacketBranch[],
  path: Outcome['path'],
): readonly PacketBranch[] {
  let active = start
  for (const stage of stages) {
    const next: PacketBranch[] = []
    for (const branch of active) {
      for (const result of runStage(run, stage, branch)) {
        if (result.end === 'drop' || result.end === 'reject') finishDenied(run, result, path)
        else next.push(result.branch)
      }
    }
    active = next
  }
  return active
}

function runStage(run: Run, stage: HookStage, branch: PacketBranch): readonly ChainResult[] {
  const table = run.ruleset.tables[stage.table]
  const chain = table?.get(stage.hook)
  // The nat table sees only the first packet of a connection.
  const startsConnection = branch.packet.connection === 'NEW' && !branch.packet.isUntracked
  const isSkipped = stage.table === 'nat' && !startsConnection
  if (table === undefined || chain === undefined || isSkipped) return [{ branch, end: 'fall-through' }]
  // `isBeforeTracking` means that conntrack has not seen the packet yet. Discard the previous stage's value.
  const { isBeforeTracking: _, ...rest } = branch.packet
  // The raw table runs before conntrack, except for a packet that comes back over loopback and is already tracked.
  const precedesConntrack = stage.table === 'raw' && !loopback.includes(stage)
  const packet: PacketState = { ...rest, hook: stage.hook, ...(precedesConntrack ? { isBeforeTracking: true } : {}) }
  return walkChain(table, chain, { ...branch, packet }, stage, run.limits).map((result) => {
    // A packet that gets no verdict from the rules falls through to the chain's policy, which matters only if DROP.
    if (result.end !== 'fall-through' || chain.policy !== 'DROP') return result
    const step: TraceStep = {
      table: stage.table,
      hook: stage.hook,
      chain: chain.name,
      // A step without a rule, at position 0, represents the chain's policy.
      position: 0,
      before: result.branch.packet,
    }
    return { branch: { ...result.branch, steps: { step, previous: result.branch.steps } }, end: 'drop' as const }
  })
}

function finishDenied(run: Run, { branch, end, rejectsWith }: ChainResult, path: Outcome['path']): void {
  const verdict = end === 'reject' ? 'reject' : 'drop'
  run.outcomes.push({ ...outcome(branch, path, verdict), ...(rejectsWith === undefined ? {} : { rejectsWith }) })
}

function finishAccepted(run: Run, branch: PacketBranch, path: Outcome['path']): void {
  run.outcomes.push(outcome(branch, path, 'accept'))
}

function outcome(branch: PacketBranch, path: Outcome['path'], verdict: Outcome['verdict']): Outcome {
  const steps = toArray(branch.steps)
  const assumptions = steps.flatMap((step) => step.assumes ?? [])
  return { verdict, probability: branch.probability, packet: branch.packet, path, steps, assumptions }
}

// A `StepList` is linked from the newest step to the oldest. This returns the steps oldest first.
function toArray(list: StepList | undefined): readonly TraceStep[] {
  const steps: TraceStep[] = []
  for (let entry = list; entry !== undefined; entry = entry.previous) steps.push(entry.step)
  return steps.reverse()
}
