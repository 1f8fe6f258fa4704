// Reads the two sides (OLD and NEW) of a diff command, each rendered from its own files. Without a kubewire.yaml, they
// give a single pair of inputs. With one, read-environments.ts gives a pair for each environment whose files differ.
//
// - A side without a kubewire.yaml "borrows" the environments of the other side's file, or of the git work tree's.
// - The file of accepted changes lists findings that are intended, and so do not fail the diff.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { isReadKind, isUnreadable, overlayObjects, titledListLines } from '@kubewire/analysis/internal'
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
  pathOfSource,
} from '@kubewire/manifests/internal'
import { InputError, UsageError } from '../exit-code.ts'
import { noteLines, type Output } from '../output/output.ts'
import { acceptedFileOf } from './accepted-file.ts'
import { type ClusterValues, selectsCluster } from './cluster-flags.ts'
import { allFieldsOf, type DiffSides, describeRepair, pairOf, type SideValues } from './diff-sides.ts'
import { type DiffSide, openSide } from './git-revision.ts'
import { type ConfiguredSide, readEnvironments } from './read-environments.ts'
import { readFiles } from './read-input.ts'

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
    const triesWorkTree = !values.kustomize && !ownConfigs.some(Boolean)
    const configs = triesWorkTree ? configsOfWorkTree(sides, output) : ownConfigs
    // The old side's kubewire.yaml, or else the new side's.
    const firstConfig = configs.find(Boolean)
    // Reject `--values`, `--set` and `--release` unless a side is itself a Helm chart.
    checkChartValues(values, firstConfig || values.kustomize ? [] : sides.map(({ path }) => path))
    if (firstConfig === undefined && values.env !== '')
      throw new UsageError('--env needs a kubewire.yaml in OLD or NEW')
    const [oldSide, newSide] = sides
    // There is a single pair without a kubewire.yaml, and with `--live`, where `sides` has only NEW.
    if (firstConfig === undefined || oldSide === undefined || newSide === undefined) {
      const environment = firstConfig && chooseEnvironment(firstConfig, values.env)
      return {
        ...(await readOnePair(sides, values, environment, output)),
        settings: firstConfig?.settings.diff,
        accepted,
      }
    }
    const withConfig = (side: DiffSide, index: number): ConfiguredSide => ({
      side,
      config: configs[index] ?? borrowedConfig(firstConfig, side.path),
      ownSettings: ownConfigs[index]?.settings,
      isBorrowed: configs[index] === undefined,
    })
    return { ...(await readEnvironments(withConfig(oldSide, 0), withConfig(newSide, 1), values, output)), accepted }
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
      // This is `undefined` if the new side is the one that failed.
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
