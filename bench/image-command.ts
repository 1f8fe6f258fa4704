// The command that runs a daemon with the files, environment and V8 flags of its image.
// KUBEWIRE_NODE names the Node to run it on, and KUBEWIRE_CHECKOUT an installed checkout of another version.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { imageVariable } from '../test/harness/image-variable.ts'

export type Daemon = 'coredns-ts' | 'kube-proxy-ts' | 'ingress-ts'

export const daemonNode: string = process.env['KUBEWIRE_NODE'] ?? process.execPath
const defaultCheckout = process.env['KUBEWIRE_CHECKOUT'] ?? fileURLToPath(new URL('..', import.meta.url))
/** The directories with the files of each image, by daemon and checkout. */
const directories = new Map<string, string>()

/** Returns the program and the arguments that precede the daemon's own flags. */
export function imageCommand(daemon: Daemon, checkout = defaultCheckout): [string, ...string[]] {
  if (directories.size === 0) warnAboutNode()
  const key = `${daemon} ${checkout}`
  const directory = directories.get(key) ?? writeImageFiles(daemon, checkout)
  directories.set(key, directory)
  const options = imageVariable(daemon, 'NODE_OPTIONS', checkout) ?? ''
  const v8Flags = imageVariable(daemon, 'KUBEWIRE_V8_FLAGS', checkout)?.split(' ') ?? []
  // The image has no extra certificates, which Node would parse at startup.
  const environment = ['-u', 'NODE_EXTRA_CA_CERTS', `NODE_OPTIONS=${options}`]
  return ['env', ...environment, daemonNode, ...v8Flags, join(directory, 'main.js')]
}

/** The same Node must write and read the compile cache. */
function writeImageFiles(daemon: Daemon, checkout: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'kubewire-image-'))
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }))
  execFileSync(daemonNode, [join(checkout, 'tools/build/image-files.mjs'), daemon, directory])
  return directory
}

function warnAboutNode(): void {
  if (daemonNode === process.execPath)
    console.warn('The daemons share the pages of Node with the benchmark, which lowers their PSS; set KUBEWIRE_NODE')
  const hasCodeCache = execFileSync(daemonNode, ['-p', 'process.features.cached_builtins']).includes('true')
  if (!hasCodeCache)
    console.warn(`${daemonNode} has no built-in code cache, so the daemons start more slowly than in their images`)
}
