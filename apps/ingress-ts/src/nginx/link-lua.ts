// Links the Lua code into the run directory as `lua-HASH`, where HASH covers its content. That path appears in
// nginx.conf, so different Lua code means a different configuration. An nginx taken over from another controller
// version is therefore reloaded before it receives data that its Lua code cannot handle.

import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { luaFiles } from '@kubewire/nginx-gen'

const linkName = /^lua-[0-9a-f]{12}$/

/**
 * Creates the link, and removes those of other versions. nginx has already loaded their code, and no longer needs them.
 *
 * @param directory - the directory that contains the files listed in `luaFiles`
 * @param keepsOthers - keeps the other links; used to restore this link while a controller of another version may be
 * running
 * @returns the path of the link
 */
export function linkLua(runDir: string, directory: string, keepsOthers = false): string {
  const hash = createHash('sha256')
  for (const name of luaFiles) hash.update(`${name}\n`).update(readFileSync(join(directory, name)))
  const link = join(resolve(runDir), `lua-${hash.digest('hex').slice(0, 12)}`)
  const oldLinks = keepsOthers ? [basename(link)] : readdirSync(runDir).filter((name) => linkName.test(name))
  for (const name of oldLinks) rmSync(join(runDir, name), { force: true })
  symlinkSync(resolve(directory), link)
  return link
}

/** Returns the directory of the Lua files: next to the bundle, or in the source tree. */
export function luaDirectory(): string {
  const here = dirname(fileURLToPath(import.meta.url))
  const candidates = [join(here, 'lua'), join(here, '../lua'), join(here, '../../../../packages/nginx-gen/src/lua')]
  const found = candidates.find((candidate) => existsSync(join(candidate, luaFiles[0] ?? '')))
  if (found === undefined) throw new Error(`expected the Lua files in one of ${candidates.join(', ')}`)
  return found
}
