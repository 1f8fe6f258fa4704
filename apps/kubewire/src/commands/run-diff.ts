// The common part of `diff`, `dns diff`, `proxy diff` and `ingress diff`: reads the old and the new side, compares them
// for each environment of kubewire.yaml, and merges the results. With `--live`, the old side is a running cluster, and
// the new side is that cluster with the files applied.
//
// An environment is a named set of manifests, such as `staging`. Whatever kubewire cannot evaluate is listed under
// `notCompared`. If such an entry differs between the sides, it is an "uncompared change", and fails the diff. Users
// can exempt a value, such as `image.tag`, with a pattern in `diff.harmlessValues` of kubewire.yaml. An edit of such a
// value is called "harmless".

import { type DiffResult, type EffectChange, type Input, type NetworkDiff, printChanges } from '@kubewire/analysis'
import { fitMarkdown, isUnreadableInput, summaryBytes, titledListLines } from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import { type ExitCode, exitCode, UsageError } from '../exit-code.ts'
import type { DiffSides, SideFlagValues } from '../input/diff-sides.ts'
import { withEnvironmentFlags } from '../input/environment-values.ts'
import { directoryFlags } from '../input/read-input.ts'
import { readSides } from '../input/read-sides.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'

const diffOnlyFlags = {
  kustomize: {
    kind: 'bool',
    default: false,
    help: 'OLD and NEW are kustomization directories, rendered with kubectl',
    shorthand: 'k',
  },
  live: { kind: 'bool', default: false, help: 'compare NEW with the running cluster' },
  output: { kind: 'string', default: 'text', help: 'text, markdown or json', shorthand: 'o' },
} as const

/** The flags of every diff command, other than the cluster flags. */
export const diffFlags: typeof diffOnlyFlags & typeof directoryFlags = { ...diffOnlyFlags, ...directoryFlags }

type DiffFlagValues = SideFlagValues & { readonly output: string }

/** The parsed command line of a diff command. */
interface DiffInvocation<Values> {
  readonly values: Values
  /** The names of the flags that the user set explicitly. */
  readonly explicitFlags: ReadonlySet<string>
  readonly args: readonly string[]
  readonly output: Output
}

type ComparisonResult = DiffResult & Pick<NetworkDiff, 'uncomparedValues' | 'uncomparedChanges'>

interface EnvironmentResult<Result> {
  /** The environment's name, or `undefined` without a kubewire.yaml. */
  readonly name: string | undefined
  readonly result: Result
}

/**
 * What could not be compared. The inherited `notCompared` describes all of it, whether it changed or not, and
 * `hasUncomparedChanges` says whether any of it changed in a way that is not harmless.
 */
interface UncomparedSummary extends Required<Omit<DiffResult, 'changes'>> {
  /** The entries of `notCompared` that describe a change. The other entries are unchanged or harmless. */
  readonly uncomparedChanges: readonly string[]
  /** Suggested `diff.harmlessValues` patterns, such as `image.tag`, for the edited values that were not compared. */
  readonly uncomparedValues: readonly string[]
}

/** The merged results of all environments. */
interface MergedDiff<Result> extends UncomparedSummary {
  readonly sides: DiffSides
  readonly format: 'text' | 'markdown' | 'json'
  /**
   * Concatenates the list that `select` returns for each environment's result, and labels each change with its
   * environment.
   */
  collectChanges(select: (result: Result) => readonly EffectChange[]): readonly EffectChange[]
}

/**
 * Reads both sides, and calls `compare` once per environment, with that environment's settings applied to the flag
 * values.
 */
export async function compareSides<Values extends DiffFlagValues, Result extends ComparisonResult>(
  { values, explicitFlags, args, output }: DiffInvocation<Values>,
  compare: (before: Input, after: Input, values: Values) => Result | Promise<Result>,
): Promise<MergedDiff<Result>> {
  const format: string = values.output
  if (format !== 'text' && format !== 'markdown' && format !== 'json')
    throw new UsageError('expected -o text, markdown or json')
  const sides = await readSides(args, values, output)
  output.showProgress?.('comparing', true)
  const results: EnvironmentResult<Result>[] = []
  for (const { before, after, environment } of sides.inputPairs)
    results.push({
      name: environment?.name,
      result: await compare(before, after, withEnvironmentFlags(values, explicitFlags, environment)),
    })
  return {
    format,
    sides,
    collectChanges: (select) =>
      results.flatMap(({ name, result }) =>
        select(result).map((change) => (name === undefined ? change : { ...change, environment: name })),
      ),
    ...mergeUncompared(results, sides),
  }
}

/** Merges what the environments could not compare or read, and adds the edits that belong to no environment. */
function mergeUncompared(
  results: readonly EnvironmentResult<ComparisonResult>[],
  { inputPairs, outsideChanges, unstableFields }: DiffSides,
): UncomparedSummary {
  // Some edits show in no environment's objects, such as an edit of a file that no environment reads.
  const {
    mayAffectAccess: unrenderedEdits = [],
    harmless: harmlessEdits = [],
    suggestedHarmlessPaths: suggestedPatterns = [],
  } = outsideChanges ?? {}
  // A diff's `problems` are about input that could not be read, on either side.
  const problems = results.flatMap(({ result }) => result.problems)
  // If only the old side has unreadable files, the change repairs them. They are then reported as not compared, rather
  // than as errors.
  const isNewSideReadable = !inputPairs.some(({ after }) => after.problems.some(isUnreadableInput))
  const repairedFiles = isNewSideReadable
    ? problems.map(({ position, object }) => position?.file ?? printRef(object))
    : []
  // The uncompared changes that do not come from an environment's result.
  const otherUncomparedChanges = [
    ...titledListLines('what only the old side cannot read', [...new Set(repairedFiles)]),
    ...unrenderedEdits,
  ]
  return {
    uncomparedValues: [
      ...new Set([...suggestedPatterns, ...results.flatMap(({ result }) => result.uncomparedValues ?? [])]),
    ],
    notCompared: [
      ...otherUncomparedChanges,
      ...mergedLines(results, (result) => result.notCompared),
      ...harmlessEdits,
      ...titledListLines('fields that differ in every rendering', unstableFields.names()),
    ],
    uncomparedChanges: [...otherUncomparedChanges, ...mergedLines(results, (result) => result.uncomparedChanges ?? [])],
    hasUncomparedChanges:
      otherUncomparedChanges.length > 0 || results.some(({ result }) => result.hasUncomparedChanges),
    problems: isNewSideReadable ? [] : problems,
  }
}

/** Returns the selected lines of all results. Environments with the same line share it, as in "in dev, prod: …". */
function mergedLines<Result>(
  results: readonly EnvironmentResult<Result>[],
  select: (result: Result) => readonly string[],
): readonly string[] {
  const all = results.flatMap(({ name, result }) => select(result).map((line) => ({ name, line })))
  return [...Map.groupBy(all, ({ line }) => line)].map(([line, occurrences]) => {
    const names = occurrences.map(({ name }) => name)
    return names[0] === undefined ? line : `in ${names.join(', ')}: ${line}`
  })
}

/**
 * Compares both sides and prints the differences. The exit code is 1 if there are any, even uncompared ones, and 3 if
 * the new side has unreadable input.
 */
export async function runDiff<Values extends DiffFlagValues>(
  invocation: DiffInvocation<Values>,
  compare: (before: Input, after: Input, values: Values) => DiffResult | Promise<DiffResult>,
): Promise<ExitCode> {
  const { output } = invocation
  const { format, collectChanges, notCompared, hasUncomparedChanges, problems } = await compareSides(
    invocation,
    compare,
  )
  const changes = collectChanges((result) => result.changes)
  const report = printChanges(changes, format, notCompared)
  output.writeStdout(format === 'markdown' ? fitMarkdown(report, summaryBytes) : report)
  writeStderrLines(
    output,
    notCompared.map((line) => `not compared: ${line}`),
  )
  if (problems.length > 0) return reportProblems(output, problems)
  return changes.length > 0 || hasUncomparedChanges ? exitCode.findings : exitCode.ok
}
