// Creates nginx's run directory (`--run-directory`) at startup, and writes the files in it. It contains:
//
// - nginx.conf, nginx.pid
// - lua-HASH: a link to the Lua code (link-lua.ts)
// - control/: the socket over which the controller updates nginx without a reload, and its token; mode 0700
// - files/: password files and CA certificates, named by a hash of their content
// - temp/: buffered bodies
// - stream/: the Unix sockets of SSL passthrough
// - logs/, html/: nginx's default log directory and document root
// - metrics.sock, sessions.sock: the controller's sockets for nginx's workers
// - sessions/: a file for each worker, about its open requests and streams (sessions/worker-files.ts)
// - streams/: the run directory of a second nginx, which serves the TCP and UDP ports (stream-files.ts)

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
import { StartError } from '../start-error.ts'
import { findInaccessibleDirectory } from './inaccessible-directory.ts'
import { lookUpUserIds, type UserIds } from './user-ids.ts'

/** The paths in the run directory, and the operations on its files. */
export interface NginxFiles {
  readonly runDir: string
  readonly configFile: string
  /** Where a configuration is written for `nginx -t`, before it is written to `configFile`. */
  readonly candidateFile: string
  readonly controlSocket: string
  /** The bearer token that the control socket requires. Never log it. */
  readonly controlToken: string
  readonly filesDir: string
  /** The group of nginx's workers, if the controller runs as root. */
  readonly workerGid: number | undefined
  readonly pidFile: string
  /** The directory for buffered bodies and cached authentication responses. */
  readonly tempDir: string
  /**
   * `stream/`, the directory for the Unix sockets of SSL passthrough, which the workers connect to. It is not
   * `streams/`, which belongs to the TCP/UDP nginx.
   */
  readonly streamDir: string
  /** The directory for the files of both nginx instances' workers about their sessions (open requests and streams). */
  readonly sessionsDir: string
  /** The backends and certificates with which nginx fills a `lua_shared_dict` that a reload creates or resizes. */
  readonly sharedDictSeedFile: string
  /** The routing table for the configuration that nginx is about to load (lua/kubewire/route_tables.lua). */
  readonly routesFile: string
  /**
   * A parent directory that the workers cannot traverse, if there is one. They then cannot use `files/`, `temp/` or the
   * metrics socket.
   */
  readonly inaccessibleDirectory: string | undefined
  /** Writes files into `files/`. An existing file is skipped, because its name is a hash of its content. */
  writeFiles(files: readonly NamedFile[]): Promise<void>
  /** Removes everything in `files/` except the given names. */
  removeFilesExcept(names: ReadonlySet<string>): void
  /** Writes a configuration for `nginx -t` to `file`, which defaults to `candidateFile`. */
  writeCandidate(text: string, file?: string): Promise<void>
  writeConfig(text: string): Promise<void>
  /**
   * Removes the sockets of an nginx that has exited, which would prevent a new one from binding them. It empties
   * `control/` and `streamDir`, except for the token.
   */
  removeSockets(): void
}

/**
 * Creates the run directory and its subdirectories, or reuses existing ones.
 *
 * @param workerUser - the user of nginx's workers, which read `files/` and write `temp/`; used only when running as
 * root
 * @param preferredTempDir - a directory to use instead of `temp/`, if it is writable and owned by root or this user;
 * the default, `'temp'`, selects `temp/` in the run directory
 */
export async function createNginxFiles(
  runDir: string,
  workerUser: string,
  preferredTempDir = 'temp',
): Promise<NginxFiles> {
  // Only root can give files to the workers' user. Otherwise the workers run as this process's user.
  const workerIds = process.getuid?.() === 0 ? await lookUpUserIds(workerUser) : undefined
  const { controlDir, filesDir, tempDir, streamDir } = createDirectories(runDir, workerIds, preferredTempDir)
  const sharedDictSeedFile = join(controlDir, 'seed.json')
  const routesFile = join(controlDir, 'routes')
  for (const file of [sharedDictSeedFile, routesFile]) rmSync(file, { force: true })
  makeDirectory(runDir, 'logs', 0o755)
  // COMPAT: nginx's default document root contains an index file, so a `location = /` without a handler, as a snippet
  // annotation may define, redirects internally to /index.html. An empty file preserves that behavior.
  writeFileSync(join(makeDirectory(runDir, 'html', 0o755), 'index.html'), '', { mode: 0o644 })
  const controlSocket = join(controlDir, 'control.sock')
  const configFile = join(runDir, 'nginx.conf')
  const candidateFile = join(runDir, 'nginx.conf.candidate')
  return {
    runDir,
    tempDir,
    streamDir,
    sessionsDir: makeDirectory(runDir, 'sessions', 0o700, workerIds),
    sharedDictSeedFile,
    routesFile,
    configFile,
    candidateFile,
    controlSocket,
    controlToken: await readOrCreateToken(join(controlDir, 'token')),
    filesDir,
    workerGid: workerIds?.gid,
    pidFile: join(runDir, 'nginx.pid'),
    inaccessibleDirectory: workerIds && findInaccessibleDirectory(resolve(runDir), workerIds, statSync),
    writeFiles: async (files) => {
      for (const { name, content, isSecret, encoding = 'utf8' } of files) {
        const path = join(filesDir, name)
        if (existsSync(path)) continue
        await writeAtomic(path, Buffer.from(await content, encoding), { mode: isSecret ? 0o640 : 0o644 })
        if (workerIds !== undefined) chownSync(path, 0, workerIds.gid)
      }
    },
    removeFilesExcept: (names) => {
      for (const name of readdirSync(filesDir)) if (!names.has(name)) rmSync(join(filesDir, name), { force: true })
    },
    writeCandidate: async (text, file = candidateFile) => writeFileSync(file, text, { mode: 0o600 }),
    writeConfig: (text) => writeAtomic(configFile, text, { mode: 0o600 }),
    removeSockets: () => {
      for (const dir of [controlDir, streamDir])
        for (const name of readdirSync(dir)) if (name !== 'token') rmSync(join(dir, name), { force: true })
    },
  }
}

/** Creates the run directory, `control/`, `files/`, `stream/` and the temporary directory. */
function createDirectories(
  runDir: string,
  workerIds: UserIds | undefined,
  preferredTempDir: string,
): Record<'controlDir' | 'filesDir' | 'tempDir' | 'streamDir', string> {
  makeRunDirectory(runDir)
  // Workers must traverse the run directory to reach `files/`, `temp/` and the metrics socket. Its mode is set only if
  // this user owns it. A mounted Pod volume may have another owner, but is already accessible.
  if (statSync(runDir).uid === process.geteuid?.()) chmodSync(runDir, 0o755)
  const controlDir = makeDirectory(runDir, 'control', 0o700)
  const rootAndWorkerGroup = workerIds && { uid: 0, gid: workerIds.gid }
  const filesDir = makeDirectory(runDir, 'files', 0o750, rootAndWorkerGroup)
  const usesRunDirTemp = preferredTempDir === 'temp' || !ensureSafeTempDirectory(preferredTempDir)
  const tempDir = usesRunDirTemp ? makeDirectory(runDir, 'temp', 0o700, workerIds) : resolve(preferredTempDir)
  const streamDir = makeDirectory(runDir, 'stream', 0o750, rootAndWorkerGroup)
  return { controlDir, filesDir, tempDir, streamDir }
}

/** Creates or reuses a subdirectory, sets its mode and owner, and returns its absolute path. */
export function makeDirectory(runDir: string, name: string, mode: number, owner?: UserIds): string {
  const path = resolve(runDir, name)
  mkdirSync(path, { recursive: true, mode })
  chmodSync(path, mode)
  if (owner !== undefined) chownSync(path, owner.uid, owner.gid)
  return path
}

/**
 * Returns the token in `file`, creating it if needed. A running nginx has already read the token, so a controller that
 * takes over must reuse it.
 */
async function readOrCreateToken(file: string): Promise<string> {
  const storedToken = existsSync(file) ? readFileSync(file, 'utf8') : ''
  if (/^[0-9a-f]{64}$/.test(storedToken)) return storedToken
  const token = randomBytes(32).toString('hex')
  await writeAtomic(file, token, { mode: 0o600 })
  return token
}

/**
 * Throws `StartError` if the directory cannot be created or written, as when a non-root user has no access to the
 * default run directory.
 */
function makeRunDirectory(runDir: string): void {
  try {
    mkdirSync(runDir, { recursive: true, mode: 0o755 })
    accessSync(runDir, constants.W_OK | constants.X_OK)
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? error
    throw new StartError(`the run directory ${runDir} cannot be used (${code}); --run-directory names another one`)
  }
}

// Creates the directory if needed, and reports whether it is writable and owned by root or this user. The owner matters
// because in a shared /tmp another user may have created it first. nginx itself creates the subdirectories, which other
// users cannot read.
function ensureSafeTempDirectory(path: string): boolean {
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 })
    accessSync(path, constants.W_OK | constants.X_OK)
    return [0, process.geteuid?.()].includes(lstatSync(path).uid)
  } catch {
    return false
  }
}
