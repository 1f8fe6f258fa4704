// The rules for reading a directory of manifests: which files count, when a file may be half-written, and which
// declaration wins if an object is declared twice. The programs that watch such a directory share them.

import type { Problem } from './problem.ts'

/** Reports whether a path names a manifest: a YAML or JSON file that is neither hidden nor a kustomization. */
export function isManifestName(path: string): boolean {
  const base = path.slice(path.lastIndexOf('/') + 1)
  return /\.(?:ya?ml|json)$/.test(base) && !base.startsWith('.') && !/^kustomization\.ya?ml$/.test(base)
}

/**
 * Reports whether a file's parsing problems include no syntax error (code `MODEL_YAML`). A file with one may be
 * half-written, so callers keep the objects that they last read from it instead of treating them as deleted.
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
