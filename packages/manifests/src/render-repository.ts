// A repository as it deploys: kustomizations, charts, and the Flux and Argo CD objects that name them.

import { basename, dirname, join, resolve } from 'node:path'
import { type Input, InputError, type ManifestFile, type Skipped } from '@kubewire/analysis'
import { digestOf } from '@kubewire/analysis/internal'
import type { Problem } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { absentDependencies } from './chart-dependencies.ts'
import { substituted } from './flux.ts'
import { clusterDirectories } from './flux-clusters.ts'
import { isInside, repositoryRoot } from './kustomizations.ts'
import { createKustomizer } from './kustomizer.ts'
import { isChart, isDirectory, readFileText } from './read-file.ts'
import type { Release } from './release.ts'
import { type DueRelease, ReleaseQueue } from './release-queue.ts'
import { releasesIn } from './releases.ts'
import {
  chartPart,
  contentsOf,
  idOf,
  ignoredBy,
  kustomizationPart,
  localPath,
  type Part,
  type Repository,
  shownPath,
  sourcePath,
  startRelease,
  type Tree,
} from './start-release.ts'
import { unrenderedContent } from './unrendered-content.ts'
import type { Workspace } from './workspace.ts'

/** The manifests of a repository. */
export interface RenderedTree {
  readonly files: ManifestFile[]
  readonly skipped: Skipped[]
  readonly problems: Problem[]
  /** The Flux and Argo CD objects that were followed or are already in `skipped`, by `printRef`. */
  readonly followed: Set<string>
  /** See `Input.origins`. */
  readonly origins: Map<string, string>
  /** The absolute paths of the values files that releases use. */
  readonly valuesFiles: Set<string>
  readonly templates: NonNullable<Input['templates']>[number][]
}

/** How a repository is rendered. */
export interface RenderOptions {
  readonly allowsDownloads: boolean
  readonly namespace?: string | undefined
  readonly variables?: Release['variables']
  readonly progress?: ((text: string, isSlow?: boolean) => void) | undefined
}

/** Renders everything that no other part of the repository includes. What fails is skipped, with the reason. */
export function renderTree(workspace: Workspace, tree: Tree, options: RenderOptions): RenderedTree {
  const root = repositoryRoot(tree.directory)
  const { allowsDownloads, namespace } = options
  const kustomizer = createKustomizer(workspace, root, allowsDownloads)
  const files = new Map(tree.files.map((file) => [resolve(file.name), file]))
  return new TreeRenderer({ tree, files, root, workspace, kustomizer, allowsDownloads, namespace }, options).run()
}

/**
 * Renders these sources, and what their Flux and Argo CD objects lead to. Nothing else is read.
 *
 * @throws InputError when one of the sources themselves does not render
 */
export function renderSources(
  repository: Repository,
  sources: readonly Release[],
  options: RenderOptions,
): RenderedTree {
  return new TreeRenderer(repository, options).runSources(sources)
}

/** Something to render. */
interface Job {
  readonly release: Release
  /** Its directory, if that is in the repository. */
  readonly path: string | undefined
  /** Only a `release` is known to be deployed. The others are read because nothing includes them. */
  readonly reason: 'kustomization' | 'chart' | 'release'
  /** kubewire.yaml names it. */
  readonly isDeclared?: boolean
}

// Releases may name each other without end.
const mostReleases = 5000

class TreeRenderer {
  readonly #result: RenderedTree = {
    files: [],
    skipped: [],
    problems: [],
    followed: new Set(),
    origins: new Map(),
    valuesFiles: new Set(),
    templates: [],
  }
  readonly #queue = new ReleaseQueue()
  /** Directories and files that have been rendered or read, or that a release covers. */
  readonly #done = new Set<string>()
  /** Files that were read on their own, by their origin, until a release turns out to deploy it. */
  readonly #alone = new Map<string, ManifestFile>()
  /** Directories that were tried on their own, and do not render. */
  readonly #failed = new Set<string>()
  readonly #replaced = new Set<ManifestFile>()
  readonly #releases = new Set<string>()
  /** The releases that have rendered the directory that they lie in. */
  readonly #bootstraps = new Set<string>()
  readonly #repository: Repository
  readonly #options: RenderOptions
  /** Without kubectl, the files of kustomizations are read as they are. */
  readonly #hasKubectl: boolean
  /** The directories that releases in the raw files name. */
  readonly #targets: readonly string[]
  /** The files with a release of their own directory. Something else applies them, so no kustomization has to list them. */
  readonly #besideSource: ReadonlySet<string>
  readonly #clusters: readonly string[]

  constructor(repository: Repository, options: RenderOptions) {
    this.#repository = repository
    this.#options = options
    this.#hasKubectl = repository.tree.kustomizations.length === 0 || repository.workspace.isInstalled('kubectl')
    const written = [...repository.files].flatMap(([file, { text }]) =>
      releasesIn(text, file).map((release) => ({ ...release, file })),
    )
    this.#besideSource = new Set(
      written.filter((release) => sourcePath(repository, release) === dirname(release.file)).map(({ file }) => file),
    )
    this.#targets = written.flatMap((release) =>
      [sourcePath(repository, release) ?? []].flat().filter((one) => !isInside(release.file, one)),
    )
    const entries = written.filter(({ name, file }) => name.startsWith('Kustomization ') && !this.#isTarget(file))
    this.#clusters = clusterDirectories(entries, repository.root)
  }

  run(): RenderedTree {
    const { tree, kustomizer, files } = this.#repository
    const directories = this.#hasKubectl ? tree.kustomizations : []
    const used = new Set(directories.flatMap((one) => kustomizer.at(one)?.uses ?? []))
    const homes = new Set(directories.map((one) => resolve(one)))
    const tops = directories.filter(
      (one) => !used.has(resolve(one)) && kustomizer.at(one)?.fields['kind'] !== 'Component',
    )
    const loose = [...files].filter(([path]) => !used.has(path))
    const isUnlisted = (path: string): boolean => homes.has(dirname(path)) && !this.#besideSource.has(path)
    const isDeploying = (directory: string): boolean =>
      kustomizer.textsOf(directory).some((text) => /kustomize\.toolkit|argoproj/.test(text))

    // First what nothing deploys, then what its releases lead to, then whatever they did not reach.
    for (const isLate of [false, true]) {
      const isDue = (path: string): boolean =>
        !this.#done.has(resolve(path)) && (isLate || !this.#isTarget(resolve(path)))
      for (const [origin, file] of loose)
        if (!isUnlisted(origin) && isDue(origin))
          this.#add({ origin, file: () => file }, this.#ownRelease(origin), true)
      // Each of these may deploy one of the others.
      for (const directory of isLate ? tops.filter(isDue).filter(isDeploying) : []) {
        this.#follow()
        if (isDue(directory)) this.#renderAlone([directory], 'kustomization')
      }
      if (isLate) this.#follow()
      this.#renderAlone(tops.filter(isDue), 'kustomization')
      this.#follow()
    }
    this.#readBases(tops)
    const isLibrary = (chart: string): boolean => /^type:\s*["']?library/m.test(readFileText(join(chart, 'Chart.yaml')))
    this.#renderAlone(
      tree.charts.filter((one) => !used.has(resolve(one)) && !this.#done.has(resolve(one)) && !isLibrary(one)),
      'chart',
    )
    this.#follow()

    const { skipped, origins, valuesFiles } = this.#result
    for (const [path, { name }] of loose)
      if (
        isUnlisted(path) &&
        !this.#done.has(path) &&
        !/^kustomization\.ya?ml$/.test(basename(name)) &&
        !valuesFiles.has(path)
      )
        skipped.push({ name, reason: 'unlisted' })
    for (const path of [...files.keys(), ...homes, ...tree.charts.map((one) => resolve(one))]) {
      if (this.#alone.has(path) || this.#failed.has(path))
        origins.set(idOf(this.#repository, path), 'included by nothing')
      else if (used.has(path) || this.#done.has(path))
        origins.set(idOf(this.#repository, path), 'included by a kustomization or release')
    }
    return this.#finished()
  }

  runSources(sources: readonly Release[]): RenderedTree {
    this.#render(
      sources.map((release) => ({
        release,
        path: localPath(this.#repository, release.path),
        reason: 'release',
        isDeclared: true,
      })),
    )
    this.#follow()
    return this.#finished()
  }

  #finished(): RenderedTree {
    return { ...this.#result, files: this.#result.files.filter((file) => !this.#replaced.has(file)) }
  }

  #isTarget(path: string): boolean {
    return this.#targets.some((target) => isInside(path, target))
  }

  /** For a path that no release deploys. */
  #ownRelease(path: string): Release {
    const cluster = this.#clusters.find((one) => isInside(resolve(path), one))
    const release = basename(resolve(path))
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .slice(0, 53)
      .replaceAll(/^-|-$/g, '')
    return {
      name: path,
      cluster: cluster && idOf(this.#repository, cluster),
      helm: { release, files: [], values: [], set: [], setString: [] },
    }
  }

  #renderAlone(paths: readonly string[], reason: Job['reason']): void {
    this.#render(paths.map((path) => ({ release: this.#ownRelease(path), path, reason })))
  }

  /** If no kustomization has rendered, their bases are better than nothing, but the input is not what deploys. */
  #readBases(tops: readonly string[]): void {
    const { skipped, problems, files } = this.#result
    const { kustomizer } = this.#repository
    const failed = skipped.filter(({ reason }) => reason === 'kustomization')
    if (tops.length === 0 || !tops.every((top) => failed.some(({ name }) => name === top))) return
    const descend = (directory: string): void => {
      for (const path of kustomizer.at(directory)?.uses ?? []) {
        const base = kustomizer.at(path)
        if (base === undefined || base.fields['kind'] === 'Component' || this.#done.has(path)) continue
        const { length } = files
        this.#renderAlone([shownPath(this.#repository, path)], 'kustomization')
        if (files.length === length) descend(path)
      }
    }
    const { length } = files
    for (const top of tops) descend(top)
    if (files.length === length) return
    for (const one of failed) {
      skipped.splice(skipped.indexOf(one), 1)
      problems.push({
        code: 'CLI_NOT_RENDERED',
        severity: 'error',
        object: { kind: 'Kustomization', name: one.name },
        path: '',
        message: one.why ?? '',
        fallback: 'its base is read without it',
        position: { file: shownPath(this.#repository, kustomizer.at(one.name)?.file ?? one.name), line: 1, column: 1 },
      })
    }
    this.#follow()
  }

  #follow(): void {
    const { followed, origins, valuesFiles } = this.#result
    // The object that bootstraps a cluster names its own directory, which has been read already.
    const namesItself = ({ release, origin }: DueRelease): boolean => {
      const path = sourcePath(this.#repository, release)
      return path !== undefined && isInside(origin, path)
    }
    for (;;) {
      const dues = this.#queue.take((due) => namesItself(due) && this.#changesFiles(due.release))
      if (dues.length === 0) return
      const jobs: Job[] = []
      const bootstraps: string[] = []
      for (const due of dues) {
        const { release } = due
        const key = JSON.stringify({ ...release, position: undefined })
        followed.add(release.name)
        origins.set(idOfRelease(release), release.origin ?? '')
        if (this.#releases.has(key)) continue
        if (namesItself(due)) {
          if (this.#bootstraps.has(bootstrapKey(release)) || !this.#changesFiles(release)) continue
          bootstraps.push(bootstrapKey(release))
        }
        this.#releases.add(key)
        for (const file of release.helm?.files ?? []) valuesFiles.add(join(this.#repository.root, file))
        jobs.push({ release, path: sourcePath(this.#repository, release), reason: 'release' })
      }
      for (const key of bootstraps) this.#bootstraps.add(key)
      this.#render(jobs)
    }
  }

  /** Whether a release may deploy something else than the files of its directory as they are written. */
  #changesFiles(release: Release): boolean {
    const { edits, variables, helm, unread = [] } = release
    if ((edits ?? variables ?? helm) !== undefined || unread.length > 0) return true
    const path = sourcePath(this.#repository, release) ?? ''
    return contentsOf(this.#repository, path, release).some(ignoredBy(this.#repository, release))
  }

  /** Starts all jobs, and then takes their results in order. */
  #render(jobs: readonly Job[]): void {
    const started = jobs.map((job) => ({ job, parts: this.#try(job, () => this.#start(job)) ?? [] }))
    for (const [at, { job, parts }] of started.entries()) {
      const { release, path, reason } = job
      this.#options.progress?.(`rendering ${at + 1} of ${jobs.length}: ${release.name}`, true)
      const files =
        this.#try(job, () =>
          parts.map((part) =>
            this.#add(part, release, reason !== 'release' || (job.isDeclared === true && !release.isChart)),
          ),
        ) ?? []
      const { unread = [], extra = [], namespace = 'default' } = release
      for (const object of files.length === 0 ? [] : extra)
        this.#result.files.push({ ...files[0], name: files[0]?.name ?? '', sources: [], text: JSON.stringify(object) })
      if (unread.length === 0 || files.length === 0) continue
      const objects = files.flatMap(({ text, name }) => parseManifests(text, name).objects)
      this.#result.skipped.push({
        name: release.name,
        id: idOfRelease(release),
        reason: 'field',
        why: `${unread.join(' and ')} ${unread.length > 1 ? 'are' : 'is'} not evaluated`,
        digest: digestOf([release.relevant, path && files.map(({ text }) => text)]),
        alters: [...new Set(objects.map(({ metadata }) => metadata?.namespace ?? namespace))],
      })
    }
  }

  #start({ release, path, reason, isDeclared }: Job): readonly Part[] {
    if (this.#releases.size > mostReleases) throw new InputError(`there are more than ${mostReleases} releases`)
    if (path === undefined) return startRelease(this.#repository, release, path)
    if (isDeclared && !release.isChart && !isDirectory(path))
      return [{ origin: path, file: () => ({ name: shownPath(this.#repository, path), text: readFileText(path) }) }]
    const isKustomization = this.#repository.kustomizer.at(path) !== undefined
    if (!isKustomization && isDirectory(path) && !isChart(path)) this.#repository.explore?.(path)
    if (isDeclared) return startRelease(this.#repository, release, path)
    if (reason === 'release' && isKustomization && !this.#hasKubectl) return []
    this.#done.add(resolve(path))
    if (reason !== 'release')
      return [(reason === 'chart' ? chartPart : kustomizationPart)(this.#repository, path, release)]
    // What a release excludes or fails to render is not deployed as it is written either.
    const covered = isKustomization ? [] : contentsOf(this.#repository, path, release)
    for (const origin of [path, ...covered]) {
      this.#done.add(origin)
      const earlier = this.#alone.get(origin)
      this.#alone.delete(origin)
      this.#failed.delete(origin)
      if (earlier === undefined) continue
      this.#replaced.add(earlier)
      this.#queue.drop(earlier)
    }
    return startRelease(this.#repository, release, path)
  }

  #try<T>({ release, path, reason, isDeclared }: Job, render: () => T): T | undefined {
    try {
      return render()
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      // A chart may need the templates of a dependency that was not fetched.
      const { root, allowsDownloads, workspace } = this.#repository
      const needsDownload = (): boolean =>
        !allowsDownloads &&
        workspace.isInstalled('helm') &&
        /no template "/.test(String(error)) &&
        absentDependencies(path ?? root, root).length > 0
      if (isDeclared && !needsDownload()) throw error
      if (reason !== 'release' && path !== undefined) this.#failed.add(resolve(path))
      const id = reason === 'release' ? idOfRelease(release) : idOf(this.#repository, release.name)
      this.#result.skipped.push({
        name: release.name,
        id,
        reason: isDeclared ? 'chart' : reason,
        why: error.message,
        ...unrenderedContent(this.#repository, release, path, reason === 'release'),
      })
      return undefined
    }
  }

  #add(
    { origin, file: wait, skipped = [], templates }: Part,
    { variables, namespace, cluster }: Release,
    isAlone: boolean,
  ): ManifestFile {
    const written = wait()
    const file = {
      ...written,
      text: substituted(written.text, variables, this.#options.variables),
      ...(namespace === undefined ? {} : { namespace }),
      ...(cluster === undefined ? {} : { cluster }),
    }
    this.#done.add(origin)
    if (isAlone) this.#alone.set(origin, file)
    this.#result.files.push(file)
    this.#result.skipped.push(...skipped)
    this.#result.templates.push(...(templates?.() ?? []))
    this.#queue.add(file, origin)
    return file
  }
}

/** Without the namespace and the rest of the spec, which a release's own rendering may change. */
function bootstrapKey({ cluster, name, path }: Release): string {
  return `${cluster} ${name.replace(/ .*\//, ' ')} ${path}`
}

function idOfRelease({ name, cluster }: Release): string {
  return cluster === undefined ? name : `${name} of ${cluster}`
}
