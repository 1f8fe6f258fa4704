// The nginx of Debian testing with its modules, unpacked into the cache. Nothing is installed: the tests that run on it see it
// in place of the machine's nginx, in a mount namespace of their own. Plain Node without dependencies.

import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { machine } from 'node:os'
import { join } from 'node:path'
import { systemPackages } from './system-packages.mjs'
import { unpackPackages } from './unpack-packages.mjs'
import { cache } from './upstream-programs.mjs'

/** Debian testing, by its name, so that it keeps nginx 1.30 when it is released. */
const release = 'forky'
const directory = join(cache, `nginx-${release}`)
const libraries = `usr/lib/${machine()}-linux-gnu`
const replaced = ['usr/sbin/nginx', 'usr/share/lua', `${libraries}/lua`]
/** Where its libraries and modules appear. Workers and tests drop root, and may then not enter the cache. */
const mountPoint = '/usr/lib/nginx'

export function hasNewerNginx() {
  return existsSync(join(directory, 'usr/sbin/nginx'))
}

/** Downloads it unless it is there. It needs apt and patchelf, and says what has failed. */
export function provideNewerNginx() {
  if (hasNewerNginx()) return
  console.log(`getting the nginx of Debian testing, into ${directory}`)
  const partial = `${directory}.partial`
  try {
    rmSync(partial, { recursive: true, force: true })
    const packages = [...systemPackages.keys()].filter((name) => /nginx|^lua-/.test(name))
    unpackPackages(partial, { release, packages })
    symlinkSync('usr/lib/nginx/modules', join(partial, 'modules'))
    useOwnLibraries(partial)
    renameSync(partial, directory)
  } catch (error) {
    console.log(`failed to get the nginx of Debian testing: ${error.message}`)
  }
}

/**
 * The command that runs `command` with that nginx. It needs root.
 *
 * @param {readonly string[]} command
 */
export function withNewerNginx(command) {
  const mounts = [`mount --bind "$0" ${mountPoint}`, ...replaced.map((path) => `mount --bind "$0/${path}" /${path}`)]
  return ['unshare', '--mount', 'sh', '-ec', `${mounts.join('; ')}; nginx -v; exec "$@"`, directory, ...command]
}

/** Started through the loader instead, nginx could not set its process title, which the controller reads. */
function useOwnLibraries(root) {
  const loader = readdirSync(join(root, libraries)).find((name) => name.startsWith('ld-linux'))
  const [path, binary] = [`${mountPoint}/${libraries}`, join(root, 'usr/sbin/nginx')]
  execFileSync('patchelf', ['--set-interpreter', `${path}/${loader}`, '--force-rpath', '--set-rpath', path, binary])
}
