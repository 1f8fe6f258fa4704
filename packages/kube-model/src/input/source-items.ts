// Flattens the Kubernetes objects passed to functions such as `generateNginx` into one list. The input may be an
// object, a list response, YAML or JSON as text or bytes, already parsed manifests, or any nesting of these in arrays
// and other iterables.

import { decodeText, type ManifestObject, type Manifests, parseManifests } from '../manifest.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { rejectUnsyncedStore } from '../unsynced.ts'
import { duplicateKeyProblems } from './duplicate-keys.ts'
import type { ObjectSource } from './object-source.ts'

/** One input object, before any validation. */
export interface InputItem {
  readonly rawObject: AnyObject
  /** The kind of the list response that contained the object. Items of such a list have no `kind` of their own. */
  readonly listKind?: string | undefined
  readonly listApiVersion?: string | undefined
  /** Returns the file position of a field, if the object was parsed from text. */
  readonly positionOf?: ManifestObject['positionOf'] | undefined
}

/** A parsed manifest text. `invalidDocuments` pairs each parsing problem with the text of its YAML document. */
export interface ParsedManifestText {
  readonly text: string
  readonly manifests: Manifests
  readonly invalidDocuments: readonly { readonly source: string; readonly problem: Problem }[]
}

/** The objects of an input, with its parsed texts and their problems. */
export interface FlattenedSource {
  readonly items: InputItem[]
  readonly parsedTexts: ParsedManifestText[]
  readonly problems: Problem[]
}

/**
 * Flattens an input into items. A text that equals the one at the same index in `previousTexts` is not parsed again.
 */
export function flattenSource(root: ObjectSource, previousTexts: readonly ParsedManifestText[] = []): FlattenedSource {
  const state: FlattenState = { items: [], parsedTexts: [], problems: [], previousTexts, ancestors: new Set() }
  addSource(state, root)
  const { items, parsedTexts, problems } = state
  return { items, parsedTexts, problems }
}

/** The result so far, to which the `add…` functions append. */
interface FlattenState extends FlattenedSource {
  readonly previousTexts: readonly ParsedManifestText[]
  /** The iterables that enclose the current source. They guard against a list that contains itself. */
  readonly ancestors: Set<object>
}

function addSource(state: FlattenState, source: ObjectSource): void {
  const { items } = state
  if (typeof source === 'string') {
    addText(state, source)
  } else if (typeof source !== 'object' || source === null) {
    // An empty object replaces a value such as null, so that it is later reported as having no kind.
    items.push({ rawObject: {} })
  } else if (Symbol.iterator in source) {
    addIterable(state, source)
  } else if (isParsed(source)) {
    addParsed(state, source)
  } else if ('items' in source && Array.isArray(source.items)) {
    for (const object of source.items)
      items.push({ rawObject: object ?? {}, listKind: source.kind, listApiVersion: source.apiVersion })
  } else {
    items.push({ rawObject: source })
  }
}

function addText(state: FlattenState, text: string): void {
  const textIndex = state.parsedTexts.length
  const earlier = state.previousTexts[textIndex]
  const parsedText = earlier?.text === text ? earlier : parseText(text, textIndex + 1)
  state.parsedTexts.push(parsedText)
  addParsed(state, parsedText.manifests)
}

function addParsed({ items, problems }: FlattenState, parsed: ParsedSource): void {
  for (const problem of parsed.problems) problems.push(problem)
  // `placed` has the same objects as `objects`, with their source positions and any YAML keys that they repeat.
  for (const placed of parsed.placed ?? [])
    if (placed.duplicateKeys) for (const problem of duplicateKeyProblems(placed)) problems.push(problem)
  const positions = new Map(parsed.placed?.map(({ object, positionOf }) => [object, positionOf]))
  for (const object of parsed.objects) items.push({ rawObject: object ?? {}, positionOf: positions.get(object) })
}

function addIterable(state: FlattenState, parts: Uint8Array | Iterable<ObjectSource>): void {
  // Bytes are iterable too, but they hold one text, not a list of inputs.
  if (ArrayBuffer.isView(parts)) addSource(state, decodeText(parts as Uint8Array))
  else if (!state.ancestors.has(parts)) {
    rejectUnsyncedStore(parts)
    state.ancestors.add(parts)
    for (const part of parts) addSource(state, part)
    state.ancestors.delete(parts)
  }
}

/** Reports whether an item is unchanged. Objects are compared by identity, so they must never be mutated. */
export function isSameItem(a: InputItem, b: InputItem | undefined): boolean {
  return (
    a.rawObject === b?.rawObject &&
    a.positionOf === b.positionOf &&
    a.listKind === b.listKind &&
    a.listApiVersion === b.listApiVersion
  )
}

/** Returns the item's object, with `kind` and `apiVersion` taken from its list if it has no kind. */
export function objectWithListKind({ rawObject, listKind, listApiVersion }: InputItem): KubeObject {
  const kind = listKind?.replace(/List$/, '')
  return rawObject.kind || !kind
    ? rawObject
    : { ...rawObject, kind, ...(listApiVersion && { apiVersion: listApiVersion }) }
}

/** Parses a text. `textNumber` counts the input's texts from 1, and tells them apart in the file name of a problem. */
function parseText(text: string, textNumber: number): ParsedManifestText {
  const manifests = parseManifests(text, textNumber === 1 ? 'manifests' : `manifests #${textNumber}`)
  const lines = manifests.problems.length === 0 ? [] : text.split('\n')
  const invalidDocuments = manifests.problems.map((problem) => ({
    source: documentAt(lines, problem.position?.line ?? 1),
    problem,
  }))
  return { text, manifests, invalidDocuments }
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
