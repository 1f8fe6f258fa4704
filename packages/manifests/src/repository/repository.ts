// The repository that is being rendered, and helpers for the paths in it. The code that renders releases shares these.
// A release is a chart, a kustomization or a plain directory, with the parameters that it is deployed with.

import { existsSync, realpathSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import type { Input, ManifestFile, Skipped } from '@kubewire/analysis'
import type { Release } from '../gitops/release.ts'
import { isInside } from '../kustomizations.ts'
import type { Kustomizer } from '../kustomize/kustomizer.ts'
import { isChart, isDirectory } from '../read-file.ts'
import { notePathsRead } from '../read-paths.ts'
import type { Workspace } from '../workspace.ts'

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
  /** Set if it is a chart. */
  readonly chart?: {
    /** Waits for the rendering, and lists the template files with whether each produced output. */
    readonly waitForTemplates: () => NonNullable<Input['templates']>
    /** Renders the chart as in clusters that serve further APIs. */
    readonly renderGuarded: () => readonly string[]
  }
}

/**
 * Resolves a path from the repository root. Returns `undefined` if it does not exist, or leads out of the repository.
 */
export function resolveInRepository({ root }: Pick<Repository, 'root'>, path: string | undefined): string | undefined {
  if (path === undefined) return undefined
  const full = join(root, path)
  notePathsRead([full])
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

/** Returns the output of the chart or kustomization in `directory` as a file called `DIRECTORY/(rendered)`. */
export function renderedFile(repository: Repository, directory: string, text: string): ManifestFile {
  const name = '(rendered)'
  return {
    name: join(displayPath(repository, directory), name),
    id: join(pathIdOf(repository, directory), name),
    text,
    isDiscovered: true,
  }
}
