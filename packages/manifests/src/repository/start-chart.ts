// Starts `helm template` for a release: a chart with the values that a Flux or Argo CD object or kubewire.yaml gives
// it. It returns before helm finishes, so that several can run in parallel.

import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf } from '@kubewire/analysis/internal'
import type { UnvalidatedFields } from '../fields.ts'
import type { Release } from '../gitops/release.ts'
import { mergeHelmValues } from '../gitops/release-values.ts'
import { buildSourceIgnoreFilter } from '../gitops/source-ignore.ts'
import { readArchivedFile } from '../helm/chart-files.ts'
import { createTemplateLocator, listChartTemplates } from '../helm/chart-output.ts'
import { isDirectory, listFilesFollowingLinks, readFileText } from '../read-file.ts'
import { type StartedChart, startHelmChart } from '../templating/start-helm-chart.ts'
import {
  type ChartDependency,
  digestDependencyInputs,
  digestLockedVersion,
  findUnvendoredDependencies,
} from './chart-dependencies.ts'
import { startChartDownload, startPreparingChart } from './prepare-chart.ts'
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
  const { workspace, kustomizer, tree, root, allowsDownloads } = repository
  const { helm, remoteChart, chartDigest, postRenderers = [] } = release
  const inputPath = resolve(directory ?? join(tree.directory, release.name.replaceAll(/[ /]/g, '-')))
  const isIgnored = buildSourceIgnoreFilter(root, release)
  const resolvedValuesFiles = resolveValuesFiles(repository, release, isIgnored)
  const repositoryValuesFiles = resolvedValuesFiles.flat()
  const inlineValuesFiles = (helm?.values ?? []).map((text) => workspace.writeTempFile('values.yaml', text))
  const valuesFiles = [...repositoryValuesFiles, ...inlineValuesFiles]
  const defaultsFile = join(inputPath, 'values.yaml')
  const dropsDefaults = release.replacesDefaultValues === true && !repositoryValuesFiles.includes(defaultsFile)
  // `addDirectoryToTree` is set only when rendering an environment of kubewire.yaml. Only then is a chart rendered
  // without the dependencies that it would have to download.
  const providesDependencies =
    directory !== undefined && (allowsDownloads || repository.addDirectoryToTree !== undefined)
  const dependencies = providesDependencies ? findUnvendoredDependencies(directory, root) : []
  const ignoredFiles = directory === undefined ? [] : listFilesFollowingLinks(inputPath).filter(isIgnored)
  if (ignoredFiles.includes(isDirectory(inputPath) ? join(inputPath, 'Chart.yaml') : inputPath))
    throw new InputError('its source ignores its chart')
  const name = directory ?? release.name
  const namespace = helm?.namespace ?? release.namespace ?? repository.defaultNamespace ?? ''
  const prepared =
    directory === undefined && remoteChart !== undefined
      ? startChartDownload(workspace, chartDigest ? { chart: `${remoteChart.chart}@${chartDigest}` } : remoteChart)
      : startPreparingChart(workspace, name, { dependencies, allowsDownloads, ignoredFiles, dropsDefaults })
  const startHelm = (): StartedChart => {
    const source = prepared.waitForChart()
    const namedFiles = (helm?.valuesFiles ?? []).flatMap((path, index) =>
      helm?.isInRemoteChart?.[index]
        ? extractValuesFile(repository, release, source.chart, path)
        : (resolvedValuesFiles[index] ?? []),
    )
    const values = [...namedFiles, ...inlineValuesFiles]
    return startHelmChart(workspace, name, source, { ...helm, values, namespace }, allowsDownloads, release.cluster)
  }
  // Waiting for a download here would keep the other releases from starting theirs.
  let started = prepared.isDownloading ? undefined : startHelm()
  const chart = (): StartedChart => {
    started ??= startHelm()
    return started
  }
  const waitForHelm = (): string => chart().waitForOutput()
  // A post-renderer is a set of kustomization fields, which is applied to the chart's output.
  const postRender = (text: string, fields: UnvalidatedFields): string => {
    const resource = workspace.writeTempFile('chart.yaml', text)
    return kustomizer.startRendering(dirname(resource), { ...fields, resources: [basename(resource)] }).waitForOutput()
  }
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
  const allValuesFiles = dropsDefaults ? valuesFiles : [defaultsFile, ...valuesFiles]
  const skipped = dependencies
    .filter(({ localChartPath }) => localChartPath === undefined && !allowsDownloads)
    .flatMap(
      (dependency) => describeSkippedDependency(repository, release, dependency, inputPath, allValuesFiles) ?? [],
    )
  const readPaths = [
    inputPath,
    ...repositoryValuesFiles,
    ...dependencies.flatMap(({ localChartPath }) => localChartPath ?? []),
  ]
  return {
    inputPath,
    readPaths,
    waitForFile,
    skipped,
    chart: {
      waitForTemplates: () => listChartTemplates(inputPath, tree.directory, waitForHelm()),
      renderGuarded: () =>
        chart()
          .renderGuarded()
          .map((text) => postRenderers.reduce(postRender, text)),
    },
  }
}

/** Copies a values file out of a downloaded chart. A missing one throws, unless the release ignores those. */
function extractValuesFile(
  { workspace }: Repository,
  release: Release,
  archive: string,
  path: string,
): readonly string[] {
  const text = readArchivedFile(archive, path)
  if (text !== undefined) return [workspace.writeTempFile('values.yaml', text)]
  if (release.ignoresMissingFiles) return []
  throw new InputError(`the values file ${path} is not in its chart`)
}

/**
 * Returns a list for each values file, with its absolute path if it is in the repository. A missing one throws, unless
 * the release ignores those.
 */
function resolveValuesFiles(
  repository: Repository,
  { helm, ignoresMissingFiles }: Release,
  isIgnored: (file: string) => boolean,
): readonly (readonly string[])[] {
  return (helm?.valuesFiles ?? []).map((path, index) => {
    if (helm?.isInRemoteChart?.[index]) return []
    const file = resolveInRepository(repository, path)
    if (file !== undefined && !isIgnored(file)) return [file]
    if (ignoresMissingFiles) return []
    throw new InputError(`the values file ${path} is ${file ? 'ignored by its source' : 'not in this repository'}`)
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
  const texts = valuesFiles.filter((path) => existsSync(path)).map(readFileText)
  const setArguments = [...(helm?.set ?? []), ...(helm?.setString ?? [])]
  const digests = digestDependencyInputs(dependency, mergeHelmValues(texts), setArguments)
  if (digests === undefined) return undefined
  const name = `chart ${dependency.name} in ${pathIdOf(repository, chart)}`
  // Users store `digest` in test snapshots, so it does not cover the lock.
  return {
    name,
    reason: 'remote',
    digest: digestOf(digests),
    values: { ...digests, ...digestLockedVersion(dependency) },
  }
}
