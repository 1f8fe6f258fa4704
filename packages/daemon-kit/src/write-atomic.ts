// Replaces a file atomically, so that readers see either the old or the new content, even after a crash.

import { open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'

/**
 * Writes `data` to a temporary file in the same directory, syncs it to disk and renames it to `path`. On an error, the
 * old file is unchanged and the temporary file is removed.
 *
 * @param options.mode - permission bits of the new file, before the umask is applied; default 0o644
 */
export async function writeAtomic(
  path: string,
  data: string | Uint8Array,
  options: { readonly mode?: number } = {},
): Promise<void> {
  // The process ID and the counter give concurrent writes different temporary files.
  counter += 1
  const tempPath = join(dirname(path), `.${basename(path)}.${process.pid}.${counter}`)
  try {
    const file = await open(tempPath, 'wx', options.mode ?? 0o644)
    try {
      await file.writeFile(data)
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(tempPath, path)
  } catch (error) {
    await rm(tempPath, { force: true })
    throw error
  }
}

// The number of writes that this process has started.
let counter = 0
