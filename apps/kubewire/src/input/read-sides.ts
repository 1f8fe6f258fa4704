// OLD and NEW of a diff: each rendered from its own files, once or for each environment whose files differ.
import { join, relative } from 'node:path'
import { type Input, readManifests } from '@kubewire/analysis'
import {
  type ChangedValues,
  changedValues,
  isReadKind,
  isUnreadable,
  leafDigests,
  listed,
  meaningOf,
  overlayObjects,
  selectInputs,
  unrenderedChanges,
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
  indexFiles,
  loadEnvironment,
  type Settings,
} from '@kubewire/manifests/internal'
import { InputError, UsageError } from '../exit-code.ts'
import { noteLines, type Output } from '../output/output.ts'
import { type ClusterValues, namesCluster } from './cluster-flags.ts'
import { openSide, type Side } from './git-revision.ts'
import { environmentOptions, type InputValues, readFiles } from './read-input.ts'

/** The flags that say what is compared. */
export interface SideValues extends Omit<InputValues, 'filename' | 'kustomize'> {
  readonly kustomize: boolean
  readonly live: boolean
  readonly env: string
}

/** Two inputs to compare. */
export interface Pair {
  readonly before: Input
  readonly after: Input
  /** As the old side declares it, unless it is new. */
  readonly environment?: Environment | undefined
}

/** All that a diff compares. */
export interface Sides {
  readonly pairs: readonly Pair[]
  /** What differs outside every pair. */
  readonly rest?: ChangedValues
  /** From the old side, so that a change cannot excuse itself. */
  readonly settings?: Settings['diff']
}

/** Reads OLD and NEW: paths or git revisions, or the cluster and a path. */
export async function readSides(args: readonly string[], values: SideValues, output: Output): Promise<Sides> {
  if (args.length !== (values.live ? 1 : 2))
    throw new UsageError(values.live ? 'expected only NEW: with --live, OLD is the cluster' : 'expected OLD and NEW')
  if (namesCluster(values) && !values.live) throw new UsageError('expected --live with a cluster')
  const sides: Side[] = []
  try {
    for (const word of args) sides.push(openSide(word))
    const configs = values.kustomize ? [] : configsOf(sides, output)
    const config = configs.find(Boolean)
    checkChartValues(values, config || values.kustomize ? [] : sides.map(({ path }) => path))
    if (config === undefined && values.env !== '') throw new UsageError('--env needs a kubewire.yaml in OLD or NEW')
    const [old, now] = sides
    if (config === undefined || old === undefined || now === undefined) {
      const environment = config && chooseEnvironment(config, values.env)
      return { pairs: [await readOnePair(sides, values, environment, output)], settings: config?.settings.diff }
    }
    const declared = (side: Side, own: Config | undefined): DeclaredSide => ({
      side,
      config: own ?? borrowedConfig(config, side.path),
      isBorrowed: own === undefined,
    })
    return await readEnvironments(declared(old, configs[0]), declared(now, configs[1]), values, output)
  } catch (error) {
    throw error instanceof InputError
      ? new InputError(
          sides.reduce((text, { shown }) => shown(text), error.message),
          { cause: error },
        )
      : error
  } finally {
    for (const side of sides) side.close()
  }
}

/** Revisions from before kubewire.yaml take that of the work tree, so that a team can try it on its history. */
function configsOf(sides: readonly Side[], output: Output): readonly (Config | undefined)[] {
  const own = sides.map(({ path }) => configAt(path))
  const current = own.some(Boolean) ? undefined : configAt(sides.at(-1)?.inWorkTree ?? '')
  if (current === undefined) return own
  noteLines(output, [`no side has a ${configName}, so that of the work tree is used`])
  return sides.map(({ path }) => {
    const borrowed = borrowedConfig(current, path)
    return { ...borrowed, settings: { ...current.settings, ...borrowed.settings } }
  })
}

async function readOnePair(
  sides: readonly Side[],
  values: SideValues,
  environment: Environment | undefined,
  output: Output,
): Promise<Pair> {
  const { values: valuesFiles = [] } = values
  const nowhere = valuesFiles.find((file) => sides.every(({ own }) => own(file) === undefined))
  if (nowhere !== undefined) throw new InputError(`the values file ${nowhere} is in neither revision`)
  const shared = valuesFiles.filter((file) => sides.length > 1 && sides.every(({ own }) => own(file) === file))
  noteLines(
    output,
    shared.map((file) => `both sides are rendered with the same ${file}, so a change of it does not show`),
  )
  const files: Input[] = []
  for (const { path, own, read } of sides) {
    const paths = { filename: values.kustomize ? [] : [path], kustomize: values.kustomize ? [path] : [] }
    files.push(
      await read(() =>
        readFiles(
          {
            ...values,
            ...paths,
            values: valuesFiles.flatMap((file) => own(file) ?? []),
            ...(environment && { environment }),
          },
          output,
        ),
      ),
    )
  }
  return pairOf(values.live ? await liveInputs(files, values, output) : files, values, environment)
}

function pairOf(inputs: readonly Input[], values: SideValues, environment: Environment | undefined): Pair {
  const [before, after] = selectInputs(inputs, values)
  if (before === undefined || after === undefined) throw new Error('two inputs are compared')
  return { before, after, environment }
}

interface DeclaredSide {
  readonly side: Side
  readonly config: Config
  /** It has no kubewire.yaml, and takes the environments of the other side. */
  readonly isBorrowed: boolean
}

async function readEnvironments(
  old: DeclaredSide,
  now: DeclaredSide,
  values: SideValues,
  output: Output,
): Promise<Sides> {
  const sides = [old, now].map(({ side, config }) => {
    const index = indexFiles(config)
    const submodules = side.absent.map(({ path, commit }) => `${relative(side.path, path)} ${commit}`).join()
    const templates: NonNullable<Input['templates']>[number][] = []
    return {
      side,
      index,
      submodules,
      byName: new Map(environmentsOf(config).map((one) => [one.name, one])),
      unread: values.env === '' ? index.unused() : [],
      templates,
    }
  })
  const all = [...new Set(sides.flatMap(({ byName }) => [...byName.keys()]))]
  const names =
    values.env === '' ? all : [all.includes(values.env) ? values.env : chooseEnvironment(now.config, values.env).name]
  const changed = names.filter((name) => {
    const [was, is] = sides.map(({ index, byName, submodules }) => {
      const environment = byName.get(name)
      return environment && index.digestOf(environment) + submodules
    })
    return was !== is
  })
  noteLines(output, [
    `environments whose files differ: ${changed.length} of ${names.length}${changed.length > 0 ? ` (${changed.join(', ')})` : ''}`,
  ])
  const isExcluded = excludedBy(old.config, values.exclude)
  const pairs: Pair[] = []
  for (const name of changed) {
    output.progress?.(`rendering ${name}`, true)
    const inputs: Input[] = []
    for (const { side, byName, templates } of sides) {
      const environment = byName.get(name)
      // Another environment may render what this one does not.
      const { templates: own = [], ...input } = await side.read(() =>
        environment ? loadEnvironment(environment, environmentOptions(values)) : readManifests([]),
      )
      templates.push(...own.filter(({ id }) => !isExcluded(join(old.config.root, id))))
      inputs.push(input)
    }
    pairs.push(pairOf(inputs, values, sides.map(({ byName }) => byName.get(name)).find(Boolean)))
  }
  // A file that only one side lists is not changed by that: an environment has begun or ceased to read it.
  const differs = ({ id }: { readonly id: string }): boolean =>
    sides[0]?.index.hashOf(id) !== sides[1]?.index.hashOf(id)
  const valuesFiles = new Set(
    sides.flatMap(({ unread }) => unread.filter((one) => differs(one) && one.isValues())).map(({ id }) => id),
  )
  const [oldTemplates, newTemplates] = sides.map(({ templates, unread }) =>
    [...templates, ...unread.map(({ id, text }) => ({ id, text, hasOutput: false }))].filter(
      (one) => differs(one) && !valuesFiles.has(one.id),
    ),
  )
  const [oldValues = [], newValues = []] = sides.map(({ unread }) =>
    unread.filter(({ id }) => valuesFiles.has(id)).map(({ id, text }) => [id, leafDigests(meaningOf(text))] as const),
  )
  const settings = old.config.settings.diff
  const ofTemplates = unrenderedChanges([oldTemplates, newTemplates])
  const ofValues = changedValues(oldValues, newValues, settings?.harmlessValues)
  const title = 'changed values files that no environment reads'
  const rest = {
    differing: [...changedSettings(old, now), ...ofTemplates.differing, ...listed(title, ofValues.differing)],
    harmless: [...ofTemplates.harmless, ...listed(`${title}, with harmless changes`, ofValues.harmless)],
    paths: ofValues.paths,
  }
  return { pairs, rest, settings }
}

/** Other sources or exclusions could hide a change. */
function changedSettings(old: DeclaredSide, now: DeclaredSide): readonly string[] {
  if (old.isBorrowed && !now.config.settings.exclude?.length) return []
  const valued = ({ config, isBorrowed }: DeclaredSide): Parameters<typeof changedValues>[0] =>
    isBorrowed ? [] : [[configName, leafDigests(config.settings)]]
  return changedValues(valued(old), valued(now)).differing
}

/** The cluster, and the cluster with the files applied. */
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
    // What the files hold and was not rendered may differ from the cluster.
    skipped: objects === live ? [] : files.flatMap(({ skipped = [] }) => skipped),
    positions: new Map(),
    ...(objects === live && wasAskedFor ? { wasAskedFor } : {}),
  }))
}
