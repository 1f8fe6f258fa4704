// Prints the problems that a command found, and returns its exit code. A `Problem` is an error or warning about the
// input. An "assumption" is a problem that says that kubewire made up the addresses or endpoints of a Service, because
// manifests lack the values that a cluster would assign.

import { isUnreadableInput } from '@kubewire/analysis/internal'
import { type Explanation, type Problem, printExplanation, printProblem, printRef } from '@kubewire/kube-model'
import { type ExitCode, exitCode } from '../exit-code.ts'
import type { Output } from './output.ts'
import { shortenExplanation } from './shorten-explanation.ts'
import { printTextOrJson } from './text-or-json.ts'

/**
 * Writes problems to standard error, one per line. Returns the exit code: `unreadable` (3) if some input could not be
 * read, `findings` (1) if a problem is an error, and otherwise `ok` (0).
 *
 * Assumptions are summarized in one line, unless there are few or `-v` is given.
 *
 * @param relatedObjects - the objects that the command's result is about, as `Kind namespace/name`. Assumptions about
 *   them are always listed.
 */
export function reportProblems(
  output: Output,
  problems: readonly Problem[],
  relatedObjects: ReadonlySet<string> = new Set(),
): ExitCode {
  const { listed, summarized } = splitAssumptions(problems, relatedObjects, output.isVerbose === true)
  for (const problem of listed) output.writeStderr(`${colourProblem(output, problem)}\n`)
  if (summarized.length > 0) output.writeStderr(`${summarizeAssumptions(summarized)}\n`)
  if (problems.some(isUnreadableInput)) return exitCode.unreadable
  return problems.some((problem) => problem.severity === 'error') ? exitCode.findings : exitCode.ok
}

/**
 * Like `reportProblems`, for commands that only display something. Errors in objects are reported, but do not give exit
 * code 1.
 */
export function reportWithoutFailing(output: Output, problems: readonly Problem[]): ExitCode {
  const code = reportProblems(output, problems)
  return code === exitCode.findings ? exitCode.ok : code
}

/** The problem codes of assumptions, each with the word that the summary line uses for the assumed values. */
const assumedValuesByCode: { readonly [code: string]: string } = {
  CLI_ASSUMED_ADDRESS: 'addresses',
  CLI_ASSUMED_ENDPOINTS: 'endpoints',
}
// Up to this many assumptions are listed individually.
const maxListedAssumptions = 2

function isAssumption({ code }: Problem): boolean {
  return code in assumedValuesByCode
}

function splitAssumptions(
  problems: readonly Problem[],
  relatedObjects: ReadonlySet<string>,
  isVerbose: boolean,
): { readonly listed: readonly Problem[]; readonly summarized: readonly Problem[] } {
  const isSummarized = (problem: Problem): boolean =>
    isAssumption(problem) && !relatedObjects.has(printRef(problem.object))
  const summarized = problems.filter(isSummarized)
  if (isVerbose || summarized.length <= maxListedAssumptions) return { listed: problems, summarized: [] }
  return { listed: problems.filter((problem) => !isSummarized(problem)), summarized }
}

function summarizeAssumptions(summarized: readonly Problem[]): string {
  const parts = Object.entries(assumedValuesByCode).flatMap(([code, assumedValues]) => {
    const count = summarized.filter((problem) => problem.code === code).length
    return count === 0 ? [] : [`${assumedValues} of ${count} ${count === 1 ? 'Service' : 'Services'}`]
  })
  return `assumed values that a cluster would assign: ${parts.join(', ')} (-v lists them)`
}

/**
 * Prints the trace that an `explain` command produced, such as the path of a packet, and then the problems. Problems of
 * objects that the trace does not mention are only counted, unless `-v` is given, or they are assumptions or can affect
 * any trace. Errors in objects do not give exit code 1, because the trace was still produced.
 */
export function reportTraceAndProblems(
  output: Output,
  format: string,
  explanation: Explanation,
  problems: readonly Problem[],
): ExitCode {
  output.writeStdout(
    printTextOrJson(
      format,
      () => printExplanation(output.isVerbose === true ? explanation : shortenExplanation(explanation)),
      () => explanation,
    ),
  )
  const relatedObjects = new Set(originsOf(explanation))
  const isShown = (problem: Problem): boolean =>
    output.isVerbose === true ||
    relatedObjects.has(printRef(problem.object)) ||
    isAssumption(problem) ||
    affectsEveryTrace(problem)
  const shown = problems.filter(isShown)
  const code = reportProblems(output, shown, relatedObjects)
  const hiddenCount = problems.length - shown.length
  if (hiddenCount > 0) output.writeStderr(hiddenProblemsNote(hiddenCount))
  return code === exitCode.findings ? exitCode.ok : code
}

function hiddenProblemsNote(count: number): string {
  return count === 1
    ? '1 problem of another object is not shown (-v lists it)\n'
    : `${count} problems of other objects are not shown (-v lists them)\n`
}

/**
 * Reports whether a problem can affect any trace, because it concerns a whole file, a ConfigMap or unreadable input.
 */
function affectsEveryTrace(problem: Problem): boolean {
  return isUnreadableInput(problem) || ['ConfigMap', 'File'].includes(problem.object.kind)
}

/** Returns the objects that an explanation and its nested steps refer to, formatted by `printRef`. */
function originsOf({ origin = [], steps = [] }: Explanation): readonly string[] {
  return [...origin.map(printRef), ...steps.flatMap(originsOf)]
}

const ansiRed = 31
const ansiYellow = 33

function colourProblem(output: Output, problem: Problem): string {
  const line = printProblem(problem)
  if (!output.hasColour) return line
  const colour = problem.severity === 'error' ? ansiRed : ansiYellow
  return line.replace(`${problem.severity}:`, `\u001b[${colour}m${problem.severity}:\u001b[0m`)
}
