// Manages the files of the second nginx instance, which proxies TCP and UDP. They are in `streams/`, inside the
// controller's directory for runtime files (the main run directory):
//
// - nginx.conf, nginx.pid
// - control/: Unix sockets, mode 0700
// - tables/: an njs (nginx JavaScript) script and the files that it reads, so that endpoints can change without a
//   reload. Each port has a file (`tcp-*`, `udp-*`), whose rows refer to the files of backends.
// - keys/: the key pairs of TLS listeners, named by a hash of their content; mode 0750
// - hops/: the Unix sockets behind a port with both TLS modes; mode 0750
// - reserve: 1 MiB of padding, which is given up to write the tables when the disk is full

import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import type { ConfigFile } from '@kubewire/nginx-gen'
import { makeDirectory } from './nginx-files.ts'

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
  /** Writes the files that `keys/` does not have yet. */
  writeKeys(files: readonly ConfigFile[]): void
  removeKeysExcept(files: readonly ConfigFile[]): void
  /** Makes the next `writeTables` write every file, because another controller may have changed them. */
  invalidateTableCache(): void
  /** Removes the sockets of an nginx that has exited, which would prevent a new one from binding them. */
  removeSockets(): void
}

/** Returns the run directory of the TCP/UDP nginx, given the main one. */
export const streamDirectoryOf = (runDir: string): string => resolve(runDir, 'streams')

/** Creates the directory and its subdirectories inside the main run directory, `mainRunDir`. */
export function createStreamFiles(mainRunDir: string, workerGid?: number): StreamFiles {
  const runDir = makeDirectory(streamDirectoryOf(mainRunDir), '.', 0o755)
  const controlDir = makeDirectory(runDir, 'control', 0o700)
  const tablesDir = makeDirectory(runDir, 'tables', 0o755)
  const owner = workerGid === undefined ? undefined : { uid: 0, gid: workerGid }
  const keysDir = makeDirectory(runDir, 'keys', 0o750, owner)
  const hopsDir = makeDirectory(runDir, 'hops', 0o750, owner)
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
    writeKeys: (files) => {
      const tempFile = join(keysDir, `.${process.pid}`)
      for (const { name, content, encoding } of files) {
        if (existsSync(join(keysDir, name))) continue
        writeWithReserve(tempFile, Buffer.from(content, encoding), reserveFile)
        chmodSync(tempFile, 0o640)
        if (owner !== undefined) chownSync(tempFile, owner.uid, owner.gid)
        renameSync(tempFile, join(keysDir, name))
      }
    },
    removeKeysExcept: (files) => {
      const kept = new Set(files.map(({ name }) => name))
      for (const name of readdirSync(keysDir)) if (!kept.has(name)) rmSync(join(keysDir, name), { force: true })
    },
    invalidateTableCache: () => writtenContents.clear(),
    removeSockets: () => {
      for (const dir of [controlDir, hopsDir])
        for (const name of readdirSync(dir)) rmSync(join(dir, name), { force: true })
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
function writeWithReserve(file: string, content: string | Buffer, reserveFile: string): void {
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
