// `npm run pack -- DIRECTORY [PACKAGE…]`: writes the tarballs of these packages and of those that they need, or of all.
// Plain Node without dependencies, so that it works in a fresh clone.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { quietEnv, root } from '../setup/set-up.mjs'
import { quoteWord } from '../setup/shell-words.mjs'
import { neededPackages } from './needed-packages.mjs'
import { packPackages, pnpmCommand } from './pack-packages.mjs'

/** @type {import('node:child_process').ExecFileSyncOptions} */
const options = { cwd: root, env: quietEnv, stdio: ['ignore', 2, 2] }
const target = resolve(process.env['INIT_CWD'] ?? '.', process.argv[2] ?? 'tarballs')
const directories = readPackageArguments()
const install = pnpmCommand(['install', '--frozen-lockfile'])
execFileSync(install.program, install.args, options)
execFileSync('node_modules/.bin/tsc', ['-b', ...directories], options)
// `packPackages` empties its directory, and the user's may hold other files.
const scratch = mkdtempSync(join(tmpdir(), 'kubewire-pack-'))
await packPackages(scratch, { filters: directories.map((path) => `./${path}`) })
cpSync(scratch, target, { recursive: true })
rmSync(scratch, { recursive: true })
console.log(
  `In your project, install them together, with npm, pnpm or yarn:\n  npm add -D ${quoteWord(target)}/kubewire-*.tgz`,
)

function readPackageArguments() {
  try {
    return neededPackages(process.argv.slice(3))
  } catch (error) {
    console.error(error.message)
    return process.exit(2)
  }
}
