// The common part of `dns compare`, `proxy compare` and `ingress compare`: reading the saved configuration of the
// running program, printing the result, and choosing the exit code.

import { type Comparison, printComparison } from '@kubewire/analysis/internal'
import type { Problem } from '@kubewire/kube-model'
import { type ExitCode, exitCode, UsageError } from '../exit-code.ts'
import { readText } from '../input/read-text.ts'
import { type Output, reportWithoutFailing } from '../output/output.ts'

/** The flags of every `compare` command. */
export const comparisonFlags = {
  'running-version': { kind: 'string', default: '', help: 'the version that runs today; default: that of its image' },
  output: { kind: 'string', default: 'text', help: 'text, markdown or json', shorthand: 'o' },
} as const

/**
 * Returns a function that prints a comparison and returns the exit code. The format is validated now, before the slow
 * comparison starts.
 *
 * @throws UsageError when the format is unknown
 */
export function comparisonReporter(
  format: string,
  output: Output,
): (result: Comparison, problems: readonly Problem[]) => ExitCode {
  if (format !== 'text' && format !== 'markdown' && format !== 'json')
    throw new UsageError('expected -o text, markdown or json')
  return (result, problems) => {
    output.data(printComparison(result, format, output.isVerbose))
    const code = reportWithoutFailing(output, problems)
    // `changes` lists the known differences between the running version and Kubewire. One with a `setting` needs a
    // ConfigMap key or a flag to keep the old behaviour.
    const changesSettings = result.changes.some(({ setting }) => setting)
    const differs = result.counts.different > 0 || result.counts.notCompared > 0 || changesSettings
    return code === exitCode.fine && differs ? exitCode.findings : code
  }
}

/**
 * Reads `fileName`, which is the value of `flag`. `objectFiles` are the values of `-f`.
 *
 * @throws UsageError when the flag is missing, or both it and `-f` name standard input
 */
export async function readDump(
  flag: string,
  fileName: string,
  objectFiles: readonly string[],
  output: Output,
): Promise<{ readonly text: string; readonly fileName: string }> {
  if (fileName === '') throw new UsageError(`expected ${flag} FILE`)
  if (fileName === '-' && objectFiles.includes('-'))
    throw new UsageError(`expected standard input to be used once, found ${flag} - and -f -`)
  return { text: await readText(fileName, output), fileName }
}
