// The tarballs of `npm run pack`, for the check and the tests of the packages.

import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../setup/set-up.mjs'

/**
 * Packs the checkout, but only once in a run of `npm test`, which names a directory in KUBEWIRE_BUNDLES.
 *
 * @returns {readonly string[]} paths of the tarballs
 */
export function sharedTarballs() {
  const shared = process.env['KUBEWIRE_BUNDLES']
  const directory = join(shared ?? join(root, 'node_modules/.cache'), 'tarballs')
  if (shared === undefined) rmSync(directory, { recursive: true, force: true })
  if (!existsSync(directory)) execFileSync('npm', ['run', 'pack', '--', directory], { cwd: root, stdio: 'pipe' })
  return readdirSync(directory)
    .sort()
    .map((name) => join(directory, name))
}
