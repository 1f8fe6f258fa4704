// Reads the two sides (OLD and NEW) of a diff command, each rendered from its own files. With a kubewire.yaml, there is
// one pair of inputs for each environment whose files differ. Without it, there is a single pair.
//
// - An environment is a named set of charts, kustomizations and manifests.
// - A "repair" is a change after which the files render, although the old side's do not. It is reported as not
//   compared instead of as an error.
// - A side without a kubewire.yaml "borrows" the environments of the other side's file, or of the git work tree's.
// - The file of accepted changes lists findings that are intended, and so do not fail the diff.
// - A file's `id` is its path from the repository root.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Input, readManifests } from '@kubewire/analysis'
import {
  changedValues,
  type EditedField,
  editedFields,
  editedValues,
  isReadKind,
  isUnreadable,
  leafDigests,
  overlayObjects,
  selectInputs,
  titledListLines,
} from '@kubewire/analysis/internal'
import { snapshotOf } from '@kubewire/kube-model'
import { assumeObjects, withApiDefaults } from '@kubewire/kube-model/infer'
import {
  borrowedConfig,
  type Config,
  checkChartValues,
  chooseEnvironment,
  configAt,
  configName,
  type Environment,
  environmentsOf,
  excludedBy,
  type FileIndex,
  indexFiles,
  loadEnvironment,
  loadWholeEnvironment,
  type ProjectSettings,
  pathOfSource,
} from '@kubewire/manifests/internal'
import { InputError, UsageError } from '../exit-code.ts'
import { noteLines, type Output } from '../output/output.ts'
import { type AcceptedFile, acceptedFileOf } from './accepted-file.ts'
import { type ClusterValues, selectsCluster } from './cluster-flags.ts'
import { type DiffSide, openSide } from './git-revision.ts'
import { maskedChanges } from './masked-changes.ts'
import { environmentOptions, type InputValues, readFiles } from './read-input.ts'
import { type OutsideChanges, type SideFiles, unreadChanges } from './unread-changes.ts'

/** The flag values that determine what a diff reads. */
export interface SideValues extends Omit<InputValues, 'filename' | 'kustomize'> {
  readonly kustomize: boolean
  readonly live: boolean
  readonly env: string
  /**
   * The file of accepted changes, relative to each side's directory. `''` means the one that kubewire.yaml names.
   * Absent for commands without `--accepted`.
   */
  readonly accepted?: string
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
  readonly pairs: readonly InputPair[]
  /** The differences that no pair shows, such as edits of files that no environment reads. */
  readonly outsideChanges?: OutsideChanges
  readonly accepted?: AcceptedFile | undefined
  /** The `diff` settings of the old side's kubewire.yaml, so that a change cannot relax the checks that apply to it. */
  readonly settings?: ProjectSettings['diff']
}

/** Reads OLD and NEW, each a path or git revision. With `--live`, `args` has only NEW, and OLD is the cluster. */
export async function readSides(args: readonly string[], flagValues: SideValues, output: Output): Promise<DiffSides> {
  if (args.length !== (flagValues.live ? 1 : 2))
    throw new UsageError(
      flagValues.live ? 'expected only NEW: with --live, OLD is the cluster' : 'expected OLD and NEW',
    )
  if (selectsCluster(flagValues) && !flagValues.live) throw new UsageError('expected --live with a cluster')
  if (flagValues.accepted && flagValues.live) throw new UsageError('--accepted needs two sets of files, not --live')
  const sides: DiffSide[] = []
  try {
    for (const argument of args) sides.push(openSide(argument))
    const ownConfigs = flagValues.kustomize ? [] : sides.map(({ path }) => configAt(path))
    // The file of accepted changes is not a manifest, so it is excluded from the input.
    const acceptedPath = flagValues.accepted === '' ? ownConfigs[0]?.settings.diff?.accepted : flagValues.accepted
    const accepted = acceptedFileOf(sides, acceptedPath)
    const values = {
      ...flagValues,
      accepted: accepted?.name ?? '',
      exclude: [...(flagValues.exclude ?? []), ...(accepted?.patterns ?? [])],
    }
    const configs = values.kustomize || ownConfigs.some(Boolean) ? ownConfigs : configsOfWorkTree(sides, output)
    // The old side's kubewire.yaml, or else the new side's.
    const config = configs.find(Boolean)
    // Reject `--values`, `--set` and `--release` unless a side is itself a Helm chart.
    checkChartValues(values, config || values.kustomize ? [] : sides.map(({ path }) => path))
    if (config === undefined && values.env !== '') throw new UsageError('--env needs a kubewire.yaml in OLD or NEW')
    const [oldSide, newSide] = sides
    // There is a single pair without a kubewire.yaml, and with `--live`, where `sides` has only NEW.
    if (config === undefined || oldSide === undefined || newSide === undefined) {
      const environment = config && chooseEnvironment(config, values.env)
      return { ...(await readOnePair(sides, values, environment, output)), settings: config?.settings.diff, accepted }
    }
    const withConfig = (side: DiffSide): ConfiguredSide => {
      const index = sides.indexOf(side)
      return {
        side,
        config: configs[index] ?? borrowedConfig(config, side.path),
        ownSettings: ownConfigs[index]?.settings,
        isBorrowed: configs[index] === undefined,
      }
    }
    return { ...(await readEnvironments(withConfig(oldSide), withConfig(newSide), values, output)), accepted }
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const message = sides.reduce((text, side) => side.displayPaths(text), error.message)
    throw new InputError(message, { cause: error })
  } finally {
    for (const side of sides) side.close()
  }
}

/**
 * Returns the work tree's kubewire.yaml for both sides. It is used when neither side has its own, so that a team can
 * try kubewire on older revisions.
 */
function configsOfWorkTree(sides: readonly DiffSide[], output: Output): readonly Config[] {
  const current = configAt(sides.at(-1)?.inWorkTree ?? '')
  if (current === undefined) return []
  const sources = new Set(environmentsOf(current).flatMap((environment) => environment.sources.map(pathOfSource)))
  const absent = [...sources].filter((source) => !sides.some(({ path }) => existsSync(join(path, source))))
  if (absent.length === sources.size)
    throw new InputError(`neither side has a source of the work tree's ${configName}, such as ${absent[0]}`)
  noteLines(output, [
    `no side has a ${configName}, so that of the work tree is used`,
    ...titledListLines('its sources that neither side has', absent),
  ])
  return sides.map(({ path }) => {
    // `borrowedConfig` keeps only environments and exclusions, so add the other settings, such as `diff`, again.
    const borrowed = borrowedConfig(current, path)
    return { ...borrowed, settings: { ...current.settings, ...borrowed.settings } }
  })
}

/**
 * Rejects a Helm values file (`--values`) that no side has, and warns of those that both sides share. `versionOf`
 * returns the path of a side's copy of a file, or `undefined` if its revision lacks the file.
 */
function checkValuesFiles(valuesFiles: readonly string[], sides: readonly DiffSide[], output: Output): void {
  const missingValuesFile = valuesFiles.find((file) => sides.every(({ versionOf }) => versionOf(file) === undefined))
  if (missingValuesFile !== undefined)
    throw new InputError(`the values file ${missingValuesFile} is in neither revision`)
  // If the path is unchanged for both sides, as for a file that git does not track, they read the very same file.
  const commonValuesFiles = valuesFiles.filter(
    (file) => sides.length > 1 && sides.every(({ versionOf }) => versionOf(file) === file),
  )
  noteLines(
    output,
    commonValuesFiles.map((file) => `both sides are rendered with the same ${file}, so a change of it does not show`),
  )
}

/**
 * Reads each side as one input. With `--live`, `sides` has only NEW, and `environment` may say what to read from it.
 */
async function readOnePair(
  sides: readonly DiffSide[],
  values: SideValues,
  environment: Environment | undefined,
  output: Output,
): Promise<DiffSides> {
  const valuesFiles = values.values ?? []
  checkValuesFiles(valuesFiles, sides, output)
  // The inputs in the order of `sides`.
  const inputs: Input[] = []
  // Read the new side first. If it renders and the old side does not, the change is a repair rather than an error.
  for (const side of sides.toReversed()) {
    const { path, versionOf, read } = side
    const paths = { filename: values.kustomize ? [] : [path], kustomize: values.kustomize ? [path] : [] }
    const source = {
      ...values,
      ...paths,
      values: valuesFiles.flatMap((file) => versionOf(file) ?? []),
      ...(environment && { environment }),
    }
    try {
      inputs.unshift(await read(() => readFiles(source, output)))
    } catch (error) {
      const needsRendering = ['Chart.yaml', 'kustomization.yaml'].some((name) => existsSync(join(path, name)))
      const [newInput] = inputs
      const isNewSideReadable = newInput !== undefined && !newInput.problems.some(isUnreadable)
      if (!needsRendering || !isNewSideReadable) throw error
      return {
        pairs: [],
        outsideChanges: {
          differing: [describeRepair(side, error)],
          harmless: [],
          paths: [],
          edits: allFieldsOf(newInput),
        },
      }
    }
  }
  return { pairs: [pairOf(values.live ? await liveInputs(inputs, values, output) : inputs, values, environment)] }
}

/** Applies the filters `-n` and `-l` to the old and the new input. */
function pairOf(inputs: readonly Input[], values: SideValues, environment: Environment | undefined): InputPair {
  const [before, after] = selectInputs(inputs, values)
  if (before === undefined || after === undefined) throw new Error('two inputs are compared')
  return { before, after, environment }
}

/** A side with the kubewire.yaml that applies to it. */
interface ConfiguredSide {
  readonly side: DiffSide
  readonly config: Config
  /** The content of this side's own kubewire.yaml, if it has one. */
  readonly ownSettings: ProjectSettings | undefined
  /** Whether this side has no kubewire.yaml, and uses the environments of the other side. */
  readonly isBorrowed: boolean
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

/** Renders a pair for each changed environment, and collects the differences that no pair shows. */
async function readEnvironments(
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

/**
 * Describes a rendering error of the old side as a repair, which is reported as not compared. Rethrows any error other
 * than an InputError.
 */
function describeRepair(oldSide: DiffSide, error: unknown): string {
  if (!(error instanceof InputError)) throw error
  return `what only the new side renders: ${oldSide.displayPaths(error.message)}`
}

/** Returns every field of the input as an edit, by comparing it with an empty input. */
const allFieldsOf = (input: Input): readonly EditedField[] => editedFields(readManifests([]), input)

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

/** Returns two inputs: the cluster as it is, and the cluster with the files applied. */
async function liveInputs(files: readonly Input[], values: ClusterValues, output: Output): Promise<readonly Input[]> {
  const { readClusterInput } = await import('./read-cluster.ts')
  const planned = files.flatMap(({ objects }) => objects)
  // `isReadKind` selects the kinds of objects that kubewire analyses.
  const { objects: live, wasAskedFor } = await readClusterInput(values, output, {
    planned: planned.filter(isReadKind),
    readsWorkloads: true,
  })
  const applied = overlayObjects(live, planned)
  const inputOf = (objects: Input['objects']): Input => ({
    objects,
    // Fill in what a cluster would add: API defaults, addresses and endpoints.
    snapshot: snapshotOf(assumeObjects(objects.filter(isReadKind).map(withApiDefaults)).objects),
    problems: [],
    skipped: [],
    positions: new Map(),
  })
  // `wasAskedFor` tells an object that does not exist in the cluster from one that was merely not listed.
  const before = { ...inputOf(live), ...(wasAskedFor && { wasAskedFor }) }
  const after = {
    ...inputOf(applied),
    problems: files.flatMap(({ problems }) => problems.filter(isUnreadable)),
    // Keep the parts of the files that were not rendered, because they may differ from the cluster.
    skipped: files.flatMap(({ skipped = [] }) => skipped),
  }
  return [before, after]
}
