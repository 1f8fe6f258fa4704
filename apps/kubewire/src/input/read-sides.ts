// Reads the two sides (OLD and NEW) of a diff command, each rendered from its own files. Without a kubewire.yaml, they
// give a single pair of inputs. With one, read-environments.ts gives a pair for each environment whose files differ.
//
// - A side without a kubewire.yaml uses the environments of the other side's file, or of the git work tree's.
// - The file of accepted changes lists findings that are intended, and so do not fail the diff.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { isUnreadableInput, titledListLines } from '@kubewire/analysis/internal'
import {
  adaptConfigToCheckout,
  ChartApis,
  chooseEnvironment,
  configFileName,
  type Environment,
  environmentsOf,
  pathOfSource,
  type RepositoryConfig,
  readConfigAt,
  rejectUnusedHelmOptions,
  UnstableFields,
} from '@kubewire/manifests/internal'
import { InputError, UsageError } from '../exit-code.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { readAcceptedFile } from './accepted-file.ts'
import { selectsCluster } from './cluster-flags.ts'
import { allFieldsAsEdits, buildInputPair, type DiffSides, describeRepair, type SideFlagValues } from './diff-sides.ts'
import { type DiffSide, openSide } from './git-revision.ts'
import { withoutScenarioFiles } from './own-tests.ts'
import { type ConfiguredSide, readEnvironments } from './read-environments.ts'
import { readFiles } from './read-input.ts'
import { readLiveInputs } from './read-live-inputs.ts'

/** Reads OLD and NEW, each a path or git revision. With `--live`, `args` has only NEW, and OLD is the cluster. */
export async function readSides(
  args: readonly string[],
  flagValues: SideFlagValues,
  output: Output,
): Promise<DiffSides> {
  checkFlags(args, flagValues)
  const sides: DiffSide[] = []
  try {
    for (const argument of args) sides.push(openSide(argument))
    return await readOpenedSides(sides, flagValues, output)
  } catch (error) {
    if (!(error instanceof InputError)) throw error
    const message = sides.reduce((text, side) => side.toDisplayPaths(text), error.message)
    throw new InputError(message, { cause: error })
  } finally {
    for (const side of sides) side.close()
  }
}

function checkFlags(args: readonly string[], flagValues: SideFlagValues): void {
  if (args.length !== (flagValues.live ? 1 : 2))
    throw new UsageError(
      flagValues.live ? 'expected only NEW: with --live, OLD is the cluster' : 'expected OLD and NEW',
    )
  if (selectsCluster(flagValues) && !flagValues.live) throw new UsageError('expected --live with a cluster')
  if (flagValues.accepted && flagValues.live) throw new UsageError('--accepted needs two sets of files, not --live')
}

/** Finds the kubewire.yaml that applies to each side, and then reads either its environments or a single pair. */
async function readOpenedSides(
  sides: readonly DiffSide[],
  flagValues: SideFlagValues,
  output: Output,
): Promise<DiffSides> {
  const ownConfigs = flagValues.kustomize ? [] : sides.map(({ path }) => readConfigAt(path))
  // The file of accepted changes is not a manifest, so it is excluded from the input.
  const acceptedPath = flagValues.accepted === '' ? ownConfigs[0]?.settings.diff?.accepted : flagValues.accepted
  const acceptedFile = readAcceptedFile(sides, acceptedPath, flagValues)
  const values = {
    ...flagValues,
    accepted: acceptedFile?.relativePath ?? '',
    exclude: [...(flagValues.exclude ?? []), ...(acceptedFile?.excludePatterns ?? [])],
  }
  const triesWorkTree = !values.kustomize && !ownConfigs.some(Boolean)
  const configs = triesWorkTree ? readWorkTreeConfigs(sides, output) : ownConfigs
  // The old side's kubewire.yaml, or else the new side's.
  const firstConfig = configs.find(Boolean)
  // Reject `--values`, `--set` and `--release` unless a side is itself a Helm chart.
  rejectUnusedHelmOptions(values, firstConfig || values.kustomize ? [] : sides.map(({ path }) => path))
  if (firstConfig === undefined && values.env !== '') throw new UsageError('--env needs a kubewire.yaml in OLD or NEW')
  const [oldSide, newSide] = sides
  // There is a single pair without a kubewire.yaml, and with `--live`, where `sides` has only NEW.
  if (firstConfig === undefined || oldSide === undefined || newSide === undefined) {
    const environment = firstConfig && chooseEnvironment(firstConfig, values.env)
    return {
      ...(await readOnePair(sides, values, environment, output)),
      diffSettings: firstConfig?.settings.diff,
      acceptedFile,
    }
  }
  const withConfig = (side: DiffSide, index: number): ConfiguredSide => ({
    side,
    config: configs[index] ?? adaptConfigToCheckout(firstConfig, side.path),
    ownSettings: ownConfigs[index]?.settings,
    usesOtherSideConfig: configs[index] === undefined,
  })
  return { ...(await readEnvironments(withConfig(oldSide, 0), withConfig(newSide, 1), values, output)), acceptedFile }
}

/**
 * Returns the work tree's kubewire.yaml for both sides. It is used when neither side has its own, so that a team can
 * try kubewire on older revisions.
 */
function readWorkTreeConfigs(sides: readonly DiffSide[], output: Output): readonly RepositoryConfig[] {
  const workTreeConfig = readConfigAt(sides.at(-1)?.workTreePath ?? '')
  if (workTreeConfig === undefined) return []
  const sources = new Set(
    environmentsOf(workTreeConfig).flatMap((environment) => environment.sources.map(pathOfSource)),
  )
  const absentSources = [...sources].filter((source) => !sides.some(({ path }) => existsSync(join(path, source))))
  if (absentSources.length === sources.size)
    throw new InputError(`neither side has a source of the work tree's ${configFileName}, such as ${absentSources[0]}`)
  writeStderrLines(output, [
    `no side has a ${configFileName}, so that of the work tree is used`,
    ...titledListLines('its sources that neither side has', absentSources),
  ])
  return sides.map(({ path }) => {
    // `adaptConfigToCheckout` keeps only environments and exclusions, so add the other settings, such as `diff`, again.
    const borrowed = adaptConfigToCheckout(workTreeConfig, path)
    return { ...borrowed, settings: { ...workTreeConfig.settings, ...borrowed.settings } }
  })
}

/**
 * Rejects a Helm values file (`--values`) that no side has, and warns of those that both sides share. `resolveFile`
 * returns the path of a side's copy of a file, or `undefined` if its revision lacks the file.
 */
function checkValuesFiles(valuesFiles: readonly string[], sides: readonly DiffSide[], output: Output): void {
  const missingValuesFile = valuesFiles.find((file) =>
    sides.every(({ resolveFile }) => resolveFile(file) === undefined),
  )
  if (missingValuesFile !== undefined)
    throw new InputError(`the values file ${missingValuesFile} is in neither revision`)
  // If the path is unchanged for both sides, as for a file that git does not track, they read the very same file.
  const commonValuesFiles = valuesFiles.filter(
    (file) => sides.length > 1 && sides.every(({ resolveFile }) => resolveFile(file) === file),
  )
  writeStderrLines(
    output,
    commonValuesFiles.map((file) => `both sides are rendered with the same ${file}, so a change of it does not show`),
  )
}

/**
 * Reads each side as one input. With `--live`, `sides` has only NEW, and `environment` may say what to read from it.
 */
async function readOnePair(
  sides: readonly DiffSide[],
  values: SideFlagValues,
  environment: Environment | undefined,
  output: Output,
): Promise<DiffSides> {
  const valuesFiles = values.values ?? []
  checkValuesFiles(valuesFiles, sides, output)
  // The inputs in the order of `sides`.
  const inputs: Input[] = []
  const unstableFields = new UnstableFields()
  const [oldApis, newApis] = ChartApis.pair()
  const readSide = (side: DiffSide): Promise<Input> => {
    const { path, resolveFile, read } = side
    const paths = { filename: values.kustomize ? [] : [path], kustomize: values.kustomize ? [path] : [] }
    const source = {
      ...values,
      ...paths,
      values: valuesFiles.flatMap((file) => resolveFile(file) ?? []),
      ...(environment && { environment }),
    }
    const pinned = values.live ? undefined : unstableFields
    const chartApis = side === sides.at(-1) ? newApis : oldApis
    return read(() => readFiles(source, output, pinned, chartApis).then(withoutScenarioFiles))
  }
  // Read the new side first. If it renders and the old side does not, the change is a repair rather than an error.
  for (const side of sides.toReversed()) {
    try {
      inputs.unshift(await readSide(side))
    } catch (error) {
      const needsRendering = ['Chart.yaml', 'kustomization.yaml'].some((name) => existsSync(join(side.path, name)))
      // This is `undefined` if the new side is the one that failed.
      const [newInput] = inputs
      const isNewSideReadable = newInput !== undefined && !newInput.problems.some(isUnreadableInput)
      if (!needsRendering || !isNewSideReadable) throw error
      return {
        inputPairs: [],
        unstableFields,
        outsideChanges: {
          mayAffectAccess: [describeRepair(side, error)],
          harmless: [],
          suggestedHarmlessPaths: [],
          edits: allFieldsAsEdits(newInput),
        },
      }
    }
  }
  const [, newSide] = sides
  if (newSide !== undefined && newApis.isOutdated()) inputs[1] = await readSide(newSide)
  return {
    unstableFields,
    inputPairs: [
      buildInputPair(values.live ? await readLiveInputs(inputs, values, output) : inputs, values, environment),
    ],
  }
}
