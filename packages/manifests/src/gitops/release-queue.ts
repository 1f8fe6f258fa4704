// The queue of Flux and Argo CD objects that release-renderer.ts has found but not yet rendered. It also indexes the
// ConfigMaps, Secrets and Flux sources (such as GitRepositories) that they refer to.
import type { ManifestFile } from '@kubewire/analysis'
import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import type { ObjectLookup, Release } from './release.ts'
import { fluxOrArgoPattern, translateToReleases } from './releases.ts'

/** A release that is ready to render, with the absolute path of the file or directory that defines it. */
export interface ReadyRelease {
  readonly release: Release
  readonly definedIn: string
}

// The releases with the lowest rank are rendered next. `firstRank` is for releases that modify other releases, and
// `lastRank` for HelmReleases. Any other release has the sum of the penalties for its missing ConfigMaps and Secrets.
const firstRank = -1
const lastRank = Number.MAX_VALUE
const missingSecretPenalty = 1
const missingConfigMapPenalty = 10

/** A queued object, with the text that it was parsed from. */
interface QueuedObject {
  readonly object: KubeObject
  readonly file: ManifestFile
  readonly definedIn: string
}

/**
 * The releases that wait to be rendered. A release is one directory or chart, such as the one that a HelmRelease
 * deploys.
 *
 * If a repository serves several clusters, a release can refer to the objects of its own cluster and to those that
 * belong to no cluster.
 */
export class ReleaseQueue {
  #waiting: QueuedObject[] = []
  /** The known objects, keyed by a reference such as `ConfigMap shop/values`, and then by cluster. */
  readonly #objects = new Map<string, Map<string | undefined, KubeObject>>()
  /** Files that may contain ConfigMaps or Secrets. They are parsed only when a release looks something up. */
  readonly #unparsedFiles: ManifestFile[] = []

  /**
   * Queues the releases in a file, and makes its ConfigMaps, Secrets and sources available to other releases.
   * `definedIn` is the absolute path that the file was read or rendered from.
   */
  add(file: ManifestFile, definedIn: string): void {
    if (fluxOrArgoPattern.test(file.text))
      for (const object of this.#parseAndIndex(file)) this.#waiting.push({ object, file, definedIn })
    else if (/ConfigMap|Secret/.test(file.text)) this.#unparsedFiles.push(file)
  }

  /** Removes the queued releases of a file, when the file is replaced by its rendered version. */
  dropReleasesOf(file: ManifestFile): void {
    this.#waiting = this.#waiting.filter((entry) => entry.file !== file)
  }

  /**
   * Removes and returns the next batch of releases, which can be rendered in parallel. Returns an empty list when the
   * queue is done.
   *
   * A release waits if others may deploy what it needs. A release whose ConfigMaps or Secrets are missing therefore
   * comes after one that has them all. HelmReleases come last, because others may deploy their sources and values.
   *
   * @param mustGoFirst - identifies a release that modifies other releases, and must be rendered before them
   */
  takeNextBatch(mustGoFirst: (ready: ReadyRelease) => boolean): readonly ReadyRelease[] {
    const ranked: { readonly entry: QueuedObject; readonly releases: ReadyRelease[]; readonly rank: number }[] = []
    for (const entry of this.#waiting) {
      const { releases, missingRefsPenalty } = this.#releasesOf(entry)
      // Objects that define no release, such as sources, leave the queue here.
      if (releases.length === 0) continue
      let rank = missingRefsPenalty
      if (releases.some(mustGoFirst)) rank = firstRank
      else if (entry.object.kind === 'HelmRelease') rank = lastRank
      ranked.push({ entry, releases, rank })
    }
    const lowest = ranked.reduce((min, { rank }) => Math.min(min, rank), lastRank)
    this.#waiting = ranked.filter(({ rank }) => rank > lowest).map(({ entry }) => entry)
    return ranked.filter(({ rank }) => rank === lowest).flatMap(({ releases }) => releases)
  }

  /**
   * Converts an object to releases. `missingRefsPenalty` grows with each ConfigMap or Secret of theirs that is not
   * known yet.
   */
  #releasesOf({ object, file, definedIn }: QueuedObject): {
    readonly releases: ReadyRelease[]
    readonly missingRefsPenalty: number
  } {
    let missingRefsPenalty = 0
    const findObject: ObjectLookup = (kind, name, namespace) => {
      const found = this.#findObject(`${kind} ${namespace}/${name}`, file.cluster)
      if (found === undefined && kind === 'Secret') missingRefsPenalty += missingSecretPenalty
      if (found === undefined && kind === 'ConfigMap') missingRefsPenalty += missingConfigMapPenalty
      return found
    }
    const releases = translateToReleases(object, findObject).map((release) => ({
      release: {
        ...release,
        cluster: release.cluster ?? file.cluster,
        // The position names only the file. For rendered text, `locate` maps line 1 back to a source file.
        position: file.locate?.(1) ?? { file: file.name, line: 1 },
      },
      definedIn,
    }))
    return { releases, missingRefsPenalty }
  }

  #findObject(ref: string, cluster: string | undefined): KubeObject | undefined {
    for (const file of this.#unparsedFiles.splice(0)) this.#parseAndIndex(file)
    const byCluster = this.#objects.get(ref)
    if (byCluster === undefined) return undefined
    // A release without a cluster may use the object of any cluster, if only one has it.
    if (cluster === undefined && byCluster.size === 1) return [...byCluster.values()][0]
    return byCluster.get(cluster) ?? byCluster.get(undefined)
  }

  /**
   * Parses a file, records its objects for `#findObject`, and returns them. An object's namespace defaults to the
   * file's.
   */
  #parseAndIndex({ text, name, namespace, cluster }: ManifestFile): readonly KubeObject[] {
    return parseManifests(text, name).objects.map((parsed) => {
      const object = namespace === undefined ? parsed : { ...parsed, metadata: { namespace, ...parsed.metadata } }
      const ref = printRef(refOf(withDefaultNamespace(object)))
      this.#objects.set(ref, (this.#objects.get(ref) ?? new Map()).set(cluster, object))
      return object
    })
  }
}
