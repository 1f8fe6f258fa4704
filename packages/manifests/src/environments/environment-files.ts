// Finds the files that an environment of kubewire.yaml (a named set of charts, kustomizations and manifests) may be
// rendered from, without rendering it. The result may have too many files: an extra file only costs time, but a missing
// one would hide a change. It therefore does not prove that a file was rendered.
//
// A "release" is a directory or chart that a Flux Kustomization, a HelmRelease or an Argo CD Application deploys.

import { createHash } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { manifestLimits, parseManifests } from '@kubewire/kube-model/manifest'
import { fieldsOf, textOf } from '../fields.ts'
import { listArgoOverrideFiles } from '../gitops/argo-overrides.ts'
import { buildSourceIgnoreFilter, sourceIgnoreFileName } from '../gitops/source-ignore.ts'
import { isInside, type Kustomization } from '../kustomizations.ts'
import { createKustomizer, type Kustomizer } from '../kustomize/kustomizer.ts'
import {
  hashFile,
  isChart,
  isDirectory,
  isTooLargeForChart,
  listFilesFollowingLinks,
  memoized,
  readFileText,
} from '../read-file.ts'
import { findUnvendoredDependencies } from '../repository/chart-dependencies.ts'
import { mayBeImported } from '../repository/generator-sources.ts'
import { createWorkspace } from '../workspace.ts'
import { declaredPaths, type Environment, type RepositoryConfig } from './config.ts'
import { buildExclusionFilter } from './load-environment.ts'
import {
  findReleasePathRefs,
  type ReleasePathRefs,
  releasePattern,
  resolveReleasePathRefs,
} from './release-path-refs.ts'
import { findUnreadYamlFiles, type UnreadFile } from './unread-files.ts'

/** An index of the files of one checkout, which caches their content. */
export interface FileIndex {
  /** Returns the absolute paths of the files that the environment may be rendered from. */
  findInputFiles(environment: Environment): ReadonlySet<string>
  /** Returns a digest of the environment's declaration and files. Two checkouts with equal digests render the same. */
  environmentDigestOf(environment: Environment): string
  /** Returns the hash of a file, given its path from the repository root, or `undefined` if it does not exist. */
  fileHashOf(pathFromRoot: string): string | undefined
  /**
   * Returns the YAML files that rendering did not read and that `isWanted` accepts. `readPaths` are the files and
   * directories that it did read.
   */
  findUnreadFiles(readPaths: readonly string[], isWanted: (pathFromRoot: string) => boolean): readonly UnreadFile[]
}

/** Creates the index. Files are read on demand. */
export function createFileIndex(config: RepositoryConfig): FileIndex {
  const { root } = config
  // The kustomizer only parses kustomizations here. It runs no program and creates no temporary files, so its workspace
  // does not need to be closed.
  const allowsDownloads = false
  const kustomizer = createKustomizer(createWorkspace(), root, allowsDownloads)
  const textAt = memoized((file) => (isDataInChart(file) ? '' : readFileText(file)))
  const hashAt = memoized(hashFile)
  const filesAtOrBelow = memoized((path) => listFilesFollowingLinks(path))
  const releasePathsIn = memoized((file) => findReleasePathRefs(textAt(file), file))
  const isExcluded = buildExclusionFilter(config)
  const checkout: CachedCheckout = { root, kustomizer, textAt, filesAtOrBelow, releasePathsIn, isExcluded }
  const findInputFiles = (environment: Environment): ReadonlySet<string> => collectInputFiles(checkout, environment)
  return {
    findInputFiles,
    fileHashOf: (pathFromRoot) => (existsSync(join(root, pathFromRoot)) ? hashAt(join(root, pathFromRoot)) : undefined),
    environmentDigestOf: (environment) => {
      // `config` has the checkout's location and the other environments, which must not affect the digest.
      const { config: _, ...declaration } = environment
      const files = [...findInputFiles(environment)].sort().map((file) => [relative(root, file), hashAt(file)])
      return createHash('sha256')
        .update(JSON.stringify([declaration, config.settings.exclude ?? [], files]))
        .digest('hex')
    },
    findUnreadFiles: (readPaths, isWanted) => {
      const absolutePaths = new Set(readPaths.map((path) => resolve(root, path)))
      const expandedFiles = new Set([...absolutePaths].flatMap(filesAtOrBelow))
      return findUnreadYamlFiles(config, { expandedFiles, readPaths: absolutePaths }, textAt, isWanted)
    },
  }
}

/** Reads the files of one checkout. Each function takes an absolute path, and caches its result. */
interface CachedCheckout {
  readonly root: string
  readonly kustomizer: Kustomizer
  readonly textAt: (file: string) => string
  readonly filesAtOrBelow: (path: string) => readonly string[]
  readonly releasePathsIn: (file: string) => ReleasePathRefs
  readonly isExcluded: (path: string) => boolean
}

/** Starts from the paths that the environment declares, and follows each reference to another file. */
function collectInputFiles(
  { root, kustomizer, textAt, filesAtOrBelow, releasePathsIn, isExcluded }: CachedCheckout,
  environment: Environment,
): ReadonlySet<string> {
  const files = new Set<string>()
  // The files that only a plugin or generator may read. They are hashed, but not searched for releases.
  const generatorInputs = new Set<string>()
  const visited = new Set<string>()
  // Adds the files that rendering a path may read: those that a kustomization uses, or else all files at or below it.
  const addInputsAt = (path: string): void => {
    if (visited.has(path) || !existsSync(path)) return
    visited.add(path)
    const isKustomization = isDirectory(path) && kustomizer.kustomizationAt(path) !== undefined
    if (isKustomization) {
      for (const usedPath of [...kustomizer.inputPathsOf(path), ...listArgoOverrideFiles(path)]) addInputsAt(usedPath)
      const mayReadOtherFiles = isChart(path) || hasPlugins(kustomizer.kustomizationAt(path))
      if (!mayReadOtherFiles) return
    }
    addFilesAt(path, isKustomization)
  }
  const addFilesAt = (path: string, usesPlugins: boolean): void => {
    // Exclusions apply neither to a file that is named, nor to the files of a chart.
    const hasExclusions = isDirectory(path) && !isChart(path)
    for (const file of filesAtOrBelow(path)) {
      // A kustomization is rendered unless its directory is excluded.
      if (isKustomizationFile(file) && !(hasExclusions && isExcluded(dirname(file)))) addInputsAt(dirname(file))
      if (hasExclusions && isExcluded(file)) {
        if (usesPlugins || mayBeImported(file)) generatorInputs.add(file)
        continue
      }
      files.add(file)
      for (const chart of localDependenciesOf(file, root)) addInputsAt(chart)
    }
  }
  for (const path of declaredPaths(environment)) addInputsAt(resolve(path))
  const hasReleases = [...files].some((file) => mayHaveManifests(file) && releasePattern.test(textAt(file)))
  if (!hasReleases) return new Set([...files, ...generatorInputs])
  // Flux and Argo CD objects name further paths, so follow them until no file is added. If a path comes from a
  // template or variable (`hasDynamicPath`), it could be any file of the repository.
  let previousSize = 0
  while (previousSize < files.size) {
    previousSize = files.size
    const pathRefs = [...files].filter(mayHaveManifests).map(releasePathsIn)
    if (pathRefs.some(({ hasDynamicPath }) => hasDynamicPath)) return new Set([...files, ...filesAtOrBelow(root)])
    for (const path of resolveReleasePathRefs(pathRefs, root)) addInputsAt(path)
    for (const path of pathRefs
      .flatMap(({ unrenderedSources = [] }) => unrenderedSources)
      .map((one) => join(root, one)))
      if (isInside(path, root) && isDirectory(path)) for (const file of filesAtOrBelow(path)) generatorInputs.add(file)
    for (const file of findIgnoredKustomizations([...files], root, textAt)) addFilesAt(dirname(file), false)
  }
  // The .sourceignore of each directory above a file can leave that file out.
  const directories = new Set([...files].map(dirname))
  for (const directory of directories)
    if (directory !== root && isInside(directory, root)) directories.add(dirname(directory))
  for (const directory of directories) addInputsAt(join(directory, sourceIgnoreFileName))
  return new Set([...files, ...generatorInputs])
}

const isKustomizationFile = (file: string): boolean => /^(?:kustomization\.ya?ml|Kustomization)$/.test(basename(file))

/** Returns the kustomization files that a source may ignore. Flux then deploys the other files of their directory. */
function findIgnoredKustomizations(
  files: readonly string[],
  root: string,
  textAt: (file: string) => string,
): readonly string[] {
  const objects = files
    .filter((file) => mayHaveManifests(file) && /\bignore"?:/.test(textAt(file)))
    .filter((file) => textAt(file).includes('source.toolkit.fluxcd.io'))
    .flatMap((file) => parseManifests(textAt(file), file).objects)
  // The empty text stands for a source without `spec.ignore`.
  const patterns = new Set(['', ...objects.map((one) => textOf(fieldsOf(fieldsOf(one)['spec'])['ignore']) ?? '')])
  const filters = [...patterns].map((sourceIgnore) => buildSourceIgnoreFilter(root, { sourceIgnore }))
  return files.filter((file) => isKustomizationFile(file) && filters.some((isIgnored) => isIgnored(file)))
}

/** For a Chart.yaml, returns the charts elsewhere in the repository that it depends on. */
function localDependenciesOf(file: string, root: string): readonly string[] {
  if (basename(file) !== 'Chart.yaml') return []
  return findUnvendoredDependencies(dirname(file), root).flatMap(({ localChartPath }) => localChartPath ?? [])
}

/** Reports whether a file in a chart is neither part of that chart nor a manifest beside it, going by its size. */
function isDataInChart(file: string): boolean {
  return isTooLargeForChart(file) && (!/\.ya?ml$/.test(file) || statSync(file).size > manifestLimits.maxBytes)
}

const mayHaveManifests = (file: string): boolean => /\.(?:ya?ml|json|tpl)$/.test(file)

/**
 * Reports whether a kustomization uses generator or transformer plugins, whose configuration may name any file next to
 * it.
 */
function hasPlugins(kustomization: Kustomization | undefined): boolean {
  return (kustomization?.fields['generators'] ?? kustomization?.fields['transformers']) !== undefined
}
