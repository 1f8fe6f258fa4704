// Reads the two sides of a diff command for a project with a kubewire.yaml. `readSides` calls it.
//
// An environment is a named set of charts, kustomizations and manifests. Each environment whose files differ is
// rendered on both sides, which gives one pair of inputs. Edits that no pair shows are collected separately. A file's
// `id` is its path from the repository root.

import { join, relative } from 'node:path'
import { type Input, readManifests } from '@kubewire/analysis'
import {
  changedValues,
  type EditedField,
  editedValues,
  isUnreadable,
  leafDigests,
  titledListLines,
} from '@kubewire/analysis/internal'
import {
  type Config,
  chooseEnvironment,
  configName,
  type Environment,
  environmentsOf,
  excludedBy,
  type FileIndex,
  indexFiles,
  loadEnvironment,
  loadWholeEnvironment,
  type ProjectSettings,
} from '@kubewire/manifests/internal'
import { noteLines, type Output } from '../output/output.ts'
import { allFieldsOf, type DiffSides, describeRepair, type InputPair, pairOf, type SideValues } from './diff-sides.ts'
import type { DiffSide } from './git-revision.ts'
import { maskedChanges } from './masked-changes.ts'
import { environmentOptions } from './read-input.ts'
import { type OutsideChanges, type SideFiles, unreadChanges } from './unread-changes.ts'

/** A side with the kubewire.yaml that applies to it. */
export interface ConfiguredSide {
  readonly side: DiffSide
  readonly config: Config
  /** The content of this side's own kubewire.yaml, if it has one. */
  readonly ownSettings: ProjectSettings | undefined
  /** Whether this side has no kubewire.yaml, and uses the environments of the other side. */
  readonly isBorrowed: boolean
}

/** Renders a pair for each changed environment, and collects the differences that no pair shows. */
export async function readEnvironments(
  oldSide: ConfiguredSide,
  newSide: ConfiguredSide,
  values: SideValues,
  output: Output,
): Promise<DiffSides> {
  const sides = [indexSide(oldSide), indexSide(newSide)] as const
  const { pairs, repairs, repairEdits } = await renderPairs(sides, values, output)
  const unrendered = unrenderedChangesOf(sides, values)
  // A masked change is an edit of a Helm chart or values file that later values files override or turn off in every
  // environment.
  const masked =
    values.env === ''
      ? maskedChanges(sides, pairs, (environment) => loadWholeEnvironment(environment, environmentOptions(values)))
      : []
  const [oldSettings, newSettings] = settingsDigests(oldSide, newSide)
  // `differing` has the lines for the report, and `edits` has the edited fields that they describe.
  const outsideChanges = {
    ...unrendered,
    differing: [
      ...repairs,
      ...changedValues(oldSettings, newSettings).differing,
      ...unrendered.differing,
      ...titledListLines(
        'changes that take effect in no environment',
        masked.map(({ name }) => name),
      ),
    ],
    edits: [
      ...repairEdits,
      ...editedValues(oldSettings, newSettings),
      ...(unrendered.edits ?? []),
      ...masked.flatMap((change) => change.edits),
    ],
  }
  return { pairs, outsideChanges, settings: oldSide.config.settings.diff }
}

/** A side with the content hashes of its files (`index`), and its environments by name. */
interface IndexedSide extends Omit<SideFiles, 'unread'> {
  readonly side: DiffSide
  readonly config: Config
  readonly index: FileIndex
  /** The paths and commits of the submodules that are not checked out, as one string to compare. */
  readonly submodules: string
  readonly byName: ReadonlyMap<string, Environment>
  /** The Helm templates of the rendered environments. `renderPairs` fills this list. */
  readonly templates: SideFiles['templates'][number][]
  /** The files and directories that the rendered environments read. `renderPairs` fills this list. */
  readonly readPaths: string[]
}

function indexSide({ side, config, isBorrowed }: ConfiguredSide): IndexedSide {
  const index = indexFiles(config)
  return {
    side,
    config,
    index,
    isBorrowed,
    submodules: side.absentSubmodules.map(({ path, commit }) => `${relative(side.path, path)} ${commit}`).join(),
    byName: new Map(environmentsOf(config).map((environment) => [environment.name, environment])),
    readPaths: [],
    templates: [],
  }
}

/** Returns the names of the environments whose files differ between the sides. `env` selects one, or all if empty. */
function changedEnvironments(
  sides: readonly [IndexedSide, IndexedSide],
  env: string,
  output: Output,
): readonly string[] {
  const [, newSide] = sides
  const declaredNames = [...new Set(sides.flatMap(({ byName }) => [...byName.keys()]))]
  // `chooseEnvironment` reports an unknown name.
  const chosenName = (): string => (declaredNames.includes(env) ? env : chooseEnvironment(newSide.config, env).name)
  const names = env === '' ? declaredNames : [chosenName()]
  const changed = names.filter((name) => {
    const [oldDigest, newDigest] = sides.map(({ index, byName, submodules }) => {
      const environment = byName.get(name)
      return environment && index.digestOf(environment) + submodules
    })
    return oldDigest !== newDigest
  })
  noteLines(output, [
    `environments whose files differ: ${changed.length} of ${names.length}${changed.length > 0 ? ` (${changed.join(', ')})` : ''}`,
  ])
  return changed
}

/** The result of rendering the changed environments. */
interface RenderedPairs {
  readonly pairs: readonly InputPair[]
  /** A report line for each environment that only the new side renders. */
  readonly repairs: readonly string[]
  /** All fields of those environments, which count as edited. */
  readonly repairEdits: readonly EditedField[]
}

/** Renders each changed environment on both sides, and records in each side the templates and files that it read. */
async function renderPairs(
  sides: readonly [IndexedSide, IndexedSide],
  values: SideValues,
  output: Output,
): Promise<RenderedPairs> {
  const [oldSide, newSide] = sides
  const changed = changedEnvironments(sides, values.env, output)
  const isExcluded = excludedBy(oldSide.config, values.exclude)
  // A side that does not declare the environment gives an empty input.
  const render = async ({ side, byName, templates, readPaths }: IndexedSide, name: string): Promise<Input> => {
    const environment = byName.get(name)
    // Templates are collected per side, not per pair, because a template without output here may have output in another
    // environment.
    const { templates: newTemplates = [], ...input } = await side.read(() =>
      environment ? loadEnvironment(environment, environmentOptions(values)) : readManifests([]),
    )
    templates.push(...newTemplates.filter(({ id }) => !isExcluded(join(oldSide.config.root, id))))
    readPaths.push(...(input.readPaths ?? []))
    // A file that is not a manifest counts as read too, because its values are compared.
    for (const { id, reason } of input.skipped ?? []) if (reason === 'not-manifest' && id) readPaths.push(id)
    return input
  }
  const pairs: InputPair[] = []
  const repairs: string[] = []
  const repairEdits: EditedField[] = []
  for (const name of changed) {
    output.progress?.(`rendering ${name}`, true)
    const after = await render(newSide, name)
    try {
      const before = await render(oldSide, name)
      pairs.push(pairOf([before, after], values, oldSide.byName.get(name) ?? newSide.byName.get(name)))
    } catch (error) {
      if (after.problems.some(isUnreadable)) throw error
      // Only the new side renders. Its files count as read on the old side too.
      repairs.push(describeRepair(oldSide.side, error))
      repairEdits.push(...allFieldsOf(after))
      oldSide.readPaths.push(...(after.readPaths ?? []))
    }
  }
  return { pairs, repairs, repairEdits }
}

/**
 * Returns the edits of Helm templates without output, and of files that no environment reads. Call it after
 * `renderPairs`, so that a changed file that is missing from `readPaths` is known to be unread.
 */
function unrenderedChangesOf(
  [oldSide, newSide]: readonly [IndexedSide, IndexedSide],
  values: SideValues,
): OutsideChanges {
  const { root, directory, settings } = oldSide.config
  const acceptedFileId = relative(root, join(directory, values.accepted ?? ''))
  const differs = (id: string): boolean =>
    id !== acceptedFileId && oldSide.index.hashOf(id) !== newSide.index.hashOf(id)
  const filesOf = (side: IndexedSide): SideFiles => ({
    ...side,
    // With `--env`, the other environments were not rendered, so it is unknown which files are unread.
    unread: values.env === '' ? side.index.unread(side.readPaths, differs) : [],
  })
  return unreadChanges(filesOf(oldSide), filesOf(newSide), settings.diff)
}

type ValueDigests = Parameters<typeof changedValues>[0]

/**
 * Returns a digest of each value in each side's kubewire.yaml. They are compared too, because an edit of sources or
 * exclusions could hide a change. A kubewire.yaml that the change adds is compared only if it has exclusions.
 */
function settingsDigests(oldSide: ConfiguredSide, newSide: ConfiguredSide): readonly [ValueDigests, ValueDigests] {
  if (oldSide.isBorrowed && !newSide.config.settings.exclude?.length) return [[], []]
  const digestsOf = ({ ownSettings }: ConfiguredSide): ValueDigests =>
    ownSettings === undefined ? [] : [[configName, leafDigests(ownSettings)]]
  return [digestsOf(oldSide), digestsOf(newSide)]
}
