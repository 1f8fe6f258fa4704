// The source of an earlier release, from the repository's history.

import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../packages/released-files.ts'

/** Writes the packages and `paths` of a commit into a directory, where they find today's versions of their dependencies. */
export function extractSource(commit: string, directory: string, paths: readonly string[]): void {
  const modules = join(directory, 'node_modules')
  const hoisted = join(root, 'node_modules/.pnpm/node_modules')
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(join(modules, '@kubewire'), { recursive: true })
  const words = ['archive', commit, 'packages', 'tsconfig.base.json', ...paths, ':(exclude)packages/*.test.ts']
  execFileSync('tar', ['-x', '-C', directory], { input: execFileSync('git', words, { cwd: root, maxBuffer: 1e9 }) })
  for (const name of readdirSync(hoisted))
    if (name !== '@kubewire') symlinkSync(join(hoisted, name), join(modules, name))
  // Its name up to 0.10.0.
  symlinkSync(join(hoisted, '@prometheus-io/client'), join(modules, 'prom-client'))
  for (const name of readdirSync(join(directory, 'packages')))
    symlinkSync(join(directory, 'packages', name), join(modules, '@kubewire', name))
}
