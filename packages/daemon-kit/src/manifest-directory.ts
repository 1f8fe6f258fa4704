// Computes the objects that a directory of manifests declares, and how they changed since the previous scan. It does no
// I/O; the caller passes in the file contents. Like an API server, it assigns each object a UID and a resourceVersion.
// A file with syntax errors keeps its previous objects, so that a half-saved file deletes nothing.

import {
  compareText,
  deepEqual,
  type KubeObject,
  type Problem,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { firstDeclarations, isWholeManifest, parseManifests } from '@kubewire/kube-model/manifest'

/** The state of a manifest directory after a scan. */
export interface ManifestDirectory {
  /** The latest resourceVersion. It increases by one for each changed object. */
  readonly version: number
  /** Objects by `Kind namespace/name`, with `uid` and `resourceVersion` filled in. */
  readonly objects: ReadonlyMap<string, KubeObject>
  /** The objects of each file. A file with syntax errors keeps its entry from the previous scan, if it has one. */
  readonly objectsByFile: ReadonlyMap<string, readonly KubeObject[]>
  /** The parse problems and duplicate objects that this scan found. */
  readonly problems: readonly Problem[]
}

/** An object that was added (no `before`), changed or removed (no `after`), with the resourceVersion of the change. */
export interface ManifestChange {
  readonly before: KubeObject | undefined
  readonly after: KubeObject | undefined
  readonly version: number
}

/** The state before the first scan. */
export const emptyManifestDirectory: ManifestDirectory = {
  version: 0,
  objects: new Map(),
  objectsByFile: new Map(),
  problems: [],
}

/**
 * Parses the files of a directory, given as contents by file name, and returns the new state and the changes. If two
 * files declare the same object, the first in name order wins, and the other is reported in `problems`.
 */
export function readManifestDirectory(
  previous: ManifestDirectory,
  texts: ReadonlyMap<string, string>,
): { readonly directory: ManifestDirectory; readonly changes: readonly ManifestChange[] } {
  const problems: Problem[] = []
  const objectsByFile = new Map<string, readonly KubeObject[]>()
  for (const [file, text] of [...texts].sort(([a], [b]) => compareText(a, b))) {
    const parsed = parseManifests(text, file)
    problems.push(...parsed.problems)
    // If the file has syntax errors, keep the objects that it declared before. A new file contributes what did parse.
    const isIntact = isWholeManifest(parsed.problems)
    objectsByFile.set(file, isIntact ? parsed.objects : (previous.objectsByFile.get(file) ?? parsed.objects))
  }
  const declaredByKey = mergeFiles(objectsByFile, problems)
  const changes: ManifestChange[] = []
  const objects = new Map<string, KubeObject>()
  let version = previous.version
  for (const [key, before] of previous.objects) {
    if (declaredByKey.has(key)) continue
    version += 1
    // As in the API server, a deleted object carries the resourceVersion of its deletion.
    changes.push({ before: withUidAndVersion(before, before.metadata?.uid ?? '', version), after: undefined, version })
  }
  for (const [key, object] of declaredByKey) {
    const before = previous.objects.get(key)
    // A new object gets a UID made of its key and the version at which it appears, unless its manifest sets one.
    const uid = before?.metadata?.uid ?? `${key.replaceAll(/[^A-Za-z0-9.-]/g, '-')}-${version + 1}`
    // Compare with the previous UID and resourceVersion filled in, so that only an edit of the manifest is a change.
    const isUnchanged =
      before && deepEqual(withUidAndVersion(object, uid, Number(before.metadata?.resourceVersion)), before)
    if (isUnchanged) {
      objects.set(key, before)
      continue
    }
    version += 1
    const after = withUidAndVersion(object, uid, version)
    objects.set(key, after)
    changes.push({ before, after, version })
  }
  return { directory: { version, objects, objectsByFile, problems }, changes }
}

/** Merges the objects of all files by key, and adds a problem to `problems` for each duplicate. */
function mergeFiles(
  objectsByFile: ReadonlyMap<string, readonly KubeObject[]>,
  problems: Problem[],
): ReadonlyMap<string, KubeObject> {
  const declarations = [...objectsByFile].map(([file, list]) =>
    list.map((raw) => ({ file, object: withDefaultNamespace(raw) })),
  )
  const { byKey, repeated } = firstDeclarations(declarations, ({ object }) => {
    const { kind, namespace = '', name } = refOf(object)
    return `${kind} ${namespace}/${name}`
  })
  for (const { again, first } of repeated) problems.push(duplicateProblem(again.object, first.file, again.file))
  return new Map([...byKey].map(([key, { object }]) => [key, object]))
}

function duplicateProblem(object: KubeObject, firstFile: string, file: string): Problem {
  const where = firstFile === file ? 'earlier in this file' : `in ${firstFile}`
  return {
    code: 'KIT_MANIFEST_DUPLICATE',
    severity: 'error',
    object: refOf(object),
    path: '',
    message: `duplicate object, also defined ${where}`,
    fallback: 'the first one is used',
    position: { file, line: 1 },
  }
}

/** Returns a copy with `version` as its resourceVersion, and with `uid` unless the object has one. */
function withUidAndVersion(object: KubeObject, uid: string, version: number): KubeObject {
  const metadata = { ...object.metadata, uid: object.metadata?.uid ?? uid, resourceVersion: String(version) }
  return { ...object, metadata }
}
