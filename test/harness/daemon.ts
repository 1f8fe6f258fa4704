// Our executables as processes: bundled from source, started (in a namespace), waited for.
// Bundles lie under node_modules/.cache; those of processes that are gone are removed. Each test process has its own.
// Where KUBEWIRE_BUNDLES names a directory, a whole run builds each bundle once, there.

import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { cpSync, existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleEntry, bundlePage, executables } from '../../tools/build/bundle-entry.mjs'
import type { Netns } from './netns.ts'
import { type ProgramOptions, type RunningProgram, startProgram } from './process.ts'

/** An executable of ours, or the path of any TypeScript entry file. */
export type DaemonName = keyof typeof executables | `${string}.ts`

/** What to start and when it counts as started. */
export interface DaemonOptions extends Omit<ProgramOptions, 'program'> {
  readonly daemon: DaemonName
  /** Where; this process's own namespace when absent. */
  readonly netns?: Netns
  /** Polled until it returns true. Without it, the daemon counts as ready at once. */
  readonly isReady?: (daemon: RunningProgram) => boolean | Promise<boolean>
  /** Limit for that, 60 s when absent. */
  readonly readyLimitMs?: number
  /** Shell commands before it in the same mount namespace, which is its own where `netns` is given. */
  readonly prepare?: string
}

/** How Node is started. */
export interface NodeRuntime {
  readonly command: readonly string[]
  readonly env?: ProgramOptions['env']
}

/** Benchmarks and the `timed` stage run the daemons unchanged. */
const isMeasured = process.env['VITEST'] === undefined || process.env['KUBEWIRE_STAGE_NAME'] === 'timed'
/** Source maps slow down every start, so only tests that are run singly load them. */
const hasSourceMaps = !isMeasured && process.env['KUBEWIRE_WHOLE_RUN'] === undefined
const ownNode: NodeRuntime = { command: [process.execPath, ...(hasSourceMaps ? ['--enable-source-maps'] : [])] }
let node = ownNode

/** Chooses the Node for every later `startDaemon`; `undefined` goes back to that of this process. */
export function useNode(runtime: NodeRuntime | undefined): void {
  node = runtime ?? ownNode
}

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
const cacheDir = join(root, 'node_modules/.cache/test-bundles')
/** See stored-rsa-key.ts. */
const reusesKey = !isMeasured
const storedKey = 'test/harness/stored-rsa-key.ts'
const bundles = new Map<string, Promise<string>>()

/**
 * Starts an executable from source. It is ended by `stop`, by closing its namespace, or with this process.
 *
 * @throws Error with the output when it ends, or is not ready in time
 */
export async function startDaemon(options: DaemonOptions): Promise<RunningProgram> {
  const { daemon, netns, isReady, readyLimitMs = 60_000, prepare, ...rest } = options
  const file = await bundleDaemon(daemon)
  const preload = daemon === 'mini-apiserver' && reusesKey ? [`--import=${await bundleDaemon(storedKey)}`] : []
  const words = [...node.command, ...preload, file, ...(options.args ?? [])]
  const all = prepare === undefined ? words : ['sh', '-c', `${prepare}; exec "$0" "$@"`, ...words]
  const program = { ...rest, env: { ...node.env, ...rest.env }, program: all[0] as string, args: all.slice(1) }
  const running = netns === undefined ? startProgram(program) : netns.start(program)
  if (isReady === undefined) return running
  try {
    await running.waitUntil(() => isReady(running), readyLimitMs)
  } catch (error) {
    await running.stop('SIGKILL')
    throw error
  }
  return running
}

/** The bundled file of an executable, for whoever starts it in another way. */
export function bundleDaemon(daemon: DaemonName): Promise<string> {
  let bundle = bundles.get(daemon)
  if (bundle === undefined) {
    if (bundles.size === 0) prepareCache()
    const outDir = join(cacheDir, String(process.pid), String(bundles.size))
    const shared = process.env['KUBEWIRE_BUNDLES']
    bundle = shared && !isAbsolute(daemon) ? copyShared(daemon, shared, outDir) : bundleOne(daemon, outDir)
    bundles.set(daemon, bundle)
  }
  return bundle
}

/** A copy, because a test may change its bundle. */
async function copyShared(daemon: DaemonName, shared: string, outDir: string): Promise<string> {
  const kept = join(shared, entryOf(daemon).replaceAll('/', '-'))
  if (!existsSync(kept)) {
    const partial = `${kept}.${randomUUID()}`
    await bundleOne(daemon, partial)
    try {
      renameSync(partial, kept)
    } catch (error) {
      // Another process may have finished first.
      if (!existsSync(kept)) throw error
    }
  }
  cpSync(kept, outDir, { recursive: true })
  return join(outDir, 'main.js')
}

function entryOf(daemon: DaemonName): string {
  if (daemon === 'ingress-ts' && reusesKey) return 'test/harness/ingress-main.ts'
  return daemon in executables ? executables[daemon as keyof typeof executables].entry : daemon
}

async function bundleOne(daemon: DaemonName, outDir: string): Promise<string> {
  const { lua, page } = executables[daemon as keyof typeof executables] ?? {}
  const file = await bundleEntry(entryOf(daemon), outDir, lua)
  if (page !== undefined) await bundlePage(page, join(outDir, 'ui'))
  if (reusesKey && (daemon === 'ingress-ts' || daemon === storedKey)) {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    writeFileSync(join(outDir, 'rsa-key.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }))
  }
  return file
}

function prepareCache(): void {
  for (const pid of existsSync(cacheDir) ? readdirSync(cacheDir) : []) {
    if (!existsSync(join('/proc', pid))) rmSync(join(cacheDir, pid), { recursive: true, force: true })
  }
  process.on('exit', () => rmSync(join(cacheDir, String(process.pid)), { recursive: true, force: true }))
}
