// Confirms that an object really makes `nginx -t` fail, before ../sync/find-rejected.ts quarantines it (leaves it out
// of the configuration).
//
// `nginx -t` also fails when the machine has a problem, such as a full disk. The message cannot tell the two cases
// apart, because a snippet can cause any message. So the search for the invalid object yields only suspects. To be
// confirmed, a suspect must fail a test, while a control test without it passes both before and after.

import type { Rejection } from './match-error.ts'

/** Runs `nginx -t` on one fixed configuration. Resolves to `undefined` if nginx accepts it. */
export type ConfigCheck = () => Promise<Rejection | undefined>

/** An object or setting that a search has identified as a likely cause of the failure. */
export interface Suspect {
  /**
   * The control test: a configuration without the suspect. Suspects may share one function, to avoid repeated tests.
   */
  readonly testWithout: ConfigCheck
  /** Tests the same configuration with the suspect added. */
  readonly testWith: ConfigCheck
  /** Whether the running nginx already serves this version of the suspect. */
  readonly isServed: boolean
}

/**
 * Returns the suspects that are confirmed to cause the failure, or none if a control test fails.
 *
 * If some suspects are not served yet, only those are tested, because they may have broken the others. If all are
 * served, they have passed `nginx -t` before, so more evidence is needed: each must fail twice.
 *
 * @param testRunningConfig - tests the running configuration; an additional control test if all suspects are served
 * @param concurrency - how many suspects are tested at the same time
 */
export async function confirmSuspects<S extends Suspect>(
  suspects: readonly S[],
  testRunningConfig?: ConfigCheck,
  concurrency = 1,
): Promise<readonly S[]> {
  const newSuspects = suspects.filter(({ isServed }) => !isServed)
  let remaining = newSuspects.length > 0 ? newSuspects : suspects
  const controls = new Set(remaining.map(({ testWithout }) => testWithout))
  if (newSuspects.length === 0 && testRunningConfig !== undefined) controls.add(testRunningConfig)
  const rounds = newSuspects.length > 0 ? 1 : 2
  // Alternate control tests and suspect tests, beginning and ending with the controls.
  for (let finishedRounds = 0; remaining.length > 0; finishedRounds++) {
    for (const control of controls) if ((await control()) !== undefined) return []
    if (finishedRounds === rounds) break
    remaining = await findFailingSuspects(remaining, concurrency)
  }
  return remaining
}

async function findFailingSuspects<S extends Suspect>(
  suspects: readonly S[],
  concurrency: number,
): Promise<readonly S[]> {
  const rejected: S[] = []
  for (let at = 0; at < suspects.length; at += concurrency) {
    const batch = suspects.slice(at, at + concurrency)
    const rejections = await Promise.all(batch.map(({ testWith }) => testWith()))
    rejected.push(...batch.filter((_, index) => rejections[index] !== undefined))
  }
  return rejected
}
