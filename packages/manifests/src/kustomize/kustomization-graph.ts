// Follows which kustomizations include which, for kustomizer.ts. Each kustomization file is parsed only once.

import { resolve } from 'node:path'
import { type Kustomization, readKustomization } from '../kustomizations.ts'
import { isDirectory } from '../read-file.ts'

/** The kustomizations on disk, which are read on demand. */
export interface KustomizationGraph {
  /** Returns the directory's parsed kustomization, if it has one. A directory always gives the same object. */
  kustomizationAt(directory: string): Kustomization | undefined
  /** Returns a kustomization and all that it includes, transitively. */
  withIncluded(kustomization: Kustomization | undefined): readonly Kustomization[]
  /** Returns the files and charts that the kustomizations use, as opposed to other kustomizations. */
  usedFilesOf(kustomizations: readonly Kustomization[]): readonly string[]
}

export function createKustomizationGraph(): KustomizationGraph {
  const kustomizationCache = new Map<string, Kustomization | undefined>()
  const kustomizationAt = (directory: string): Kustomization | undefined => {
    const path = resolve(directory)
    if (!kustomizationCache.has(path)) kustomizationCache.set(path, readKustomization(path))
    return kustomizationCache.get(path)
  }

  const withIncluded = (
    kustomization: Kustomization | undefined,
    seen = new Set<Kustomization>(),
  ): readonly Kustomization[] => {
    if (kustomization !== undefined && !seen.has(kustomization)) {
      seen.add(kustomization)
      for (const path of kustomization.localPaths.filter(isDirectory)) withIncluded(kustomizationAt(path), seen)
    }
    return [...seen]
  }

  const usedFilesOf = (kustomizations: readonly Kustomization[]): readonly string[] =>
    kustomizations.flatMap(({ localPaths, chartPaths }) =>
      localPaths.filter(
        (path) => !isDirectory(path) || chartPaths.includes(path) || kustomizationAt(path) === undefined,
      ),
    )

  return { kustomizationAt, withIncluded, usedFilesOf }
}
