// When root runs the demo or the tests in a user's checkout, that user installs and builds, and keeps every file.
// Plain Node without dependencies.

import { spawnSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const checkout = fileURLToPath(new URL('../..', import.meta.url))
const owner = findOwner()

/** Whether this is root, in the checkout of another user. */
export const hasOtherOwner = owner !== undefined

/**
 * The options of `spawn` for a child that needs no root.
 *
 * @param {NodeJS.ProcessEnv} env
 * @returns {{ env: NodeJS.ProcessEnv, uid?: number, gid?: number }}
 */
export function asOwner(env) {
  if (owner === undefined) return { env }
  // npm hands down the paths in root's home.
  const own = {
    HOME: owner.homedir,
    USER: owner.username,
    npm_config_cache: undefined,
    npm_config_userconfig: undefined,
  }
  return { uid: owner.uid, gid: owner.gid, env: { ...env, ...own } }
}

/** Gives the owner what root has written in the checkout, except hard links to the store of root's pnpm. */
export function returnFilesToOwner() {
  if (owner === undefined) return
  const ofRoot = ['-xdev', '-user', '0', '(', '-type', 'd', '-o', '-links', '1', ')']
  spawnSync('find', [checkout, ...ofRoot, '-exec', 'chown', '-h', `${owner.uid}:${owner.gid}`, '{}', '+'])
}

/** @returns {import('node:os').UserInfo<string> | undefined} */
function findOwner() {
  const { uid, gid } = statSync(checkout)
  if (process.getuid?.() !== 0 || uid === 0) return undefined
  // A checkout that is only mounted into a container has an owner who cannot install there.
  const hasInstalled = statSync(join(checkout, 'node_modules'), { throwIfNoEntry: false })?.uid === uid
  if (process.env['SUDO_UID'] !== String(uid) && !hasInstalled) return undefined
  const found = spawnSync(process.execPath, ['-p', 'JSON.stringify(os.userInfo())'], { uid, gid, encoding: 'utf8' })
  return found.status === 0 ? JSON.parse(found.stdout) : undefined
}
