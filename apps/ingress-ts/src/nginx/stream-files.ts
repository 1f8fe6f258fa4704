// The run directory of the nginx for streams: `streams/` in that of the first one.
//
//   nginx.conf  nginx.pid   control/ (0700: its sockets)   tables/ (the njs script, and the endpoints that it reads)
//   reserve (space for the tables on a full disk)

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

/** The directory. */
export interface StreamFiles {
  readonly runDir: string
  readonly configFile: string
  readonly statusSocket: string
  /** Makes `tables/` hold these files. They are written in this order, and each appears whole. */
  writeTables(tables: ReadonlyMap<string, string>): void
  /** Has the next call write every file, after another controller may have changed them. */
  forgetTables(): void
  /** Removes what a dead nginx leaves behind and a new one cannot bind. */
  removeSockets(): void
}

/** Its path. */
export const streamDirectoryOf = (runDir: string): string => resolve(runDir, 'streams')

/** Makes the directory. */
export function createStreamFiles(parent: string): StreamFiles {
  const runDir = streamDirectoryOf(parent)
  const [control, directory] = [join(runDir, 'control'), join(runDir, 'tables')]
  for (const path of [runDir, control, directory]) {
    mkdirSync(path, { recursive: true })
    chmodSync(path, path === control ? 0o700 : 0o755)
  }
  const reserve = join(runDir, 'reserve')
  const written = new Map<string, string>()
  let previous: ReadonlyMap<string, string> = new Map()
  return {
    runDir,
    configFile: join(runDir, 'nginx.conf'),
    statusSocket: join(control, 'status.sock'),
    writeTables: (tables) => {
      const beside = join(directory, `.${process.pid}`)
      for (const [name, content] of tables) {
        if (written.get(name) === content) continue
        writeWithReserve(beside, content, reserve)
        chmodSync(beside, 0o644)
        renameSync(beside, join(directory, name))
        written.set(name, content)
      }
      // A worker may just have read a row that names a backend of the previous call.
      const isKept = (name: string): boolean => tables.has(name) || (previous.has(name) && !/^(?:tcp|udp)-/.test(name))
      for (const name of readdirSync(directory).filter((one) => !isKept(one))) {
        rmSync(join(directory, name), { force: true })
        written.delete(name)
      }
      previous = tables
      refill(reserve)
    },
    forgetTables: () => written.clear(),
    removeSockets: () => {
      for (const name of readdirSync(control)) rmSync(join(control, name), { force: true })
    },
  }
}

const reserveBytes = 1 << 20
const blockBytes = 4096
const sizeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0

/** Frees only what the content needs, since whatever has filled the disk may take the rest. */
function writeWithReserve(file: string, content: string, reserve: string): void {
  try {
    writeFileSync(file, content)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC' || sizeOf(reserve) === 0) throw error
    truncateSync(reserve, Math.max(0, sizeOf(reserve) - content.length - blockBytes))
    writeWithReserve(file, content, reserve)
  }
}

function refill(reserve: string): void {
  try {
    appendFileSync(reserve, Buffer.alloc(reserveBytes - sizeOf(reserve)))
  } catch {
    // The tables are written, so a reserve that stays short is no failure. The next write fills it further.
  }
}
