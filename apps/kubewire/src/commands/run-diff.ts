// The `diff` commands: two inputs, their effects, the differences. With `--live` the first is a running cluster and
// the second what it would be with the files applied.

import { type DiffResult, type EffectChange, type Input, type NetworkDiff, printChanges } from '@kubewire/analysis'
import { isUnreadable, listed } from '@kubewire/analysis/internal'
import { groupBy, printRef } from '@kubewire/kube-model'
import { type ExitCode, exitCode, UsageError } from '../exit-code.ts'
import { inEnvironment } from '../input/environment-values.ts'
import { directoryFlags } from '../input/read-input.ts'
import { readSides, type Sides, type SideValues } from '../input/read-sides.ts'
import { noteLines, type Output, reportProblems } from '../output/output.ts'

const ownFlags = {
  kustomize: {
    kind: 'bool',
    default: false,
    help: 'OLD and NEW are kustomization directories, rendered with kubectl',
    shorthand: 'k',
  },
  live: { kind: 'bool', default: false, help: 'compare NEW with the running cluster' },
  output: { kind: 'string', default: 'text', help: 'text, markdown or json', shorthand: 'o' },
} as const

/** The flags of every diff command, beside those of a cluster. */
export const diffFlags: typeof ownFlags & typeof directoryFlags = { ...ownFlags, ...directoryFlags }

type DiffValues = SideValues & { readonly output: string }

/** The command line of a diff. */
interface DiffInvocation<Values> {
  readonly values: Values
  readonly given: ReadonlySet<string>
  readonly args: readonly string[]
  readonly output: Output
}

/** The results of all pairs. */
interface Compared<Result> extends Required<Omit<DiffResult, 'changes'>> {
  readonly sides: Sides
  readonly format: 'text' | 'markdown' | 'json'
  /** See `NetworkDiff`. */
  readonly uncomparedValues: readonly string[]
  readonly uncomparedChanges: readonly string[]
  /** One list of each result, joined; each change has the name of its environment. */
  changesIn(list: (result: Result) => readonly EffectChange[]): readonly EffectChange[]
}

/** Reads both sides, and compares each pair with the values of its environment. */
export async function compareSides<
  Values extends DiffValues,
  Result extends DiffResult & Pick<NetworkDiff, 'uncomparedValues' | 'uncomparedChanges'>,
>(
  { values, given, args, output }: DiffInvocation<Values>,
  compare: (before: Input, after: Input, values: Values) => Result | Promise<Result>,
): Promise<Compared<Result>> {
  const format: string = values.output
  if (format !== 'text' && format !== 'markdown' && format !== 'json')
    throw new UsageError('expected -o text, markdown or json')
  const sides = await readSides(args, values, output)
  const { pairs, rest: { differing: outside = [], harmless = [], paths = [] } = {} } = sides
  output.progress?.('comparing', true)
  const results: { readonly name: string | undefined; readonly result: Result }[] = []
  for (const { before, after, environment } of pairs)
    results.push({
      name: environment?.name,
      result: await compare(before, after, inEnvironment(values, given, environment)),
    })
  const linesOf = (list: (result: Result) => readonly string[]): readonly string[] => {
    const all = results.flatMap(({ name, result }) => list(result).map((line) => ({ name, line })))
    return [...groupBy(all, ({ line }) => line)].map(([line, uses]) =>
      uses[0]?.name === undefined ? line : `in ${uses.map(({ name }) => name).join(', ')}: ${line}`,
    )
  }
  const problems = results.flatMap(({ result }) => result.problems)
  const isRepaired = !pairs.some(({ after }) => after.problems.some(isUnreadable))
  const repaired = isRepaired ? problems.map(({ position, object }) => position?.file ?? printRef(object)) : []
  const differing = [...listed('what only the old side cannot read', [...new Set(repaired)]), ...outside]
  return {
    format,
    sides,
    uncomparedValues: [...new Set([...paths, ...results.flatMap(({ result }) => result.uncomparedValues ?? [])])],
    changesIn: (list) =>
      results.flatMap(({ name, result }) =>
        list(result).map((change) => (name === undefined ? change : { ...change, environment: name })),
      ),
    notCompared: [...differing, ...linesOf((result) => result.notCompared), ...harmless],
    uncomparedChanges: [...differing, ...linesOf((result) => result.uncomparedChanges ?? [])],
    hasUncomparedChanges: differing.length > 0 || results.some(({ result }) => result.hasUncomparedChanges),
    problems: isRepaired ? [] : problems,
  }
}

/** Prints what differs; exit 1 when something does, 3 when something could not be read. */
export async function runDiff<Values extends DiffValues>(
  invocation: DiffInvocation<Values>,
  compare: (before: Input, after: Input, values: Values) => DiffResult | Promise<DiffResult>,
): Promise<ExitCode> {
  const { output } = invocation
  const { format, changesIn, notCompared, hasUncomparedChanges, problems } = await compareSides(invocation, compare)
  const changes = changesIn((result) => result.changes)
  output.data(printChanges(changes, format, notCompared))
  noteLines(
    output,
    notCompared.map((line) => `not compared: ${line}`),
  )
  if (problems.length > 0) return reportProblems(output, problems)
  return changes.length > 0 || hasUncomparedChanges ? exitCode.findings : exitCode.fine
}
