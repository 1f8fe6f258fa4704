// An earlier release of the controller, built from the repository's history.

import { execSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleEntry } from '../../tools/build/bundle-entry.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Bundles the controller of a commit, with today's versions of its dependencies. */
export function bundleRelease(commit: string): Promise<string> {
  const dir = join(root, 'node_modules/.cache/released-ingress', commit)
  const hoisted = join(root, 'node_modules/.pnpm/node_modules')
  rmSync(dir, { recursive: true, force: true })
  mkdirSync(join(dir, 'node_modules/@kubewire'), { recursive: true })
  execSync(`git archive ${commit} packages apps/ingress-ts tsconfig.base.json | tar -x -C "${dir}"`, { cwd: root })
  for (const name of readdirSync(hoisted))
    if (name !== '@kubewire') symlinkSync(join(hoisted, name), join(dir, 'node_modules', name))
  for (const name of readdirSync(join(dir, 'packages')))
    symlinkSync(join(dir, 'packages', name), join(dir, 'node_modules/@kubewire', name))
  const lua = relative(root, join(dir, 'packages/nginx-gen/src/lua'))
  return bundleEntry(join(dir, 'apps/ingress-ts/src/main.ts'), join(dir, 'bundle'), lua)
}
