// Starts rendering one release (a chart, a kustomization or a plain directory, with its parameters) for
// release-renderer.ts. It returns before helm or kubectl finishes, so that several can run in parallel.
// A release usually comes from a Flux or Argo CD object.

import { existsSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { describeUnresolvedVariable, digestOf, leafDigests } from '@kubewire/analysis/internal'
import { stringsOf, type UnvalidatedFields } from '../fields.ts'
import { matchesGlob } from '../gitops/argo.ts'
import { readArgoImageOverrides } from '../gitops/argo-overrides.ts'
import type { Release } from '../gitops/release.ts'
import { buildSourceIgnoreFilter } from '../gitops/source-ignore.ts'
import { isInside } from '../kustomizations.ts'
import { sourcePositionsOf } from '../kustomize/kustomizer.ts'
import { isChart, isDirectory, listFilesFollowingLinks } from '../read-file.ts'
import { displayPath, pathIdOf, type ReleasePart, type Repository, renderedFile } from './repository.ts'
import { startChartPart } from './start-chart.ts'

/**
 * Reports whether a release renders a directory's own kustomization. If its source ignores that file but keeps others,
 * Flux generates a kustomization for them, as for a plain directory.
 */
export function usesKustomizationAt({ kustomizer, root }: Repository, directory: string, release: Release): boolean {
  const file = kustomizer.kustomizationAt(directory)?.file
  if (file === undefined) return false
  const isIgnored = buildSourceIgnoreFilter(root, release)
  return !isIgnored(resolve(file)) || listFilesFollowingLinks(resolve(directory)).every(isIgnored)
}

/**
 * Returns the files and kustomizations that a release deploys from `path`, a "plain" directory: one that is neither a
 * chart nor a kustomization. Argo CD's `includeGlob` and `excludeGlob` are not applied yet.
 */
export function listDeployedPaths(repository: Repository, path: string, release: Release): readonly string[] {
  const { tree, filesByPath } = repository
  const { isRecursive, helm } = release
  if (!isInside(path, resolve(tree.directory))) return []
  // Flux builds the kustomizations below the directory, whereas Argo CD reads their files. An Argo CD release always
  // has `helm` set, even for a plain directory. A directory that kubewire.yaml names is treated like Flux's.
  const isFlux = helm === undefined
  const kustomizations = isFlux ? tree.kustomizations.map((directory) => resolve(directory)) : []
  const kustomizationsBelow = kustomizations.filter(
    (directory) => isInside(directory, path) && usesKustomizationAt(repository, directory, release),
  )
  const outermost = kustomizationsBelow.filter(
    (directory) => !kustomizationsBelow.some((other) => other !== directory && isInside(directory, other)),
  )
  const plainFiles = [...filesByPath.keys()]
    .filter((file) => (isRecursive ? isInside(file, path) : dirname(file) === path))
    .filter((file) => !outermost.some((directory) => isInside(file, directory)))
  return [...outermost, ...plainFiles]
}

/**
 * Starts rendering a release, choosing the tool by the content of its source.
 *
 * @param path - the absolute path of the release's source, if it is in the repository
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
  // Without its address there is no download that could fail.
  const unresolved = describeUnresolvedVariable(JSON.stringify([release.remoteChart, release.chartDigest]))
  if (unresolved !== undefined) throw new InputError(unresolved)
  if (release.remoteChart !== undefined) return [startChartPart(repository, undefined, release)]
  if (path === undefined) throw new InputError('its source is not in this repository')
  // A source that is a file is a packaged chart.
  if (!isDirectory(path)) return [startChartPart(repository, path, release)]
  // Add the image overrides that Argo CD reads from `.argocd-source` files in the directory.
  const overrides = release.helm ? readArgoImageOverrides(path) : []
  const helm = release.helm && { ...release.helm, setString: [...release.helm.setString, ...overrides] }
  // A directory can be both a chart and a kustomization. Only Helm settings then choose the chart.
  const prefersChart = isChart(path) && (release.isChart === true || overrides.length > 0)
  if (!prefersChart && usesKustomizationAt(repository, path, release))
    return [startKustomizationPart(repository, path, release)]
  return isChart(path)
    ? [startChartPart(repository, path, { ...release, ...(helm && { helm }) })]
    : startPlainDirectoryParts(repository, path, release)
}

/**
 * Reports whether the deployer passes over a file of a plain directory.
 * Source: `scanManifests` of fluxcd/pkg, and `getPotentiallyValidManifestFile` of Argo CD.
 */
export function isSkippedByDeployer({ filesByPath }: Repository, { deployer }: Release, path: string): boolean {
  const text = filesByPath.get(path)?.text
  if (text === undefined) return false
  return deployer === 'flux'
    ? path.endsWith('.json')
    : deployer === 'argo' && text.includes('+argocd:skip-file-rendering')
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
  // `kustomizeEdits` are the kustomization fields that the Flux or Argo CD object sets, such as `namespace`.
  const { ignoresMissingFiles, kustomizeEdits = generatedFields } = release
  const components = stringsOf(kustomizeEdits?.['components']).filter(
    (entry) => !ignoresMissingFiles || existsSync(resolve(directory, entry)),
  )
  if (components.some((entry) => !isInside(resolve(directory, entry), repository.root)))
    throw new InputError('a component is outside the repository')
  const roots = [...(generatedFields ? [] : ['.']), ...components, ...stringsOf(generatedFields?.['resources'])].map(
    (entry) => resolve(directory, entry),
  )
  const readPaths = roots.flatMap((path) => (isDirectory(path) ? repository.kustomizer.inputPathsOf(path) : path))
  const isIgnored = buildSourceIgnoreFilter(repository.root, release)
  const ignoredFile = readPaths.find((path) => isIgnored(path) && !isDirectory(path))
  if (ignoredFile !== undefined) throw new InputError(`its source ignores ${relative(repository.root, ignoredFile)}`)
  const { waitForOutput, omittedRemotes, resourcePaths } = repository.kustomizer.startRendering(
    directory,
    kustomizeEdits && { ...kustomizeEdits, ...generatedFields, components },
    generatedFields !== undefined,
  )
  return {
    inputPath: resolve(directory),
    readPaths,
    waitForFile: () => ({
      ...renderedFile(repository, directory, waitForOutput()),
      ...sourcePositionsOf({ resourcePaths }, displayPath(repository, directory)),
    }),
    // `omittedRemotes` lists the remote bases and charts that were not downloaded. `remoteRef` is the URL or chart
    // name, and `localOverrides` has the local patches and values for it. A diff compares hashes of these in place of
    // the objects.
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

/** Starts the parts of a directory without a kustomization: its files, and the kustomizations below it. */
function startPlainDirectoryParts(repository: Repository, path: string, release: Release): readonly ReleasePart[] {
  const { tree, filesByPath } = repository
  if (!isInside(path, resolve(tree.directory)))
    throw new InputError(`${release.path} is outside the directory that was named`)
  const { includeGlob = '*', excludeGlob } = release
  const isIgnoredFile = buildSourceIgnoreFilter(repository.root, release)
  // A kustomization that is only partly ignored fails to render.
  const isIgnored = (entry: string): boolean =>
    filesByPath.has(entry)
      ? isIgnoredFile(entry)
      : repository.kustomizer.inputPathsOf(entry).every((input) => !isInside(input, entry) || isIgnoredFile(input))
  const contents = listDeployedPaths(repository, path, release).filter((entry) => {
    const name = relative(path, entry)
    const isExcluded = excludeGlob !== undefined && matchesGlob(excludeGlob, name)
    return (
      matchesGlob(includeGlob, name) &&
      !isExcluded &&
      !isIgnored(entry) &&
      !isSkippedByDeployer(repository, release, entry)
    )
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
