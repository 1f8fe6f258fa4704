// The `prepare` and `prepublish` steps when this repository is installed from git: bundles the executables that
// package.json names. Plain Node without dependencies. As `prepare`, it does nothing in a checkout that pnpm manages.

import { execFileSync } from 'node:child_process'
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pnpm, quietEnv, root } from './set-up.mjs'

if (!existsSync(join(root, 'node_modules/.pnpm'))) {
  // npm hands down the settings of the outer installation, which would redirect this one.
  const outer = /^npm_config_(?:global|prefix|local_prefix|location|omit|force|save.*|package.*)$/i
  const env = Object.fromEntries(Object.entries(quietEnv).filter(([name]) => !outer.test(name)))
  /** @type {import('node:child_process').ExecFileSyncOptions} */
  const options = { cwd: root, env, stdio: ['ignore', 2, 2] }
  rmSync(join(root, 'node_modules'), { recursive: true, force: true })
  execFileSync(
    'npx',
    ['--yes', '--prefer-offline', pnpm, 'install', '--frozen-lockfile', '--prod=false', '--ignore-scripts'],
    options,
  )
  execFileSync(process.execPath, ['tools/bundle.mjs'], options)
} else if (process.env['npm_lifecycle_event'] === 'prepublish') {
  // pnpm installs a git dependency's own dependencies as in any checkout, and then runs this script.
  execFileSync(process.execPath, ['tools/bundle.mjs'], { cwd: root, stdio: 'inherit' })
}
