// Simulates a packet's passage through the netfilter hooks of an nftables table. Instead of picking a random endpoint,
// it returns every possible path with its probability. walk-chain.ts evaluates the individual chains.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { initialPacketState, isLocalAddress, type Machine, type Packet, type PacketState } from '../packet.ts'
import type { NftPathState } from './path-state.ts'
import type { NftHook } from './table.ts'
import type { TraceableTable } from './traceable.ts'
import { runChain } from './walk-chain.ts'

/** The result of one path that the packet can take. `packet` is its final state, including any address translation. */
export interface NftOutcome {
  readonly verdict: 'accept' | 'drop' | 'reject'
  readonly probability: number
  readonly packet: PacketState
  /** The names of the chains that the packet entered, in order. */
  readonly chains: readonly string[]
}

/**
 * An outcome with the fields of `NftPathState`, the state of a path in progress. `steps` lists the rules that had an
 * effect, and `assumptions` says what was assumed about rules that could not be evaluated.
 */
export type NftPath = NftOutcome & NftPathState

// The hooks that a packet passes. After the `first` ones, its possibly translated destination decides which follow.
const arrivingPacketHooks = {
  first: ['prerouting'],
  toOtherHost: ['forward', 'postrouting'],
  toThisNode: ['input'],
} as const
// For a locally generated packet to this node, `prerouting` is not simulated.
const localPacketHooks = { first: ['output', 'postrouting'], toOtherHost: [], toThisNode: ['input'] } as const

/**
 * Returns the outcome of every path that the first packet of a connection can take. For a readable explanation, use
 * `traceNftPacket`.
 *
 * @param machine - the node's local addresses
 */
export function simulateNftPacket(table: TraceableTable, packet: Packet, machine: Machine): readonly NftOutcome[] {
  return simulateNftPaths(table, packet, machine).map(({ verdict, probability, packet, chains }) => ({
    packet,
    probability,
    chains,
    verdict,
  }))
}

/** Like `simulateNftPacket`, but each path also has its steps and assumptions. */
export function simulateNftPaths(table: TraceableTable, packet: Packet, machine: Machine): readonly NftPath[] {
  const start: NftPathState = {
    packet: initialPacketState(packet, machine),
    probability: 1,
    lastEnteredChain: undefined,
    steps: [],
    assumptions: [],
  }
  const blockedPaths: EndedPath[] = []
  // Runs the hooks in order, and returns the paths that pass them all. The others are appended to `blockedPaths`.
  const passHooks = (hooks: readonly NftHook['hook'][], branches: readonly NftPathState[]): readonly NftPathState[] => {
    let remaining = branches
    for (const hook of hooks) remaining = runHook(table, hook, remaining, blockedPaths)
    return remaining
  }
  const isForThisNode = (branch: NftPathState): boolean => isLocalAddress(machine, branch.packet.destination)
  const hooks = packet.entry === 'local' ? localPacketHooks : arrivingPacketHooks
  const afterNat = passHooks(hooks.first, [start])
  const leaving = afterNat.filter((branch) => !isForThisNode(branch))
  const sent = passHooks(hooks.toOtherHost, leaving)
  const delivered = passHooks(hooks.toThisNode, afterNat.filter(isForThisNode))
  const acceptedPaths = [...sent, ...delivered].map((branch): EndedPath => ({ ...branch, verdict: 'accept' }))
  return [...blockedPaths, ...acceptedPaths].map(withChains)
}

/** A path that has reached its verdict. */
type EndedPath = Omit<NftPath, 'chains'>

/**
 * Adds `chains`, the names of the entered chains in order. `path.lastEnteredChain` has them as a linked list, newest
 * first.
 */
function withChains(path: EndedPath): NftPath {
  const chains: string[] = []
  for (let chain = path.lastEnteredChain; chain !== undefined; chain = chain.previous) chains.push(chain.name)
  return { chains: chains.reverse(), ...path }
}

/** Returns a table's base chains, which are those attached to a hook. The result is cached for each table. */
const baseChainsOf = memoizeByIdentity(({ chains }: TraceableTable) =>
  [...chains.values()].filter(({ hook }) => hook !== undefined),
)

/**
 * Runs the base chains of one hook in priority order. Returns the paths that continue, and appends dropped and rejected
 * ones to `blockedPaths`.
 */
function runHook(
  table: TraceableTable,
  hook: NftHook['hook'],
  startBranches: readonly NftPathState[],
  blockedPaths: EndedPath[],
): readonly NftPathState[] {
  const hookChains = baseChainsOf(table).filter((chain) => chain.hook?.hook === hook)
  hookChains.sort((a, b) => (a.hook?.priority ?? 0) - (b.hook?.priority ?? 0))
  // The packet state is shared with the iptables simulator, which names hooks in upper case.
  let activeBranches = startBranches.map((branch) => ({
    ...branch,
    packet: { ...branch.packet, hook: hook.toUpperCase() },
  }))
  for (const baseChain of hookChains) {
    const results = activeBranches.flatMap((branch) => runChain(table, baseChain, branch))
    activeBranches = []
    // `fall-through` means that the packet reached the end of the base chain, so the chain's policy applies.
    for (const { branch, exitReason } of results) {
      if (exitReason === 'drop' || exitReason === 'reject') blockedPaths.push({ ...branch, verdict: exitReason })
      else if (exitReason === 'fall-through' && baseChain.hasDropPolicy)
        blockedPaths.push({
          ...branch,
          steps: [...branch.steps, { where: baseChain.name, what: 'policy drop' }],
          verdict: 'drop',
        })
      else activeBranches.push(branch)
    }
  }
  return activeBranches
}
