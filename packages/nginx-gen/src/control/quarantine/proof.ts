// `nginx -t` also fails when the machine does, and its message cannot tell the two apart: a snippet can cause any message.
// So a search only names suspects, and each must be rejected between two tests that pass.

import type { Rejection } from './isolate.ts'

/** One test of one configuration; `undefined` if nginx accepts it. */
export type Check = () => Promise<Rejection | undefined>

/** What a search has found. */
export interface Suspect {
  /** Suspects that share this function share its runs. */
  readonly without: Check
  /** The same configuration with the suspect. */
  readonly including: Check
  /** Whether the running nginx has it as it is. */
  readonly isServed: boolean
}

/**
 * The suspects that are to blame. One that is served has passed before, so it must fail twice, while the running
 * configuration passes.
 */
export async function prove<S extends Suspect>(
  suspects: readonly S[],
  running?: Check,
  parallel = 1,
): Promise<readonly S[]> {
  const fresh = suspects.filter(({ isServed }) => !isServed)
  // What is new comes first, since it may be what broke the others.
  let left = fresh.length > 0 ? fresh : suspects
  const controls = new Set(left.map(({ without }) => without))
  if (fresh.length === 0 && running !== undefined) controls.add(running)
  for (let rounds = fresh.length > 0 ? 1 : 2; left.length > 0; rounds--) {
    for (const control of controls) if ((await control()) !== undefined) return []
    if (rounds === 0) break
    left = await rejectedOf(left, parallel)
  }
  return left
}

async function rejectedOf<S extends Suspect>(suspects: readonly S[], parallel: number): Promise<readonly S[]> {
  const rejected: S[] = []
  for (let at = 0; at < suspects.length; at += parallel) {
    const batch = suspects.slice(at, at + parallel)
    const rejections = await Promise.all(batch.map(({ including }) => including()))
    rejected.push(...batch.filter((_, place) => rejections[place] !== undefined))
  }
  return rejected
}
