// Packet tables: rows of "from, to, lands on, source rewritten, why", run against the rules of some objects. For our
// tests and for users' own: it takes the test functions as an argument and so runs under vitest, jest or node:test.

import type { Ruleset } from '../ruleset/ruleset.ts'
import { matchPacket } from './match-packet.ts'
import type { PacketSetup } from './packet-setup.ts'

export { packetMatchers } from './match-packet.ts'
export type { PacketSetup } from './packet-setup.ts'

/**
 * One test: the client, the destination, where the packet lands, whether its source is rewritten, and the test's name.
 * The first three are spelled as for the matcher `toDeliver`.
 */
export type PacketRow = readonly [
  from: string,
  to: string,
  landsOn: string,
  isSourceRewritten: boolean,
  because: string,
]

/** The two functions of a test runner. */
export interface TestRunner {
  readonly describe: (name: string, body: () => void) => void
  readonly test: (name: string, body: () => void) => void
}

/**
 * Makes the function that describes packet tables with the given test runner.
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
        runner.test(`${row[4]}: ${row[0]} → ${row[1]}`, () => {
          const problem = checkPacket(setup, row)
          if (problem !== undefined) throw new Error(problem)
        })
      }
    })
  }
}

/**
 * Returns why a row does not hold, or `undefined` if it does. An undefined `isSourceRewritten` is not compared.
 *
 * @throws Error when the row is malformed or names an object that does not exist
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
