// Reads manifests or cluster objects into validated objects with defaults. They are the input of the "generators",
// which build kube-proxy rules, nginx configuration and DNS records. Because those carry real traffic, what a cluster
// would add to manifests, such as addresses and endpoints, is inferred only with the option `isPreview`.
//
// The input is flattened into items, one for each object as it was given. Each item is read on its own, which gives the
// `object` or the reason why it is `unreadable`. Then duplicates are resolved.

import { parseFieldPath } from '../decode/field-path.ts'
import type { ClassOptions } from '../infer/assume-classes.ts'
import { assumeObjects } from '../infer/assume-objects.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import type { GeneratorChecks, ItemReadResult, UnreadableInput } from './item-result.ts'
import type { ObjectSource } from './object-source.ts'
import { readItem } from './read-item.ts'
import { resolveDuplicates } from './resolve-duplicates.ts'
import { flattenSource, type InputItem, isSameItem, type ParsedManifestText } from './source-items.ts'

export type { DecodedFields } from '../api/decode-fields.ts'
export { withDefaultIngressClass } from '../infer/assume-classes.ts'
export { assumeNamespaces } from '../infer/assume-namespaces.ts'
export { type FieldPathError, suggestFieldName } from './field-errors.ts'
export { changedObjects, indexObjects } from './index-objects.ts'
export type { FindProtections, ProtectionCheck, UnreadableInput } from './item-result.ts'
export { findMisplacedProtections } from './lost-protections.ts'

/** The result of `readObjects`. */
export interface ReadObjectsResult {
  readonly objects: readonly KubeObject[]
  /** Custom resources that share their kind with a built-in one, such as Knative Services. */
  readonly lookalikeResources: readonly KubeObject[]
  /** The objects and documents that were skipped because they could not be used. */
  readonly unreadableInputs: readonly UnreadableInput[]
  /** The problems found while reading, including those of `unreadableInputs`. */
  readonly problems: readonly Problem[]
  /**
   * Warnings about objects that are used although an API server would reject them. `addWarningsAndPositions` reports
   * them.
   */
  readonly validationWarnings: readonly Problem[]
  /** If true, no object was added or removed since the previous result. If false, that is unknown. */
  readonly hasOnlyUpdates: boolean
  /**
   * True if `isPreview` is off, the source text has no problems, and no object is defined twice. Only then can the
   * next call take the fast path, which swaps updated objects into this result.
   */
  readonly canUpdateInPlace: boolean
  /** The result for each input object, kept so that the next call can reuse it. */
  readonly itemResults: readonly ItemReadResult[]
  /** The parsed manifest texts, also kept for the next call. */
  readonly parsedTexts: readonly ParsedManifestText[]
}

/**
 * Returns the objects as an API server would store them, and an error for each unusable one.
 *
 * If an object is defined twice, the last version counts even if it is unusable, because using the earlier one
 * could drop an access restriction that the last one adds. The exception is a version that an API server would reject
 * and that has no restrictions: it does not replace a version that has them.
 *
 * @param checks - the calling generator's own checks of each object
 * @param before - an earlier result for the same `checks`, whose `itemResults` are reused for unchanged items
 */
export function readObjects(
  source: ObjectSource,
  options: ClassOptions & { readonly isPreview?: boolean | undefined } = {},
  checks: GeneratorChecks = {},
  before?: ReadObjectsResult,
): ReadObjectsResult {
  const { items, parsedTexts, problems } = flattenSource(source, before?.parsedTexts)
  const itemResults = readItems(items, before?.itemResults ?? [], checks)
  const allowsFastPath = !options.isPreview && problems.length === 0
  if (allowsFastPath && before?.canUpdateInPlace) {
    const replaced = tryReplaceUpdatedObjects(before, itemResults)
    if (replaced) return { ...before, objects: replaced, itemResults, parsedTexts, hasOnlyUpdates: true }
  }

  const {
    effectiveByIdentity,
    skippedVersions,
    validationWarnings,
    problems: itemProblems,
  } = resolveDuplicates(itemResults)
  const objects: KubeObject[] = []
  const lookalikeResources: KubeObject[] = []
  for (const { object, isLookalikeResource } of effectiveByIdentity.values()) {
    if (object === undefined) continue
    if (isLookalikeResource) lookalikeResources.push(object)
    else objects.push(object)
  }
  const unreadableInputs = listUnreadableInputs(parsedTexts, skippedVersions, effectiveByIdentity)
  const complete = options.isPreview ? assumeObjects(objects, options) : { objects, problems: [] }
  return {
    objects: complete.objects,
    lookalikeResources,
    unreadableInputs,
    problems: [...problems, ...itemProblems, ...complete.problems],
    validationWarnings,
    canUpdateInPlace: allowsFastPath && effectiveByIdentity.size === itemResults.length,
    hasOnlyUpdates: false,
    itemResults,
    parsedTexts,
  }
}

/** Lists the documents that do not parse, followed by the objects that were skipped. */
function listUnreadableInputs(
  parsedTexts: readonly ParsedManifestText[],
  skippedVersions: readonly ItemReadResult[],
  effectiveByIdentity: ReadonlyMap<string, ItemReadResult>,
): readonly UnreadableInput[] {
  const unreadableInputs: UnreadableInput[] = parsedTexts.flatMap(({ invalidDocuments }) => invalidDocuments)
  for (const itemResult of skippedVersions) {
    // A skipped version no longer matters once a later, usable version has replaced it.
    const isReplaced = effectiveByIdentity.get(itemResult.identity)?.object !== undefined
    if (itemResult.unreadable !== undefined && !isReplaced) unreadableInputs.push(itemResult.unreadable)
  }
  return unreadableInputs
}

/**
 * The fast path for the usual change, in which valid objects replace their earlier versions. Returns `undefined` for
 * any other change.
 */
function tryReplaceUpdatedObjects(
  before: ReadObjectsResult,
  itemResults: readonly ItemReadResult[],
): readonly KubeObject[] | undefined {
  if (itemResults.length !== before.itemResults.length) return undefined
  const objects = [...before.objects]
  let objectIndex = 0
  for (let at = 0; at < itemResults.length; at++) {
    const old = before.itemResults[at]
    const current = itemResults[at]
    if (old === current) continue
    if (!old?.object || !current?.object || old.identity !== current.identity) return undefined
    // The objects are in the order of `itemResults`, so the search can resume at the previous position.
    objectIndex = objects.indexOf(old.object, objectIndex)
    if (objectIndex < 0 || hasProblems(old) || hasProblems(current)) return undefined
    objects[objectIndex] = current.object
  }
  return objects
}

function hasProblems({ problems, validationWarnings }: ItemReadResult): boolean {
  return problems.length > 0 || validationWarnings.length > 0
}

/** Reads the items, reusing the earlier result for each item that is unchanged, even if it has moved. */
function readItems(
  items: readonly InputItem[],
  previous: readonly ItemReadResult[],
  checks: GeneratorChecks,
): ItemReadResult[] {
  // The earlier results that are no longer at their index, by input object.
  const moved = new Map<unknown, ItemReadResult>()
  const unmoved = previous.map((itemResult, at) => {
    if (isSameItem(itemResult.item, items[at])) return itemResult
    // The problem of an object without a kind may include its index, so that result cannot be reused at another index.
    if (itemResult.unreadable?.problem.code !== 'MODEL_NOT_AN_OBJECT') moved.set(itemResult.item.rawObject, itemResult)
    return undefined
  })
  const reuseOrRead = (item: InputItem, at: number): ItemReadResult => {
    const earlier = moved.get(item.rawObject)
    return earlier !== undefined && isSameItem(item, earlier.item) ? earlier : readItem(item, at, checks)
  }
  return items.map((item, at) => unmoved[at] ?? reuseOrRead(item, at))
}

/**
 * Returns a generator's problems, followed by the API validation warnings that they do not already cover. A problem
 * about an object that was parsed from text gets its line number.
 */
export function addWarningsAndPositions(
  { validationWarnings, itemResults }: ReadObjectsResult,
  generatorProblems: readonly Problem[],
): readonly Problem[] {
  // A duplicate key or object says nothing about whether a value is valid, so it covers no warning.
  const aboutValues = generatorProblems.filter(
    ({ code }) => code !== 'MODEL_DUPLICATE_KEY' && code !== 'MODEL_DUPLICATE_OBJECT',
  )
  const byObject = Map.groupBy(validationWarnings.length === 0 ? [] : aboutValues, ({ object }) => printRef(object))
  // A warning is covered if the object already has an error, or a problem whose path is a prefix of the warning's, as
  // `spec.ports` is of `spec.ports[0].name`.
  const isCovered = ({ object, path }: Problem): boolean =>
    (byObject.get(printRef(object)) ?? []).some(
      (other) =>
        other.severity === 'error' || (other.path !== '' && path.toLowerCase().startsWith(other.path.toLowerCase())),
    )
  const problems = [...generatorProblems, ...validationWarnings.filter((problem) => !isCovered(problem))]
  return problems.length === 0 ? problems : withPositions(problems, itemResults)
}

/** Adds the source position of its field to each problem that lacks one, if the object was parsed from text. */
function withPositions(problems: readonly Problem[], itemResults: readonly ItemReadResult[]): readonly Problem[] {
  const positions = new Map<string, InputItem['positionOf']>()
  for (const { object, item, isLookalikeResource } of itemResults) {
    if (object === undefined || isLookalikeResource) continue
    // If an object is defined twice and the later version has no position, `undefined` must overwrite the earlier
    // position. While the map is empty, there is nothing to overwrite.
    if (item.positionOf !== undefined || positions.size > 0) positions.set(printRef(refOf(object)), item.positionOf)
  }
  return problems.map((problem) => {
    const position = problem.position ?? positions.get(printRef(problem.object))?.(parseFieldPath(problem.path))
    return position === undefined ? problem : { ...problem, position }
  })
}
