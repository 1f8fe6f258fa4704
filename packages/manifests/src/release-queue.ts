// The Flux and Argo CD objects that have been found and not yet followed, and the objects that they refer to.
import type { ManifestFile } from '@kubewire/analysis'
import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import type { Lookup, Release } from './release.ts'
import { mentionsRelease, releasesOf } from './releases.ts'

/** A release, with the absolute path of the file or directory that defines it. */
export interface DueRelease {
  readonly release: Release
  readonly origin: string
}

interface Entry {
  readonly object: KubeObject
  readonly file: ManifestFile
  readonly origin: string
}

/** Each cluster sees its own objects, and those that belong to none. */
export class ReleaseQueue {
  #waiting: Entry[] = []
  /** By `printRef`, then by cluster. */
  readonly #objects = new Map<string, Map<string | undefined, KubeObject>>()
  /** Parsed only if a release looks something up. */
  readonly #unparsed: ManifestFile[] = []

  add(file: ManifestFile, origin: string): void {
    if (mentionsRelease.test(file.text))
      for (const object of this.#index(file)) this.#waiting.push({ object, file, origin })
    else if (/ConfigMap|Secret/.test(file.text)) this.#unparsed.push(file)
  }

  /** Forgets the releases of a file, whose place a rendered one takes. */
  drop(file: ManifestFile): void {
    this.#waiting = this.#waiting.filter((entry) => entry.file !== file)
  }

  /**
   * The releases that can be rendered side by side; none when all are done. Those that lack the fewest objects come
   * first and HelmReleases last, since the others may deploy their sources, values and variables.
   *
   * @param isFirst - such a release rewrites others, and comes before them
   */
  take(isFirst: (due: DueRelease) => boolean): readonly DueRelease[] {
    const ranked = this.#waiting.flatMap((entry) => {
      const { object, file, origin } = entry
      let lacking = 0
      const find: Lookup = (kind, name, namespace) => {
        const found = this.#find(`${kind} ${namespace}/${name}`, file.cluster)
        if (found === undefined && (kind === 'ConfigMap' || kind === 'Secret')) lacking += kind === 'Secret' ? 1 : 10
        return found
      }
      const dues = releasesOf(object, find).map((release) => ({
        release: {
          ...release,
          cluster: release.cluster ?? file.cluster,
          position: file.locate?.(1) ?? { file: file.name, line: 1 },
        },
        origin,
      }))
      const rank = dues.some(isFirst) ? -1 : object.kind === 'HelmRelease' ? Number.MAX_VALUE : lacking
      return dues.length === 0 ? [] : { entry, dues, rank }
    })
    const lowest = ranked.reduce((least, { rank }) => Math.min(least, rank), Number.MAX_VALUE)
    this.#waiting = ranked.filter(({ rank }) => rank > lowest).map(({ entry }) => entry)
    return ranked.filter(({ rank }) => rank === lowest).flatMap(({ dues }) => dues)
  }

  #find(ref: string, cluster: string | undefined): KubeObject | undefined {
    for (const file of this.#unparsed.splice(0)) this.#index(file)
    const byCluster = this.#objects.get(ref)
    const only = cluster === undefined && byCluster?.size === 1 ? [...byCluster.values()][0] : undefined
    return byCluster?.get(cluster) ?? byCluster?.get(undefined) ?? only
  }

  #index({ text, name, namespace, cluster }: ManifestFile): readonly KubeObject[] {
    return parseManifests(text, name).objects.map((given) => {
      const object = namespace === undefined ? given : { ...given, metadata: { namespace, ...given.metadata } }
      const ref = printRef(refOf(withDefaultNamespace(object)))
      this.#objects.set(ref, (this.#objects.get(ref) ?? new Map()).set(cluster, object))
      return object
    })
  }
}
