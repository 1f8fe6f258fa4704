// Creates the symlink `lua-HASH` to the controller's Lua code, in the directory of nginx's runtime files (`runDir`).
//
// A controller can take over an nginx that another controller version left running. That nginx must be reloaded before
// it is sent data, such as endpoints, that its Lua code cannot handle. HASH covers the Lua code, and the link's path
// appears in nginx.conf, so different code changes nginx.conf and causes that reload.

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { luaFiles } from '@kubewire/nginx-gen/internal'

const luaLinkPattern = /^lua-[0-9a-f]{12}$/

/**
 * Creates or replaces the link. By default it also removes the links of other versions: a running nginx has already
 * loaded their code, and no longer needs them.
 *
 * @param directory - the directory that contains the files listed in `luaFiles`
 * @param keepsOtherVersions - keeps the other links; used to restore this link while a controller of another version
 * may be running
 * @returns the path of the link
 */
export function linkLua(runDir: string, directory: string, keepsOtherVersions = false): string {
  const hash = createHash('sha256')
  for (const name of luaFiles) hash.update(`${name}\n`).update(readFileSync(join(directory, name)))
  const link = join(resolve(runDir), `lua-${hash.digest('hex').slice(0, 12)}`)
  // An existing link of the same name is removed in either case, because `symlinkSync` does not overwrite.
  const linksToRemove = keepsOtherVersions
    ? [basename(link)]
    : readdirSync(runDir).filter((name) => luaLinkPattern.test(name))
  for (const name of linksToRemove) rmSync(join(runDir, name), { force: true })
  symlinkSync(resolve(directory), link)
  return link
}

/** Returns the directory of the Lua files: `lua/` in or above the built program's directory, or in the source tree. */
export function findLuaDirectory(): string {
  const here = dirname(fileURLToPath(import.meta.url))
  const candidates = [join(here, 'lua'), join(here, '../lua'), join(here, '../../../../packages/nginx-gen/src/lua')]
  const found = candidates.find((candidate) => existsSync(join(candidate, luaFiles[0] ?? '')))
  if (found === undefined) throw new Error(`expected the Lua files in one of ${candidates.join(', ')}`)
  return found
}
