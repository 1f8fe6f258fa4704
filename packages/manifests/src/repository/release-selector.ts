// Selects the queued releases that need to be rendered, so that none is rendered twice.
//
// A "bootstrap" release deploys the directory that contains its own manifest, as Flux's `flux-system` does.

import { join } from 'node:path'
import type { Release } from '../gitops/release.ts'
import type { ReadyRelease } from '../gitops/release-queue.ts'
import { buildSourceIgnoreFilter } from '../gitops/source-ignore.ts'
import { isInside } from '../kustomizations.ts'
import type { RenderedTree } from './rendered-tree.ts'
import { type Repository, resolveReleaseSource } from './repository.ts'
import { isSkippedByDeployer, listDeployedPaths } from './start-release.ts'
import { listSourceInputPaths } from './unrendered-content.ts'

export class ReleaseSelector {
  /** The releases that have been rendered, as JSON. */
  readonly #renderedReleases = new Set<string>()
  /** The bootstrap releases that have been rendered, by `bootstrapKey`. */
  readonly #renderedBootstrapKeys = new Set<string>()
  /** The clusters to which the Applications of each name deploy. */
  readonly #destinations = new Map<string, Set<string>>()
  readonly #repository: Repository
  readonly #result: RenderedTree

  constructor(repository: Repository, result: RenderedTree) {
    this.#repository = repository
    this.#result = result
  }

  get count(): number {
    return this.#renderedReleases.size
  }

  /** A bootstrap release may modify the manifests of queued releases. */
  mustGoFirst(ready: ReadyRelease): boolean {
    return this.#isBootstrap(ready) && this.#changesFiles(ready.release)
  }

  /** Returns origins by name. A release's ID includes its cluster, so a move to another cluster shows only there. */
  listDestinations(): readonly (readonly [name: string, origin: string])[] {
    return [...this.#destinations].flatMap(([name, [cluster, ...others]]) =>
      others.length === 0 ? [[name, `deployed to ${cluster}`] as const] : [],
    )
  }

  /** Records the releases of a batch as followed, and returns those that need to be rendered. */
  select(batch: readonly ReadyRelease[]): readonly Release[] {
    const { followedReleases, origins, valuesFiles } = this.#result
    const selected: Release[] = []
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
      selected.push(release)
    }
    for (const key of newBootstrapKeys) this.#renderedBootstrapKeys.add(key)
    return selected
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
}

/**
 * Identifies a bootstrap release by cluster, kind, name and path. The namespace and the rest of the spec are omitted,
 * because the release's own rendering may change them.
 */
function bootstrapKey({ cluster, name, path }: Release): string {
  // `name` has the form `Kind namespace/name`.
  return `${cluster} ${name.replace(/ .*\//, ' ')} ${path}`
}

export function idOfRelease({ name, cluster }: Release): string {
  return cluster === undefined ? name : `${name} of ${cluster}`
}
