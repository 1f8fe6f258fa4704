// Expands the path arguments of `kubewire test` into a list of scenario files.

import { readdir, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { compareText } from '@kubewire/kube-model'
import { isDirectory, isInside, readFileText } from '@kubewire/manifests/internal'
import { InputError } from '../exit-code.ts'
import { hasAssertionKey } from './read-case.ts'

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

/** Follows symbolic links. A broken link to a YAML file is returned, so that reading it fails. */
async function filesBelow(dir: string, ancestors: readonly string[] = []): Promise<readonly string[]> {
  const real = await realpath(dir)
  if (ancestors.some((ancestor) => isInside(ancestor, real))) return []
  const found: string[] = []
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const path = join(dir, entry.name)
    if (!isDirectory(path)) found.push(...(/\.ya?ml$/.test(entry.name) ? [path] : []))
    else if (entry.name !== 'node_modules') {
      const below = await filesBelow(path, [...ancestors, real])
      // A linked directory may be that of the manifests, with their values files.
      found.push(...(entry.isSymbolicLink() ? below.filter((file) => hasAssertionKey(readFileText(file))) : below))
    }
  }
  return found.sort(compareText)
}
