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
import { groupBy, type KubeObject, type Problem } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { absentDependencies } from './chart-dependencies.ts'
import { substituted } from './flux.ts'
import { isInside } from './kustomizations.ts'
import { isChart, isDirectory, readFileText } from './read-file.ts'
import type { Release } from './release.ts'
import { mayAlter } from './release-fields.ts'
import { type ReadyRelease, ReleaseQueue } from './release-queue.ts'
import {
  chartPart,
  contentsOf,
  idOf,
  ignoredBy,
  kustomizationPart,
  type ReleasePart,
  type Repository,
  shownPath,
  sourcePath,
  startRelease,
} from './start-release.ts'
import { sourcePaths, unrenderedContent } from './unrendered-content.ts'

/** The result of rendering a repository. */
export interface RenderedTree {
  readonly files: ManifestFile[]
  readonly skipped: Skipped[]
  readonly problems: Problem[]
  /** The Flux and Argo CD objects that were followed, successfully or not, each as `Kind namespace/name`. */
  readonly followed: Set<string>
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
}

/** How a repository is rendered. */
export interface RepositoryRenderOptions {
  readonly allowsDownloads: boolean
  readonly namespace?: string | undefined
  readonly variables?: Release['variables']
  readonly progress?: ((text: string, isSlow?: boolean) => void) | undefined
}

/** A directory or chart to render. */
export interface Job {
  readonly release: Release
  /** The absolute path of the source, if it is in the repository. */
  readonly path: string | undefined
  /**
   * Why it is rendered. Only a `release` is known to be deployed. A `kustomization` or `chart` is rendered because
   * nothing else includes it.
   */
  readonly reason: 'kustomization' | 'chart' | 'release'
  /** Whether kubewire.yaml names it. A failure then throws, unless its cause is a chart's missing dependency. */
  readonly isDeclared?: boolean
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
    followed: new Set(),
    origins: new Map(),
    valuesFiles: new Set(),
    readPaths: [],
    templates: [],
  }
  readonly #queue = new ReleaseQueue()
  /** Directories and files that have been rendered or read, or that belong to the directory of a release. */
  readonly #done = new Set<string>()
  /**
   * The output of each standalone file, kustomization or chart, by absolute path. An entry is removed when a release
   * turns out to deploy the path.
   */
  readonly #standaloneFiles = new Map<string, ManifestFile>()
  /** Directories that failed to render on their own. */
  readonly #failed = new Set<string>()
  /** Files that were read on their own, and were then superseded by a release's rendering of them. */
  readonly #replaced = new Set<ManifestFile>()
  /** The releases that `follow` has rendered, as JSON. */
  readonly #renderedReleases = new Set<string>()
  /** The bootstrap releases that have been rendered, by `bootstrapKey`. */
  readonly #bootstraps = new Set<string>()
  readonly #repository: Repository
  readonly #options: RepositoryRenderOptions
  /**
   * False if the tree has kustomizations at construction and kubectl is not installed. Their files are then read as
   * plain manifests.
   */
  readonly hasKubectl: boolean

  constructor(repository: Repository, options: RepositoryRenderOptions) {
    this.#repository = repository
    this.#options = options
    this.hasKubectl = repository.tree.kustomizations.length === 0 || repository.workspace.isInstalled('kubectl')
  }

  /** Returns the result, without the files that a release has superseded. */
  finished(): RenderedTree {
    return { ...this.result, files: this.result.files.filter((file) => !this.#replaced.has(file)) }
  }

  /** Adds a file as a plain manifest. If a release turns out to deploy it, the release's rendering replaces it. */
  readAlone(inputPath: string, file: ManifestFile, release: Release): void {
    this.#add({ inputPath, file: () => file }, release, { isStandalone: true })
  }

  /** Reports whether a directory or file has been rendered or read, or belongs to the directory of a release. */
  isDone(path: string): boolean {
    return this.#done.has(path)
  }

  /** Reports whether a file or directory was processed on its own, and no release deploys it. */
  standsAlone(path: string): boolean {
    return this.#standaloneFiles.has(path) || this.#failed.has(path)
  }

  /** Renders the queued releases, and those found in their output, until none is left. */
  follow(): void {
    for (;;) {
      // The predicate selects what to take first: a bootstrap release may modify the manifests of queued releases.
      const batch = this.#queue.take((ready) => this.#isBootstrap(ready) && this.#changesFiles(ready.release))
      if (batch.length === 0) return
      this.render(this.#registerBatch(batch))
    }
  }

  /** Records the releases of a batch as followed, and returns a job for each that needs to be rendered. */
  #registerBatch(batch: readonly ReadyRelease[]): readonly Job[] {
    const { followed, origins, valuesFiles } = this.result
    const jobs: Job[] = []
    // Recorded only after the loop, so that bootstrap releases of one batch with the same key are all rendered.
    const bootstraps: string[] = []
    for (const ready of batch) {
      const { release } = ready
      // The same release may be defined in several files, so its position is not part of the key.
      const key = JSON.stringify({ ...release, position: undefined })
      followed.add(release.name)
      origins.set(idOfRelease(release), release.origin ?? '')
      if (this.#renderedReleases.has(key)) continue
      // A bootstrap release's directory has already been read. It is rendered only if it modifies those files, and only
      // once.
      if (this.#isBootstrap(ready)) {
        if (this.#bootstraps.has(bootstrapKey(release)) || !this.#changesFiles(release)) continue
        bootstraps.push(bootstrapKey(release))
      }
      this.#renderedReleases.add(key)
      for (const file of release.helm?.files ?? []) valuesFiles.add(join(this.#repository.root, file))
      jobs.push({ release, path: sourcePath(this.#repository, release), reason: 'release' })
    }
    for (const key of bootstraps) this.#bootstraps.add(key)
    return jobs
  }

  #isBootstrap({ release, definedIn }: ReadyRelease): boolean {
    const path = sourcePath(this.#repository, release)
    return path !== undefined && isInside(definedIn, path)
  }

  /** Reports whether a release's output may differ from the files of its directory as they are written. */
  #changesFiles(release: Release): boolean {
    // `edits` are kustomization fields that the release sets, and `unread` the spec fields that rendering ignores.
    const { edits, variables, helm, unread = [] } = release
    const hasParameters = [edits, variables, helm].some((parameter) => parameter !== undefined)
    if (hasParameters || unread.length > 0) return true
    const path = sourcePath(this.#repository, release) ?? ''
    // The output also differs if Flux's ignore patterns (`spec.ignore` or `.sourceignore`) drop one of the files.
    return contentsOf(this.#repository, path, release).some(ignoredBy(this.#repository, release))
  }

  /** Starts all jobs in parallel, and then collects their results in order. */
  render(jobs: readonly Job[]): void {
    const started = jobs.map((job) => ({ job, parts: this.#tryOrSkip(job, () => this.#start(job)) ?? [] }))
    for (const [at, { job, parts }] of started.entries()) {
      const { release, reason } = job
      const isSlow = true
      this.#options.progress?.(`rendering ${at + 1} of ${jobs.length}: ${release.name}`, isSlow)
      // A declared source may also be deployed by a Flux or Argo CD object, whose rendering must then replace this one.
      const isDeclaredManifest = job.isDeclared === true && !release.isChart
      const isStandalone = reason !== 'release' || isDeclaredManifest
      const files = this.#tryOrSkip(job, () => parts.map((part) => this.#add(part, release, { isStandalone }))) ?? []
      const [firstFile] = files
      if (firstFile === undefined) continue
      // `extra` has the objects that Argo CD creates itself, such as the Namespace. They take the first file's name,
      // but not its `sources`, the files in which a kustomization's objects are defined.
      for (const object of release.extra ?? [])
        this.result.files.push({ ...firstFile, sources: [], text: JSON.stringify(object) })
      this.#reportUnevaluatedFields(job, files)
    }
  }

  /**
   * Adds a skipped entry if the release sets spec fields that rendering ignores (`release.unread`). `files` is the
   * release's output.
   */
  #reportUnevaluatedFields({ release, path }: Job, files: readonly ManifestFile[]): void {
    const { unread = [], namespace = 'default' } = release
    if (unread.length === 0) return
    const objects = files.flatMap(({ text, name }) => parseManifests(text, name).objects)
    this.result.skipped.push({
      name: release.name,
      id: idOfRelease(release),
      reason: 'field',
      why: `${unread.join(' and ')} ${unread.length > 1 ? 'are' : 'is'} not evaluated`,
      digest: digestOf([release.relevant, path && files.map(({ text }) => text)]),
      values: unevaluatedDigests(release, path === undefined ? [] : objects),
      // The namespaces that the ignored fields may affect.
      alters: [...new Set(objects.map(({ metadata }) => metadata?.namespace ?? namespace))],
    })
  }

  /** Starts rendering a job. Each part of the result is one file, kustomization or chart to wait for. */
  #start({ release, path, reason, isDeclared }: Job): readonly ReleasePart[] {
    if (this.#renderedReleases.size > maxReleases) throw new InputError(`there are more than ${maxReleases} releases`)
    // The source is not in the repository. `startRelease` renders a remote chart, and otherwise throws.
    if (path === undefined) return startRelease(this.#repository, release, path)
    const isSingleFile = !release.isChart && !isDirectory(path)
    if (isDeclared && isSingleFile)
      return [{ inputPath: path, file: () => ({ name: shownPath(this.#repository, path), text: readFileText(path) }) }]
    const isKustomization = this.#repository.kustomizer.at(path) !== undefined
    const isPlainDirectory = isDirectory(path) && !isKustomization && !isChart(path)
    // With a kubewire.yaml, a directory's files are listed only once it turns out to be deployed.
    if (isPlainDirectory) this.#repository.explore?.(path)
    if (isDeclared) return startRelease(this.#repository, release, path)
    // Without kubectl, the kustomization's files are read as plain manifests instead.
    if (reason === 'release' && isKustomization && !this.hasKubectl) return []
    this.#done.add(resolve(path))
    if (reason === 'chart') return [chartPart(this.#repository, path, release)]
    if (reason === 'kustomization') return [kustomizationPart(this.#repository, path, release)]
    // Mark everything that the release covers as done. A file that it excludes or fails to render is not deployed as a
    // plain manifest either.
    const covered = isKustomization ? [] : contentsOf(this.#repository, path, release)
    for (const inputPath of [path, ...covered]) this.#markDeployedByRelease(inputPath)
    return startRelease(this.#repository, release, path)
  }

  /** Marks a path as done, and discards the result of having read it on its own. */
  #markDeployedByRelease(path: string): void {
    this.#done.add(path)
    const earlier = this.#standaloneFiles.get(path)
    this.#standaloneFiles.delete(path)
    this.#failed.delete(path)
    if (earlier === undefined) return
    this.#replaced.add(earlier)
    this.#queue.drop(earlier)
  }

  /**
   * Runs `render`. An InputError is recorded as a skipped entry, except that it is rethrown for a source that
   * kubewire.yaml declares, unless that is a chart with a missing dependency.
   */
  #tryOrSkip<T>(job: Job, render: () => T): T | undefined {
    try {
      return render()
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      if (job.isDeclared && !this.#isMissingDependency(error, job.path)) throw error
      this.#skip(job, error.message)
      return undefined
    }
  }

  /** Reports whether a chart failed for lack of a template from a dependency that was not downloaded. */
  #isMissingDependency(error: InputError, chart: string | undefined): boolean {
    const { root, allowsDownloads, workspace } = this.#repository
    if (allowsDownloads || !workspace.isInstalled('helm')) return false
    return /no template "/.test(String(error)) && absentDependencies(chart ?? root, root).length > 0
  }

  /** Records a failed job as skipped, with digests of its input so that a diff can still detect a change. */
  #skip({ release, path, reason, isDeclared }: Job, why: string): void {
    const isDeployed = reason === 'release'
    if (!isDeployed && path !== undefined) this.#failed.add(resolve(path))
    const valuesFiles = (release.helm?.files ?? []).map((file) => join(this.#repository.root, file))
    this.result.readPaths.push(...sourcePaths(this.#repository, path), ...valuesFiles)
    this.result.skipped.push({
      name: release.name,
      id: isDeployed ? idOfRelease(release) : idOf(this.#repository, release.name),
      // Of the declared sources, only a chart with a missing dependency gets here.
      reason: isDeclared ? 'chart' : reason,
      why,
      ...unrenderedContent(this.#repository, release, path, isDeployed),
    })
  }

  /** Waits until one file, kustomization or chart is rendered, adds it to the result, and queues the releases in it. */
  #add(
    { inputPath, reads = [inputPath], file: waitForFile, skipped = [], templates }: ReleasePart,
    { variables, namespace, cluster }: Release,
    { isStandalone }: { readonly isStandalone: boolean },
  ): ManifestFile {
    const rendered = waitForFile()
    const file = {
      ...rendered,
      text: substituted(rendered.text, variables, this.#options.variables),
      ...(namespace === undefined ? {} : { namespace }),
      ...(cluster === undefined ? {} : { cluster }),
    }
    this.#done.add(inputPath)
    if (isStandalone) this.#standaloneFiles.set(inputPath, file)
    this.result.files.push(file)
    this.result.readPaths.push(...reads)
    this.result.skipped.push(...skipped)
    this.result.templates.push(...(templates?.() ?? []))
    this.#queue.add(file, inputPath)
    return file
  }
}

/**
 * Returns the digests that `diff` compares for a release with fields that are not evaluated (`unread`). The empty key
 * has the digest of `relevant`, the part of the spec that can affect networking. The other keys cover the objects that
 * the unevaluated fields may change.
 */
function unevaluatedDigests(
  { relevant, unread = [] }: Release,
  objects: readonly KubeObject[],
): NonNullable<Skipped['values']> {
  const affected = objects.filter(({ kind = '' }) => mayAlter(unread, kind))
  const byName = groupBy(affected, ({ kind, metadata }) => `${kind}/${metadata?.name}`)
  return { '': digestOf(relevant), ...leafDigests(Object.fromEntries(byName)) }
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
