// Keeps the text of the pipes that the command line names, because a pipe can be read only once.

import { rmSync, statSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFileOrStdin } from '../../input/read-text.ts'
import type { Output } from '../../output/output.ts'
import { watchShutdownSignals } from '../../up/until-signal.ts'

/** Reads `-`, and the paths that are neither a regular file nor a directory. Returns their texts by path. */
export async function readPipes(paths: readonly string[], output: Output): Promise<ReadonlyMap<string, string>> {
  const texts = new Map<string, string>()
  for (const path of new Set(paths.filter(isPipe))) texts.set(path, await readFileOrStdin(path, output))
  return texts
}

/** Calls `use` with the paths, each pipe replaced by a private temporary file that another program can read. */
export async function withPipesAsFiles<T>(
  paths: readonly string[],
  pipeTexts: ReadonlyMap<string, string>,
  use: (files: readonly string[]) => Promise<T>,
): Promise<T> {
  if (!paths.some((path) => pipeTexts.has(path))) return use(paths)
  const directory = await mkdtemp(join(tmpdir(), 'kubewire-'))
  // The text may be a decrypted secret, so a signal removes the files before it takes effect.
  const shutdown = watchShutdownSignals()
  void shutdown.signalled.then((signal) => {
    rmSync(directory, { recursive: true, force: true })
    shutdown.removeHandlers()
    process.kill(process.pid, signal)
  })
  try {
    const files = paths.map(async (path, at) => {
      const text = pipeTexts.get(path)
      if (text === undefined) return path
      const file = join(directory, `pipe-${at + 1}.yaml`)
      await writeFile(file, text)
      return file
    })
    return await use(await Promise.all(files))
  } finally {
    await rm(directory, { recursive: true, force: true })
    shutdown.removeHandlers()
  }
}

function isPipe(path: string): boolean {
  if (path === '-') return true
  try {
    const info = statSync(path)
    return !info.isFile() && !info.isDirectory()
  } catch {
    // Reading the path reports the error.
    return false
  }
}
