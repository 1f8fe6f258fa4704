// Expands the path arguments of `kubewire test` into a list of scenario files.

import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { compareText } from '@kubewire/kube-model'
import { InputError } from '../exit-code.ts'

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

async function filesBelow(dir: string): Promise<readonly string[]> {
  const entries = await readdir(dir, { recursive: true, withFileTypes: true })
  return entries
    .filter((entry) => entry.isFile() && /\.ya?ml$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !path.includes('node_modules'))
    .sort(compareText)
}
