// The `/manifest` entry point: parses YAML or JSON manifests into objects, with the file and line of each object and
// problem.

import { decodeDocuments } from './decode/decode-documents.ts'
import type { FieldPath } from './decode/document.ts'
import { flattenLists, groupRepeatedKeysByItem } from './decode/list-items.ts'
import { pasteArtifactHint } from './decode/paste-hint.ts'
import { createPositionFinder } from './decode/position-finder.ts'
import type { KubeObject } from './objects/meta.ts'
import type { Position, Problem } from './problem.ts'

export { decodeDocuments, decodeFirstDocument } from './decode/decode-documents.ts'
export { decodeText } from './decode/decode-text.ts'
export { type FieldPath, manifestLimits } from './decode/document.ts'
export { parseYaml, printYaml, type YamlDocument } from './decode/plain-yaml.ts'
// Rules for reading a directory of manifests
export { firstDeclarations, isManifestName, isWholeManifest } from './manifest-files.ts'

/** A parsed object, with the position at which its document starts. */
export interface ManifestObject {
  readonly object: KubeObject
  readonly position: Position
  /** Returns the position of a field, or of its nearest existing ancestor. */
  readonly positionOf: (path: FieldPath) => Position
  /**
   * The keys that are repeated with a different value, if any. The object has the last value. These are the decoded
   * document's `repeatedKeys`, with positions instead of offsets.
   */
  readonly duplicateKeys?: readonly {
    readonly path: FieldPath
    readonly position: Position
    readonly earlier: Position
  }[]
}

/** The result of `parseManifests`. */
export interface Manifests {
  readonly objects: readonly KubeObject[]
  /** The same objects with their positions, in the same order. */
  readonly placed: readonly ManifestObject[]
  readonly problems: readonly Problem[]
}

/**
 * Reads every document of a YAML or JSON text as kubectl does, and flattens `List` objects. A document that does not
 * parse or is not an object becomes a problem; the others are still returned.
 */
export function parseManifests(text: string, fileName: string): Manifests {
  const placed: ManifestObject[] = []
  const problems: Problem[] = []
  // Remove a byte order mark, so that lines and columns are counted in the same text that is decoded.
  const source = text.startsWith('\ufeff') ? text.slice(1) : text
  // A suffix for syntax errors that names a likely cause, such as a pasted Markdown code fence, or the empty string. It
  // is computed at the first error.
  let hint: string | undefined
  const positionAt = createPositionFinder(source, fileName)
  for (const document of decodeDocuments(source)) {
    const position = positionAt(document.offset)
    if ('error' in document) {
      hint ??= pasteArtifactHint(source)
      problems.push(manifestProblem('MODEL_YAML', `expected YAML or JSON: ${document.error}${hint}`, position))
      continue
    }
    const { offsetOf } = document
    const items = flattenLists(document.value, [])
    const repeated = groupRepeatedKeysByItem(document.repeatedKeys?.() ?? [], items)
    for (const { item, listPath } of items) {
      const duplicateKeys = repeated.get(listPath.join())?.map(({ path, offset, earlierOffset }) => ({
        path,
        position: positionAt(offset),
        earlier: positionAt(earlierOffset),
      }))
      const positionOf = (path: FieldPath): Position => positionAt(offsetOf([...listPath, ...path]))
      if (isKubeObject(item))
        placed.push({ object: item, position, positionOf, ...(duplicateKeys && { duplicateKeys }) })
      else
        problems.push(manifestProblem('MODEL_NOT_AN_OBJECT', 'expected an object with apiVersion and kind', position))
    }
  }
  return { objects: placed.map((entry) => entry.object), placed, problems }
}

function isKubeObject(value: unknown): value is KubeObject {
  const object = value as KubeObject | null
  return (
    typeof object === 'object' &&
    object !== null &&
    typeof object.kind === 'string' &&
    typeof object.apiVersion === 'string'
  )
}

function manifestProblem(code: string, message: string, position: Position): Problem {
  const object = { kind: 'File', name: position.file }
  return { code, severity: 'error', object, path: '', message, fallback: 'this document is skipped', position }
}
