// What no model covers is compared value by value, so that a report can name the values and a team can excuse some.
import { deepEqual, groupBy } from '@kubewire/kube-model'
import { digestOf } from '../../input/digest.ts'
import { mayBeHarmless } from './may-be-harmless.ts'

/** A name, and a digest of each of its values by path. No value of what decides access is proposed as harmless. */
export type Valued = readonly [name: string, values: { readonly [path: string]: string }, decidesAccess?: boolean]

/** Each as `name (changed) [path, path]`. */
export interface ChangedValues {
  readonly differing: readonly string[]
  /** Nothing that matters has changed in these. */
  readonly harmless: readonly string[]
  /** The patterns that would make the changed values of `differing` harmless, without those that look like access. */
  readonly paths: readonly string[]
}

const mostPaths = 10

/** One line for all names, or none without any. */
export function listed(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${title}: ${names.length} (${names.join(', ')})`]
}

/** @param harmless - ends of paths, in which `*` stands for any text: `image.tag`, `resources.limits.*` */
export function changedValues(
  before: readonly Valued[],
  after: readonly Valued[],
  harmless: readonly string[] = [],
): ChangedValues {
  const [old, now] = [groupBy(before, ([name]) => name), groupBy(after, ([name]) => name)]
  const result = { differing: [] as string[], harmless: [] as string[], paths: [] as string[] }
  for (const name of [...new Set([...old.keys(), ...now.keys()])].sort()) {
    const [was, is] = [old.get(name), now.get(name)]
    if (was === undefined || is === undefined) {
      result.differing.push(`${name} (${was ? 'removed' : 'added'})`)
      continue
    }
    const paths = changedPaths(was, is)
    const others = paths.filter((path) => path === '' || !harmless.some((pattern) => endsLike(path, pattern)))
    // One new item moves all later ones of its list.
    const named = [
      ...new Set(
        (others.length > 0 ? others : paths).filter(Boolean).map((path) => path.replaceAll(/\[\d+\]/g, '[*]')),
      ),
    ]
    const decidesAccess = is.some(([, , decides]) => decides)
    if (others.length > 0 && !decidesAccess) result.paths.push(...named.filter(mayBeHarmless))
    const list =
      named.slice(0, mostPaths).join(', ') + (named.length > mostPaths ? ` and ${named.length - mostPaths} more` : '')
    if (paths.length > 0)
      result[others.length > 0 ? 'differing' : 'harmless'].push(`${name} (changed)${list && ` [${list}]`}`)
  }
  return result
}

/** A name may have several definitions. Those that both sides have are left out, and the others are compared in order. */
function changedPaths(before: readonly Valued[], after: readonly Valued[]): readonly string[] {
  const is = after.map(([, values]) => values)
  const was = before
    .map(([, values]) => values)
    .filter((values) => {
      const at = is.findIndex((other) => deepEqual(values, other))
      if (at >= 0) is.splice(at, 1)
      return at < 0
    })
  if (was.length !== is.length) return ['']
  return [...new Set(was.flatMap((values, at) => differingPaths(values, is[at] ?? {})))].sort()
}

/** The paths whose digests differ. `resources: {}` that gets a key has changed in that key. */
export function differingPaths(old: Valued[1], now: Valued[1]): readonly string[] {
  const paths = Object.keys({ ...old, ...now }).filter((path) => old[path] !== now[path])
  const isFilled = (path: string): boolean =>
    [old[path], now[path]].includes(emptyMapping) &&
    paths.some((other) => other.startsWith(`${path}.`) || other.startsWith(`${path}["`))
  return paths.filter((path) => !isFilled(path))
}

const emptyMapping = digestOf({})

/** Whether a path ends with a pattern of `diff.harmlessValues`. */
export function endsLike(path: string, pattern: string): boolean {
  const pieces = `.${pattern}`.split('*')
  const last = pieces.pop() ?? ''
  let rest = `.${path}`
  for (const piece of pieces) {
    const at = rest.indexOf(piece)
    if (at < 0) return false
    rest = rest.slice(at + piece.length)
  }
  return rest.endsWith(last)
}
