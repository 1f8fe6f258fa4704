// Implements `server.followManifests`, which keeps the server in sync with a directory of manifests. Objects in the
// files are applied, and objects removed from the files are deleted. A change made through the API persists until the
// object's manifest changes.

import { watch } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Problem } from '@kubewire/kube-model'
import { watchDirectories } from '@kubewire/kube-model/internal'
import type { ServerState } from '../server-state.ts'
import { type ParsedFile, parseManifestFile, type ScannedFile } from './manifest-set.ts'
import { readManifestDirectory } from './read-directory.ts'
import { createManifestReconciler } from './reconcile-manifests.ts'

/** Options for watching a directory of manifests. */
export interface FollowOptions {
  /** Called for each problem, such as invalid YAML or a rejected object, that the previous read did not have. */
  readonly onProblem: (problem: Problem) => void
  /** The delay between a change and reading the directory; default 100 ms. */
  readonly settleMs?: number
  /** The interval at which the directory is read without a change notification; default 2,000 ms. */
  readonly pollMs?: number
}

/** A directory whose manifests are applied whenever they change. */
export interface FollowedDirectory {
  close(): void
}

/** Applies the manifests in a directory and watches it for changes. Resolves after the first load. */
export async function followDirectory(
  state: ServerState,
  directory: string,
  options: FollowOptions,
): Promise<FollowedDirectory> {
  const { settleMs = 100, pollMs = 2000 } = options
  const reconciler = createManifestReconciler(state, options.onProblem)
  const parseFiles = createCachingParser()
  // Neither the watches nor the timer keep the process alive.
  const { firstRead, close } = watchDirectories({
    pollMs,
    settleMs,
    watch: (watchedDirectory, onChange) => watch(watchedDirectory, { persistent: false }, onChange),
    schedule(run, delayMs) {
      const timer = setTimeout(run, delayMs).unref()
      return () => clearTimeout(timer)
    },
    read: async () => ({
      value: await readManifestDirectory(directory),
      directories: await listDirectories(directory),
    }),
    onRead: (files) => reconciler.update(parseFiles(files)),
  })
  await firstRead
  return { close }
}

/**
 * Returns a function that parses the files of each scan. It reuses the previous result for files that have not changed.
 */
export function createCachingParser(): (files: readonly ScannedFile[]) => ReadonlyMap<string, ParsedFile> {
  let cache = new Map<string, { readonly text: string; readonly parsed: ParsedFile }>()
  return (files) => {
    const previousCache = cache
    cache = new Map()
    const parsedFiles = new Map<string, ParsedFile>()
    for (const file of files) {
      const cached = previousCache.get(file.name)
      const isUnchanged = file.kind === 'text' && cached?.text === file.text
      const parsed = isUnchanged ? cached.parsed : parseManifestFile(file)
      if (file.kind === 'text') cache.set(file.name, { text: file.text, parsed })
      parsedFiles.set(file.name, parsed)
    }
    return parsedFiles
  }
}

/** Lists the directories to watch: `root` and those below it, except hidden ones and those that cannot be read. */
async function listDirectories(root: string): Promise<string[]> {
  try {
    const entries = await readdir(root, { withFileTypes: true })
    const subdirectories = entries.filter((entry) => entry.isDirectory() && !entry.name.startsWith('.'))
    return [root, ...(await Promise.all(subdirectories.map(({ name }) => listDirectories(join(root, name))))).flat()]
  } catch {
    return []
  }
}
