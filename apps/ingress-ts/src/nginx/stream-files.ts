// Manages the files of the second nginx instance, which proxies TCP and UDP. They are in `streams/`, inside the
// controller's directory for runtime files (the main run directory):
//
// - nginx.conf, nginx.pid
// - control/: Unix sockets, mode 0700
// - tables/: an njs (nginx JavaScript) script and the files that it reads, so that endpoints can change without a
//   reload. Each port has a file (`tcp-*`, `udp-*`), whose rows refer to the files of backends.
// - reserve: 1 MiB of padding, which is given up to write the tables when the disk is full

import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'

/** The paths in the directory, and the operations on its files. */
export interface StreamFiles {
  readonly runDir: string
  readonly configFile: string
  readonly statusSocket: string
  /**
   * Writes the changed files to `tables/`, in order and each atomically. `tables` maps file names to contents. Files
   * that are no longer listed are removed: a port's file at once, and a backend's file at the next call.
   */
  writeTables(tables: ReadonlyMap<string, string>): void
  /** Makes the next `writeTables` write every file, because another controller may have changed them. */
  invalidateTableCache(): void
  /** Removes the sockets of an nginx that has exited, which would prevent a new one from binding them. */
  removeSockets(): void
}

/** Returns the run directory of the TCP/UDP nginx, given the main one. */
export const streamDirectoryOf = (runDir: string): string => resolve(runDir, 'streams')

/** Creates the directory and its subdirectories inside the main run directory, `mainRunDir`. */
export function createStreamFiles(mainRunDir: string): StreamFiles {
  const runDir = streamDirectoryOf(mainRunDir)
  const controlDir = join(runDir, 'control')
  const tablesDir = join(runDir, 'tables')
  for (const path of [runDir, controlDir, tablesDir]) {
    mkdirSync(path, { recursive: true })
    chmodSync(path, path === controlDir ? 0o700 : 0o755)
  }
  const reserveFile = join(runDir, 'reserve')
  const writtenContents = new Map<string, string>()
  let previousTables: ReadonlyMap<string, string> = new Map()
  return {
    runDir,
    configFile: join(runDir, 'nginx.conf'),
    statusSocket: join(controlDir, 'status.sock'),
    writeTables: (tables) => {
      const tempFile = join(tablesDir, `.${process.pid}`)
      for (const [name, content] of tables) {
        if (writtenContents.get(name) === content) continue
        writeWithReserve(tempFile, content, reserveFile)
        chmodSync(tempFile, 0o644)
        renameSync(tempFile, join(tablesDir, name))
        writtenContents.set(name, content)
      }
      // Keep a removed backend's file until the next call, because a worker may just have read a row that refers to it.
      const isKept = (name: string): boolean => {
        if (tables.has(name)) return true
        const isPortFile = /^(?:tcp|udp)-/.test(name)
        return previousTables.has(name) && !isPortFile
      }
      for (const name of readdirSync(tablesDir).filter((fileName) => !isKept(fileName))) {
        rmSync(join(tablesDir, name), { force: true })
        writtenContents.delete(name)
      }
      previousTables = tables
      refillReserve(reserveFile)
    },
    invalidateTableCache: () => writtenContents.clear(),
    removeSockets: () => {
      for (const name of readdirSync(controlDir)) rmSync(join(controlDir, name), { force: true })
    },
  }
}

const reserveBytes = 1024 * 1024
const blockBytes = 4096
const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0

/**
 * Writes a file. While the disk is full, it shrinks the reserve and tries again. Each attempt frees only the content's
 * length plus one disk block, because whatever filled the disk may take the rest.
 */
function writeWithReserve(file: string, content: string, reserveFile: string): void {
  try {
    writeFileSync(file, content)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC' || sizeOf(reserveFile) === 0) throw error
    truncateSync(reserveFile, Math.max(0, sizeOf(reserveFile) - content.length - blockBytes))
    writeWithReserve(file, content, reserveFile)
  }
}

function refillReserve(reserveFile: string): void {
  try {
    appendFileSync(reserveFile, Buffer.alloc(reserveBytes - sizeOf(reserveFile)))
  } catch {
    // The tables have been written, so this is not an error. The next `writeTables` tries to refill the reserve again.
  }
}
