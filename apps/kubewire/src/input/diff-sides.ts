// The result of reading the two sides (OLD and NEW) of a diff command, and the functions with which read-sides.ts and
// read-environments.ts build it.
//
// A "repair" is a change after which the files render, although the old side's do not. It is reported as not compared
// instead of as an error.

import { type Input, readManifests } from '@kubewire/analysis'
import { type EditedField, findEditedFields, selectInputs } from '@kubewire/analysis/internal'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
import type { Environment, ProjectSettings, UnstableFields } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import type { AcceptedFile } from './accepted-file.ts'
import type { DiffSide } from './git-revision.ts'
import type { InputValues } from './read-input.ts'
import type { UncomparedChanges } from './unread-changes.ts'

/** The flag values that determine what a diff reads. */
export interface SideFlagValues extends Omit<InputValues, 'filename' | 'kustomize'> {
  readonly kustomize: boolean
  readonly live: boolean
  readonly env: string
  /**
   * The file of accepted changes, relative to each side's directory. `''` means the one that kubewire.yaml names.
   * Absent for commands without `--accepted`.
   */
  readonly accepted?: string
  /** Whether the new side's file is about to be replaced, so that a merge conflict in it is not an error. */
  readonly rewritesAcceptedFile?: boolean
  /** Whether the command compares NetworkPolicies, which the diffs of single components do not. */
  readonly comparesPolicies?: boolean
}

/** The old and the new input of one environment. */
export interface InputPair {
  readonly before: Input
  readonly after: Input
  /** The environment as the old side declares it, or as the new side does if it was added. */
  readonly environment?: Environment | undefined
}

/** Everything that a diff compares. */
export interface DiffSides {
  readonly inputPairs: readonly InputPair[]
  /** The differences that no pair shows, such as edits of files that no environment reads. */
  readonly outsideChanges?: UncomparedChanges
  readonly unstableFields: UnstableFields
  readonly acceptedFile?: AcceptedFile | undefined
  /** The `diff` settings of the old side's kubewire.yaml, so that a change cannot relax the checks that apply to it. */
  readonly diffSettings?: ProjectSettings['diff']
}

/** Applies the filters `-n` and `-l` to the old and the new input. */
export function buildInputPair(
  inputs: readonly Input[],
  values: SideFlagValues,
  environment: Environment | undefined,
): InputPair {
  const [before, after] = selectInputs(inputs.map(withoutUnresolvedRoutes), values)
  if (before === undefined || after === undefined) throw new Error('two inputs are compared')
  return { before, after, environment }
}

const routingKinds: readonly string[] = ['Ingress', 'Gateway', 'ListenerSet', ...routeKinds]

/** Drops the errors of routes that lack the value of a variable. They are skipped, so their changes need review. */
function withoutUnresolvedRoutes(input: Input): Input {
  const problems = input.problems.filter(
    ({ code, object }) => code !== 'CLI_UNRESOLVED_VARIABLE' || !routingKinds.includes(object.kind),
  )
  return problems.length === input.problems.length ? input : { ...input, problems }
}

/**
 * Describes a rendering error of the old side as a repair, which is reported as not compared. Rethrows any error other
 * than an InputError.
 */
export function describeRepair(oldSide: DiffSide, error: unknown): string {
  if (!(error instanceof InputError)) throw error
  return `what only the new side renders: ${oldSide.toDisplayPaths(error.message)}`
}

/** Returns every field of the input as an edit, by comparing it with an empty input. */
export const allFieldsAsEdits = (input: Input): readonly EditedField[] => findEditedFields(readManifests([]), input)
