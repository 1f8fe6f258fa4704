// Expands the path arguments of `kubewire test` into a list of scenario files.

import { existsSync } from 'node:fs'
import { readdir, realpath, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { compareText } from '@kubewire/kube-model'
import { isDirectory, isInside, readFileText } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { resemblesScenario } from './read-case.ts'

/**
 * Returns the given files, with each directory replaced by its YAML files (sorted, recursive, without node_modules).
 *
 * @throws InputError when a path cannot be read, or a directory contains no YAML file
 */
export async function findCaseFiles(paths: readonly string[]): Promise<readonly string[]> {
  const found: string[] = []
  for (const path of paths) {
    const info = await stat(path).catch((cause: unknown) => {
      throw new InputError(`cannot read scenarios: ${path} does not exist`, { cause })
    })
    const files = info.isDirectory() ? await filesBelow(path) : [path]
    if (files.length === 0) throw new InputError(`no YAML files in ${path}; --init creates example scenarios`)
    found.push(...files)
  }
  return found
}

/**
 * A link may lead to any YAML, such as a values file. A broken one counts, so that reading it fails, unless it is the
 * lock file of an editor.
 */
function mayBeLinkedScenario(path: string): boolean {
  return existsSync(path) ? resemblesScenario(readFileText(path)) : !basename(path).startsWith('.#')
}

/** Follows symbolic links. */
async function filesBelow(dir: string, ancestors: readonly string[] = []): Promise<readonly string[]> {
  const real = await realpath(dir)
  if (ancestors.some((ancestor) => isInside(ancestor, real))) return []
  const found: string[] = []
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name)
    if (entry.name === 'node_modules') continue
    const files = isDirectory(path)
      ? await filesBelow(path, [...ancestors, real])
      : [path].filter((file) => /\.ya?ml$/.test(file))
    found.push(...(entry.isSymbolicLink() ? files.filter(mayBeLinkedScenario) : files))
  }
  return found.sort(compareText)
}
