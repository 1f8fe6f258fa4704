// Runs the checks with which `kubewire up --once` tests its demo cluster, in order. The results are printed in the Test
// Anything Protocol (TAP).

import { type ExitCode, exitCode } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { type DemoCheck, runCheck } from './checks/check.ts'

/**
 * Prints the TAP plan (`1..N`), a line per check, and the totals. Returns a failing exit code if any check fails.
 *
 * @param stopReason - resolves with the reason when a daemon of the cluster exits or a signal arrives. The current
 * check then fails with that reason, and the run ends without totals.
 */
export async function runChecks<Context>(
  checks: readonly DemoCheck<Context>[],
  context: Context,
  output: Output,
  stopReason: Promise<string>,
): Promise<ExitCode> {
  const counts = { ok: 0, 'not ok': 0, skipped: 0 }
  let testNumber = 0
  output.writeStdout(`1..${checks.length}\n`)
  for (const check of checks) {
    testNumber += 1
    const result = await Promise.race([runCheck(check, context, testNumber), stopReason])
    if (typeof result === 'string') {
      output.writeStdout(`not ok ${testNumber} - ${check.name}: ${result}\n`)
      return exitCode.findings
    }
    counts[result.verdict] += 1
    output.writeStdout(`${result.line}\n`)
  }
  const skipped = counts.skipped === 0 ? '' : `, ${counts.skipped} skipped`
  output.writeStdout(`# ${counts.ok} ok, ${counts['not ok']} not ok${skipped}\n`)
  return counts['not ok'] === 0 ? exitCode.ok : exitCode.findings
}
