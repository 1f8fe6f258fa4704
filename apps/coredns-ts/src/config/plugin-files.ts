// Gives plugins access to files, such as hosts and zone files, and records which reads failed. `startInstance` creates
// one for each loaded configuration, so that a reload can fail rather than drop a file that is being served.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Ports } from '@kubewire/dns-core'
import { type FileError, fileErrorOf } from './file-error.ts'

/** The file functions that plugins receive (`ports`), and the results of their reads. */
export interface PluginFiles {
  readonly ports: Pick<Ports, 'readFile' | 'readBytes' | 'fileStamp' | 'listDirectory' | 'fileError'>
  /** Reports whether a plugin has read this path successfully, and has not found it missing since. */
  hasRead(path: string): boolean
  /** Throws if these plugins failed to read a file that still exists and that the running configuration has read. */
  requireFilesOf(running: PluginFiles): void
}

export function createPluginFiles(): PluginFiles {
  const readPaths = new Set<string>()
  const errors = new Map<string, FileError>()
  // Runs a read and records its outcome. Returns `undefined` if the read fails.
  const attempt = <T>(path: string, reader: () => T): T | undefined => {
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
    const entries = attempt(path, () => readdirSync(path, { withFileTypes: true })) ?? []
    return entries.flatMap((entry) => {
      if (!entry.isDirectory()) return entry.name
      return listDirectory(join(path, entry.name)).map((name) => join(entry.name, name))
    })
  }
  return {
    ports: {
      readFile: (path) => attempt(path, () => readFileSync(path, 'utf8')),
      readBytes: (path) => attempt(path, () => readFileSync(path)),
      fileError(path) {
        const error = errors.get(path)
        // Forget a missing file once it is reported, because `requireFilesOf` needs only the other errors.
        if (error?.isAbsent) errors.delete(path)
        return error
      },
      fileStamp,
      listDirectory,
    },
    hasRead: (path) => readPaths.has(path),
    requireFilesOf(running) {
      for (const [path, { isAbsent, message }] of errors) {
        if (isAbsent || readPaths.has(path)) continue
        if (running.hasRead(path)) throw new Error(message)
      }
    },
  }
}

function fileStamp(path: string): string | undefined {
  try {
    const { size, mtimeMs } = statSync(path)
    return `${size} ${mtimeMs}`
  } catch {
    return undefined
  }
}
