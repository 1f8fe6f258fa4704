// Files of the run directory: made at start, written beside and renamed, old content-addressed ones removed.
//
//   nginx.conf  nginx.pid  metrics.sock   lua-HASH → the Lua files beside our bundle (link-lua.ts)
//   control/ (0700: the control socket and its token)   files/ (password files, CAs)   temp/ (bodies)
//   sessions.sock  sessions/ (a file for each worker: sessions/worker-files.ts)
//   streams/ (the nginx for streams: stream-files.ts)

import { randomBytes } from 'node:crypto'
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { writeAtomic } from '@kubewire/daemon-kit'
import type { NamedFile } from '@kubewire/nginx-gen/quarantine'
import { StartError } from '../startup/start-checks.ts'
import { closedFolder } from './closed-folder.ts'
import { userIds } from './user-ids.ts'

/** The run directory. */
export interface NginxFiles {
  readonly runDir: string
  readonly configFile: string
  /** The candidate that is tested before it becomes `configFile`. */
  readonly candidateFile: string
  readonly controlSocket: string
  /** What the control socket demands of every request. Never log it. */
  readonly controlToken: string
  readonly filesDir: string
  readonly pidFile: string
  /** Buffered bodies and cached authentication responses. */
  readonly tempDir: string
  /** Sockets of SSL passthrough, which the workers connect to. */
  readonly streamDir: string
  /** Where the workers of both nginx note their sessions. */
  readonly sessionsDir: string
  /** Data for shared dictionaries that a reload creates (lua/kubewire/control.lua). */
  readonly seedFile: string
  /** The routing table of the configuration that nginx is about to read (lua/kubewire/route_tables.lua). */
  readonly routesFile: string
  /** The folder above that keeps the workers out, if one does: nothing in `files/` and `temp/` works then, nor metrics. */
  readonly closedFolder: string | undefined
  /** Writes the files that are missing; names are hashes of contents, so what is there is right. */
  writeFiles(files: readonly NamedFile[]): Promise<void>
  /** Removes files no configuration names any more. */
  removeFilesExcept(names: ReadonlySet<string>): void
  writeCandidate(text: string, file?: string): Promise<void>
  writeConfig(text: string): Promise<void>
  /** Removes what a dead nginx leaves behind and a new one cannot bind. */
  removeSockets(): void
}

/**
 * Makes the run directory. Sockets left by a dead process are removed, or nginx could not bind them.
 *
 * @param workerUser - as root: the user of nginx's workers, who reads `files/` and writes `temp/`
 * @param wantedTemp - used instead of `temp/` if it is writable
 */
export async function createNginxFiles(
  runDir: string,
  workerUser: string,
  wantedTemp: string = 'temp',
): Promise<NginxFiles> {
  const worker = process.getuid?.() === 0 ? await userIds(workerUser) : undefined
  const folder = (name: string, mode: number, owner?: { readonly uid: number; readonly gid: number }): string => {
    const path = resolve(runDir, name)
    mkdirSync(path, { recursive: true, mode })
    chmodSync(path, mode)
    if (owner !== undefined) chownSync(path, owner.uid, owner.gid)
    return path
  }
  makeRunDirectory(runDir)
  // Workers pass through it to `files/`, `temp/` and the metrics socket. A Pod's volume belongs to somebody else and is open.
  if (statSync(runDir).uid === process.geteuid?.()) chmodSync(runDir, 0o755)
  const control = folder('control', 0o700)
  const filesDir = folder('files', 0o750, worker && { uid: 0, gid: worker.gid })
  const isInside = wantedTemp === 'temp' || !isWritableDirectory(wantedTemp)
  const tempDir = isInside ? folder('temp', 0o700, worker) : resolve(wantedTemp)
  const streamDir = folder('stream', 0o750, worker && { uid: 0, gid: worker.gid })
  const seedFile = join(control, 'seed.json')
  const routesFile = join(control, 'routes')
  for (const file of [seedFile, routesFile]) rmSync(file, { force: true })
  folder('logs', 0o755)
  // COMPAT: nginx's default root has an index, so a snippet's `location = /` without a handler goes on to /index.html.
  writeFileSync(join(folder('html', 0o755), 'index.html'), '', { mode: 0o644 })
  const controlSocket = join(control, 'control.sock')
  const configFile = join(runDir, 'nginx.conf')
  const candidateFile = join(runDir, 'nginx.conf.candidate')
  return {
    runDir,
    tempDir,
    streamDir,
    sessionsDir: folder('sessions', 0o700, worker),
    seedFile,
    routesFile,
    configFile,
    candidateFile,
    controlSocket,
    controlToken: await keptToken(join(control, 'token')),
    filesDir,
    pidFile: join(runDir, 'nginx.pid'),
    closedFolder: worker && closedFolder(resolve(runDir), worker, statSync),
    writeFiles: async (files) => {
      for (const { name, content, isSecret, encoding = 'utf8' } of files) {
        const path = join(filesDir, name)
        if (existsSync(path)) continue
        await writeAtomic(path, Buffer.from(await content, encoding), { mode: isSecret ? 0o640 : 0o644 })
        if (worker !== undefined) chownSync(path, 0, worker.gid)
      }
    },
    removeFilesExcept: (names) => {
      for (const name of readdirSync(filesDir)) if (!names.has(name)) rmSync(join(filesDir, name), { force: true })
    },
    writeCandidate: async (text, file = candidateFile) => writeFileSync(file, text, { mode: 0o600 }),
    writeConfig: (text) => writeAtomic(configFile, text, { mode: 0o600 }),
    removeSockets: () => {
      for (const dir of [control, streamDir])
        for (const name of readdirSync(dir)) if (name !== 'token') rmSync(join(dir, name), { force: true })
    },
  }
}

/** A running nginx has read the token, so a controller that takes it over must use the same one. */
async function keptToken(file: string): Promise<string> {
  const found = existsSync(file) ? readFileSync(file, 'utf8') : ''
  if (/^[0-9a-f]{64}$/.test(found)) return found
  const token = randomBytes(32).toString('hex')
  await writeAtomic(file, token, { mode: 0o600 })
  return token
}

/** Throws StartError where it cannot be made or written: a user other than root needs a folder of his own. */
function makeRunDirectory(runDir: string): void {
  try {
    mkdirSync(runDir, { recursive: true, mode: 0o755 })
    accessSync(runDir, constants.W_OK | constants.X_OK)
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? error
    throw new StartError(`the run directory ${runDir} cannot be used (${code}); --run-directory names another one`)
  }
}

// nginx creates the subdirectories itself, closed to other users. In a shared /tmp another user may have taken the name.
function isWritableDirectory(path: string): boolean {
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 })
    accessSync(path, constants.W_OK | constants.X_OK)
    return [0, process.geteuid?.()].includes(lstatSync(path).uid)
  } catch {
    return false
  }
}
