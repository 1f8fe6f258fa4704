// YAML or JSON text → objects and problems with file and line.

import { decodeDocuments } from './decode/decode-documents.ts'
import type { FieldPath } from './decode/document.ts'
import { pasteHint } from './decode/paste-hint.ts'
import type { KubeObject } from './objects/meta.ts'
import type { Position, Problem } from './problem.ts'

export { decodeDocuments } from './decode/decode-documents.ts'
export { decodeText } from './decode/decode-text.ts'
export { type DecodedDocument, type FieldPath, manifestLimits } from './decode/document.ts'
export { parseYaml, printYaml, type YamlDocument } from './decode/plain-yaml.ts'
// How a folder of manifests is read.
export { firstDeclarations, isManifestName, isWholeManifest } from './manifest-files.ts'

/** One object of a manifest and where its document starts. */
export interface ManifestObject {
  readonly object: KubeObject
  readonly position: Position
  /** The position of the field at a path, or of its nearest existing parent. */
  readonly positionOf: (path: FieldPath) => Position
}

/** What a manifest file holds. */
export interface Manifests {
  readonly objects: readonly KubeObject[]
  /** The same objects with their places, in the same order. */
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
  const source = text.startsWith('\ufeff') ? text.slice(1) : text
  let hint: string | undefined
  const positionAt = positionFinder(source, fileName)
  for (const document of decodeDocuments(source)) {
    const position = positionAt(document.offset)
    if ('error' in document) {
      hint ??= pasteHint(source)
      problems.push(manifestProblem('MODEL_YAML', `expected YAML or JSON: ${document.error}${hint}`, position))
      continue
    }
    const { offsetOf } = document
    for (const { item, way } of flattenLists(document.value, [])) {
      if (isKubeObject(item))
        placed.push({ object: item, position, positionOf: (path) => positionAt(offsetOf([...way, ...path])) })
      else
        problems.push(manifestProblem('MODEL_NOT_AN_OBJECT', 'expected an object with apiVersion and kind', position))
    }
  }
  return { objects: placed.map((entry) => entry.object), placed, problems }
}

/** Lines are counted only as far as a position is asked for. */
function positionFinder(text: string, file: string): (offset: number) => Position {
  const starts = [0]
  return (offset) => {
    for (let last = starts.at(-1) ?? 0; last <= offset; starts.push(last))
      last = text.indexOf('\n', last) + 1 || Number.POSITIVE_INFINITY
    let [low, high] = [0, starts.length - 1]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((starts[middle] ?? 0) <= offset) low = middle
      else high = middle
    }
    return { file, line: low + 1, column: offset - (starts[low] ?? 0) + 1 }
  }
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

function flattenLists(value: unknown, way: FieldPath): readonly { readonly item: unknown; readonly way: FieldPath }[] {
  const { apiVersion, kind, items } = (value ?? {}) as { readonly [key: string]: unknown }
  if (typeof kind !== 'string' || !kind.endsWith('List')) return [{ item: value, way }]
  if (!Array.isArray(items)) return items === null ? [] : [{ item: value, way }]
  // The items of a ServiceList, as the API returns it, do not repeat their type.
  const typed = (item: unknown): unknown =>
    kind !== 'List' && typeof item === 'object' && item !== null && !('kind' in item)
      ? { apiVersion, kind: kind.slice(0, -'List'.length), ...item }
      : item
  return items.flatMap((item, at) => flattenLists(typed(item), [...way, 'items', at]))
}

function manifestProblem(code: string, message: string, position: Position): Problem {
  const object = { kind: 'File', name: position.file }
  return { code, severity: 'error', object, path: '', message, fallback: 'this document is skipped', position }
}
