// The state of one path that a simulated packet takes through an nftables table, and the functions that extend a path.
//
// Each of a path's `steps` describes a rule: `where` is its position, such as `services rule 2`, `what` is its text,
// and `why` is the verdict map element that matched, if any. Its `assumptions` say, in text for the user, what was
// assumed about rules that could not be evaluated.

import { type Explanation, joinHostPort, parseIp } from '@kubewire/kube-model'
import type { PacketState } from '../packet.ts'
import type { DnatAddress, NftEndpointMapElement } from './table.ts'

/** The state of one path through the table. */
export interface NftPathState {
  readonly packet: PacketState
  readonly probability: number
  readonly lastEnteredChain: EnteredChain | undefined
  /** The rules that had an effect. Paths share the same objects for their common steps. */
  readonly steps: readonly Explanation[]
  readonly assumptions: readonly string[]
}

/** A linked list of the chains that a path entered, newest first. Paths share its tail. */
interface EnteredChain {
  readonly name: string
  /** The length of the list up to and including this chain. */
  readonly chainCount: number
  readonly previous: EnteredChain | undefined
}

/**
 * How a path left a rule or chain. `accept`, `drop` and `reject` end the base chain. The other reasons are:
 *
 * - `fall-through`: evaluation continues after the rule, or after the jump to the chain.
 * - `returned`: the rest of the current chain is skipped, after `return` or a `goto` whose chain gave no verdict. Only
 *   a rule has this result, because `runChain` reports it to its caller as `fall-through`.
 */
export interface NftRunResult {
  readonly branch: NftPathState
  readonly exitReason: 'fall-through' | 'returned' | 'accept' | 'drop' | 'reject'
  /** The endpoint map element that a `draw` statement selected. */
  readonly drawnElement?: NftEndpointMapElement
}

export function fallThrough(branch: NftPathState): NftRunResult {
  return { branch, exitReason: 'fall-through' }
}

export function withStep(branch: NftPathState, step: Explanation): NftPathState {
  return { ...branch, steps: [...branch.steps, step] }
}

export function withAssumption(branch: NftPathState, assumption: string): NftPathState {
  return { ...branch, assumptions: [...branch.assumptions, assumption] }
}

/** Returns the path on which DNAT goes to this address, which is one of `choiceCount` equally likely ones. */
export function applyDnat(
  { address, port }: DnatAddress,
  choiceCount: number,
  where: string,
  before: NftPathState,
): NftRunResult {
  const branch = withStep(before, { where, what: `dnat to ${joinHostPort(address, port)}` })
  const destination = parseIp(address) ?? branch.packet.destination
  const packet = { ...branch.packet, destination, destinationPort: port, isDnat: true }
  return { branch: { ...branch, packet, probability: branch.probability / choiceCount }, exitReason: 'accept' }
}
