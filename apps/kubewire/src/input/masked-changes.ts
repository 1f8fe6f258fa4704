// Finds "masked" changes for `kubewire diff`: edits of a Helm chart or values file that take effect in no environment,
// because later values files override them or turn them off. An environment is a named set of manifests and charts in
// kubewire.yaml, such as `production`.
//
// For example, production deploys a chart with base.yaml and prod.yaml. A change turns authentication off in base.yaml,
// but prod.yaml turns it on. The change still matters to anyone who deploys the chart with base.yaml alone. To find it,
// each chart is also rendered and compared with only its first few values files. Such a combination is a "layering".

import { join, relative, resolve } from 'node:path'
import { diff, type Input } from '@kubewire/analysis'
import { type EditedField, failingSections, findEditedFields } from '@kubewire/analysis/internal'
import {
  buildExclusionFilter,
  controllerOptionsIn,
  type Environment,
  environmentsOf,
  type FileIndex,
  isChart,
  type RepositoryConfig,
} from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { findMaskedValueEdits } from './masked-values.ts'

/** The old or the new side of the diff: its kubewire.yaml, and an index that computes digests of its files. */
interface IndexedConfig {
  readonly config: RepositoryConfig
  readonly fileIndex: FileIndex
}

/** An environment of kubewire.yaml, rendered from the old and the new files (the two sides of the diff). */
interface EnvironmentPair {
  readonly before: Input
  readonly after: Input
  readonly environment?: Environment | undefined
}

/** A chart with only the first few (possibly none) of the values files that an environment gives it. */
interface Layering {
  readonly environment: Environment
  readonly chart: string
  readonly valuesFiles: readonly string[]
  /** The environment's remaining values files, which this layering omits. */
  readonly omittedValuesFiles: readonly string[]
}

/** A layering whose files differ between the sides, so that it may show a masked change. */
interface Candidate {
  readonly layering: Layering
  /** The layerings of all environments that have the same `chart` and `valuesFiles`. They may omit other files. */
  readonly sameLayerings: readonly Layering[]
  /** An environment that deploys only this layering, for the old side and for the new side. */
  readonly environments: readonly [before: Environment, after: Environment]
}

/** The chart or values file whose change is masked, and the fields that the change would edit. */
export interface MaskedChange {
  readonly sourceName: string
  readonly edits: readonly EditedField[]
}

/**
 * Returns the masked changes that can affect network access. A values file that matches `exclude` in the old side's
 * kubewire.yaml is not checked. `pairs` holds the old and the new objects of each real environment.
 */
export function findMaskedChanges(
  sides: readonly [IndexedConfig, IndexedConfig],
  pairs: readonly EnvironmentPair[],
  render: (environment: Environment) => Input,
): readonly MaskedChange[] {
  const [oldSide, newSide] = sides
  const candidates = findCandidates(sides, pairs)
  if (candidates.length === 0) return []
  // Object names differ between environments, so edits are matched only by field path and values.
  const keyOfEdit = ({ path, before, after }: EditedField): string => JSON.stringify([path, before, after])
  const effectiveEdits = new Set(pairs.flatMap(({ before, after }) => findEditedFields(before, after)).map(keyOfEdit))
  const maskedEditsOf = (candidate: Candidate): readonly EditedField[] => {
    const [before, after] = candidate.environments.map((environment) => tryRender(render, environment))
    // If the layering does not render, compare the text of its last values file instead.
    if (before === undefined || after === undefined)
      return findMaskedValueEdits(oldSide.config, newSide.config, {
        file: lastValuesFile(candidate.layering),
        overrideFilesByEnvironment: candidate.sameLayerings.map(({ omittedValuesFiles }) => omittedValuesFiles),
        hasNoEffect: effectiveEdits.size === 0,
      })
    const edits = findEditedFields(before, after).filter((edit) => !effectiveEdits.has(keyOfEdit(edit)))
    return edits.length > 0 && affectsAccess(before, after, candidate.layering.environment) ? edits : []
  }
  return candidates
    .map((candidate) => ({ sourceName: describeLayering(candidate.layering), edits: maskedEditsOf(candidate) }))
    .filter(({ edits }) => edits.length > 0)
}

/** Returns the layerings that no environment deploys as they are, and whose files differ between the sides. */
function findCandidates(
  [oldSide, newSide]: readonly [IndexedConfig, IndexedConfig],
  pairs: readonly EnvironmentPair[],
): readonly Candidate[] {
  const { config } = oldSide
  const isExcluded = buildExclusionFilter(config)
  const layerings = pairs.flatMap((pair) => layeringsOf(pair, config))
  const byChartAndValues = Map.groupBy(layerings, ({ chart, valuesFiles }) => JSON.stringify([chart, valuesFiles]))
  return [...byChartAndValues.values()].flatMap((sameLayerings): Candidate[] => {
    const [layering] = sameLayerings
    if (layering === undefined || isDeployedAsIs(layering, config)) return []
    if (isExcluded(join(config.directory, lastValuesFile(layering)))) return []
    const before = environmentDeploying(layering, oldSide.config)
    const after = environmentDeploying(layering, newSide.config)
    if (oldSide.fileIndex.environmentDigestOf(before) === newSide.fileIndex.environmentDigestOf(after)) return []
    return [{ layering, sameLayerings, environments: [before, after] }]
  })
}

/** Reports whether the diff of two renderings has a change of access, or a change that could not be compared. */
function affectsAccess(before: Input, after: Input, environment: Environment): boolean {
  const sections = failingSections(diff(before, after, { ingress: controllerOptionsIn(environment) }))
  // The report's section `changes` lists the differences that do not affect access.
  return sections.some((section) => section !== 'changes')
}

function describeLayering(layering: Layering): string {
  return layering.valuesFiles.length === 0 ? `the defaults of chart ${layering.chart}` : lastValuesFile(layering)
}

/**
 * Returns the layerings of every chart in an environment. For a chart that Flux or Argo CD deploys, the values files
 * are not known here, so its only layering is the chart's defaults.
 */
function layeringsOf(
  { environment, before, after }: EnvironmentPair,
  { directory, root }: RepositoryConfig,
): readonly Layering[] {
  if (environment === undefined) return []
  const declared = environment.sources.flatMap(({ chart, values = [] }) => {
    if (chart === undefined) return []
    // The values files [a, b] give the layerings [] and [a]. A chart without values files gives only [].
    const layeringCount = Math.max(values.length, 1)
    return Array.from({ length: layeringCount }, (_, count) => ({
      environment,
      // `join` normalizes the path, so that `./web/` equals `web`.
      chart: join(chart, '.'),
      valuesFiles: values.slice(0, count),
      omittedValuesFiles: values.slice(count),
    }))
  })
  // A chart that both sides read, although no source names it, was reached through a Flux or Argo CD object.
  const gitOpsCharts = (before.readPaths ?? [])
    .filter((path) => after.readPaths?.includes(path) && isChart(join(root, path)))
    .map((path) => relative(directory, resolve(root, path)) || '.')
    .filter((chart) => !declared.some((layering) => layering.chart === chart))
  return [
    ...declared,
    ...gitOpsCharts.map((chart) => ({ environment, chart, valuesFiles: [], omittedValuesFiles: [] })),
  ]
}

/** Reports whether some environment deploys the chart with exactly these values files and no Helm `--set`. */
function isDeployedAsIs({ chart, valuesFiles }: Layering, config: RepositoryConfig): boolean {
  return environmentsOf(config)
    .flatMap(({ sources }) => sources)
    .filter((source) => source.chart && join(source.chart, '.') === chart)
    .some((source) => !source.set && String(source.values ?? []) === String(valuesFiles))
}

/** Returns the layering's values file with the highest precedence. */
const lastValuesFile = ({ chart, valuesFiles }: Layering): string => valuesFiles.at(-1) ?? join(chart, 'values.yaml')

function environmentDeploying({ environment, chart, valuesFiles }: Layering, config: RepositoryConfig): Environment {
  return { ...environment, config, sources: [{ chart, values: [...valuesFiles] }] }
}

function tryRender(render: (environment: Environment) => Input, environment: Environment): Input | undefined {
  try {
    return render(environment)
  } catch (error) {
    if (error instanceof InputError) return undefined
    throw error
  }
}
