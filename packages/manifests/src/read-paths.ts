// Reports the paths that reading manifests depends on, for a program that reads them again when they change.

const listeners = new Set<(path: string) => void>()

/**
 * Calls `listener` with each path that a read looks at, also if the read then fails, until the result is called. A
 * chart stands for all its files, and another directory for its entries and manifests. A path need not exist.
 */
export function onPathRead(listener: (path: string) => void): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Reports paths to the listeners of `onPathRead`. */
export function notePathsRead(paths: readonly string[]): void {
  for (const listener of listeners) for (const path of paths) listener(path)
}
