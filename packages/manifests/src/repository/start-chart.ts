// Starts `helm template` for a release: a chart with the values that a Flux or Argo CD object or kubewire.yaml gives
// it. It returns before helm finishes, so that several can run in parallel.

import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf } from '@kubewire/analysis/internal'
import type { UnvalidatedFields } from '../fields.ts'
import type { Release } from '../gitops/release.ts'
import { mergeHelmValues } from '../gitops/release-values.ts'
import { createTemplateLocator, listChartTemplates } from '../helm/chart-output.ts'
import { readFileText } from '../read-file.ts'
import { startHelmTemplate } from '../render.ts'
import { copyInto } from '../workspace.ts'
import {
  type ChartDependency,
  createOfflineChartCopy,
  digestDependencyInputs,
  findUnvendoredDependencies,
} from './chart-dependencies.ts'
import {
  displayPath,
  pathIdOf,
  type ReleasePart,
  type Repository,
  renderedFile,
  resolveInRepository,
} from './repository.ts'

/** Starts rendering a chart. `directory` is undefined for a remote chart. */
export function startChartPart(repository: Repository, directory: string | undefined, release: Release): ReleasePart {
  const { workspace, kustomizer, tree } = repository
  const { helm, remoteChart, postRenderers = [] } = release
  const repositoryValuesFiles = resolveValuesFiles(repository, release)
  const inlineValuesFiles = (helm?.values ?? []).map((text) => workspace.writeTempFile('values.yaml', text))
  const valuesFiles = [...repositoryValuesFiles, ...inlineValuesFiles]
  const { source, missingDependencies } =
    directory === undefined ? { source: undefined, missingDependencies: [] } : prepareLocalChart(repository, directory)
  const namespace = helm?.namespace ?? release.namespace ?? repository.defaultNamespace ?? ''
  const chartOptions = { ...helm, values: valuesFiles, namespace }
  const waitForHelm = startHelmTemplate(workspace, directory ?? release.name, chartOptions, remoteChart ?? source)
  // A post-renderer is a set of kustomization fields, which is applied to the chart's output.
  const postRender = (text: string, fields: UnvalidatedFields): string => {
    const resource = workspace.writeTempFile('chart.yaml', text)
    return kustomizer.startRendering(dirname(resource), { ...fields, resources: [basename(resource)] }).waitForOutput()
  }
  const inputPath = resolve(directory ?? join(tree.directory, release.name.replaceAll(/[ /]/g, '-')))
  const waitForFile = (): ManifestFile => {
    const text = postRenderers.reduce(postRender, waitForHelm())
    const rendered = renderedFile(repository, inputPath, text)
    // Objects are located in their templates or, for a remote chart, at the Flux or Argo CD object.
    if (directory !== undefined)
      return { ...rendered, locate: createTemplateLocator(displayPath(repository, directory), text) }
    const { position } = release
    return position === undefined ? rendered : { ...rendered, locate: () => position }
  }
  // A dependency that is missing from `charts/` is still rendered if it is elsewhere in the repository.
  // The others are reported as skipped.
  const skipped = missingDependencies
    .filter(({ localChartPath }) => localChartPath === undefined)
    .flatMap((dependency) => describeSkippedDependency(repository, release, dependency, inputPath, valuesFiles) ?? [])
  const readPaths = [
    inputPath,
    ...repositoryValuesFiles,
    ...missingDependencies.flatMap(({ localChartPath }) => localChartPath ?? []),
  ]
  return {
    inputPath,
    readPaths,
    waitForFile,
    skipped,
    waitForTemplates: () => listChartTemplates(inputPath, tree.directory, waitForHelm()),
  }
}

/** Returns the absolute paths of a release's values files. A missing one throws, unless the release ignores those. */
function resolveValuesFiles(repository: Repository, { helm, ignoresMissingFiles }: Release): readonly string[] {
  return (helm?.valuesFiles ?? []).flatMap((path) => {
    const file = resolveInRepository(repository, path)
    if (file === undefined && !ignoresMissingFiles)
      throw new InputError(`the values file ${path} is not in this repository`)
    return file ?? []
  })
}

/**
 * Describes a remote dependency of `chart` by hashes of its values, which a diff compares in place of its objects.
 * Returns `undefined` if the values disable the dependency.
 */
function describeSkippedDependency(
  repository: Repository,
  { helm }: Release,
  dependency: ChartDependency,
  chart: string,
  valuesFiles: readonly string[],
): Skipped | undefined {
  const texts = [join(chart, 'values.yaml'), ...valuesFiles].filter((path) => existsSync(path)).map(readFileText)
  const setArguments = [...(helm?.set ?? []), ...(helm?.setString ?? [])]
  const digests = digestDependencyInputs(dependency, mergeHelmValues(texts), setArguments)
  if (digests === undefined) return undefined
  const name = `chart ${dependency.name} in ${pathIdOf(repository, chart)}`
  return { name, reason: 'remote', digest: digestOf(digests), values: digests }
}

/**
 * Prepares a local chart for rendering with or without its dependencies. `source` is a copy to render instead of the
 * chart, if one is needed. `missingDependencies` lists the dependencies that are neither in the chart's `charts`
 * directory nor downloaded.
 */
function prepareLocalChart(
  { workspace, root, allowsDownloads, addDirectoryToTree }: Repository,
  directory: string,
): {
  readonly source: Parameters<typeof startHelmTemplate>[3]
  readonly missingDependencies: readonly ChartDependency[]
} {
  // Fetching dependencies writes into the chart, so work on a copy.
  if (allowsDownloads)
    return {
      source: { chart: copyInto(workspace.createTempDirectory(), directory), updatesDependencies: true },
      missingDependencies: [],
    }
  // `addDirectoryToTree` is set only when rendering an environment of kubewire.yaml. In that case, render the chart
  // without the dependencies that it would have to download. Otherwise, render it unchanged.
  const isEnvironment = addDirectoryToTree !== undefined
  const missingDependencies = isEnvironment ? findUnvendoredDependencies(directory, root) : []
  return {
    source:
      missingDependencies.length > 0
        ? { chart: createOfflineChartCopy(workspace, directory, missingDependencies) }
        : undefined,
    missingDependencies,
  }
}
