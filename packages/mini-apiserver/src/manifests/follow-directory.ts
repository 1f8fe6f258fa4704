// Implements `server.followManifests`, which keeps the server in sync with a directory of manifests. Objects in the
// files are applied, and objects removed from the files are deleted. A change made through the API persists until the
// object's manifest changes.

import { watch } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { deepEqual, type KubeObject, type Problem, refOf } from '@kubewire/kube-model'
import { watchDirectories } from '@kubewire/kube-model/internal'
import { storageKey } from '@kubewire/kube-model/internal/api'
import { ApiStatusError } from '../api-status.ts'
import { applyDirectly, requireKindOfObject, storedNameOf, UnknownKindError } from '../direct-access.ts'
import type { ServerState } from '../server-state.ts'
import { removeFromStorage } from '../verbs/delete.ts'
import {
  type ManifestContent,
  type ManifestDeclaration,
  mergeManifests,
  parseManifestFile,
  type ScannedFile,
} from './manifest-set.ts'
import { readManifestDirectory } from './read-directory.ts'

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

type ParsedFile = ReturnType<typeof parseManifestFile>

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

/**
 * Creates the part of `followDirectory` that does no file I/O. `update` takes the parsed files and applies the changes
 * since its last call.
 */
export function createManifestReconciler(
  state: ServerState,
  onProblem: (problem: Problem) => void,
): { update(files: ReadonlyMap<string, ParsedFile>): void } {
  // The objects (`declarations`) and problems of each file, by its name.
  let contents = new Map<string, ManifestContent>()
  // The objects of the previous update, including those that the server rejected. A `ManifestDeclaration` is an object with its
  // position in a file, and a `key` made of its group, kind, namespace and name.
  let previous = new Map<string, ManifestDeclaration>()
  // The problems of the previous update, as JSON, so that each is reported only once.
  let reportedProblems = new Set<string>()
  return {
    update: (files) => {
      contents = contentsAfterScan(files, contents)
      // This drops duplicates, and sorts the objects so that those that others need, such as Namespaces, come first.
      const { declarations, problems } = mergeManifests([...contents.values()])
      const desired = new Map(declarations.map((declaration) => [declaration.key, declaration]))
      const allProblems = [...problems, ...reconcileObjects(state, previous, desired)]
      previous = desired
      const currentProblems = new Set(allProblems.map((problem) => JSON.stringify(problem)))
      for (const problem of allProblems) if (!reportedProblems.has(JSON.stringify(problem))) onProblem(problem)
      reportedProblems = currentProblems
    },
  }
}

/**
 * Returns the objects and problems of each file. A file that fails to parse (`isFullyParsed` is false) may be half-written,
 * so it keeps its previous objects. Its problems are still reported.
 */
function contentsAfterScan(
  files: ReadonlyMap<string, ParsedFile>,
  previousContents: ReadonlyMap<string, ManifestContent>,
): Map<string, ManifestContent> {
  const contents = new Map<string, ManifestContent>()
  for (const [name, file] of files) {
    const before = previousContents.get(name)
    if (before && !file.isFullyParsed)
      contents.set(name, { declarations: before.declarations, problems: file.problems })
    else contents.set(name, file)
  }
  return contents
}

/**
 * Deletes the objects that are no longer declared, and applies the new and changed ones. Returns a problem for each
 * rejected object.
 */
function reconcileObjects(
  state: ServerState,
  previous: ReadonlyMap<string, ManifestDeclaration>,
  desired: ReadonlyMap<string, ManifestDeclaration>,
): Problem[] {
  const problems: Problem[] = []
  // Delete in reverse order of creation, so that Namespaces and CRDs go last.
  for (const [key, { object }] of [...previous].reverse()) if (!desired.has(key)) removeIfStored(state, object)
  for (const [key, declaration] of desired) {
    const before = previous.get(key)
    // An unchanged object is skipped, even if the server rejected it before. The exception is an object whose kind is
    // not served now, for example because its CRD is gone: it is applied again, so that the failure is reported.
    if (before && deepEqual(before.object, declaration.object) && isKindServed(state, declaration.object)) continue
    try {
      applyDirectly(state, declaration.object)
    } catch (error) {
      problems.push(rejectionProblem(declaration, error))
    }
  }
  return problems
}

/** Reports whether the server serves the object's kind. It does not check that the object is stored. */
function isKindServed(state: ServerState, object: KubeObject): boolean {
  try {
    requireKindOfObject(state, object)
    return true
  } catch {
    return false
  }
}

function removeIfStored(state: ServerState, object: KubeObject): void {
  const kind = state.kinds.findByKind(object.apiVersion ?? '', object.kind ?? '')
  if (!kind) return
  const { namespace, name } = storedNameOf(kind, object)
  const stored = state.storage.collection(kind.collectionName).get(storageKey(namespace, name))
  if (stored) removeFromStorage(state, kind, kind.fromStorage(stored))
}

/** Converts the server's rejection of an object to a problem. Rethrows any other error. */
function rejectionProblem({ object, position }: ManifestDeclaration, error: unknown): Problem {
  if (!(error instanceof ApiStatusError) && !(error instanceof UnknownKindError)) throw error
  const causes = error instanceof ApiStatusError ? causesOf(error) : []
  return {
    code: error instanceof UnknownKindError ? 'API_MANIFEST_KIND' : 'API_MANIFEST_REFUSED',
    severity: 'error',
    object: refOf(object),
    path: causes[0]?.field ?? '',
    message: error.message,
    fallback: 'this object is skipped',
    position,
  }
}

function causesOf({ status }: ApiStatusError): readonly { readonly field?: string }[] {
  const details = status['details'] as { causes?: readonly { field?: string }[] } | undefined
  return details?.causes ?? []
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
