// Collects the output of a repository's releases, and remembers which paths it covers.
//
// A path is "standalone" if it was read or rendered although no Flux or Argo CD object is known to deploy it. If one
// turns out to, that object's rendering replaces the standalone result.

import type { Input, ManifestFile, Skipped } from '@kubewire/analysis'
import type { Problem } from '@kubewire/kube-model'
import { createSubstitution, findEscapedVariables } from '../gitops/flux-variables.ts'
import type { DeployedFile } from '../gitops/hooks.ts'
import type { Release } from '../gitops/release.ts'
import type { ReleaseQueue } from '../gitops/release-queue.ts'
import type { GuardedChart } from '../helm/guarded-objects.ts'
import type { ReleasePart } from './repository.ts'

/** The result of rendering a repository. */
export interface RenderedTree {
  readonly files: DeployedFile[]
  readonly skipped: Skipped[]
  readonly problems: Problem[]
  /** The Flux and Argo CD objects that were followed, successfully or not, each as `Kind namespace/name`. */
  readonly followedReleases: Set<string>
  /**
   * Descriptions whose changes a diff reports. For a Flux or Argo CD object, it is the source, such as `./apps of
   * GitRepository main`. For a path, it is whether anything includes that path.
   */
  readonly origins: Map<string, string>
  /** The absolute paths of the values files that releases use. */
  readonly valuesFiles: Set<string>
  /** The absolute paths of the files and charts that were rendered, and of the inputs of the jobs that failed. */
  readonly readPaths: string[]
  /** The Helm templates of the charts that were rendered. */
  readonly templates: NonNullable<Input['templates']>[number][]
  readonly guardedCharts: GuardedChart[]
  /** The names for which Flux has turned `$${name}` into the literal text `${name}`. */
  readonly escapedVariables: Set<string>
}

export class TreeCollector {
  /** The result so far. */
  readonly result: RenderedTree = {
    files: [],
    skipped: [],
    problems: [],
    followedReleases: new Set(),
    origins: new Map(),
    valuesFiles: new Set(),
    readPaths: [],
    templates: [],
    guardedCharts: [],
    escapedVariables: new Set(),
  }
  /** Directories and files that have been rendered or read, or that belong to the directory of a release. */
  readonly #processedPaths = new Set<string>()
  /**
   * The output of each standalone file, kustomization or chart, by absolute path. An entry is removed when a release
   * turns out to deploy the path.
   */
  readonly #standaloneFiles = new Map<string, ManifestFile>()
  /** Directories that failed to render on their own. */
  readonly #failedStandalonePaths = new Set<string>()
  /** Files that were read on their own, and were then superseded by a release's rendering of them. */
  readonly #supersededFiles = new Set<ManifestFile>()
  readonly #queue: ReleaseQueue
  readonly #userVariables: Release['variables']

  /** @param queue - receives the Flux and Argo CD objects in the output */
  constructor(queue: ReleaseQueue, userVariables: Release['variables']) {
    this.#queue = queue
    this.#userVariables = userVariables
  }

  /** Waits until one file, kustomization or chart is rendered, adds it to the result, and queues the releases in it. */
  add(
    { inputPath, readPaths = [inputPath], waitForFile, skipped = [], chart }: ReleasePart,
    release: Release,
    { isStandalone }: { readonly isStandalone: boolean },
  ): ManifestFile {
    const { variables, namespace, cluster, deployer } = release
    const rendered = waitForFile()
    const { escapedVariables } = this.result
    if (variables !== undefined) for (const name of findEscapedVariables(rendered.text)) escapedVariables.add(name)
    const substitute = createSubstitution(release, this.#userVariables, escapedVariables)
    const hookReader = deployer === 'argo' ? deployer : chart && 'helm'
    const file: DeployedFile = {
      ...rendered,
      ...(hookReader && { hookReader }),
      text: substitute(rendered.text),
      ...(namespace === undefined ? {} : { namespace }),
      ...(cluster === undefined ? {} : { cluster }),
    }
    this.markProcessed(inputPath)
    if (isStandalone) this.#standaloneFiles.set(inputPath, file)
    this.result.files.push(file)
    this.result.readPaths.push(...readPaths)
    this.result.skipped.push(...skipped)
    if (chart) {
      this.result.templates.push(...chart.waitForTemplates())
      this.result.guardedCharts.push({ file, render: () => chart.renderGuarded().map(substitute) })
    }
    this.#queue.add(file, inputPath)
    return file
  }

  listDeployedFiles(): DeployedFile[] {
    return this.result.files.filter((file) => !this.#supersededFiles.has(file))
  }

  /** Reports whether a directory or file has been rendered or read, or belongs to the directory of a release. */
  isProcessed(path: string): boolean {
    return this.#processedPaths.has(path)
  }

  /** Reports whether a file or directory was processed on its own, and no release deploys it. */
  isStandalone(path: string): boolean {
    return this.#standaloneFiles.has(path) || this.#failedStandalonePaths.has(path)
  }

  markProcessed(path: string): void {
    this.#processedPaths.add(path)
  }

  markFailedStandalone(path: string): void {
    this.#failedStandalonePaths.add(path)
  }

  /** Marks a path as processed, and discards the result of having read it on its own. */
  markDeployedByRelease(path: string): void {
    this.#processedPaths.add(path)
    const standaloneFile = this.#standaloneFiles.get(path)
    this.#standaloneFiles.delete(path)
    this.#failedStandalonePaths.delete(path)
    if (standaloneFile === undefined) return
    this.#supersededFiles.add(standaloneFile)
    this.#queue.dropReleasesOf(standaloneFile)
  }
}
