// Starts rendering one release (a chart, a kustomization or a plain directory, with its parameters) for
// release-renderer.ts. It returns before helm or kubectl finishes, so that several can run in parallel.
//
// A release usually comes from a Flux or Argo CD object. Its `edits` are the kustomization fields that the object sets,
// such as `namespace` and `components`. Its `remote` is a chart to download, and its `obstacle` a known reason why it
// cannot be rendered.
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests } from '@kubewire/analysis/internal'
import ignore from 'ignore'
import { matchesGlob } from './argo.ts'
import { imageParameters } from './argo-overrides.ts'
import { absentDependencies, type Dependency, dependencyValues, offlineChart } from './chart-dependencies.ts'
import { templateLocator, templatesOf } from './chart-output.ts'
import { type Fields, stringsOf } from './fields.ts'
import { isInside } from './kustomizations.ts'
import { type Kustomizer, sourcePositionsOf } from './kustomizer.ts'
import { isChart, isDirectory, readFileText } from './read-file.ts'
import type { Release } from './release.ts'
import { mergedValues } from './release-values.ts'
import { startChart } from './render.ts'
import { copyInto, type Workspace } from './workspace.ts'

/** The files, kustomizations and charts found below a directory. */
export interface Tree {
  readonly directory: string
  /** All YAML and JSON files outside charts, and those next to a `Chart.yaml` that contain a Flux or Argo CD object. */
  readonly files: readonly ManifestFile[]
  readonly kustomizations: readonly string[]
  readonly charts: readonly string[]
}

/** A repository, with the tools and options for rendering it. */
export interface Repository {
  readonly tree: Tree
  /** The files of the tree by their absolute paths. */
  readonly files: ReadonlyMap<string, ManifestFile>
  readonly root: string
  readonly workspace: Workspace
  readonly kustomizer: Kustomizer
  readonly allowsDownloads: boolean
  /** The namespace for charts whose release has none. */
  readonly namespace: string | undefined
  /**
   * Adds a directory's files to the tree. It is set only when rendering an environment that kubewire.yaml defines. The
   * tree then starts empty, and grows as directories turn out to be deployed.
   */
  readonly explore?: (directory: string) => void
}

/** One file, kustomization or chart of a release, whose rendering has started. */
export interface ReleasePart {
  /** The absolute path of the file or directory. For a remote chart, it is made up from the release's name. */
  readonly inputPath: string
  /** The absolute paths of the files and charts that it is rendered from; default: `inputPath`. */
  readonly reads?: readonly string[]
  /** Waits for the rendering, and returns the manifests. */
  readonly file: () => ManifestFile
  /** The remote parts that are not rendered, such as a kustomization's remote base or a chart's dependency. */
  readonly skipped?: readonly Skipped[]
  /** For a chart: waits for the rendering, and lists its template files with whether each produced output. */
  readonly templates?: () => NonNullable<Input['templates']>
}

/**
 * Resolves a path from the repository root. Returns `undefined` if it does not exist, or leads out of the repository.
 */
export function localPath({ root }: Pick<Repository, 'root'>, path: string | undefined): string | undefined {
  if (path === undefined) return undefined
  const full = join(root, path)
  return existsSync(full) && isInside(realpathSync(full), realpathSync(root)) ? resolve(full) : undefined
}

/** Returns the absolute path of the directory or packaged chart that a release deploys, if it is in the repository. */
export function sourcePath(repository: Pick<Repository, 'root'>, release: Release): string | undefined {
  const path = localPath(repository, release.path)
  if (path === undefined) return undefined
  if (!release.isChart) return isDirectory(path) ? path : undefined
  // Require an actual chart there. A path such as `.` exists in every repository, even if the chart is in another one.
  return isChart(path) || path.endsWith('.tgz') ? path : undefined
}

/** Returns a path for messages, starting with the directory as the user wrote it. */
export const shownPath = ({ tree }: Repository, path: string): string =>
  join(tree.directory, relative(tree.directory, path))

/** Returns a path relative to the tree's directory, which is the same in every checkout. */
export const idOf = ({ tree }: Repository, path: string): string => relative(tree.directory, path) || '.'

/**
 * Returns the files and kustomizations that a release deploys from `path`, a "plain" directory: one that is neither a
 * chart nor a kustomization. Argo CD's `include` and `exclude` globs are not applied yet.
 */
export function contentsOf(
  { tree, files }: Repository,
  path: string,
  { isRecursive, helm }: Release,
): readonly string[] {
  if (!isInside(path, resolve(tree.directory))) return []
  // Flux builds the kustomizations below the directory, whereas Argo CD reads their files. An Argo CD release always
  // has `helm` set, even for a plain directory. A directory that kubewire.yaml names is treated like Flux's.
  const isFlux = helm === undefined
  const kustomizations = isFlux ? tree.kustomizations.map((directory) => resolve(directory)) : []
  const below = kustomizations.filter((directory) => isInside(directory, path))
  const outermost = below.filter(
    (directory) => !below.some((other) => other !== directory && isInside(directory, other)),
  )
  const plainFiles = [...files.keys()]
    .filter((file) => (isRecursive ? isInside(file, path) : dirname(file) === path))
    .filter((file) => !outermost.some((directory) => isInside(file, directory)))
  return [...outermost, ...plainFiles]
}

/**
 * Returns a predicate for the absolute paths that a Flux source ignores, by its `spec.ignore` or else by
 * `.sourceignore`.
 */
export function ignoredBy(repository: Repository, { sourceIgnore }: Release): (path: string) => boolean {
  // `sourceIgnore` is undefined unless the release is a Flux Kustomization, and empty if its source has no
  // `spec.ignore`.
  const file = sourceIgnore === undefined ? undefined : localPath(repository, '.sourceignore')
  const patterns = ignore({ ignorecase: false }).add(sourceIgnore || (file ? readFileText(file) : ''))
  return (path) => patterns.ignores(relative(repository.root, path))
}

/**
 * Starts rendering a release, choosing the tool by the content of its source.
 *
 * @param path - the release's `sourcePath`
 * @throws InputError when the release cannot be rendered as it would be deployed
 */
export function startRelease(
  repository: Repository,
  release: Release,
  path: string | undefined,
): readonly ReleasePart[] {
  if (release.obstacle !== undefined) throw new InputError(release.obstacle)
  if (release.remote !== undefined && !repository.allowsDownloads)
    throw new InputError('its chart is remote (see --allow-downloads)')
  if (release.remote !== undefined) return [chartPart(repository, undefined, release)]
  if (path === undefined) throw new InputError('its source is not in this repository')
  // A source that is a file is a packaged chart.
  if (!isDirectory(path)) return [chartPart(repository, path, release)]
  // `imageParameters` are the image overrides that Argo CD reads from `.argocd-source` files in the directory.
  const helm = release.helm && { ...release.helm, setString: [...release.helm.setString, ...imageParameters(path)] }
  // A directory can be both a chart and a kustomization. It is then rendered as a chart if the release has Helm
  // settings.
  if (isChart(path) && helm !== undefined) return [chartPart(repository, path, { ...release, helm })]
  if (repository.kustomizer.at(path) !== undefined) return [kustomizationPart(repository, path, release)]
  return isChart(path) ? [chartPart(repository, path, release)] : plainDirectoryParts(repository, path, release)
}

/**
 * Starts rendering a kustomization. If the directory has no kustomization file, one is generated from
 * `generatedFields`.
 */
export function kustomizationPart(
  repository: Repository,
  directory: string,
  release: Release,
  generatedFields?: Fields,
): ReleasePart {
  const { ignoresMissing, edits = generatedFields } = release
  const components = stringsOf(edits?.['components']).filter(
    (entry) => !ignoresMissing || existsSync(resolve(directory, entry)),
  )
  if (components.some((entry) => !isInside(resolve(directory, entry), repository.root)))
    throw new InputError('a component is outside the repository')
  const {
    text: waitForOutput,
    omitted,
    resources,
  } = repository.kustomizer.start(directory, edits && { ...edits, ...generatedFields, components })
  const roots = ['.', ...components, ...stringsOf(generatedFields?.['resources'])].map((entry) =>
    resolve(directory, entry),
  )
  return {
    inputPath: resolve(directory),
    reads: roots.flatMap((path) => (isDirectory(path) ? repository.kustomizer.pathsOf(path) : path)),
    file: () => ({
      ...renderedFile(repository, directory, waitForOutput()),
      ...sourcePositionsOf({ resources }, shownPath(repository, directory)),
    }),
    // `omitted` lists the remote bases and charts that were not downloaded. `part` is the URL or chart name, and
    // `settings` has the local patches and values for it. A diff compares hashes of these in place of the objects.
    skipped: omitted.map(({ part, digest, settings }) => ({
      name: `${part} in ${shownPath(repository, directory)}`,
      id: `${part} in ${idOf(repository, directory)}`,
      reason: 'remote',
      digest: digestOf([digest, release.namespace, release.variables]),
      values: leafDigests({
        base: { version: part },
        files: settings,
        namespace: release.namespace,
        variables: release.variables,
      }),
    })),
  }
}

/** Starts rendering a chart. `directory` is undefined for a remote chart. */
export function chartPart(repository: Repository, directory: string | undefined, release: Release): ReleasePart {
  const { workspace, kustomizer, tree } = repository
  const { helm, remote, postRenderers = [] } = release
  const repositoryValuesFiles = valuesFilesOf(repository, release)
  const inlineValuesFiles = (helm?.values ?? []).map((text) => workspace.file('values.yaml', text))
  const valuesFiles = [...repositoryValuesFiles, ...inlineValuesFiles]
  const { source, missingDependencies } =
    directory === undefined ? { source: undefined, missingDependencies: [] } : prepareLocalChart(repository, directory)
  const namespace = helm?.namespace ?? release.namespace ?? repository.namespace ?? ''
  const chartOptions = { ...helm, values: valuesFiles, namespace }
  const waitForHelm = startChart(workspace, directory ?? release.name, chartOptions, remote ?? source)
  // A post-renderer is a set of kustomization fields, which is applied to the chart's output.
  const postRender = (text: string, fields: Fields): string => {
    const resource = workspace.file('chart.yaml', text)
    return kustomizer.start(dirname(resource), { ...fields, resources: [basename(resource)] }).text()
  }
  const inputPath = resolve(directory ?? join(tree.directory, release.name.replaceAll(/[ /]/g, '-')))
  const file = (): ManifestFile => {
    const text = postRenderers.reduce(postRender, waitForHelm())
    const rendered = renderedFile(repository, inputPath, text)
    // Objects are located in their templates or, for a remote chart, at the Flux or Argo CD object.
    if (directory !== undefined) return { ...rendered, locate: templateLocator(shownPath(repository, directory), text) }
    const { position } = release
    return position === undefined ? rendered : { ...rendered, locate: () => position }
  }
  // A dependency that is missing from `charts/` is still rendered if it is elsewhere in the repository, at its `path`.
  // The others are reported as skipped.
  const skipped = missingDependencies
    .filter(({ path }) => path === undefined)
    .flatMap((dependency) => skippedDependency(repository, release, dependency, inputPath, valuesFiles) ?? [])
  const reads = [inputPath, ...repositoryValuesFiles, ...missingDependencies.flatMap(({ path }) => path ?? [])]
  return { inputPath, reads, file, skipped, templates: () => templatesOf(inputPath, tree.directory, waitForHelm()) }
}

/** Returns the absolute paths of a release's values files. A missing one throws, unless the release ignores those. */
function valuesFilesOf(repository: Repository, { helm, ignoresMissing }: Release): readonly string[] {
  return (helm?.files ?? []).flatMap((path) => {
    const file = localPath(repository, path)
    if (file === undefined && !ignoresMissing) throw new InputError(`the values file ${path} is not in this repository`)
    return file ?? []
  })
}

/**
 * Describes a remote dependency of `chart` by hashes of its values, which a diff compares in place of its objects.
 * Returns `undefined` if the values disable the dependency.
 */
function skippedDependency(
  repository: Repository,
  { helm }: Release,
  dependency: Dependency,
  chart: string,
  valuesFiles: readonly string[],
): Skipped | undefined {
  const texts = [join(chart, 'values.yaml'), ...valuesFiles].filter((path) => existsSync(path)).map(readFileText)
  const setArguments = [...(helm?.set ?? []), ...(helm?.setString ?? [])]
  const digests = dependencyValues(dependency, mergedValues(texts), setArguments)
  if (digests === undefined) return undefined
  const name = `chart ${dependency.name} in ${idOf(repository, chart)}`
  return { name, reason: 'remote', digest: digestOf(digests), values: digests }
}

/**
 * Prepares a local chart for rendering with or without its dependencies. `source` is a copy to render instead of the
 * chart, if one is needed. `missingDependencies` lists the dependencies that are neither in the chart's `charts`
 * directory nor downloaded.
 */
function prepareLocalChart(
  { workspace, root, allowsDownloads, explore }: Repository,
  directory: string,
): { readonly source: Parameters<typeof startChart>[3]; readonly missingDependencies: readonly Dependency[] } {
  // Fetching dependencies writes into the chart, so work on a copy.
  if (allowsDownloads)
    return {
      source: { chart: copyInto(workspace.directory(), directory), updatesDependencies: true },
      missingDependencies: [],
    }
  // `explore` is set only when rendering an environment of kubewire.yaml. In that case, render the chart without the
  // dependencies that it would have to download. Otherwise, render it unchanged.
  const isEnvironment = explore !== undefined
  const missingDependencies = isEnvironment ? absentDependencies(directory, root) : []
  return {
    source:
      missingDependencies.length > 0 ? { chart: offlineChart(workspace, directory, missingDependencies) } : undefined,
    missingDependencies,
  }
}

/** Starts the parts of a directory without a kustomization: its files, and the kustomizations below it. */
function plainDirectoryParts(repository: Repository, path: string, release: Release): readonly ReleasePart[] {
  const { tree, files } = repository
  if (!isInside(path, resolve(tree.directory)))
    throw new InputError(`${release.path} is outside the directory that was named`)
  const { include = '*', exclude } = release
  const ignored = ignoredBy(repository, release)
  const contents = contentsOf(repository, path, release).filter((entry) => {
    const name = relative(path, entry)
    const isExcluded = exclude !== undefined && matchesGlob(exclude, name)
    return matchesGlob(include, name) && !isExcluded && !ignored(entry)
  })
  const isResource = (entry: string): boolean => {
    const file = files.get(entry)
    // An entry that is not a file is a kustomization's directory.
    return file === undefined || /\bkind"?:/.test(file.text)
  }
  const resources = contents.filter(isResource).map((entry) => relative(path, entry))
  const hasInput = resources.length > 0 || release.edits?.['components'] !== undefined
  // Only kustomize can apply edits, so generate a kustomization that lists the contents.
  if (release.edits !== undefined && hasInput) return [kustomizationPart(repository, path, release, { resources })]
  return contents.map((inputPath) => {
    const file = files.get(inputPath)
    return file ? { inputPath, file: () => file } : kustomizationPart(repository, inputPath, release)
  })
}

function renderedFile(repository: Repository, directory: string, text: string): ManifestFile {
  const name = '(rendered)'
  return {
    name: join(shownPath(repository, directory), name),
    id: join(idOf(repository, directory), name),
    text,
    isDiscovered: true,
  }
}
