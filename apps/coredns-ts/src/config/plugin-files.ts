// Gives plugins access to files, such as hosts and zone files, and records which reads failed. Each loaded Corefile has
// its own record. A reload compares the old and new records, and fails if a file that is being served has become
// unreadable.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Ports } from '@kubewire/dns-core'
import { type FileError, fileErrorOf } from './file-error.ts'

/** The file functions that plugins receive (`ports`), and the results of their reads. */
export interface PluginFiles {
  readonly ports: Pick<Ports, 'readFile' | 'readBytes' | 'fileStamp' | 'listDirectory' | 'fileError'>
  /** Reports whether a plugin has read this path successfully, and has not found it missing since. */
  hasRead(path: string): boolean
  /**
   * Called on the files of a reloaded Corefile. Throws if its plugins failed to read a file that the `running`
   * Corefile has read, unless the file is missing or an earlier read by these plugins succeeded.
   */
  assertStillReadable(running: PluginFiles): void
}

export function createPluginFiles(): PluginFiles {
  const readPaths = new Set<string>()
  // The error of each path whose last read failed. `isAbsent` means a missing file, as opposed to an unreadable one.
  const errors = new Map<string, FileError>()
  // Runs a read and records its outcome. Returns `undefined` if the read fails.
  const recordRead = <T>(path: string, reader: () => T): T | undefined => {
    try {
      const content = reader()
      readPaths.add(path)
      errors.delete(path)
      return content
    } catch (cause) {
      const error = fileErrorOf(path, cause)
      if (error.isAbsent) readPaths.delete(path)
      errors.set(path, error)
      return undefined
    }
  }
  // Lists files recursively, without following symlinks to directories, like Go's filepath.Walk.
  const listDirectory = (path: string): string[] => {
    const entries = recordRead(path, () => readdirSync(path, { withFileTypes: true })) ?? []
    return entries.flatMap((entry) => {
      if (!entry.isDirectory()) return entry.name
      return listDirectory(join(path, entry.name)).map((name) => join(entry.name, name))
    })
  }
  return {
    ports: {
      readFile: (path) => recordRead(path, () => readFileSync(path, 'utf8')),
      readBytes: (path) => recordRead(path, () => readFileSync(path)),
      fileError(path) {
        const error = errors.get(path)
        // Forget a missing file once it is reported, because `assertStillReadable` needs only the other errors.
        if (error?.isAbsent) errors.delete(path)
        return error
      },
      fileStamp,
      listDirectory,
    },
    hasRead: (path) => readPaths.has(path),
    assertStillReadable(running) {
      for (const [path, { isAbsent, message }] of errors) {
        if (isAbsent || readPaths.has(path)) continue
        if (running.hasRead(path)) throw new Error(message)
      }
    },
  }
}

/** Returns a string that changes with the file's size or modification time, or `undefined` if `stat` fails. */
function fileStamp(path: string): string | undefined {
  try {
    const { size, mtimeMs } = statSync(path)
    return `${size} ${mtimeMs}`
  } catch {
    return undefined
  }
}
