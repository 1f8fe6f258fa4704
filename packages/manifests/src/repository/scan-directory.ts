// Walks a directory to find its manifests, kustomizations and Helm charts, without rendering anything. It serves
// `-f DIRECTORY`, the directories that kubewire.yaml deploys, and `kubewire init`.

import { join, relative } from 'node:path'
import type { ManifestFile, Skipped } from '@kubewire/analysis'
import ignore from 'ignore'
import { parseReleases } from '../gitops/releases.ts'
import { findKustomizationFile } from '../kustomizations.ts'
import { isChart, readDirectoryEntries, readFileText } from '../read-file.ts'
import { findGeneratorSources } from './generator-sources.ts'
import type { ManifestTree } from './repository.ts'

interface ScanOptions {
  /** `.gitignore` patterns of the paths to leave out. */
  readonly exclude?: readonly string[]
  /** Accepts further files to leave out. Unlike those of `exclude`, they may be libraries of a generator. */
  readonly isExcluded?: (path: string) => boolean
  readonly recursive: boolean
}

/** The caller's record of what was not read, to which a scan adds. */
interface ScanOmissions {
  readonly skipped: Skipped[]
  /** Set if a subdirectory was skipped because the scan is not recursive. */
  hasSkippedSubdirectories: boolean
}

/**
 * Lists the manifests, kustomizations and charts in a directory. Sources of other generators, such as Jsonnet, are
 * added to `omissions.skipped`.
 */
export function scanDirectory(root: string, options: ScanOptions, omissions: ScanOmissions): ManifestTree {
  const tree = { directory: root, files: [] as ManifestFile[], kustomizations: [] as string[], charts: [] as string[] }
  const excluded = compileExclusions(root, options.exclude ?? [])
  const { isExcluded = () => false } = options
  const otherFiles: string[] = []
  const visit = (directory: string): void => {
    if (findKustomizationFile(directory) !== undefined) tree.kustomizations.push(directory)
    for (const entry of readDirectoryEntries(directory)) {
      const name = join(directory, entry.name)
      if (excluded.ignores(relative(root, name) + (entry.isDirectory() ? '/' : ''))) continue
      if (entry.isDirectory()) visitSubdirectory(name)
      // These are the extensions that kubectl reads from a directory.
      else if (/\.(?:ya?ml|json)$/.test(name)) {
        if (!isExcluded(name)) tree.files.push(readDiscoveredFile(name, root))
      } else if (entry.isFile()) otherFiles.push(name)
    }
  }
  const visitSubdirectory = (directory: string): void => {
    if (!options.recursive) omissions.hasSkippedSubdirectories = true
    else if (isChart(directory)) {
      tree.charts.push(directory)
      tree.files.push(
        ...readReleaseManifests(directory, root, (name) => excluded.ignores(relative(root, name)) || isExcluded(name)),
      )
    } else visit(directory)
  }
  visit(root)
  for (const entry of findGeneratorSources(otherFiles, root, isExcluded)) omissions.skipped.push(entry)
  return tree
}

/**
 * Compiles `.gitignore` patterns for paths relative to `root`. A pattern may also start with `root` itself: for
 * `-f deploy`, `deploy/old` excludes `/old`.
 */
function compileExclusions(root: string, patterns: readonly string[]): ReturnType<typeof ignore> {
  const excluded = ignore({ ignorecase: false, allowRelativePaths: true }).add(['.git', 'node_modules'])
  const prefix = join(root, '/')
  for (const pattern of patterns.map((given) => given.replace(/^\.\//, '/'))) {
    excluded.add([pattern])
    // Keep the prefix's last slash, which anchors the pattern at the directory.
    for (const start of [prefix, `/${prefix}`])
      if (pattern.startsWith(start)) excluded.add([pattern.slice(start.length - 1)])
  }
  return excluded
}

/**
 * Returns the YAML files next to a `Chart.yaml` with Flux or Argo CD objects that deploy something. Helm does not
 * render them.
 */
function readReleaseManifests(
  chart: string,
  root: string,
  isExcluded: (path: string) => boolean,
): readonly ManifestFile[] {
  return readDirectoryEntries(chart)
    .filter((entry) => entry.isFile() && /\.ya?ml$/.test(entry.name))
    .map((entry) => join(chart, entry.name))
    .filter((name) => !isExcluded(name))
    .map((name) => readDiscoveredFile(name, root))
    .filter(({ text, name }) => parseReleases(text, name).length > 0)
}

/** Reads a file that was found in a directory, as opposed to one that the user named. */
function readDiscoveredFile(name: string, root: string): ManifestFile {
  return { name, id: relative(root, name), text: readFileText(name), isDiscovered: true }
}
