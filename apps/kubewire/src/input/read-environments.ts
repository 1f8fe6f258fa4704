// Reads the two sides of a diff command for a project with a kubewire.yaml.
//
// An environment is a named set of charts, kustomizations and manifests. Each environment whose files differ is
// rendered on both sides, which gives one pair of inputs. Edits that no pair shows are collected separately. A file's
// `id` is its path from the repository root.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type Input, readManifests } from '@kubewire/analysis'
import {
  compareDigests,
  type EditedField,
  findEditedValues,
  isUnreadableInput,
  leafDigests,
  titledListLines,
} from '@kubewire/analysis/internal'
import {
  buildExclusionFilter,
  ChartApis,
  chooseEnvironment,
  configFileName,
  createFileIndex,
  DownloadError,
  type Environment,
  environmentsOf,
  type FileIndex,
  loadEnvironment,
  loadEnvironmentStrictly,
  type ProjectSettings,
  pathOfSource,
  type RepositoryConfig,
  UnstableFields,
} from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import {
  allFieldsAsEdits,
  buildInputPair,
  type DiffSides,
  describeRepair,
  type InputPair,
  type SideFlagValues,
} from './diff-sides.ts'
import type { DiffSide } from './git-revision.ts'
import { findMaskedChanges } from './masked-changes.ts'
import { isScenarioText, withoutScenarioFiles } from './own-tests.ts'
import { adviceOnUnreadAdditions, warningOnUnreadAdditions } from './parent-advice.ts'
import { environmentLoadOptions } from './read-input.ts'
import { describeSeparatedPolicies } from './separated-environments.ts'
import { findUncomparedChanges, type SideFiles, type UncomparedChanges } from './unread-changes.ts'

/** A `DiffSide`, which is the directory or git revision OLD or NEW, with the kubewire.yaml that applies to it. */
export interface ConfiguredSide {
  readonly side: DiffSide
  readonly config: RepositoryConfig
  /** The content of this side's own kubewire.yaml, if it has one. */
  readonly ownSettings: ProjectSettings | undefined
  /** Whether this side has no kubewire.yaml, and uses the environments of the other side. */
  readonly usesOtherSideConfig: boolean
}

/** Renders a pair for each changed environment, and collects the differences that no pair shows. */
export async function readEnvironments(
  oldSide: ConfiguredSide,
  newSide: ConfiguredSide,
  values: SideFlagValues,
  output: Output,
): Promise<DiffSides> {
  const sides = [indexSide(oldSide), indexSide(withoutRemovedSources(newSide, oldSide, output))] as const
  const unstableFields = new UnstableFields()
  const {
    pairs: inputPairs,
    renderFixLines,
    renderFixEdits,
    apisByEnvironment,
  } = await renderPairs(sides, values, unstableFields, output)
  // This must follow `renderPairs`, which records in `sides` the templates and files that it read.
  const unrendered = findUnrenderedChanges(sides, values)
  const templates = new Set(sides[1].templates.map(({ id }) => id))
  const unreadAdditions = (unrendered.edits ?? [])
    .filter(
      ({ name, path }) => path === '' && !templates.has(name) && sides[0].fileIndex.fileHashOf(name) === undefined,
    )
    .map(({ name }) => name)
  writeStderrLines(output, [
    ...(values.rewritesAcceptedFile ? warningOnUnreadAdditions(unreadAdditions) : []),
    ...adviceOnUnreadAdditions(sides[1].config, unreadAdditions),
  ])
  // A masked change is an edit of a Helm chart or values file that later values files override or turn off in every
  // environment.
  const masked =
    values.env === ''
      ? findMaskedChanges(sides, inputPairs, (environment) =>
          loadEnvironmentStrictly(environment, environmentLoadOptions(values), {
            unstableFields,
            chartApis: new ChartApis(apisByEnvironment.get(environment.name)),
          }),
        )
      : []
  const render = (environment: Environment): Input | undefined => {
    output.showProgress?.(`rendering ${environment.name}`, true)
    try {
      return loadEnvironment(environment, environmentLoadOptions(values))
    } catch (error) {
      // A chart that was not downloaded may have a policy that no file mentions.
      if (error instanceof InputError && !(error instanceof DownloadError)) return undefined
      throw error
    }
  }
  const separatedLines = values.comparesPolicies ? describeSeparatedPolicies(inputPairs, { ...sides[1], render }) : []
  const [oldSettings, newSettings] = settingsDigests(oldSide, newSide)
  const settingsLines = compareDigests(oldSettings, newSettings).mayAffectAccess
  const maskedSources = masked.map(({ sourceName }) => sourceName)
  const maskedLines = titledListLines('changes that take effect in no environment', maskedSources)
  const settingsEdits = findEditedValues(oldSettings, newSettings)
  const maskedEdits = masked.flatMap((change) => change.edits)
  // `mayAffectAccess` has the lines for the report, and `edits` has the edited fields that they describe.
  const outsideChanges = {
    ...unrendered,
    mayAffectAccess: [
      ...renderFixLines,
      ...settingsLines,
      ...unrendered.mayAffectAccess,
      ...maskedLines,
      ...separatedLines,
    ],
    edits: [...renderFixEdits, ...settingsEdits, ...(unrendered.edits ?? []), ...maskedEdits],
  }
  return { inputPairs, outsideChanges, unstableFields, diffSettings: oldSide.config.settings.diff }
}

/** Drops the sources that the new side still lists but only the old side has, so that they are compared as removed. */
function withoutRemovedSources(newSide: ConfiguredSide, oldSide: ConfiguredSide, output: Output): ConfiguredSide {
  const { config } = newSide
  const notes = new Set<string>()
  const environments = Object.entries(config.settings.environments).map(([name, environment]) => {
    const sources = environment.sources.filter((source) => {
      const [isOld, isNew] = [oldSide, newSide].map((side) =>
        existsSync(join(side.config.directory, pathOfSource(source))),
      )
      if (isOld && !isNew)
        notes.add(`${pathOfSource(source)} does not exist; correct or remove that source in kubewire.yaml`)
      return isNew || !isOld
    })
    return [name, { ...environment, sources }]
  })
  writeStderrLines(output, [...notes])
  const settings = { ...config.settings, environments: Object.fromEntries(environments) }
  return { ...newSide, config: { ...config, settings } }
}

/** A `ConfiguredSide` prepared for rendering: with the content hashes of its files, and its environments by name. */
interface IndexedSide extends Omit<SideFiles, 'unreadFiles'> {
  readonly side: DiffSide
  readonly config: RepositoryConfig
  readonly fileIndex: FileIndex
  /** The paths and commits of the submodules that are not checked out, as one string to compare. */
  readonly absentSubmodulesKey: string
  readonly environmentsByName: ReadonlyMap<string, Environment>
  /** The Helm templates of the rendered environments. `renderPairs` fills this list. */
  readonly templates: SideFiles['templates'][number][]
  /** The files and directories that the rendered environments read. `renderPairs` fills this list. */
  readonly readPaths: string[]
}

function indexSide({ side, config, usesOtherSideConfig }: ConfiguredSide): IndexedSide {
  const fileIndex = createFileIndex(config)
  return {
    side,
    config,
    fileIndex,
    usesOtherSideConfig,
    absentSubmodulesKey: side.absentSubmodules
      .map(({ path, commit }) => `${relative(side.path, path)} ${commit}`)
      .join(),
    environmentsByName: new Map(environmentsOf(config).map((environment) => [environment.name, environment])),
    readPaths: [],
    templates: [],
  }
}

/** Returns the names of the environments whose files differ between the sides. `env` selects one, or all if empty. */
function findChangedEnvironments(
  sides: readonly [IndexedSide, IndexedSide],
  env: string,
  output: Output,
): readonly string[] {
  const [, newSide] = sides
  const declaredNames = [...new Set(sides.flatMap(({ environmentsByName }) => [...environmentsByName.keys()]))]
  // `chooseEnvironment` reports an unknown name.
  const chosenName = (): string => (declaredNames.includes(env) ? env : chooseEnvironment(newSide.config, env).name)
  const names = env === '' ? declaredNames : [chosenName()]
  const changed = names.filter((name) => {
    const [oldDigest, newDigest] = sides.map(({ fileIndex, environmentsByName, absentSubmodulesKey }) => {
      const environment = environmentsByName.get(name)
      return environment && fileIndex.environmentDigestOf(environment) + absentSubmodulesKey
    })
    return oldDigest !== newDigest
  })
  writeStderrLines(output, [
    `environments whose files differ: ${changed.length} of ${names.length}${changed.length > 0 ? ` (${changed.join(', ')})` : ''}`,
  ])
  return changed
}

/** The result of rendering the changed environments. */
interface RenderedPairs {
  readonly pairs: readonly InputPair[]
  /** A report line for each environment that only the new side renders. */
  readonly renderFixLines: readonly string[]
  /** All fields of those environments, which count as edited. */
  readonly renderFixEdits: readonly EditedField[]
  /** The custom APIs of each environment's new side. */
  readonly apisByEnvironment: ReadonlyMap<string, ChartApis>
}

/** Renders each changed environment on both sides, and records in each side the templates and files that it read. */
async function renderPairs(
  sides: readonly [IndexedSide, IndexedSide],
  values: SideFlagValues,
  unstableFields: UnstableFields,
  output: Output,
): Promise<RenderedPairs> {
  const [oldSide, newSide] = sides
  const changed = findChangedEnvironments(sides, values.env, output)
  const isExcluded = buildExclusionFilter(oldSide.config, values.exclude)
  // A side that does not declare the environment gives an empty input.
  const render = async (
    { side, environmentsByName, templates, readPaths }: IndexedSide,
    name: string,
    chartApis: ChartApis,
  ): Promise<Input> => {
    const environment = environmentsByName.get(name)
    // Templates are collected per side, not per pair, because a template without output here may have output in another
    // environment.
    const { templates: newTemplates = [], ...input } = await side.read(() =>
      environment
        ? withoutScenarioFiles(
            loadEnvironment(environment, environmentLoadOptions(values), { unstableFields, chartApis }),
          )
        : readManifests([]),
    )
    templates.push(...newTemplates.filter(({ id }) => !isExcluded(join(oldSide.config.root, id))))
    readPaths.push(...(input.readPaths ?? []))
    // A file that is not a manifest counts as read too, because its values are compared.
    for (const { id, reason } of input.skipped ?? []) if (reason === 'not-manifest' && id) readPaths.push(id)
    return input
  }
  const pairs: InputPair[] = []
  const renderFixLines: string[] = []
  const renderFixEdits: EditedField[] = []
  const apisByEnvironment = new Map<string, ChartApis>()
  for (const name of changed) {
    output.showProgress?.(`rendering ${name}`, true)
    const [oldApis, newApis] = ChartApis.pair()
    apisByEnvironment.set(name, newApis)
    let after = await render(newSide, name, newApis)
    try {
      const before = await render(oldSide, name, oldApis)
      if (newApis.isOutdated()) after = await render(newSide, name, newApis)
      pairs.push(
        buildInputPair(
          [before, after],
          values,
          oldSide.environmentsByName.get(name) ?? newSide.environmentsByName.get(name),
        ),
      )
    } catch (error) {
      if (after.problems.some(isUnreadableInput)) throw error
      // Only the new side renders. Its files count as read on the old side too.
      renderFixLines.push(describeRepair(oldSide.side, error))
      renderFixEdits.push(...allFieldsAsEdits(after))
      oldSide.readPaths.push(...(after.readPaths ?? []))
    }
  }
  return { pairs, renderFixLines, renderFixEdits, apisByEnvironment }
}

/**
 * Returns the edits of Helm templates without output, and of files that no environment reads. Call it after
 * `renderPairs`, so that a changed file that is missing from `readPaths` is known to be unread.
 */
function findUnrenderedChanges(
  [oldSide, newSide]: readonly [IndexedSide, IndexedSide],
  values: SideFlagValues,
): UncomparedChanges {
  const { root, directory, settings } = oldSide.config
  const acceptedFileId = relative(root, join(directory, values.accepted ?? ''))
  const differs = (id: string): boolean =>
    id !== acceptedFileId && oldSide.fileIndex.fileHashOf(id) !== newSide.fileIndex.fileHashOf(id)
  const filesOf = (side: IndexedSide): SideFiles => ({
    ...side,
    // With `--env`, the other environments were not rendered, so it is unknown which files are unread.
    unreadFiles:
      values.env === ''
        ? side.fileIndex.findUnreadFiles(side.readPaths, differs).filter(({ text }) => !isScenarioText(text))
        : [],
  })
  return findUncomparedChanges(filesOf(oldSide), filesOf(newSide), settings.diff)
}

type ValueDigests = Parameters<typeof compareDigests>[0]

/**
 * Returns a digest of each value in each side's kubewire.yaml. They are compared too, because an edit of sources or
 * exclusions could hide a change. A kubewire.yaml that the change adds is compared only if it has exclusions.
 */
function settingsDigests(oldSide: ConfiguredSide, newSide: ConfiguredSide): readonly [ValueDigests, ValueDigests] {
  if (oldSide.usesOtherSideConfig && !newSide.config.settings.exclude?.length) return [[], []]
  const digestsOf = ({ ownSettings }: ConfiguredSide): ValueDigests =>
    ownSettings === undefined ? [] : [[configFileName, leafDigests(ownSettings)]]
  return [digestsOf(oldSide), digestsOf(newSide)]
}
