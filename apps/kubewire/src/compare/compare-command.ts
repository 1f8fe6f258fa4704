// The common part of `kubewire dns compare`, `proxy compare` and `ingress compare`, which check whether Kubewire would
// behave like the CoreDNS, kube-proxy or ingress-nginx that a cluster runs today.

import { type Comparison, printComparison } from '@kubewire/analysis/internal'
import type { Problem } from '@kubewire/kube-model'
import { type ExitCode, exitCode, UsageError } from '../exit-code.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import type { Output } from '../output/output.ts'
import { reportWithoutFailing } from '../output/report-problems.ts'

/** The flags of every `compare` command. */
export const comparisonFlags = {
  'running-version': { kind: 'string', default: '', help: 'the version that runs today; default: that of its image' },
  output: { kind: 'string', default: 'text', help: 'text, markdown or json', shorthand: 'o' },
} as const

/**
 * Returns a function that prints a comparison and returns the exit code. The format is validated now, before the slow
 * comparison starts. The exit code is a failure if a result differs or could not be compared, if a setting is needed to
 * keep today's behaviour, or if input was unreadable. A correction is no failure.
 *
 * @throws UsageError when the format is unknown
 */
export function createComparisonReporter(
  format: string,
  output: Output,
): (result: Comparison, problems: readonly Problem[]) => ExitCode {
  if (format !== 'text' && format !== 'markdown' && format !== 'json')
    throw new UsageError('expected -o text, markdown or json')
  return (result, problems) => {
    output.writeStdout(printComparison(result, format, output.isVerbose))
    // Errors in objects are printed, but only unreadable input makes `code` a failure.
    const code = reportWithoutFailing(output, problems)
    // `changes` lists the known differences between the running version and Kubewire. One with a `setting` needs a
    // ConfigMap key or a flag to keep the old behaviour.
    const needsSetting = result.changes.some(({ setting }) => setting)
    const differs =
      result.different.some(({ isCorrection }) => !isCorrection) || result.counts.notCompared > 0 || needsSetting
    return code === exitCode.ok && differs ? exitCode.findings : code
  }
}

/**
 * Reads the saved configuration of the running program: kube-proxy's rules or an nginx.conf. `fileName` is the value of
 * the command-line flag `flag`, such as `--rules`. `objectFiles` are the values of `-f`.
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
  return { text: await readFileOrStdin(fileName, output), fileName }
}
