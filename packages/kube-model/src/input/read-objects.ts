// The input of `generateRules`, `generateNginx` and `createResolver`. Their output carries real traffic, so no address
// or endpoint is assumed, except for a preview.

import { parseFieldPath } from '../decode/field-path.ts'
import { groupBy } from '../group-by.ts'
import type { ClassOptions } from '../infer/assume-classes.ts'
import { assumeObjects } from '../infer/assume-objects.ts'
import { type KubeObject, printRef, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { duplicateObjectProblem } from './duplicates.ts'
import type { ObjectSource } from './object-source.ts'
import { type Checks, type Reading, readItem, type Unread } from './read-item.ts'
import { type Item, isSameItem, type ParsedText, sourceItems } from './source-items.ts'

export type { Decoded } from '../api/decode-fields.ts'
export { withDefaultClass } from '../infer/assume-classes.ts'
export { assumeNamespaces } from '../infer/assume-namespaces.ts'
export { changedObjects, indexObjects } from './index-objects.ts'
export { lostProtections } from './lost-protections.ts'
export { type Fault, meantField } from './object-faults.ts'
export type { FindProtections, Protections, Unread } from './read-item.ts'

/** What `readObjects` found. */
export interface ReadObjects {
  readonly objects: readonly KubeObject[]
  /** The custom resources that are named like a built-in kind. */
  readonly others: readonly KubeObject[]
  readonly unread: readonly Unread[]
  /** Includes those of `unread`. */
  readonly problems: readonly Problem[]
  /** Why an API server would reject objects that are used. `completeProblems` adds them. */
  readonly invalid: readonly Problem[]
  /** Objects have only been replaced since the result before, so their kinds and names are the same. */
  readonly hasSameNames: boolean
  /** There is no preview and no broken document, and no two objects have one name. */
  readonly isPlain: boolean
  readonly readings: readonly Reading[]
  readonly texts: readonly ParsedText[]
}

/**
 * The objects as an API server would store them, and an error for each one that is unusable. The last version of an object
 * counts, also if it cannot be read: an earlier one may lack its protection.
 *
 * @param before - a result for the same `checks`; the objects that it has by identity are not read again
 */
export function readObjects(
  source: ObjectSource,
  options: ClassOptions & { readonly isPreview?: boolean } = {},
  checks: Checks = {},
  before?: ReadObjects,
): ReadObjects {
  const { items, texts, problems } = sourceItems(source, before?.texts)
  const readings = readItems(items, before?.readings ?? [], checks)
  const isPlain = !options.isPreview && problems.length === 0
  const replaced = isPlain && before?.isPlain ? replacedObjects(before, readings) : undefined
  if (before && replaced) return { ...before, objects: replaced, readings, texts, hasSameNames: true }

  const latest = new Map<string, Reading>()
  const invalid: Problem[] = []
  const skipped: Reading[] = []
  for (const reading of readings) {
    for (const problem of reading.problems) problems.push(problem)
    for (const problem of reading.invalid) invalid.push(problem)
    const earlier = latest.get(reading.identity)
    // As in a cluster, a version that is rejected does not remove the protection of the one before it.
    const isUsed = !(earlier?.isProtected && !reading.isProtected && isRejected(reading))
    const duplicate = earlier && duplicateObjectProblem(earlier, reading, isUsed)
    if (duplicate) problems.push(duplicate)
    if (!isUsed) continue
    if (reading.unread !== undefined) skipped.push(reading)
    latest.set(reading.identity, reading)
  }
  const [objects, others]: [KubeObject[], KubeObject[]] = [[], []]
  for (const { object, isOtherGroup } of latest.values())
    if (object !== undefined) (isOtherGroup ? others : objects).push(object)
  const unread = [
    ...texts.flatMap(({ broken }) => broken),
    ...skipped.flatMap(({ identity, unread }) => (latest.get(identity)?.object ? [] : (unread ?? []))),
  ]
  const complete = options.isPreview ? assumeObjects(objects, options) : { objects, problems: [] }
  return {
    objects: complete.objects,
    others,
    unread,
    problems: [...problems, ...complete.problems],
    invalid,
    isPlain: isPlain && latest.size === readings.length,
    hasSameNames: false,
    readings,
    texts,
  }
}

/** The objects after the usual change, in which faultless ones take the places of their earlier versions. */
function replacedObjects(before: ReadObjects, readings: readonly Reading[]): readonly KubeObject[] | undefined {
  if (readings.length !== before.readings.length) return undefined
  const objects = [...before.objects]
  let place = 0
  for (let at = 0; at < readings.length; at++) {
    const old = before.readings[at]
    const now = readings[at]
    if (old === now) continue
    if (!old?.object || !now?.object || old.identity !== now.identity) return undefined
    place = objects.indexOf(old.object, place)
    if (place < 0 || [old, now].some(({ problems, invalid }) => problems.length + invalid.length > 0)) return undefined
    objects[place] = now.object
  }
  return objects
}

function isRejected({ invalid, problems }: Reading): boolean {
  return invalid.length > 0 || problems.some(({ code }) => code.startsWith('MODEL_'))
}

function readItems(items: readonly Item[], known: readonly Reading[], checks: Checks): Reading[] {
  const moved = new Map<unknown, Reading>()
  const inPlace = known.map((reading, at) => {
    if (isSameItem(reading.item, items[at])) return reading
    // An object without a kind is named by its place.
    if (reading.unread?.problem.code !== 'MODEL_NOT_AN_OBJECT') moved.set(reading.item.given, reading)
    return undefined
  })
  const readMoved = (item: Item, at: number): Reading => {
    const earlier = moved.get(item.given)
    return earlier !== undefined && isSameItem(item, earlier.item) ? earlier : readItem(item, at, checks)
  }
  return items.map((item, at) => inPlace[at] ?? readMoved(item, at))
}

/** The problems of a call, then the invalid values that none of them names. Those of objects in a text get their line. */
export function completeProblems({ invalid, readings }: ReadObjects, found: readonly Problem[]): readonly Problem[] {
  const aboutValues = found.filter(({ code }) => code !== 'MODEL_DUPLICATE_KEY' && code !== 'MODEL_DUPLICATE_OBJECT')
  const byObject = groupBy(invalid.length === 0 ? [] : aboutValues, ({ object }) => printRef(object))
  const isNamed = ({ object, path }: Problem): boolean =>
    (byObject.get(printRef(object)) ?? []).some(
      (other) =>
        other.severity === 'error' || (other.path !== '' && path.toLowerCase().startsWith(other.path.toLowerCase())),
    )
  const problems = [...found, ...invalid.filter((problem) => !isNamed(problem))]
  if (problems.length === 0) return problems
  const places = new Map<string, Item['positionOf']>()
  for (const { object, item, isOtherGroup } of readings)
    if (object !== undefined && !isOtherGroup && (item.positionOf !== undefined || places.size > 0))
      places.set(printRef(refOf(object)), item.positionOf)
  return problems.map((problem) => {
    const position = problem.position ?? places.get(printRef(problem.object))?.(parseFieldPath(problem.path))
    return position === undefined ? problem : { ...problem, position }
  })
}
