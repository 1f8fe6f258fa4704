// Reads the two sides (OLD and NEW) of a diff command, each rendered from its own files. With a kubewire.yaml, there is
// one pair of inputs for each environment whose files differ. Without it, there is a single pair.
//
// An environment is a named set of charts, kustomizations and manifests. If only the new side can be rendered, the
// change is a "repair", which is reported as not compared instead of as an error.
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
  readonly rest?: OutsideChanges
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
    const declared = (side: DiffSide, at: 0 | 1): DeclaredSide => ({
      side,
      config: configs[at] ?? borrowedConfig(config, side.path),
      written: ownConfigs[at]?.settings,
      isBorrowed: configs[at] === undefined,
    })
    return { ...(await readEnvironments(declared(oldSide, 0), declared(newSide, 1), values, output)), accepted }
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
    const borrowed = borrowedConfig(current, path)
    return { ...borrowed, settings: { ...current.settings, ...borrowed.settings } }
  })
}

async function readOnePair(
  sides: readonly DiffSide[],
  values: SideValues,
  environment: Environment | undefined,
  output: Output,
): Promise<DiffSides> {
  // `versionOf` returns a side's copy of a Helm values file (`--values`), or `undefined` if its revision lacks the
  // file.
  const { values: valuesFiles = [] } = values

  const missingValuesFile = valuesFiles.find((file) => sides.every(({ versionOf }) => versionOf(file) === undefined))
  if (missingValuesFile !== undefined)
    throw new InputError(`the values file ${missingValuesFile} is in neither revision`)
  const commonValuesFiles = valuesFiles.filter(
    (file) => sides.length > 1 && sides.every(({ versionOf }) => versionOf(file) === file),
  )
  noteLines(
    output,
    commonValuesFiles.map((file) => `both sides are rendered with the same ${file}, so a change of it does not show`),
  )
  const files: Input[] = []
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
      files.unshift(await read(() => readFiles(source, output)))
    } catch (error) {
      const needsRendering = ['Chart.yaml', 'kustomization.yaml'].some((name) => existsSync(join(path, name)))
      const [newInput] = files
      const isNewSideReadable = newInput !== undefined && !newInput.problems.some(isUnreadable)
      if (!needsRendering || !isNewSideReadable) throw error
      return {
        pairs: [],
        rest: { differing: [describeRepair(side, error)], harmless: [], paths: [], edits: files.flatMap(allFieldsOf) },
      }
    }
  }
  return { pairs: [pairOf(values.live ? await liveInputs(files, values, output) : files, values, environment)] }
}

function pairOf(inputs: readonly Input[], values: SideValues, environment: Environment | undefined): InputPair {
  const [before, after] = selectInputs(inputs, values)
  if (before === undefined || after === undefined) throw new Error('two inputs are compared')
  return { before, after, environment }
}

/** A side with the kubewire.yaml that applies to it. */
interface DeclaredSide {
  readonly side: DiffSide
  readonly config: Config
  /** The content of this side's own kubewire.yaml, if it has one. */
  readonly written: ProjectSettings | undefined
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
  /** This list and `readPaths` are filled while the environments are rendered. */
  readonly templates: SideFiles['templates'][number][]
  readonly readPaths: string[]
}

function indexSide({ side, config, isBorrowed }: DeclaredSide): IndexedSide {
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

/** Renders a pair for each changed environment, and collects the differences that no pair shows in `rest`. */
async function readEnvironments(
  oldSide: DeclaredSide,
  newSide: DeclaredSide,
  values: SideValues,
  output: Output,
): Promise<DiffSides> {
  const sides = [indexSide(oldSide), indexSide(newSide)] as const
  const [oldIndexed, newIndexed] = sides
  const changed = changedEnvironments(sides, values.env, output)
  const isExcluded = excludedBy(oldSide.config, values.exclude)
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
  const repaired: string[] = []
  const edits: EditedField[] = []
  for (const name of changed) {
    output.progress?.(`rendering ${name}`, true)
    const after = await render(newIndexed, name)
    try {
      const before = await render(oldIndexed, name)
      pairs.push(pairOf([before, after], values, sides.map(({ byName }) => byName.get(name)).find(Boolean)))
    } catch (error) {
      if (after.problems.some(isUnreadable)) throw error
      // Only the new side renders. All its fields count as edited, and its files count as read on the old side too.
      repaired.push(describeRepair(oldSide.side, error))
      edits.push(...allFieldsOf(after))
      oldIndexed.readPaths.push(...(after.readPaths ?? []))
    }
  }
  // Every environment that may read a changed file has now been rendered. So `filesOf` can treat a changed file that is
  // missing from `readPaths` as read by no environment.
  const acceptedId = relative(oldSide.config.root, join(oldSide.config.directory, values.accepted ?? ''))
  const differs = (id: string): boolean =>
    id !== acceptedId && oldIndexed.index.hashOf(id) !== newIndexed.index.hashOf(id)
  const filesOf = (side: IndexedSide): SideFiles => ({
    ...side,
    unread: values.env === '' ? side.index.unread(side.readPaths, differs) : [],
  })
  const settings = oldSide.config.settings.diff
  const unread = unreadChanges(filesOf(oldIndexed), filesOf(newIndexed), settings)
  // A masked change is an edit of a Helm chart or values file that later values files override or turn off in every
  // environment.
  const masked =
    values.env === ''
      ? maskedChanges(sides, pairs, (environment) => loadWholeEnvironment(environment, environmentOptions(values)))
      : []
  const written = writtenSettings(oldSide, newSide)
  const rest = {
    ...unread,
    differing: [
      ...repaired,
      ...changedValues(...written).differing,
      ...unread.differing,
      ...titledListLines(
        'changes that take effect in no environment',
        masked.map(({ name }) => name),
      ),
    ],
    edits: [
      ...edits,
      ...editedValues(...written),
      ...(unread.edits ?? []),
      ...masked.flatMap((change) => change.edits),
    ],
  }
  return { pairs, rest, settings }
}

/**
 * Describes a rendering error of the old side as a repair, which is reported as not compared. Rethrows any error other
 * than an InputError.
 */
function describeRepair(oldSide: DiffSide, error: unknown): string {
  if (!(error instanceof InputError)) throw error
  return `what only the new side renders: ${oldSide.displayPaths(error.message)}`
}

const allFieldsOf = (input: Input): readonly EditedField[] => editedFields(readManifests([]), input)

type ValueDigests = Parameters<typeof changedValues>[0]

/**
 * Returns the values of each side's kubewire.yaml. They are compared too, because an edit of sources or exclusions
 * could hide a change. A newly added file without exclusions is not compared.
 */
function writtenSettings(oldSide: DeclaredSide, newSide: DeclaredSide): readonly [ValueDigests, ValueDigests] {
  if (oldSide.isBorrowed && !newSide.config.settings.exclude?.length) return [[], []]
  const digestsOf = ({ written }: DeclaredSide): ValueDigests =>
    written === undefined ? [] : [[configName, leafDigests(written)]]
  return [digestsOf(oldSide), digestsOf(newSide)]
}

/** Returns two inputs: the cluster as it is, and the cluster with the files applied. */
async function liveInputs(files: readonly Input[], values: ClusterValues, output: Output): Promise<readonly Input[]> {
  const { readClusterInput } = await import('./read-cluster.ts')
  const planned = files.flatMap(({ objects }) => objects)
  const { objects: live, wasAskedFor } = await readClusterInput(values, output, {
    planned: planned.filter(isReadKind),
    readsWorkloads: true,
  })
  const applied = overlayObjects(live, planned)
  return [live, applied].map((objects) => ({
    objects,
    snapshot: snapshotOf(assumeObjects(objects.filter(isReadKind).map(withApiDefaults)).objects),
    problems: objects === live ? [] : files.flatMap(({ problems }) => problems.filter(isUnreadable)),
    // Keep the parts of the files that were not rendered, because they may differ from the cluster.
    skipped: objects === live ? [] : files.flatMap(({ skipped = [] }) => skipped),
    positions: new Map(),
    ...(objects === live && wasAskedFor ? { wasAskedFor } : {}),
  }))
}
