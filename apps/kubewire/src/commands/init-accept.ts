// `kubewire init --accept` records the current findings of `kubewire diff` in the file of accepted changes, so that
// they do not fail CI. It also updates the test files that `init --ci` generated for `kubewire test`.

import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { failingSections, printObjectRef } from '@kubewire/analysis/internal'
import { deepEqual, type KubeObject } from '@kubewire/kube-model'
import { isDirectory, type RepositoryConfig } from '@kubewire/manifests/internal'
import { type ExitCode, exitCode, InputError } from '../exit-code.ts'
import { defaultAcceptedFile, isConflicted, writeAcceptedFile } from '../input/accepted-file.ts'
import type { InputPair } from '../input/diff-sides.ts'
import { writePullRequestRevisions } from '../input/git.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'
import type { DownloadPlan } from '../starter/plan-downloads.ts'
import { planTests, type RenderedEnvironment } from '../starter/plan-tests.ts'
import { applyTestFileUpdate, workflowNotes } from '../starter/update-ci-files.ts'
import { buildAcceptedEntries } from './accept-changes.ts'
import { compareFromArgv } from './diff.ts'

/** The flags of `init` that `--accept` uses. */
interface AcceptFlagValues {
  /** The target branch of the pull request, or a directory with that branch's files. */
  readonly accept: string
  readonly 'dry-run': boolean
}

/**
 * Compares the work tree with the target branch (the two "sides" of the diff), and records the findings. Writes nothing
 * unless both sides can be read.
 *
 * @param renderedEnvironments - the environments (named sets of manifests) of kubewire.yaml with their rendered
 * objects, from which the tests are generated
 */
export async function acceptChanges(
  config: RepositoryConfig,
  renderedEnvironments: readonly RenderedEnvironment[],
  values: AcceptFlagValues,
  downloads: DownloadPlan,
  output: Output,
): Promise<ExitCode> {
  const { directory, settings } = config
  const acceptedFileName = settings.diff?.accepted ?? defaultAcceptedFile
  // The arguments OLD and NEW of `kubewire diff`. For a branch, they are its merge base with HEAD and a Git tree of the
  // current files, each as `REVISION:DIRECTORY`.
  const sideArgs = isDirectory(values.accept)
    ? [values.accept, directory]
    : writePullRequestRevisions(values.accept).map((revision) => `${revision}:${directory}`)
  const flags = [`--accepted=${acceptedFileName}`, `--allow-downloads=${downloads.diff}`]
  const { result, sides } = await compareFromArgv([...flags, '--', ...sideArgs], output)
  if (result.problems.length > 0) return reportProblems(output, result.problems)
  // The entries of the target branch's file, or the error from reading it.
  const targetEntries = sides.acceptedFile?.oldEntries ?? []
  if (targetEntries instanceof InputError) throw targetEntries
  // The diff groups its findings in sections. Those in the catch-all section `changes` need an entry only if that
  // section makes the diff fail, which depends on the `failOn` setting.
  const recordsOtherChanges = failingSections(result, sides.diffSettings?.failOn).includes('changes')
  const entries = buildAcceptedEntries(result, sides)
    .map(({ entry }) => entry)
    .filter(({ section }) => section !== 'changes' || recordsOtherChanges)
  const tests = await planTests(config, renderedEnvironments, downloads)
  if (tests.files.some(({ oldText, updated }) => updated?.text !== oldText))
    for (const pair of sides.inputPairs) refuseNewCopies(pair, config)
  writeStderrLines(output, [
    ...tests.notes,
    ...entries.map(
      ({ section, environment, change }) => `${section}${environment ? ` in ${environment}` : ''}: ${change}`,
    ),
  ])
  if (values['dry-run']) return exitCode.ok

  const file = join(directory, acceptedFileName)
  // Rewrite the file from the target branch's entries. This drops the entries that an earlier run added on this branch
  // (`addedEntries`), even if there is nothing new to record.
  if (entries.length > 0 || sides.acceptedFile?.addedEntries.length || isConflicted(file))
    writeAcceptedFile(file, [...targetEntries, ...entries])
  const lines = tests.files.flatMap(applyTestFileUpdate)
  writeStderrLines(output, [
    entries.length > 0
      ? `recorded in ${file}: ${entries.length}; commit it with the change`
      : 'diff finds nothing to accept',
    ...lines,
    ...workflowNotes(config),
  ])
  const unresolved = tests.files.map(({ path }) => path).filter(isConflicted)
  if (unresolved.length > 0)
    throw new InputError(`resolve the conflict of handwritten lines in ${unresolved.join(', ')}, and run this again`)
  return exitCode.ok
}

/** Tests follow the last definition, so those of a copy for staging would replace those of production. */
function refuseNewCopies({ before, after, environment }: InputPair, newConfig: RepositoryConfig): void {
  if (environment === undefined || before.objects.length === 0) return
  const [oldSources, newSources] = [environment.config, newConfig].map(
    ({ settings }) => settings.environments[environment.name]?.sources,
  )
  // A newly listed directory may override another on purpose.
  if (!deepEqual(oldSources, newSources)) return
  const [first] = conflictingRoutesOf(after)
  if (first === undefined || conflictingRoutesOf(before).length > 0) return
  throw new InputError(
    `environment ${environment.name} now defines ${first} in several directories, and its tests would cover only the last; list those directories in separate environments of kubewire.yaml, and run this again`,
  )
}

const routingOf = ({ metadata, ...fields }: KubeObject = {}): unknown => [metadata?.annotations, fields]

/** Returns the Ingresses and routes with differing definitions, if the input's directories repeat each other's objects. */
function conflictingRoutesOf({ objects, directories }: Input): readonly string[] {
  const routes = directories ? objects.filter(({ kind = '' }) => /^(?:Ingress|\w+Route)$/.test(kind)) : []
  return [...Map.groupBy(routes, printObjectRef)].flatMap(([ref, copies]) =>
    copies.every((copy) => deepEqual(routingOf(copy), routingOf(copies[0]))) ? [] : ref,
  )
}
