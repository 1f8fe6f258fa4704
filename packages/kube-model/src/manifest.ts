// The `/manifest` entry point: parses YAML or JSON manifests into objects, with the file and line of each object and
// problem.

import { decodeDocuments } from './decode/decode-documents.ts'
import type { FieldPath, RepeatedKey } from './decode/document.ts'
import { pasteArtifactHint } from './decode/paste-hint.ts'
import type { KubeObject } from './objects/meta.ts'
import type { Position, Problem } from './problem.ts'

export { decodeDocuments } from './decode/decode-documents.ts'
export { decodeText } from './decode/decode-text.ts'
export { type DecodedDocument, type FieldPath, manifestLimits } from './decode/document.ts'
export { parseYaml, printYaml, type YamlDocument } from './decode/plain-yaml.ts'
// Rules for reading a directory of manifests
export { firstDeclarations, isManifestName, isWholeManifest } from './manifest-files.ts'

/** A parsed object, with the position at which its document starts. */
export interface ManifestObject {
  readonly object: KubeObject
  readonly position: Position
  /** Returns the position of a field, or of its nearest existing ancestor. */
  readonly positionOf: (path: FieldPath) => Position
  /** The keys that are repeated with a different value, if any. The object has the last value. */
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

/**
 * Returns a function that converts an offset to a line and column. Lines are indexed lazily, up to the requested
 * offset.
 */
function createPositionFinder(text: string, file: string): (offset: number) => Position {
  // The offsets at which lines start. Infinity marks the end of the text.
  const lineStarts = [0]
  return (offset) => {
    let lastStart = lineStarts.at(-1) ?? 0
    while (lastStart <= offset) {
      const newline = text.indexOf('\n', lastStart)
      lastStart = newline < 0 ? Number.POSITIVE_INFINITY : newline + 1
      lineStarts.push(lastStart)
    }
    // Binary search for the last line that starts at or before the offset.
    let [low, high] = [0, lineStarts.length - 1]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((lineStarts[middle] ?? 0) <= offset) low = middle
      else high = middle
    }
    return { file, line: low + 1, column: offset - (lineStarts[low] ?? 0) + 1 }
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

/**
 * Expands `List` objects recursively. Each item comes with its path within the document (`listPath`), such as
 * `['items', 2]`. A document that is not a list is its own only item, with an empty path.
 */
function flattenLists(
  value: unknown,
  listPath: FieldPath,
): readonly { readonly item: unknown; readonly listPath: FieldPath }[] {
  const { apiVersion, kind, items } = (value ?? {}) as { readonly [key: string]: unknown }
  if (typeof kind !== 'string' || !kind.endsWith('List')) return [{ item: value, listPath }]
  // Go programs such as the API server may write an empty list as `items: null`. Any other object without an `items`
  // array is an ordinary object whose kind happens to end in "List".
  if (!Array.isArray(items)) return items === null ? [] : [{ item: value, listPath }]
  // In a typed list from the API, such as a ServiceList, the items have no `kind` or `apiVersion`.
  const withListType = (item: unknown): unknown => {
    const lacksKind = typeof item === 'object' && item !== null && !('kind' in item)
    return lacksKind && kind !== 'List' ? { apiVersion, kind: kind.slice(0, -'List'.length), ...item } : item
  }
  return items.flatMap((item, at) => flattenLists(withListType(item), [...listPath, 'items', at]))
}

/**
 * Groups duplicate keys by the list item that contains them, with paths relative to that item. The map's keys are the
 * items' joined `listPath`, such as `items,2`. Duplicates in the `List` itself are assigned to its first item.
 */
function groupRepeatedKeysByItem(
  keys: readonly RepeatedKey[],
  items: readonly { readonly listPath: FieldPath }[],
): ReadonlyMap<string, readonly RepeatedKey[]> {
  const groups = new Map<string, RepeatedKey[]>()
  const itemPaths = new Set(keys.length === 0 ? [] : items.map(({ listPath }) => listPath.join()))
  for (const key of keys) {
    const prefixLength = itemPrefixLength(key.path, itemPaths)
    const isInItem = prefixLength !== undefined
    const itemPath = isInItem ? key.path.slice(0, prefixLength).join() : (items[0]?.listPath.join() ?? '')
    const group = groups.get(itemPath) ?? []
    group.push({ ...key, path: isInItem ? key.path.slice(prefixLength) : key.path })
    groups.set(itemPath, group)
  }
  return groups
}

/**
 * Returns how many leading steps of a path name a list item: 2 for `['items', 0, 'spec']`, and 0 if the document is not
 * a list. Returns `undefined` if the path is not inside an item.
 */
function itemPrefixLength(path: FieldPath, itemPaths: ReadonlySet<string>): number | undefined {
  for (let length = 0; length < path.length; length++) if (itemPaths.has(path.slice(0, length).join())) return length
  return undefined
}

function manifestProblem(code: string, message: string, position: Position): Problem {
  const object = { kind: 'File', name: position.file }
  return { code, severity: 'error', object, path: '', message, fallback: 'this document is skipped', position }
}
