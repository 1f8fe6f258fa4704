// Brings the server's objects in line with a set of parsed manifest files: it applies new and changed objects, and
// deletes those that are no longer declared. It does no file I/O.
//
// A declaration is an object from a manifest, with its position in the file and a `key` made of its group, kind,
// namespace and name.

import { deepEqual, type KubeObject, type Problem, refOf } from '@kubewire/kube-model'
import { storageKey } from '@kubewire/kube-model/internal/api'
import { ApiStatusError } from '../api-status.ts'
import { applyDirectly, requireKindOfObject, storedNameOf, UnknownKindError } from '../direct-access.ts'
import type { ServerState } from '../server-state.ts'
import { removeFromStorage } from '../verbs/delete.ts'
import { type ManifestContent, type ManifestDeclaration, mergeManifests, type ParsedFile } from './manifest-set.ts'

/** Creates a reconciler, whose `update` takes the parsed files by name and applies the changes since its last call. */
export function createManifestReconciler(
  state: ServerState,
  onProblem: (problem: Problem) => void,
): { update(files: ReadonlyMap<string, ParsedFile>): void } {
  // The declarations and problems of each file, by its name.
  let contents = new Map<string, ManifestContent>()
  // The objects of the previous update, including those that the server rejected.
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
 * Returns the objects and problems of each file. A file that fails to parse may be half-written,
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
