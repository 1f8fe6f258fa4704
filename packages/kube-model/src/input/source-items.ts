// Flattens the Kubernetes objects passed to functions such as `generateNginx` into one list. The input may be an
// object, a list response, YAML or JSON as text or bytes, already parsed manifests, or any nesting of these in arrays
// and other iterables. Called by `readObjects`.

import { decodeText, type ManifestObject, type Manifests, parseManifests } from '../manifest.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { duplicateKeyProblems } from './duplicate-keys.ts'
import type { ObjectSource } from './object-source.ts'

/** One input object, before any validation. */
export interface Item {
  readonly given: AnyObject
  /** The kind of the list response that contained the object. Items of such a list have no `kind` of their own. */
  readonly listKind?: string | undefined
  readonly listVersion?: string | undefined
  /** Returns the file position of a field, if the object was parsed from text. */
  readonly positionOf?: ManifestObject['positionOf'] | undefined
}

/** A parsed manifest text. `broken` pairs each parsing problem with the text of its YAML document. */
export interface ParsedManifestText {
  readonly text: string
  readonly parsed: Manifests
  readonly broken: readonly { readonly source: string; readonly problem: Problem }[]
}

/** The objects of an input, with its parsed texts and their problems. */
export interface SourceItems {
  readonly items: Item[]
  readonly texts: ParsedManifestText[]
  readonly problems: Problem[]
}

/**
 * Flattens an input into items. A text that equals the one at the same index in `previousTexts` is not parsed again.
 */
export function sourceItems(root: ObjectSource, previousTexts: readonly ParsedManifestText[] = []): SourceItems {
  const items: Item[] = []
  const texts: ParsedManifestText[] = []
  const problems: Problem[] = []
  const ancestors = new Set<object>()
  const add = (source: ObjectSource): void => {
    if (typeof source === 'string') {
      addText(source)
    } else if (typeof source !== 'object' || source === null) {
      // An empty object stands in for a value such as null, so that it is later reported as having no kind.
      items.push({ given: {} })
    } else if (Symbol.iterator in source) {
      addIterable(source)
    } else if (isParsed(source)) {
      addParsed(source)
    } else if ('items' in source && Array.isArray(source.items)) {
      for (const given of source.items)
        items.push({ given: given ?? {}, listKind: source.kind, listVersion: source.apiVersion })
    } else {
      items.push({ given: source })
    }
  }
  const addText = (text: string): void => {
    const earlier = previousTexts[texts.length]
    const parsedText = earlier?.text === text ? earlier : parseText(text, texts.length + 1)
    texts.push(parsedText)
    addParsed(parsedText.parsed)
  }
  const addParsed = (parsed: ParsedSource): void => {
    for (const problem of parsed.problems) problems.push(problem)
    // `placed` has the same objects as `objects`, with their source positions and any YAML keys that they repeat.
    for (const placed of parsed.placed ?? [])
      if (placed.duplicateKeys) for (const problem of duplicateKeyProblems(placed)) problems.push(problem)
    const positions = new Map(parsed.placed?.map(({ object, positionOf }) => [object, positionOf]))
    for (const given of parsed.objects) items.push({ given: given ?? {}, positionOf: positions.get(given) })
  }
  const addIterable = (parts: Uint8Array | Iterable<ObjectSource>): void => {
    // Bytes are iterable too, but they hold one text, not a list of inputs.
    if (ArrayBuffer.isView(parts)) add(decodeText(parts as Uint8Array))
    else if (!ancestors.has(parts)) {
      // `ancestors` guards against a list that contains itself.
      ancestors.add(parts)
      for (const part of parts) add(part)
      ancestors.delete(parts)
    }
  }
  add(root)
  return { items, texts, problems }
}

/** Reports whether an item is unchanged. Objects are compared by identity, so they must never be mutated. */
export function isSameItem(a: Item, b: Item | undefined): boolean {
  return (
    a.given === b?.given &&
    a.positionOf === b.positionOf &&
    a.listKind === b.listKind &&
    a.listVersion === b.listVersion
  )
}

/** Returns the item's object, with `kind` and `apiVersion` taken from its list if it has no kind. */
export function typedObject({ given, listKind, listVersion }: Item): KubeObject {
  const kind = listKind?.replace(/List$/, '')
  return given.kind || !kind ? given : { ...given, kind, ...(listVersion && { apiVersion: listVersion }) }
}

/** Parses a text. `number` counts the input's texts from 1, and tells them apart in the file name of a problem. */
function parseText(text: string, number: number): ParsedManifestText {
  const parsed = parseManifests(text, number === 1 ? 'manifests' : `manifests #${number}`)
  const lines = parsed.problems.length === 0 ? [] : text.split('\n')
  const broken = parsed.problems.map((problem) => ({ source: documentAt(lines, problem.position?.line ?? 1), problem }))
  return { text, parsed, broken }
}

/** Returns the text of the YAML document that contains a 1-based line. */
function documentAt(lines: readonly string[], line: number): string {
  // `start` and `end` are 0-based bounds for `slice`. Both move outward until they reach a `---` separator.
  let [start, end] = [line, line]
  while (start > 0 && !lines[start - 1]?.startsWith('---')) start--
  while (end < lines.length && !lines[end]?.startsWith('---')) end++
  return lines.slice(start, end).join('\n')
}

/** The result of `parseManifests`, in which `placed` may be absent. */
type ParsedSource = Pick<Manifests, 'objects' | 'problems'> & Partial<Manifests>

function isParsed(source: object): source is ParsedSource {
  return 'objects' in source && 'problems' in source && [source.objects, source.problems].every(Array.isArray)
}
