// Reads manifests or cluster objects into validated objects with defaults. They are the input of the "generators",
// which build kube-proxy rules, nginx configuration and DNS records. Because those carry real traffic, what a cluster
// would add to manifests, such as addresses and endpoints, is inferred only with the option `isPreview`.
//
// The input is flattened into items, one for each object as it was given. Reading an item gives an `ItemResult`, also
// called a reading: the decoded `object` or, if it is unusable, the reason (`unread`). Two readings have the same
// `identity` if their group, kind, namespace and name are equal. A reading `isProtected` if its object restricts
// access, as an Ingress with an IP allow list does.

import { parseFieldPath } from '../decode/field-path.ts'
import { groupBy } from '../group-by.ts'
import type { ClassOptions } from '../infer/assume-classes.ts'
import { assumeObjects } from '../infer/assume-objects.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { duplicateObjectProblem } from './duplicate-objects.ts'
import type { ObjectSource } from './object-source.ts'
import { type Checks, type ItemResult, readItem, type Unread } from './read-item.ts'
import { type Item, isSameItem, type ParsedManifestText, sourceItems } from './source-items.ts'

export type { DecodedFields } from '../api/decode-fields.ts'
export { withDefaultClass } from '../infer/assume-classes.ts'
export { assumeNamespaces } from '../infer/assume-namespaces.ts'
export { changedObjects, indexObjects } from './index-objects.ts'
export { lostProtections } from './lost-protections.ts'
export type { FindProtections, ProtectionCheck, Unread } from './read-item.ts'
export { meantField, type UnusableObject } from './why-unusable.ts'

/** The result of `readObjects`. */
export interface ReadObjects {
  readonly objects: readonly KubeObject[]
  /** Custom resources that share their kind with a built-in one, such as Knative Services. */
  readonly others: readonly KubeObject[]
  /** The objects and documents that were skipped because they could not be used. */
  readonly unread: readonly Unread[]
  /** The problems found while reading, including those of `unread`. */
  readonly problems: readonly Problem[]
  /** Warnings about objects that are used although an API server would reject them. `completeProblems` reports them. */
  readonly invalid: readonly Problem[]
  /** If true, no object was added or removed since the previous result. If false, that is unknown. */
  readonly hasSameNames: boolean
  /**
   * True if `isPreview` is off, the source text has no problems, and no object is defined twice. Only then can the
   * next call take the fast path, which swaps updated objects into this result.
   */
  readonly isPlain: boolean
  /** The result for each input object, kept so that the next call can reuse it. */
  readonly readings: readonly ItemResult[]
  /** The parsed manifest texts, also kept for the next call. */
  readonly texts: readonly ParsedManifestText[]
}

/**
 * Returns the objects as an API server would store them, and an error for each unusable one.
 *
 * If an object is defined twice, the last version counts even if it is unusable, because using the earlier one
 * could drop an access restriction that the last one adds. The exception is a version that an API server would reject
 * and that has no restrictions: it does not replace a version that has them.
 *
 * @param checks - the calling generator's own checks of each object
 * @param before - an earlier result for the same `checks`, whose readings are reused for unchanged items
 */
export function readObjects(
  source: ObjectSource,
  options: ClassOptions & { readonly isPreview?: boolean } = {},
  checks: Checks = {},
  before?: ReadObjects,
): ReadObjects {
  const { items, texts, problems } = sourceItems(source, before?.texts)
  const readings = readItems(items, before?.readings ?? [], checks)
  const allowsFastPath = !options.isPreview && problems.length === 0
  if (allowsFastPath && before?.isPlain) {
    const replaced = replacedObjects(before, readings)
    if (replaced) return { ...before, objects: replaced, readings, texts, hasSameNames: true }
  }

  const { latest, skipped, invalid, problems: itemProblems } = resolveDuplicates(readings)
  const objects: KubeObject[] = []
  const others: KubeObject[] = []
  for (const { object, isOtherGroup } of latest.values()) {
    if (object === undefined) continue
    if (isOtherGroup) others.push(object)
    else objects.push(object)
  }
  const unread: Unread[] = texts.flatMap(({ broken: invalidDocuments }) => invalidDocuments)
  for (const reading of skipped) {
    // A skipped version no longer matters once a later, usable version has replaced it.
    const isReplaced = latest.get(reading.identity)?.object !== undefined
    if (reading.unread !== undefined && !isReplaced) unread.push(reading.unread)
  }
  const complete = options.isPreview ? assumeObjects(objects, options) : { objects, problems: [] }
  return {
    objects: complete.objects,
    others,
    unread,
    problems: [...problems, ...itemProblems, ...complete.problems],
    invalid,
    isPlain: allowsFastPath && latest.size === readings.length,
    hasSameNames: false,
    readings,
    texts,
  }
}

/** Chooses the version of each object that counts, and collects the problems of all versions. */
function resolveDuplicates(readings: readonly ItemResult[]): Pick<ReadObjects, 'problems' | 'invalid'> & {
  /** The version that counts, by identity. */
  readonly latest: ReadonlyMap<string, ItemResult>
  /** The unusable versions, including those that a later version replaced. */
  readonly skipped: readonly ItemResult[]
} {
  const latest = new Map<string, ItemResult>()
  const problems: Problem[] = []
  const invalid: Problem[] = []
  const skipped: ItemResult[] = []
  for (const reading of readings) {
    for (const problem of reading.problems) problems.push(problem)
    for (const problem of reading.invalid) invalid.push(problem)
    const earlier = latest.get(reading.identity)
    // As in a cluster, an invalid version must not replace an earlier one that restricts access, unless it restricts
    // access too.
    const dropsProtection = earlier?.isProtected === true && !reading.isProtected
    const isUsed = !(dropsProtection && apiServerWouldReject(reading))
    const duplicate = earlier && duplicateObjectProblem(earlier, reading, isUsed)
    if (duplicate) problems.push(duplicate)
    if (!isUsed) continue
    if (reading.unread !== undefined) skipped.push(reading)
    latest.set(reading.identity, reading)
  }
  return { latest, skipped, problems, invalid }
}

/**
 * The fast path for the usual change, in which valid objects replace their earlier versions. Returns `undefined` for
 * any other change.
 */
function replacedObjects(before: ReadObjects, readings: readonly ItemResult[]): readonly KubeObject[] | undefined {
  if (readings.length !== before.readings.length) return undefined
  const objects = [...before.objects]
  let objectIndex = 0
  for (let at = 0; at < readings.length; at++) {
    const old = before.readings[at]
    const current = readings[at]
    if (old === current) continue
    if (!old?.object || !current?.object || old.identity !== current.identity) return undefined
    // The objects are in the order of the readings, so the search can resume at the previous position.
    objectIndex = objects.indexOf(old.object, objectIndex)
    if (objectIndex < 0 || hasProblems(old) || hasProblems(current)) return undefined
    objects[objectIndex] = current.object
  }
  return objects
}

function hasProblems({ problems, invalid }: ItemResult): boolean {
  return problems.length > 0 || invalid.length > 0
}

// `MODEL_` is the prefix of the decoder's problem codes, such as those for a wrong type or an unknown field.
function apiServerWouldReject({ invalid, problems }: ItemResult): boolean {
  return invalid.length > 0 || problems.some(({ code }) => code.startsWith('MODEL_'))
}

/** Reads the items, reusing the earlier result for each item that is unchanged, even if it has moved. */
function readItems(items: readonly Item[], previous: readonly ItemResult[], checks: Checks): ItemResult[] {
  // The earlier results that are no longer at their index, by input object.
  const moved = new Map<unknown, ItemResult>()
  const unmoved = previous.map((reading, at) => {
    if (isSameItem(reading.item, items[at])) return reading
    // The problem of an object without a kind may include its index, so that result cannot be reused at another index.
    if (reading.unread?.problem.code !== 'MODEL_NOT_AN_OBJECT') moved.set(reading.item.given, reading)
    return undefined
  })
  const reuseOrRead = (item: Item, at: number): ItemResult => {
    const earlier = moved.get(item.given)
    return earlier !== undefined && isSameItem(item, earlier.item) ? earlier : readItem(item, at, checks)
  }
  return items.map((item, at) => unmoved[at] ?? reuseOrRead(item, at))
}

/**
 * Returns a generator's problems, followed by the API validation warnings that they do not already cover. A problem
 * about an object that was parsed from text gets its line number.
 */
export function completeProblems(
  { invalid, readings }: ReadObjects,
  generatorProblems: readonly Problem[],
): readonly Problem[] {
  // A duplicate key or object says nothing about whether a value is valid, so it covers no warning.
  const aboutValues = generatorProblems.filter(
    ({ code }) => code !== 'MODEL_DUPLICATE_KEY' && code !== 'MODEL_DUPLICATE_OBJECT',
  )
  const byObject = groupBy(invalid.length === 0 ? [] : aboutValues, ({ object }) => printRef(object))
  // A warning is covered if the object already has an error, or a problem whose path is a prefix of the warning's, as
  // `spec.ports` is of `spec.ports[0].name`.
  const isCovered = ({ object, path }: Problem): boolean =>
    (byObject.get(printRef(object)) ?? []).some(
      (other) =>
        other.severity === 'error' || (other.path !== '' && path.toLowerCase().startsWith(other.path.toLowerCase())),
    )
  const problems = [...generatorProblems, ...invalid.filter((problem) => !isCovered(problem))]
  return problems.length === 0 ? problems : withPositions(problems, readings)
}

/** Adds the source position of its field to each problem that lacks one, if the object was parsed from text. */
function withPositions(problems: readonly Problem[], readings: readonly ItemResult[]): readonly Problem[] {
  const positions = new Map<string, Item['positionOf']>()
  for (const { object, item, isOtherGroup } of readings) {
    if (object === undefined || isOtherGroup) continue
    // If an object is defined twice and the later version has no position, `undefined` must overwrite the earlier
    // position. While the map is empty, there is nothing to overwrite.
    if (item.positionOf !== undefined || positions.size > 0) positions.set(printRef(refOf(object)), item.positionOf)
  }
  return problems.map((problem) => {
    const position = problem.position ?? positions.get(printRef(problem.object))?.(parseFieldPath(problem.path))
    return position === undefined ? problem : { ...problem, position }
  })
}
