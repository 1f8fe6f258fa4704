// Starts rendering one release (a chart, a kustomization or a plain directory, with its parameters) for
// release-renderer.ts. It returns before helm or kubectl finishes, so that several can run in parallel.
//
// A release usually comes from a Flux or Argo CD object. Its `kustomizeEdits` are the kustomization fields that the object sets,
// such as `namespace` and `components`. Its `remoteChart` is a chart to download, and its `whyNotRenderable` a known reason why it
// cannot be rendered.
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests } from '@kubewire/analysis/internal'
import ignore from 'ignore'
import { matchesGlob } from './argo.ts'
import { readArgoImageOverrides } from './argo-overrides.ts'
import {
  type ChartDependency,
  createOfflineChartCopy,
  digestDependencyInputs,
  findUnvendoredDependencies,
} from './chart-dependencies.ts'
import { createTemplateLocator, listChartTemplates } from './chart-output.ts'
import { stringsOf, type UnvalidatedFields } from './fields.ts'
import { isInside } from './kustomizations.ts'
import { type Kustomizer, sourcePositionsOf } from './kustomizer.ts'
import { isChart, isDirectory, readFileText } from './read-file.ts'
import type { Release } from './release.ts'
import { mergeHelmValues } from './release-values.ts'
import { startHelmTemplate } from './render.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** The files, kustomizations and charts found below a directory. */
export interface ManifestTree {
  readonly directory: string
  /** All YAML and JSON files outside charts, and those next to a `Chart.yaml` that contain a Flux or Argo CD object. */
  readonly files: readonly ManifestFile[]
  readonly kustomizations: readonly string[]
  readonly charts: readonly string[]
}

/** A repository, with the tools and options for rendering it. */
export interface Repository {
  readonly tree: ManifestTree
  /** The files of the tree by their absolute paths. */
  readonly filesByPath: ReadonlyMap<string, ManifestFile>
  readonly root: string
  readonly workspace: Workspace
  readonly kustomizer: Kustomizer
  readonly allowsDownloads: boolean
  /** The namespace for charts whose release has none. */
  readonly defaultNamespace: string | undefined
  /**
   * Adds a directory's files to the tree. It is set only when rendering an environment that kubewire.yaml defines. The
   * tree then starts empty, and grows as directories turn out to be deployed.
   */
  readonly addDirectoryToTree?: (directory: string) => void
}

/** One file, kustomization or chart of a release, whose rendering has started. */
export interface ReleasePart {
  /** The absolute path of the file or directory. For a remote chart, it is made up from the release's name. */
  readonly inputPath: string
  /** The absolute paths of the files and charts that it is rendered from; default: `inputPath`. */
  readonly readPaths?: readonly string[]
  /** Waits for the rendering, and returns the manifests. */
  readonly waitForFile: () => ManifestFile
  /** The remote parts that are not rendered, such as a kustomization's remote base or a chart's dependency. */
  readonly skipped?: readonly Skipped[]
  /** For a chart: waits for the rendering, and lists its template files with whether each produced output. */
  readonly waitForTemplates?: () => NonNullable<Input['templates']>
}

/**
 * Resolves a path from the repository root. Returns `undefined` if it does not exist, or leads out of the repository.
 */
export function resolveInRepository({ root }: Pick<Repository, 'root'>, path: string | undefined): string | undefined {
  if (path === undefined) return undefined
  const full = join(root, path)
  return existsSync(full) && isInside(realpathSync(full), realpathSync(root)) ? resolve(full) : undefined
}

/** Returns the absolute path of the directory or packaged chart that a release deploys, if it is in the repository. */
export function resolveReleaseSource(repository: Pick<Repository, 'root'>, release: Release): string | undefined {
  const path = resolveInRepository(repository, release.path)
  if (path === undefined) return undefined
  if (!release.isChart) return isDirectory(path) ? path : undefined
  // Require an actual chart there. A path such as `.` exists in every repository, even if the chart is in another one.
  return isChart(path) || path.endsWith('.tgz') ? path : undefined
}

/** Returns a path for messages, starting with the directory as the user wrote it. */
export const displayPath = ({ tree }: Repository, path: string): string =>
  join(tree.directory, relative(tree.directory, path))

/** Returns a path relative to the tree's directory, which is the same in every checkout. */
export const pathIdOf = ({ tree }: Repository, path: string): string => relative(tree.directory, path) || '.'

/**
 * Returns the files and kustomizations that a release deploys from `path`, a "plain" directory: one that is neither a
 * chart nor a kustomization. Argo CD's `includeGlob` and `excludeGlob` globs are not applied yet.
 */
export function listDeployedPaths(
  { tree, filesByPath }: Repository,
  path: string,
  { isRecursive, helm }: Release,
): readonly string[] {
  if (!isInside(path, resolve(tree.directory))) return []
  // Flux builds the kustomizations below the directory, whereas Argo CD reads their files. An Argo CD release always
  // has `helm` set, even for a plain directory. A directory that kubewire.yaml names is treated like Flux's.
  const isFlux = helm === undefined
  const kustomizations = isFlux ? tree.kustomizations.map((directory) => resolve(directory)) : []
  const kustomizationsBelow = kustomizations.filter((directory) => isInside(directory, path))
  const outermost = kustomizationsBelow.filter(
    (directory) => !kustomizationsBelow.some((other) => other !== directory && isInside(directory, other)),
  )
  const plainFiles = [...filesByPath.keys()]
    .filter((file) => (isRecursive ? isInside(file, path) : dirname(file) === path))
    .filter((file) => !outermost.some((directory) => isInside(file, directory)))
  return [...outermost, ...plainFiles]
}

/**
 * Returns a predicate for the absolute paths that a Flux source ignores, by its `spec.ignore` or else by
 * `.sourceignore`.
 */
export function buildSourceIgnoreFilter(repository: Repository, { sourceIgnore }: Release): (path: string) => boolean {
  // `sourceIgnore` is undefined unless the release is a Flux Kustomization, and empty if its source has no
  // `spec.ignore`.
  const file = sourceIgnore === undefined ? undefined : resolveInRepository(repository, '.sourceignore')
  const patterns = ignore({ ignorecase: false }).add(sourceIgnore || (file ? readFileText(file) : ''))
  return (path) => patterns.ignores(relative(repository.root, path))
}

/**
 * Starts rendering a release, choosing the tool by the content of its source.
 *
 * @param path - the release's `resolveReleaseSource`
 * @throws InputError when the release cannot be rendered as it would be deployed
 */
export function startRelease(
  repository: Repository,
  release: Release,
  path: string | undefined,
): readonly ReleasePart[] {
  if (release.whyNotRenderable !== undefined) throw new InputError(release.whyNotRenderable)
  if (release.remoteChart !== undefined && !repository.allowsDownloads)
    throw new InputError('its chart is remote (see --allow-downloads)')
  if (release.remoteChart !== undefined) return [startChartPart(repository, undefined, release)]
  if (path === undefined) throw new InputError('its source is not in this repository')
  // A source that is a file is a packaged chart.
  if (!isDirectory(path)) return [startChartPart(repository, path, release)]
  // `readArgoImageOverrides` are the image overrides that Argo CD reads from `.argocd-source` files in the directory.
  const helm = release.helm && {
    ...release.helm,
    setString: [...release.helm.setString, ...readArgoImageOverrides(path)],
  }
  // A directory can be both a chart and a kustomization. It is then rendered as a chart if the release has Helm
  // settings.
  if (isChart(path) && helm !== undefined) return [startChartPart(repository, path, { ...release, helm })]
  if (repository.kustomizer.kustomizationAt(path) !== undefined)
    return [startKustomizationPart(repository, path, release)]
  return isChart(path)
    ? [startChartPart(repository, path, release)]
    : startPlainDirectoryParts(repository, path, release)
}

/**
 * Starts rendering a kustomization. If the directory has no kustomization file, one is generated from
 * `generatedFields`.
 */
export function startKustomizationPart(
  repository: Repository,
  directory: string,
  release: Release,
  generatedFields?: UnvalidatedFields,
): ReleasePart {
  const { ignoresMissingFiles, kustomizeEdits = generatedFields } = release
  const components = stringsOf(kustomizeEdits?.['components']).filter(
    (entry) => !ignoresMissingFiles || existsSync(resolve(directory, entry)),
  )
  if (components.some((entry) => !isInside(resolve(directory, entry), repository.root)))
    throw new InputError('a component is outside the repository')
  const { waitForOutput, omittedRemotes, resourcePaths } = repository.kustomizer.startRendering(
    directory,
    kustomizeEdits && { ...kustomizeEdits, ...generatedFields, components },
  )
  const roots = ['.', ...components, ...stringsOf(generatedFields?.['resources'])].map((entry) =>
    resolve(directory, entry),
  )
  return {
    inputPath: resolve(directory),
    readPaths: roots.flatMap((path) => (isDirectory(path) ? repository.kustomizer.inputPathsOf(path) : path)),
    waitForFile: () => ({
      ...renderedFile(repository, directory, waitForOutput()),
      ...sourcePositionsOf({ resourcePaths }, displayPath(repository, directory)),
    }),
    // `omittedRemotes` lists the remote bases and charts that were not downloaded. `remoteRef` is the URL or chart name, and
    // `localOverrides` has the local patches and values for it. A diff compares hashes of these in place of the objects.
    skipped: omittedRemotes.map(({ remoteRef, digest, localOverrides }) => ({
      name: `${remoteRef} in ${displayPath(repository, directory)}`,
      id: `${remoteRef} in ${pathIdOf(repository, directory)}`,
      reason: 'remote',
      digest: digestOf([digest, release.namespace, release.variables]),
      values: leafDigests({
        base: { version: remoteRef },
        files: localOverrides,
        namespace: release.namespace,
        variables: release.variables,
      }),
    })),
  }
}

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
  // A dependency that is missing from `charts/` is still rendered if it is elsewhere in the repository, at its `path`.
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
  // `addDirectoryToTree` is set only when rendering an environment of kubewire.yaml. In that case, render the chart without the
  // dependencies that it would have to download. Otherwise, render it unchanged.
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

/** Starts the parts of a directory without a kustomization: its files, and the kustomizations below it. */
function startPlainDirectoryParts(repository: Repository, path: string, release: Release): readonly ReleasePart[] {
  const { tree, filesByPath } = repository
  if (!isInside(path, resolve(tree.directory)))
    throw new InputError(`${release.path} is outside the directory that was named`)
  const { includeGlob = '*', excludeGlob } = release
  const isIgnored = buildSourceIgnoreFilter(repository, release)
  const contents = listDeployedPaths(repository, path, release).filter((entry) => {
    const name = relative(path, entry)
    const isExcluded = excludeGlob !== undefined && matchesGlob(excludeGlob, name)
    return matchesGlob(includeGlob, name) && !isExcluded && !isIgnored(entry)
  })
  const isResource = (entry: string): boolean => {
    const file = filesByPath.get(entry)
    // An entry that is not a file is a kustomization's directory.
    return file === undefined || /\bkind"?:/.test(file.text)
  }
  const resources = contents.filter(isResource).map((entry) => relative(path, entry))
  const hasInput = resources.length > 0 || release.kustomizeEdits?.['components'] !== undefined
  // Only kustomize can apply edits, so generate a kustomization that lists the contents.
  if (release.kustomizeEdits !== undefined && hasInput)
    return [startKustomizationPart(repository, path, release, { resources })]
  return contents.map((inputPath) => {
    const file = filesByPath.get(inputPath)
    return file ? { inputPath, waitForFile: () => file } : startKustomizationPart(repository, inputPath, release)
  })
}

function renderedFile(repository: Repository, directory: string, text: string): ManifestFile {
  const name = '(rendered)'
  return {
    name: join(displayPath(repository, directory), name),
    id: join(pathIdOf(repository, directory), name),
    text,
    isDiscovered: true,
  }
}
