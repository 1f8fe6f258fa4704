// Reads the kustomization.yaml files of a repository without rendering them, so that `readManifests` can skip their
// patches and apply their namespaces. Files are identified by their normalized paths.

import { decodeDocuments } from '@kubewire/kube-model/manifest'
import type { ManifestFile } from './repository-files.ts'

/** Information about files, taken from the kustomizations that list them. */
export interface Kustomizations {
  /**
   * Returns whether a file is a kustomization or a patch that a kustomization lists, or `undefined` if it is neither.
   */
  roleOf(name: string): 'kustomization' | 'patch' | undefined
  /** Returns the `namespace` of the kustomization that lists the file as a resource. */
  namespaceOf(name: string): string | undefined
}

/** Reads the kustomizations without rendering them. */
export function readKustomizations(files: readonly ManifestFile[]): Kustomizations {
  const roles = new Map<string, 'kustomization' | 'patch'>()
  const namespaces = new Map<string, string>()
  for (const { name, text } of files.filter((file) => /(?:^|\/)kustomization\.ya?ml$/.test(file.name))) {
    roles.set(normalizePath(name), 'kustomization')
    const [document] = decodeDocuments(text)
    const fields = (document !== undefined && 'value' in document ? document.value : {}) as Record<string, unknown>
    // An entry is a path, or an object with a `path`. It is relative to the kustomization's directory, which appending
    // `/..` to the file name gives.
    const paths = (key: string): readonly string[] =>
      [fields[key] ?? []]
        .flat()
        .map((entry) => normalizePath(`${name}/../${(entry as { path?: string } | null)?.path ?? entry}`))
    for (const path of ['patches', 'patchesStrategicMerge', 'patchesJson6902'].flatMap(paths)) roles.set(path, 'patch')
    const { namespace } = fields
    if (typeof namespace === 'string') for (const path of paths('resources')) namespaces.set(path, namespace)
  }
  return {
    roleOf: (name) => roles.get(normalizePath(name)),
    namespaceOf: (name) => namespaces.get(normalizePath(name)),
  }
}

/** Returns the normalized path of a file's directory. */
export function directoryOf(name: string): string {
  return normalizePath(`${name}/..`)
}

function normalizePath(path: string): string {
  const parts: string[] = []
  for (const part of path.split(/[/\\]/)) {
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else if (part !== '.' && part !== '') parts.push(part)
  }
  return parts.join('/')
}
