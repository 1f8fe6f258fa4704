// The `/testing` entry point: table-driven packet tests. Each row names a client, a destination and the expected
// result, and is simulated against the rules generated from the given objects. The test functions are passed in, so it
// works with vitest, jest and node:test.

import type { Ruleset } from '../ruleset/ruleset.ts'
import { matchPacket } from './match-packet.ts'
import type { PacketSetup } from './packet-setup.ts'

export { packetMatchers } from './match-packet.ts'
export type { PacketSetup } from './packet-setup.ts'

/**
 * One test: the client, the destination, the expected targets, whether the source is masqueraded, and the test's name.
 * The first three have the syntax of the `toDeliver` matcher.
 */
export type PacketRow = readonly [
  from: string,
  to: string,
  landsOn: string,
  isSourceRewritten: boolean,
  because: string,
]

/** The `describe` and `test` functions of a test runner. */
export interface TestRunner {
  readonly describe: (name: string, body: () => void) => void
  readonly test: (name: string, body: () => void) => void
}

/**
 * Returns a function that declares a suite with one test for each row, using the given test runner.
 *
 * @example
 * import { describe, test } from 'vitest'
 * const describePackets = createDescribePackets({ describe, test })
 * describePackets('a ClusterIP service', { objects, node: 'edge-1' }, [
 *   ['10.244.1.9', '10.96.4.4:80', '10.244.1.5:8080', false, 'a pod reaches the endpoint and keeps its address'],
 * ])
 */
export function createDescribePackets(
  runner: TestRunner,
): (title: string, setup: PacketSetup, rows: readonly PacketRow[]) => void {
  return (title, setup, rows) => {
    runner.describe(title, () => {
      for (const row of rows) {
        const [from, to, , , because] = row
        runner.test(`${because}: ${from} → ${to}`, () => {
          const problem = checkPacket(setup, row)
          if (problem !== undefined) throw new Error(problem)
        })
      }
    })
  }
}

/**
 * Checks one row, and returns the failure message, or `undefined` if it passes. Masquerading is not checked if
 * `isSourceRewritten` is `undefined`.
 *
 * @throws Error if the row is malformed or names an object that does not exist
 */
export function checkPacket(
  setup: PacketSetup,
  row: readonly [from: string, to: string, landsOn: string, isSourceRewritten: boolean | undefined, because: string],
  rules?: Ruleset,
): string | undefined {
  const [from, to, landsOn, isSourceRewritten] = row
  const { pass, message } = matchPacket(setup, { from, to, landsOn, isSourceRewritten }, rules)
  return pass ? undefined : message()
}
