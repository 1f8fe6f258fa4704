// `simulatePacket`, the entry point of the iptables simulator, used by `kubewire proxy explain` and the test matchers.
// It takes a packet through the netfilter hooks of one host, and walk-chain.ts evaluates each chain. It models only
// netfilter, and knows nothing about Services or kube-proxy's chain names.
//
// A rule that may or may not match, such as a random one, forks the simulation. Each resulting branch (a
// `PacketBranch`) ends as one `Outcome`, whose `path` is the route through the host: input, forward or output.

import { parseIp } from '@kubewire/kube-model'
import { initialPacketState, isDeliveredLocally, type Machine, type Packet, type PacketState } from '../packet.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { noAssumptions } from './assumptions.ts'
import {
  forwardStages,
  type HookStage,
  inputStages,
  loopbackStages,
  outputStages,
  postroutingStages,
  preroutingStages,
} from './hooks.ts'
import type { PacketBranch, StepList } from './packet-branch.ts'
import type { Outcome, Trace, TraceStep } from './trace.ts'
import { type ChainResult, type SimulationLimits, walkChain } from './walk-chain.ts'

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
  const limits: SimulationLimits = { forksLeft: maxForks, hasHitForkLimit: false, matchCount: 0 }
  const run: SimulationState = { ruleset, limits, outcomes: [] }
  const start: PacketBranch = {
    packet: initialPacketState(packet, machine),
    probability: 1,
    steps: undefined,
    pathAssumptions: noAssumptions,
  }
  if (packet.entry === 'local') runOutgoingPacket(run, start)
  else runIncomingPacket(run, start)
  return { packet, outcomes: run.outcomes, isCut: limits.hasHitForkLimit }
}

interface SimulationState {
  readonly ruleset: Ruleset
  readonly limits: SimulationLimits
  readonly outcomes: Outcome[]
}

function runIncomingPacket(run: SimulationState, start: PacketBranch): void {
  // A packet that is denied in PREROUTING has not been routed yet, and is reported as forwarded.
  for (const branch of runStages(run, preroutingStages, [start], 'forward')) {
    if (isDeliveredLocally(branch.packet)) {
      for (const end of runStages(run, inputStages, [branch], 'input')) recordAccepted(run, end, 'input')
    } else {
      for (const end of runStages(run, [...forwardStages, ...postroutingStages], [branch], 'forward'))
        recordAccepted(run, end, 'forward')
    }
  }
}

function runOutgoingPacket(run: SimulationState, start: PacketBranch): void {
  const afterOutput = runStages(run, outputStages, [withOutInterface(start, start)], 'output').map((branch) =>
    withOutInterface(branch, start),
  )
  for (const branch of runStages(run, postroutingStages, afterOutput, 'output')) {
    if (!isDeliveredLocally(branch.packet)) {
      recordAccepted(run, branch, 'output')
      continue
    }
    // A packet that the host sends to itself comes back in on `lo`, with its source as SNAT left it.
    const source = parseIp(branch.packet.snatSource ?? '') ?? branch.packet.source
    const loopedBackBranch = { ...branch, packet: { ...branch.packet, source, inInterface: 'lo' } }
    for (const end of runStages(run, loopbackStages, [loopedBackBranch], 'input')) recordAccepted(run, end, 'input')
  }
}

// Sets the output interface: `lo` for a local destination, and otherwise the interface that the packet had at `start`.
// It is called both before and after OUTPUT, because DNAT there reroutes the packet.
function withOutInterface(branch: PacketBranch, start: PacketBranch): PacketBranch {
  const outInterface = isDeliveredLocally(branch.packet) ? 'lo' : start.packet.outInterface
  return { ...branch, packet: { ...branch.packet, outInterface } }
}

/**
 * Runs the stages, each of which is one table at one hook, in order. Records dropped and rejected branches as
 * outcomes, and returns the branches that continue. `path` is the route through the host that those outcomes report.
 */
function runStages(
  run: SimulationState,
  stages: readonly HookStage[],
  start: readonly PacketBranch[],
  path: Outcome['path'],
): readonly PacketBranch[] {
  let activeBranches = start
  for (const stage of stages) {
    const next: PacketBranch[] = []
    for (const branch of activeBranches) {
      for (const result of runStage(run, stage, branch)) {
        if (result.exit === 'drop' || result.exit === 'reject') recordDenied(run, result, path)
        else next.push(result.branch)
      }
    }
    activeBranches = next
  }
  return activeBranches
}

function runStage(run: SimulationState, stage: HookStage, branch: PacketBranch): readonly ChainResult[] {
  const table = run.ruleset.tables[stage.table]
  const chain = table?.get(stage.hook)
  // The nat table sees only the first packet of a connection.
  const startsConnection = branch.packet.connection === 'NEW' && !branch.packet.isUntracked
  const isSkipped = stage.table === 'nat' && !startsConnection
  if (table === undefined || chain === undefined || isSkipped) return [{ branch, exit: 'fall-through' }]
  // `isBeforeTracking` means that conntrack has not seen the packet yet. Discard the previous stage's value.
  const { isBeforeTracking: _, ...rest } = branch.packet
  // The raw table runs before conntrack, except for a packet that comes back over loopback and is already tracked.
  const precedesConntrack = stage.table === 'raw' && !loopbackStages.includes(stage)
  const packet: PacketState = { ...rest, hook: stage.hook, ...(precedesConntrack ? { isBeforeTracking: true } : {}) }
  return walkChain(table, chain, { ...branch, packet }, stage, run.limits).map((result) => {
    // A packet that gets no verdict from the rules falls through to the chain's policy, which matters only if DROP.
    if (result.exit !== 'fall-through' || chain.policy !== 'DROP') return result
    const step: TraceStep = {
      table: stage.table,
      hook: stage.hook,
      chain: chain.name,
      // A step without a rule, at position 0, represents the chain's policy.
      position: 0,
      before: result.branch.packet,
    }
    return { branch: { ...result.branch, steps: { step, previous: result.branch.steps } }, exit: 'drop' as const }
  })
}

function recordDenied(run: SimulationState, { branch, exit, rejectsWith }: ChainResult, path: Outcome['path']): void {
  const verdict = exit === 'reject' ? 'reject' : 'drop'
  run.outcomes.push({ ...buildOutcome(branch, path, verdict), ...(rejectsWith === undefined ? {} : { rejectsWith }) })
}

function recordAccepted(run: SimulationState, branch: PacketBranch, path: Outcome['path']): void {
  run.outcomes.push(buildOutcome(branch, path, 'accept'))
}

function buildOutcome(branch: PacketBranch, path: Outcome['path'], verdict: Outcome['verdict']): Outcome {
  const steps = stepsOldestFirst(branch.steps)
  const assumptions = steps.flatMap((step) => step.assumes ?? [])
  return { verdict, probability: branch.probability, packet: branch.packet, path, steps, assumptions }
}

// A `StepList` is linked from the newest step to the oldest. This returns the steps oldest first.
function stepsOldestFirst(list: StepList | undefined): readonly TraceStep[] {
  const steps: TraceStep[] = []
  for (let entry = list; entry !== undefined; entry = entry.previous) steps.push(entry.step)
  return steps.reverse()
}
