// The rules for reading a directory of manifests: which files count, and which declaration wins if an object is
// declared twice. Every program that watches such a directory shares them.

import type { Problem } from './problem.ts'

/** Reports whether a path names a manifest: a YAML or JSON file that is neither hidden nor a kustomization. */
export function isManifestName(path: string): boolean {
  const base = path.slice(path.lastIndexOf('/') + 1)
  return /\.(?:ya?ml|json)$/.test(base) && !base.startsWith('.') && !/^kustomization\.ya?ml$/.test(base)
}

/**
 * Reports whether a file parsed without syntax errors, given its problems. If it did not, it may be half-written, and
 * callers keep its previous objects, so that an editor that saves in two steps deletes nothing.
 */
export function isWholeManifest(problems: readonly Problem[]): boolean {
  return problems.every(({ code }) => code !== 'MODEL_YAML')
}

/**
 * Indexes the declarations of several files by key. The first declaration of a key wins, and later ones are returned in
 * `repeated`.
 */
export function firstDeclarations<T>(
  files: Iterable<readonly T[]>,
  keyOf: (declared: T) => string,
): {
  readonly byKey: ReadonlyMap<string, T>
  readonly repeated: readonly { readonly again: T; readonly first: T }[]
} {
  const byKey = new Map<string, T>()
  const repeated: { again: T; first: T }[] = []
  for (const file of files) {
    for (const declaration of file) {
      const key = keyOf(declaration)
      const first = byKey.get(key)
      if (first === undefined) byKey.set(key, declaration)
      else repeated.push({ again: declaration, first })
    }
  }
  return { byKey, repeated }
}
