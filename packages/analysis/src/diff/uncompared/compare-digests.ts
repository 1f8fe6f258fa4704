// Compares, value by value, the objects and files whose effect Kubewire cannot simulate. This lets `kubewire diff` name
// the changed values, and lets a team declare some of them harmless with the setting `diff.harmlessValues`.
import { deepEqual } from '@kubewire/kube-model'
import { digestOf } from '../../input/digest.ts'
import { canSuggestAsHarmless } from './access-words.ts'

/** A digest of each value of an object or file, by a path such as `image.tag`. The empty path is the whole content. */
export type DigestsByPath = { readonly [path: string]: string }

/**
 * One definition of an object or file, with its values. `decidesAccess` is true if it controls who may reach something,
 * and then none of its values is suggested for `diff.harmlessValues`.
 */
export type NamedDigests = readonly [name: string, values: DigestsByPath, decidesAccess?: boolean]

/** The result of a comparison by values. Entries look like `name (changed) [path, path]`. */
export interface ChangedValues {
  /** The entries that were added or removed, or in which a value changed that is not declared harmless. */
  readonly mayAffectAccess: readonly string[]
  /** The entries in which only harmless values changed. */
  readonly harmless: readonly string[]
  /**
   * Suggested `diff.harmlessValues` patterns for the changed values in `mayAffectAccess`, except those that appear to
   * affect access.
   */
  readonly suggestedHarmlessPaths: readonly string[]
}

/** The most paths that are printed in one entry. */
const maxPaths = 10

/** Returns one report line with the title, the count and all names, or no line if there are no names. */
export function titledListLines(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}: ${names.length} (${names.join(', ')})`]
}

/**
 * Compares two lists by name, and returns which entries were added, removed or changed.
 *
 * @param harmlessPatterns - path suffixes whose changes are harmless, in which `*` matches any text: `image.tag`,
 * `resources.limits.*`
 */
export function compareDigests(
  before: readonly NamedDigests[],
  after: readonly NamedDigests[],
  harmlessPatterns: readonly string[] = [],
): ChangedValues {
  const oldByName = Map.groupBy(before, ([name]) => name)
  const newByName = Map.groupBy(after, ([name]) => name)
  const result = { mayAffectAccess: [] as string[], harmless: [] as string[], suggestedHarmlessPaths: [] as string[] }
  for (const name of [...new Set([...oldByName.keys(), ...newByName.keys()])].sort()) {
    const [oldDefinitions, newDefinitions] = [oldByName.get(name), newByName.get(name)]
    if (oldDefinitions === undefined || newDefinitions === undefined) {
      result.mayAffectAccess.push(`${name} (${oldDefinitions ? 'removed' : 'added'})`)
      continue
    }
    const paths = changedPaths(oldDefinitions, newDefinitions)
    if (paths.length === 0) continue
    // The empty path represents the whole content, which can never be declared harmless.
    const nonHarmlessPaths = paths.filter(
      (path) => path === '' || !harmlessPatterns.some((pattern) => matchesPathSuffix(path, pattern)),
    )
    const isHarmless = nonHarmlessPaths.length === 0
    const shownPaths = withWildcardIndexes(isHarmless ? paths : nonHarmlessPaths)
    const decidesAccess = newDefinitions.some(([_name, _values, decidesAccess]) => decidesAccess)
    if (!isHarmless && !decidesAccess) result.suggestedHarmlessPaths.push(...shownPaths.filter(canSuggestAsHarmless))
    const list = printPaths(shownPaths)
    result[isHarmless ? 'harmless' : 'mayAffectAccess'].push(`${name} (changed)${list && ` [${list}]`}`)
  }
  return result
}

/** Replaces list indexes by `*`, because inserting one item shifts all later ones. Drops the empty path. */
function withWildcardIndexes(paths: readonly string[]): readonly string[] {
  return [...new Set(paths.filter(Boolean).map((path) => path.replaceAll(/\[\d+\]/g, '[*]')))]
}

export function printPaths(paths: readonly string[]): string {
  const omitted = paths.length - maxPaths
  return paths.slice(0, maxPaths).join(', ') + (omitted > 0 ? ` and ${omitted} more` : '')
}

/**
 * Returns the changed paths of one object or file, which each side may define several times. Definitions that are equal
 * on both sides are ignored, and the rest are paired in order. If their numbers differ, the result is the empty path,
 * which means that the whole content changed.
 */
function changedPaths(before: readonly NamedDigests[], after: readonly NamedDigests[]): readonly string[] {
  const newDefinitions = after.map(([, values]) => values)
  const oldDefinitions: DigestsByPath[] = []
  for (const [, values] of before) {
    const identicalIndex = newDefinitions.findIndex((other) => deepEqual(values, other))
    if (identicalIndex >= 0) newDefinitions.splice(identicalIndex, 1)
    else oldDefinitions.push(values)
  }
  if (oldDefinitions.length !== newDefinitions.length) return ['']
  return [
    ...new Set(oldDefinitions.flatMap((values, index) => differingPaths(values, newDefinitions[index] ?? {}))),
  ].sort()
}

/**
 * Returns the paths whose digests differ. If an empty mapping such as `resources: {}` gains a key, only that key's path
 * is returned.
 */
export function differingPaths(before: DigestsByPath, after: DigestsByPath): readonly string[] {
  const paths = Object.keys({ ...before, ...after }).filter((path) => before[path] !== after[path])
  const isFilledMapping = (path: string): boolean =>
    [before[path], after[path]].includes(emptyMappingDigest) &&
    paths.some((other) => other.startsWith(`${path}.`) || other.startsWith(`${path}["`))
  return paths.filter((path) => !isFilledMapping(path))
}

const emptyMappingDigest = digestOf({})

/** Reports whether `path` ends with a pattern of `diff.harmlessValues`, in which `*` matches any text. */
export function matchesPathSuffix(path: string, pattern: string): boolean {
  // The leading dots make the pattern start at a path segment: `tag` matches `image.tag`, but not `etag`.
  const pieces = `.${pattern}`.split('*')
  const last = pieces.pop() ?? ''
  let rest = `.${path}`
  for (const piece of pieces) {
    const index = rest.indexOf(piece)
    if (index < 0) return false
    rest = rest.slice(index + piece.length)
  }
  return rest.endsWith(last)
}
