// Renders releases for render-repository.ts. A release is a directory or chart together with the settings that it is
// deployed with. Flux and Argo CD objects in the output are followed, which means that the releases they describe are
// rendered too. A release that fails is recorded as skipped, with the reason.
//
// - A path is "standalone" if it was read or rendered although no Flux or Argo CD object is known to deploy it. If one
//   turns out to, that object's rendering replaces the standalone result.
// - A "bootstrap" release deploys the directory that contains its own manifest, as Flux's `flux-system` does.
// - A "declared" source is one that the repository's kubewire.yaml lists.

import { join, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests } from '@kubewire/analysis/internal'
import type { KubeObject, Problem } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { findEscapedVariables, substituteVariables } from '../gitops/flux-variables.ts'
import type { DeployedFile } from '../gitops/hooks.ts'
import type { Release } from '../gitops/release.ts'
import { mayAlterKind } from '../gitops/release-fields.ts'
import { type ReadyRelease, ReleaseQueue } from '../gitops/release-queue.ts'
import { buildSourceIgnoreFilter } from '../gitops/source-ignore.ts'
import type { GuardedChart } from '../helm/guarded-objects.ts'
import { isInside } from '../kustomizations.ts'
import { isChart, isDirectory, readFileText } from '../read-file.ts'
import { findUnvendoredDependencies } from './chart-dependencies.ts'
import { displayPath, pathIdOf, type ReleasePart, type Repository, resolveReleaseSource } from './repository.ts'
import { startChartPart } from './start-chart.ts'
import {
  isSkippedByDeployer,
  listDeployedPaths,
  startKustomizationPart,
  startRelease,
  usesKustomizationAt,
} from './start-release.ts'
import { listSourceInputPaths, summarizeUnrenderedRelease } from './unrendered-content.ts'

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

/** How a repository is rendered. */
export interface RepositoryRenderOptions {
  readonly allowsDownloads: boolean
  readonly namespace?: string | undefined
  readonly variables?: Release['variables']
  readonly onProgress?: ((text: string, isSlow?: boolean) => void) | undefined
}

/** A directory or chart to render. */
export interface RenderJob {
  readonly release: Release
  /** The absolute path of the source, if it is in the repository. */
  readonly path: string | undefined
  /**
   * Why it is rendered. Only a `release` is known to be deployed. A `kustomization` or `chart` is rendered because
   * nothing else includes it.
   */
  readonly reason: 'kustomization' | 'chart' | 'release'
  /** Whether kubewire.yaml names it. A failure then throws, unless its cause is a chart's missing dependency. */
  readonly isDeclaredInConfig?: boolean
}

// Stops releases that generate further releases without end.
const maxReleases = 5000

/** Renders the releases of one repository, and remembers them so that nothing is rendered twice. */
export class ReleaseRenderer {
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
  readonly #queue = new ReleaseQueue()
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
  /** The releases that `renderQueuedReleases` has rendered, as JSON. */
  readonly #renderedReleases = new Set<string>()
  /** The bootstrap releases that have been rendered, by `bootstrapKey`. */
  readonly #renderedBootstrapKeys = new Set<string>()
  /** The clusters to which the Applications of each name deploy. */
  readonly #destinations = new Map<string, Set<string>>()
  readonly #repository: Repository
  readonly #options: RepositoryRenderOptions
  /**
   * False if the tree has kustomizations at construction and kubectl is not installed. Their files are then read as
   * plain manifests.
   */
  readonly rendersKustomizations: boolean

  constructor(repository: Repository, options: RepositoryRenderOptions) {
    this.#repository = repository
    this.#options = options
    this.rendersKustomizations =
      repository.tree.kustomizations.length === 0 || repository.workspace.isInstalled('kubectl')
  }

  /** Returns the result, without the files that a release has superseded. */
  finalResult(): RenderedTree {
    // A release's ID includes its cluster, so a move to another cluster shows only under its name.
    const destinations = [...this.#destinations].flatMap(([name, [cluster, ...others]]) =>
      others.length === 0 ? [[name, `deployed to ${cluster}`] as const] : [],
    )
    return {
      ...this.result,
      origins: new Map([...destinations, ...this.result.origins]),
      files: this.result.files.filter((file) => !this.#supersededFiles.has(file)),
    }
  }

  /** Adds a file as a plain manifest. If a release turns out to deploy it, the release's rendering replaces it. */
  addStandaloneFile(inputPath: string, file: ManifestFile, release: Release): void {
    this.#collectPart({ inputPath, waitForFile: () => file }, release, { isStandalone: true })
  }

  /** Reports whether a directory or file has been rendered or read, or belongs to the directory of a release. */
  isProcessed(path: string): boolean {
    return this.#processedPaths.has(path)
  }

  /** Reports whether a file or directory was processed on its own, and no release deploys it. */
  isStandalone(path: string): boolean {
    return this.#standaloneFiles.has(path) || this.#failedStandalonePaths.has(path)
  }

  /** Renders the queued releases, and those found in their output, until none is left. */
  renderQueuedReleases(): void {
    for (;;) {
      // The predicate selects what to take first: a bootstrap release may modify the manifests of queued releases.
      const batch = this.#queue.takeNextBatch((ready) => this.#isBootstrap(ready) && this.#changesFiles(ready.release))
      if (batch.length === 0) return
      this.render(this.#registerBatch(batch))
    }
  }

  /** Records the releases of a batch as followed, and returns a job for each that needs to be rendered. */
  #registerBatch(batch: readonly ReadyRelease[]): readonly RenderJob[] {
    const { followedReleases, origins, valuesFiles } = this.result
    const jobs: RenderJob[] = []
    // Recorded only after the loop, so that bootstrap releases of one batch with the same key are all rendered.
    const newBootstrapKeys: string[] = []
    for (const ready of batch) {
      const { release } = ready
      // The same release may be defined in several files, so its position is not part of the key.
      const key = JSON.stringify({ ...release, position: undefined })
      followedReleases.add(release.name)
      origins.set(idOfRelease(release), release.sourceDescription ?? '')
      if (release.deployer === 'argo' && release.cluster !== undefined)
        this.#destinations.set(
          release.name,
          (this.#destinations.get(release.name) ?? new Set<string>()).add(release.cluster),
        )
      if (this.#renderedReleases.has(key)) continue
      // A bootstrap release's directory has already been read. It is rendered only if it modifies those files, and only
      // once.
      if (this.#isBootstrap(ready)) {
        if (this.#renderedBootstrapKeys.has(bootstrapKey(release)) || !this.#changesFiles(release)) continue
        newBootstrapKeys.push(bootstrapKey(release))
      }
      this.#renderedReleases.add(key)
      for (const file of release.helm?.valuesFiles ?? []) valuesFiles.add(join(this.#repository.root, file))
      jobs.push({ release, path: resolveReleaseSource(this.#repository, release), reason: 'release' })
    }
    for (const key of newBootstrapKeys) this.#renderedBootstrapKeys.add(key)
    return jobs
  }

  #isBootstrap({ release, definedIn }: ReadyRelease): boolean {
    const path = resolveReleaseSource(this.#repository, release)
    return path !== undefined && isInside(definedIn, path)
  }

  /** Reports whether a release's output may differ from the files of its directory as they are written. */
  #changesFiles(release: Release): boolean {
    const { kustomizeEdits, variables, helm, unevaluatedFields = [] } = release
    const hasParameters = [kustomizeEdits, variables, helm].some((parameter) => parameter !== undefined)
    if (hasParameters || unevaluatedFields.length > 0) return true
    const path = resolveReleaseSource(this.#repository, release) ?? ''
    // The output also differs if Flux, or its ignore patterns (`spec.ignore` or `.sourceignore`), drop one of the files.
    const entries = listDeployedPaths(this.#repository, path, release)
    if (entries.some((entry) => isSkippedByDeployer(this.#repository, release, entry))) return true
    return entries
      .flatMap((entry) => listSourceInputPaths(this.#repository, entry))
      .some(buildSourceIgnoreFilter(this.#repository.root, release))
  }

  /** Starts all jobs in parallel, and then collects their results in order. */
  render(jobs: readonly RenderJob[]): void {
    const started = jobs.map((job) => ({ job, parts: this.#tryOrSkip(job, () => this.#startJob(job)) ?? [] }))
    for (const [at, { job, parts }] of started.entries()) {
      const { release, reason } = job
      const isSlow = true
      this.#options.onProgress?.(`rendering ${at + 1} of ${jobs.length}: ${release.name}`, isSlow)
      // A declared source may also be deployed by a Flux or Argo CD object, whose rendering must then replace this one.
      const isDeclaredManifest = job.isDeclaredInConfig === true && !release.isChart
      const isStandalone = reason !== 'release' || isDeclaredManifest
      const files =
        this.#tryOrSkip(job, () => parts.map((part) => this.#collectPart(part, release, { isStandalone }))) ?? []
      const [firstFile] = files
      if (firstFile === undefined) continue
      // `extraObjects` has the objects that Argo CD creates itself, such as the Namespace. They take the first file's
      // name, but not its `sources`, the files in which a kustomization's objects are defined.
      for (const object of release.extraObjects ?? [])
        this.result.files.push({ ...firstFile, sources: [], text: JSON.stringify(object) })
      this.#reportUnevaluatedFields(job, files)
    }
  }

  /**
   * Adds a skipped entry if the release sets spec fields that rendering ignores. `files` is the
   * release's output.
   */
  #reportUnevaluatedFields({ release, path }: RenderJob, files: readonly ManifestFile[]): void {
    const { unevaluatedFields = [], namespace = 'default' } = release
    if (unevaluatedFields.length === 0) return
    const objects = files.flatMap(({ text, name }) => parseManifests(text, name).objects)
    this.result.skipped.push({
      name: release.name,
      id: idOfRelease(release),
      reason: 'field',
      why: `${unevaluatedFields.join(' and ')} ${unevaluatedFields.length > 1 ? 'are' : 'is'} not evaluated`,
      digest: digestOf([release.relevantSpec, path && files.map(({ text }) => text)]),
      values: unevaluatedDigests(release, path === undefined ? [] : objects),
      // The namespaces that the ignored fields may affect.
      alters: [...new Set(objects.map(({ metadata }) => metadata?.namespace ?? namespace))],
    })
  }

  /** Starts rendering a job. Each part of the result is one file, kustomization or chart to wait for. */
  #startJob(job: RenderJob): readonly ReleasePart[] {
    const { release, path, isDeclaredInConfig } = job
    if (this.#renderedReleases.size > maxReleases) throw new InputError(`there are more than ${maxReleases} releases`)
    // The source is not in the repository. `startRelease` renders a remote chart, and otherwise throws.
    if (path === undefined) return startRelease(this.#repository, release, path)
    const isSingleFile = !release.isChart && !isDirectory(path)
    if (isDeclaredInConfig && isSingleFile)
      return [
        {
          inputPath: path,
          waitForFile: () => ({ name: displayPath(this.#repository, path), text: readFileText(path) }),
        },
      ]
    const isKustomization = usesKustomizationAt(this.#repository, path, release)
    const isPlainDirectory = isDirectory(path) && !isKustomization && !isChart(path)
    // With a kubewire.yaml, a directory's files are listed only once it turns out to be deployed.
    if (isPlainDirectory) this.#repository.addDirectoryToTree?.(path)
    if (isDeclaredInConfig) return startRelease(this.#repository, release, path)
    return this.#startDiscoveredJob(job, path, isKustomization)
  }

  /** Starts a job that kubewire.yaml does not declare, and marks its paths so that they are not rendered again. */
  #startDiscoveredJob({ release, reason }: RenderJob, path: string, isKustomization: boolean): readonly ReleasePart[] {
    // Without kubectl, the kustomization's files are read as plain manifests instead.
    if (reason === 'release' && isKustomization && !this.rendersKustomizations) return []
    this.#processedPaths.add(resolve(path))
    if (reason === 'chart') return [startChartPart(this.#repository, path, release)]
    if (reason === 'kustomization') return [startKustomizationPart(this.#repository, path, release)]
    // Mark everything that the release covers as processed. A file that it excludes or fails to render is not deployed
    // as a plain manifest either.
    const coveredPaths = isKustomization ? [] : listDeployedPaths(this.#repository, path, release)
    for (const inputPath of [path, ...coveredPaths]) this.#markDeployedByRelease(inputPath)
    return startRelease(this.#repository, release, path)
  }

  /** Marks a path as processed, and discards the result of having read it on its own. */
  #markDeployedByRelease(path: string): void {
    this.#processedPaths.add(path)
    const standaloneFile = this.#standaloneFiles.get(path)
    this.#standaloneFiles.delete(path)
    this.#failedStandalonePaths.delete(path)
    if (standaloneFile === undefined) return
    this.#supersededFiles.add(standaloneFile)
    this.#queue.dropReleasesOf(standaloneFile)
  }

  /**
   * Runs `render`. An InputError is recorded as a skipped entry, except that it is rethrown for a source that
   * kubewire.yaml declares, unless that is a chart with a missing dependency.
   */
  #tryOrSkip<T>(job: RenderJob, render: () => T): T | undefined {
    try {
      return render()
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      if (job.isDeclaredInConfig && !this.#isMissingDependency(error, job.path)) throw error
      this.#recordFailedJob(job, error.message)
      return undefined
    }
  }

  /** Reports whether a chart failed for lack of a template or default value of a dependency that was not downloaded. */
  #isMissingDependency(error: InputError, chart: string | undefined): boolean {
    const { root, allowsDownloads, workspace } = this.#repository
    if (allowsDownloads || !workspace.isInstalled('helm')) return false
    const [, missingValuesOf] = /<\$?\.(?:Values|Subcharts)\.(\w+)\..*nil pointer/.exec(error.message) ?? []
    return findUnvendoredDependencies(chart ?? root, root).some(
      ({ name, fields }) => error.message.includes('no template "') || (fields['alias'] ?? name) === missingValuesOf,
    )
  }

  /** Records a failed job as skipped, with digests of its input so that a diff can still detect a change. */
  #recordFailedJob({ release, path, reason, isDeclaredInConfig }: RenderJob, why: string): void {
    const isDeployed = reason === 'release'
    if (!isDeployed && path !== undefined) this.#failedStandalonePaths.add(resolve(path))
    const valuesFiles = (release.helm?.valuesFiles ?? []).map((file) => join(this.#repository.root, file))
    this.result.readPaths.push(...listSourceInputPaths(this.#repository, path), ...valuesFiles)
    this.result.skipped.push({
      name: release.name,
      id: isDeployed ? idOfRelease(release) : pathIdOf(this.#repository, release.name),
      // Of the declared sources, only a chart with a missing dependency gets here.
      reason: isDeclaredInConfig ? 'chart' : reason,
      why,
      ...summarizeUnrenderedRelease(this.#repository, release, path, isDeployed),
    })
  }

  /** Waits until one file, kustomization or chart is rendered, adds it to the result, and queues the releases in it. */
  #collectPart(
    { inputPath, readPaths = [inputPath], waitForFile, skipped = [], waitForTemplates, renderGuarded }: ReleasePart,
    { variables, namespace, cluster, deployer, helm }: Release,
    { isStandalone }: { readonly isStandalone: boolean },
  ): ManifestFile {
    const rendered = waitForFile()
    const { escapedVariables } = this.result
    if (variables !== undefined) for (const name of findEscapedVariables(rendered.text)) escapedVariables.add(name)
    // What was escaped in the values of a release stays literal in its output.
    const userVariables = Object.entries(this.#options.variables ?? {}).filter(
      ([name]) => !escapedVariables.has(name) || !helm?.values.some((text) => text.includes(`\${${name}`)),
    )
    const substitute = (text: string): string => substituteVariables(text, variables, Object.fromEntries(userVariables))
    const hookReader = deployer === 'argo' ? deployer : waitForTemplates && 'helm'
    const file: DeployedFile = {
      ...rendered,
      ...(hookReader && { hookReader }),
      text: substitute(rendered.text),
      ...(namespace === undefined ? {} : { namespace }),
      ...(cluster === undefined ? {} : { cluster }),
    }
    this.#processedPaths.add(inputPath)
    if (isStandalone) this.#standaloneFiles.set(inputPath, file)
    this.result.files.push(file)
    this.result.readPaths.push(...readPaths)
    this.result.skipped.push(...skipped)
    this.result.templates.push(...(waitForTemplates?.() ?? []))
    if (renderGuarded) this.result.guardedCharts.push({ file, render: () => renderGuarded().map(substitute) })
    this.#queue.add(file, inputPath)
    return file
  }
}

/**
 * Returns the digests that `diff` compares for a release with fields that are not evaluated. The empty key
 * has the digest of `relevantSpec`, the part of the spec that can affect networking. The other keys cover the objects
 * that the unevaluated fields may change.
 */
function unevaluatedDigests(
  { relevantSpec, unevaluatedFields = [] }: Release,
  objects: readonly KubeObject[],
): NonNullable<Skipped['values']> {
  const affected = objects.filter(({ kind = '' }) => mayAlterKind(unevaluatedFields, kind))
  const byName = Map.groupBy(affected, ({ kind, metadata }) => `${kind}/${metadata?.name}`)
  return { '': digestOf(relevantSpec), ...leafDigests(Object.fromEntries(byName)) }
}

/**
 * Identifies a bootstrap release by cluster, kind, name and path. The namespace and the rest of the spec are omitted,
 * because the release's own rendering may change them.
 */
function bootstrapKey({ cluster, name, path }: Release): string {
  // `name` has the form `Kind namespace/name`.
  return `${cluster} ${name.replace(/ .*\//, ' ')} ${path}`
}

function idOfRelease({ name, cluster }: Release): string {
  return cluster === undefined ? name : `${name} of ${cluster}`
}
