// Starts rendering one release (a chart, a kustomization or a plain directory, with its parameters) for
// release-renderer.ts. It returns before helm or kubectl finishes, so that several can run in parallel.
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests } from '@kubewire/analysis/internal'
import ignore from 'ignore'
import { matchesGlob } from './argo.ts'
import { imageParameters } from './argo-overrides.ts'
import { absentDependencies, dependencyValues, offlineChart } from './chart-dependencies.ts'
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
   * Adds a directory's files to the tree. It is set only for an environment of kubewire.yaml, whose tree starts empty
   * and grows as directories turn out to be deployed.
   */
  readonly explore?: (directory: string) => void
}

/** One file, kustomization or chart of a release, whose rendering has started. */
export interface ReleasePart {
  /** The absolute path of the source. */
  readonly origin: string
  /** The files and charts that it is rendered from; default: `origin`. */
  readonly reads?: readonly string[]
  /** Waits for the rendering, and returns the manifests. */
  readonly file: () => ManifestFile
  readonly skipped?: readonly Skipped[]
  readonly templates?: () => NonNullable<Input['templates']>
}

/**
 * Resolves a path from the repository root. Returns `undefined` if it does not exist, or leads out of the repository.
 */
export function localPath({ root }: Pick<Repository, 'root'>, path: string | undefined): string | undefined {
  const full = path === undefined ? undefined : join(root, path)
  return full !== undefined && existsSync(full) && isInside(realpathSync(full), realpathSync(root))
    ? resolve(full)
    : undefined
}

/** Returns the absolute path of the directory or packaged chart that a release deploys, if it is in the repository. */
export function sourcePath(repository: Pick<Repository, 'root'>, release: Release): string | undefined {
  const path = localPath(repository, release.path)
  if (path === undefined) return undefined
  // Require an actual chart there. A path such as `.` exists in every repository, even if the chart is in another one.
  return (release.isChart ? isChart(path) || path.endsWith('.tgz') : isDirectory(path)) ? path : undefined
}

/** Returns a path for messages, starting with the directory as the user wrote it. */
export const shownPath = ({ tree }: Repository, path: string): string =>
  join(tree.directory, relative(tree.directory, path))

/** Returns a path relative to the tree's directory, which is the same in every checkout. */
export const idOf = ({ tree }: Repository, path: string): string => relative(tree.directory, path) || '.'

/**
 * Returns the files and kustomizations that a release of a plain directory covers, before `include` and `exclude`
 * apply.
 */
export function contentsOf(
  { tree, files }: Repository,
  path: string,
  { isRecursive, helm }: Release,
): readonly string[] {
  if (!isInside(path, resolve(tree.directory))) return []
  // Flux builds the kustomizations below the directory, whereas Argo CD reads their files. Only Argo CD releases have
  // `helm` set for a plain directory.
  const below =
    helm === undefined ? tree.kustomizations.map((one) => resolve(one)).filter((one) => isInside(one, path)) : []
  const tops = below.filter((one) => !below.some((other) => other !== one && isInside(one, other)))
  const isCovered = (file: string): boolean => (isRecursive ? isInside(file, path) : dirname(file) === path)
  return [...tops, ...[...files.keys()].filter((file) => isCovered(file) && !tops.some((top) => isInside(file, top)))]
}

/**
 * Returns a predicate for the absolute paths that a Flux source ignores, by its `spec.ignore` or else by
 * `.sourceignore`.
 */
export function ignoredBy(repository: Repository, { sourceIgnore }: Release): (path: string) => boolean {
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
  if (!isDirectory(path)) return [chartPart(repository, path, release)]
  const helm = release.helm && { ...release.helm, setString: [...release.helm.setString, ...imageParameters(path)] }
  if (isChart(path) && !(helm === undefined && repository.kustomizer.at(path)))
    return [chartPart(repository, path, { ...release, ...(helm && { helm }) })]
  if (repository.kustomizer.at(path) !== undefined) return [kustomizationPart(repository, path, release)]
  return plainParts(repository, path, release)
}

/**
 * Starts rendering a kustomization. For a directory without one, `more` has the fields of the generated kustomization.
 */
export function kustomizationPart(
  repository: Repository,
  directory: string,
  release: Release,
  more?: Fields,
): ReleasePart {
  const { ignoresMissing, edits = more } = release
  const components = stringsOf(edits?.['components']).filter(
    (one) => !ignoresMissing || existsSync(resolve(directory, one)),
  )
  if (components.some((one) => !isInside(resolve(directory, one), repository.root)))
    throw new InputError('a component is outside the repository')
  const { text, omitted, resources } = repository.kustomizer.start(
    directory,
    edits && { ...edits, ...more, components },
  )
  const roots = ['.', ...components, ...stringsOf(more?.['resources'])].map((one) => resolve(directory, one))
  return {
    origin: resolve(directory),
    reads: roots.flatMap((path) => (isDirectory(path) ? repository.kustomizer.pathsOf(path) : path)),
    file: () => ({
      ...renderedFile(repository, directory, text()),
      ...sourcePositionsOf({ resources }, shownPath(repository, directory)),
    }),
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
  const { workspace, kustomizer, allowsDownloads, tree } = repository
  const { helm, remote, postRenderers = [] } = release
  const files = (helm?.files ?? []).flatMap((path) => {
    const file = localPath(repository, path)
    if (file === undefined && !release.ignoresMissing)
      throw new InputError(`the values file ${path} is not in this repository`)
    return file ?? []
  })
  const values = [...files, ...(helm?.values ?? []).map((text) => workspace.file('values.yaml', text))]
  // Fetching dependencies writes into the chart, so work on a copy.
  const copy =
    directory !== undefined && allowsDownloads
      ? { chart: copyInto(workspace.directory(), directory), updatesDependencies: true }
      : undefined
  // Only for an environment of kubewire.yaml (`explore` is set), a chart is rendered without the dependencies that it
  // would have to download.
  const absent =
    directory !== undefined && repository.explore && !allowsDownloads
      ? absentDependencies(directory, repository.root)
      : []
  const offline =
    directory !== undefined && absent.length > 0 ? { chart: offlineChart(workspace, directory, absent) } : undefined
  const namespace = helm?.namespace ?? release.namespace ?? repository.namespace ?? ''
  const rendering = startChart(
    workspace,
    directory ?? release.name,
    { ...helm, values, namespace },
    remote ?? copy ?? offline,
  )
  const postRender = (text: string, fields: Fields): string => {
    const file = workspace.file('chart.yaml', text)
    return kustomizer.start(dirname(file), { ...fields, resources: [basename(file)] }).text()
  }
  const origin = resolve(directory ?? join(tree.directory, release.name.replaceAll(/[ /]/g, '-')))
  const file = (): ManifestFile => {
    const text = postRenderers.reduce(postRender, rendering())
    const { position } = release
    const locate =
      directory === undefined ? position && (() => position) : templateLocator(shownPath(repository, directory), text)
    return { ...renderedFile(repository, origin, text), ...(locate && { locate }) }
  }
  const skipped = absent
    .filter(({ path }) => path === undefined)
    .flatMap((dependency): readonly Skipped[] => {
      const texts = [join(origin, 'values.yaml'), ...values].filter((one) => existsSync(one)).map(readFileText)
      const given = dependencyValues(dependency, mergedValues(texts), [
        ...(helm?.set ?? []),
        ...(helm?.setString ?? []),
      ])
      return given
        ? [
            {
              name: `chart ${dependency.name} in ${idOf(repository, origin)}`,
              reason: 'remote',
              digest: digestOf(given),
              values: given,
            },
          ]
        : []
    })
  const reads = [origin, ...files, ...absent.flatMap(({ path }) => path ?? [])]
  return { origin, reads, file, skipped, templates: () => templatesOf(origin, tree.directory, rendering()) }
}

/** Starts the parts of a directory without a kustomization: its files, and the kustomizations below it. */
function plainParts(repository: Repository, path: string, release: Release): readonly ReleasePart[] {
  const { tree, files } = repository
  if (!isInside(path, resolve(tree.directory)))
    throw new InputError(`${release.path} is outside the directory that was named`)
  const { include = '*', exclude } = release
  const ignored = ignoredBy(repository, release)
  const contents = contentsOf(repository, path, release).filter((one) => {
    const name = relative(path, one)
    const isExcluded = exclude !== undefined && matchesGlob(exclude, name)
    return matchesGlob(include, name) && !isExcluded && !ignored(one)
  })
  const resources = contents
    .filter((one) => /\bkind"?:/.test(files.get(one)?.text ?? 'kind:'))
    .map((one) => relative(path, one))
  if (release.edits !== undefined && (resources.length > 0 || release.edits['components'] !== undefined))
    return [kustomizationPart(repository, path, release, { resources })]
  return contents.map((origin) => {
    const file = files.get(origin)
    return file ? { origin, file: () => file } : kustomizationPart(repository, origin, release)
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
