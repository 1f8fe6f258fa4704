// Downloads and images, kept in the user's cache directory so that every checkout shares them.

import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { run } from './run.ts'

/** Safe to delete while no e2e cluster is up. */
export const cacheDirectory = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'kubewire')

export function sha256(content: string): string {
  return createHash('sha256').update(content).digest('hex')
}

/** The directory that `fill` wrote for these inputs, now or in an earlier run. An entry appears only when complete. */
export async function cached(
  name: string,
  inputs: readonly string[],
  fill: (directory: string) => Promise<unknown>,
): Promise<string> {
  const entry = join(cacheDirectory, `${name}-${sha256(inputs.join('\0')).slice(0, 16)}`)
  if (existsSync(entry)) return entry
  mkdirSync(cacheDirectory, { recursive: true })
  const partial = mkdtempSync(`${entry}.partial-`)
  try {
    await fill(partial)
    // A concurrent run may have finished first.
    if (!existsSync(entry)) renameSync(partial, entry)
  } finally {
    rmSync(partial, { recursive: true, force: true })
  }
  return entry
}

/** The prefix of a conda-forge environment with these packages. */
export async function condaEnvironment(packages: readonly string[]): Promise<string> {
  const create = ['micromamba', 'create', '--yes', '--quiet', '--override-channels', '--channel', 'conda-forge']
  const entry = await cached('conda', packages, (directory) =>
    run([...create, '--prefix', join(directory, 'env'), ...packages]),
  )
  return join(entry, 'env')
}
