// The `/testing` entry point: table-driven tests of where kube-proxy's iptables rules send a packet. Each row names a
// client, a destination and the expected result. The rules are generated from the Kubernetes objects in a
// `PacketSetup`, and the packet is simulated. The caller passes in `describe` and `test` of vitest, jest or node:test.

import type { Ruleset } from '../ruleset/ruleset.ts'
import { matchPacket } from './match-packet.ts'
import type { PacketSetup } from './packet-setup.ts'

export { packetMatchers } from './match-packet.ts'
export type { PacketSetup } from './packet-setup.ts'

/**
 * One test.
 *
 * - `from` is the client: an IP address, a Pod such as `pod/shop/client`, or `node` for the node itself.
 * - `to` is the destination, such as `10.96.4.4:80` or `svc/shop/api:80`.
 * - `landsOn` lists all expected results, separated by spaces. Each is an `ADDRESS:PORT`, a workload such as
 *   `deploy/shop/api:8080`, `dropped`, `rejected` or `untouched` (no DNAT).
 * - `isSourceRewritten` says whether the packet is expected to be masqueraded.
 * - `because` begins the test's name.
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
 * @param rules - the rules to test, instead of those generated from `setup`
 * @throws Error if the row is malformed, names an object that does not exist, or has a result that depends on
 * something that `setup` does not say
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
