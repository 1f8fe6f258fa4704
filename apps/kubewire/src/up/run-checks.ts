// Runs the checks with which `kubewire up --once` tests its demo cluster, in order. The results are printed in the Test
// Anything Protocol (TAP).

import { type ExitCode, exitCode } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { type DemoCheck, runCheck } from './checks/check.ts'

/**
 * Prints the TAP plan (`1..N`), a line per check, and the totals. Returns a failing exit code if any check fails.
 *
 * @param stopped - resolves with the reason when a daemon of the cluster exits or a signal arrives. The current check
 * then fails with that reason, and the run ends without totals.
 */
export async function runChecks<Context>(
  list: readonly DemoCheck<Context>[],
  context: Context,
  output: Output,
  stopped: Promise<string>,
): Promise<ExitCode> {
  const counts = { ok: 0, 'not ok': 0, skipped: 0 }
  let number = 0
  output.data(`1..${list.length}\n`)
  for (const check of list) {
    number += 1
    const result = await Promise.race([runCheck(check, context, number), stopped])
    if (typeof result === 'string') {
      output.data(`not ok ${number} - ${check.name}: ${result}\n`)
      return exitCode.findings
    }
    counts[result.verdict] += 1
    output.data(`${result.line}\n`)
  }
  const skipped = counts.skipped === 0 ? '' : `, ${counts.skipped} skipped`
  output.data(`# ${counts.ok} ok, ${counts['not ok']} not ok${skipped}\n`)
  return counts['not ok'] === 0 ? exitCode.fine : exitCode.findings
}
