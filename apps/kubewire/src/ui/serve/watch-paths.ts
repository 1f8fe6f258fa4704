// Watches the input paths of `kubewire ui`, so that the page reloads when they change.

import { stat } from 'node:fs/promises'
import { watchDirectory, watchFile } from '@kubewire/daemon-kit'
import { merge, NEVER, type Observable, skip } from 'rxjs'

/**
 * Emits when one of the files, or a YAML or JSON file in one of the directories, changes. If a path is `-`, nothing is
 * watched, because standard input cannot be read again.
 */
export async function watchPaths(paths: readonly string[], isRecursive: boolean): Promise<Observable<unknown>> {
  if (paths.includes('-')) return NEVER
  const watched: Observable<unknown>[] = []
  for (const path of paths) {
    // A missing path is not an error here. Reading the input reports it.
    const isDirectory = await stat(path).then(
      (info) => info.isDirectory(),
      () => false,
    )
    const match = (name: string): boolean => /\.(?:ya?ml|json)$/.test(name) && (isRecursive || !name.includes('/'))
    // Skip the first value, which is the current content.
    watched.push(isDirectory ? watchDirectory(path, { match }).pipe(skip(1)) : watchFile(path).pipe(skip(1)))
  }
  return merge(...watched)
}
