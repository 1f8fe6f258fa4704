// Loads the objects of scenarios for `kubewire test`. Files that name the same environment or manifests share them.

import type { Input } from '@kubewire/analysis'
import { buildScenarioCluster, describeSkipped } from '@kubewire/analysis/internal'
import { once } from '@kubewire/kube-model/internal'
import { type Environment, findUnreadSubdirectories } from '@kubewire/manifests/internal'
import { inScenarioTerms } from '../cases/scenario-advice.ts'
import { readFiles } from '../input/read-input.ts'
import { type Output, writeStderrLines } from '../output/output.ts'

interface LoadedObjects {
  readonly input: Input
  /** Applies a scenario's own objects and settings to a copy. */
  clusterWith(keys: Parameters<typeof buildScenarioCluster>[1]): ReturnType<typeof buildScenarioCluster>
}

export type ClusterLoader = (paths: readonly string[], environment: Environment | undefined) => Promise<LoadedObjects>

/** Bounds the memory if each scenario has manifests or settings of its own. */
const maxKept = 8

export function createClusterLoader(output: Output): ClusterLoader {
  return keepRecent(async (paths, environment): Promise<LoadedObjects> => {
    const input = await readFiles({ filename: paths, recursive: false, ...(environment && { environment }) }, output)
    writeStderrLines(output, describeSkipped(input.skipped ?? []).map(inScenarioTerms))
    const subdirectories = once(() => findUnreadSubdirectories(paths))
    return { input, clusterWith: keepRecent((keys) => buildScenarioCluster(input, keys, subdirectories())) }
  })
}

/** Memoizes the most recently used results by the JSON of the arguments. */
function keepRecent<A extends readonly unknown[], T>(compute: (...args: A) => T): (...args: A) => T {
  const kept = new Map<string, T>()
  return (...args) => {
    const key = JSON.stringify(args)
    const value = kept.get(key) ?? compute(...args)
    kept.delete(key)
    kept.set(key, value)
    const [oldest = ''] = kept.keys()
    if (kept.size > maxKept) kept.delete(oldest)
    return value
  }
}
