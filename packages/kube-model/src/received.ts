// Normalizes objects from an API server or a client library to match this package's types. It removes null fields,
// restores a missing `kind`, and repairs null or undefined values in string maps such as labels. It also rejects
// objects that are circular or too large. The entry points are `normalizeObject` and `normalizeObjects`.

import { kindOfModel } from './client-node-models.ts'
import { manifestLimits } from './decode/document.ts'
import type { AnyObject, KubeObject } from './objects/meta.ts'
import type { Problem } from './problem.ts'
import { rejectUnsyncedStore } from './unsynced.ts'

/**
 * Normalizes objects with `normalizeObject`, and returns an error for each one that has no kind or is too large. An
 * error identifies an unnamed object by its index, counted from `firstIndex`.
 */
export function normalizeObjects(
  rawObjects: Iterable<AnyObject>,
  firstIndex = 0,
): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  rejectUnsyncedStore(rawObjects)
  const objects: KubeObject[] = []
  const problems: Problem[] = []
  for (const item of rawObjects) {
    const object = typeof item === 'object' && item !== null ? item : {}
    const kind = kindOf(object)
    const sizeError = whyTooLarge(object)
    if (kind !== undefined && sizeError === undefined) objects.push(normalizeObject(object))
    else {
      const { name, namespace } = object.metadata ?? {}
      const index = firstIndex + objects.length + problems.length
      problems.push({
        code: 'MODEL_NOT_AN_OBJECT',
        severity: 'error',
        object: {
          kind: kind ?? 'Object',
          name: name ?? `number ${index}`,
          ...(namespace == null ? {} : { namespace }),
        },
        path: sizeError === undefined ? 'kind' : '',
        message: sizeError ?? 'expected an object with a kind; pass a list response whole, not its items',
        fallback: 'this object is skipped',
      })
    }
  }
  return { objects, problems }
}

/** Returns the object with its `kind` set, its string maps normalized and its null fields removed. */
export function normalizeObject(object: AnyObject): KubeObject {
  const kind = kindOf(object)
  const typed = kind === undefined || kind === object.kind ? object : { ...object, kind }
  const paths = [...commonStringMaps, ...(stringMapsByKind.get(kind) ?? [])]
  const clean = withoutNulls(paths.reduce<unknown>(withNormalizedMap, typed) as KubeObject)
  return kind === 'NetworkPolicy' ? withIngressFromRestored(clean) : clean
}

/**
 * Returns an object's kind. An item of a list from @kubernetes/client-node has no `kind`, so it is taken from its class.
 */
export function kindOf(object: AnyObject): string | undefined {
  const kind = object.kind || kindOfModel(object.constructor)
  return typeof kind === 'string' ? kind : undefined
}

/**
 * Removes the `null` fields that the API server sends for empty lists and unset times, down to the depth limit for
 * manifests. Null list items stay. Only the parts that change are copied, so a value without nulls is returned as is.
 */
export function withoutNulls<T>(value: T, depth = 0): T {
  // Stop at the manifest depth limit, because no code reads deeper fields.
  if (typeof value !== 'object' || value === null || depth > manifestLimits.maxDepth) return value
  if (Array.isArray(value)) {
    let items: unknown[] | undefined
    for (let at = 0; at < value.length; at++) {
      const clean: unknown = withoutNulls(value[at], depth + 1)
      if (Object.is(clean, value[at])) continue
      items ??= [...value]
      items[at] = clean
    }
    return (items ?? value) as T
  }
  // The new value of each field that changes, or null for a field to remove.
  let changedFields: Map<string, unknown> | undefined
  for (const key in value) {
    const field = value[key]
    if (typeof field !== 'object') continue
    const clean = withoutNulls(field, depth + 1)
    if (field !== null && clean === field) continue
    changedFields ??= new Map()
    changedFields.set(key, clean)
  }
  if (changedFields === undefined) return value
  const fields = Object.entries(value).map(([key, field]) => [
    key,
    changedFields.has(key) ? changedFields.get(key) : field,
  ])
  return Object.fromEntries(fields.filter(([, field]) => field !== null)) as T
}

const maxTraversalDepth = 10_000
const maxValues = 20_000_000

/** Returns an error message if a value is circular, too deep or too large to traverse safely. */
export function whyTooLarge(root: object): string | undefined {
  const stack: { readonly value: object; readonly depth: number }[] = [{ value: root, depth: 0 }]
  const ancestors: object[] = []
  let count = 0
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { value, depth } = next
    ancestors[depth] = value
    // Floyd's cycle detection needs only one comparison for each value: a path that goes round a cycle eventually
    // reaches a value that is also its own ancestor at half the depth.
    const isCircular = depth > 0 && ancestors[Math.floor(depth / 2)] === value
    if (isCircular || depth > maxTraversalDepth)
      return `it contains itself, or is nested more than ${maxTraversalDepth} levels deep`
    for (const part of Object.values(value)) {
      if (++count > maxValues) return `it has more than ${maxValues} values`
      if (typeof part === 'object' && part !== null) stack.push({ value: part, depth: depth + 1 })
    }
  }
  return undefined
}

/**
 * The paths of the string maps that an object of any kind may have. `stringMapsByKind` adds those of specific kinds.
 */
const commonStringMaps = [
  ['metadata', 'labels'],
  ['metadata', 'annotations'],
  ['spec', 'template', 'metadata', 'labels'],
  ['spec', 'selector', 'matchLabels'],
]
const stringMapsByKind = new Map<string | undefined, string[][]>([
  ['ConfigMap', [['data']]],
  ['Secret', [['data'], ['stringData']]],
  ['Service', [['spec', 'selector']]],
])

/** Returns `value` with the string map at `path` normalized. Only the objects on a changed path are copied. */
function withNormalizedMap(value: unknown, path: readonly string[]): unknown {
  if (typeof value !== 'object' || value === null) return value
  const name = path[0]
  if (name === undefined) return normalizeStringMap(value)
  const inner: unknown = Reflect.get(value, name)
  const clean = withNormalizedMap(inner, path.slice(1))
  return clean === inner ? value : { ...value, [name]: clean }
}

/**
 * Replaces null with an empty string, and removes `undefined` entries. The exception is an allow list or authentication
 * setting (`isAccessControlKey`), whose removal would let everyone in. If that is `undefined`, it becomes the string
 * `(undefined)`, which is not a valid setting and so denies access.
 */
function normalizeStringMap(map: object): object {
  if (Object.values(map).every((text) => text != null)) return map
  const kept = Object.entries(map).filter(([key, text]) => text !== undefined || isAccessControlKey(key))
  return Object.fromEntries(kept.map(([key, text]) => [key, text === undefined ? '(undefined)' : (text ?? '')]))
}

/** Reports whether an ingress-nginx annotation or ConfigMap key configures an IP allow list or authentication. */
export function isAccessControlKey(key: string): boolean {
  return /(?:^|\/)(?:(?:white|allow)list-source-range|auth-(?:type|secret|url|tls-secret|tls-match-cn)|global-auth-url)$/.test(
    key,
  )
}

/** Renames `_from` to `from` in a NetworkPolicy's ingress rules. @kubernetes/client-node uses the former name. */
function withIngressFromRestored(policy: KubeObject): KubeObject {
  const { spec } = policy as { readonly spec?: { readonly ingress?: readonly { readonly _from?: unknown }[] } }
  if (!Array.isArray(spec?.ingress) || spec.ingress.every((rule) => rule?._from === undefined)) return policy
  const ingress = spec.ingress.map((rawRule) => {
    const { _from: from, ...rule } = rawRule ?? {}
    // If a rule has both, keep `_from` so that it is reported as an unknown field.
    return from === undefined || rule.from !== undefined ? rawRule : { ...rule, from }
  })
  return { ...policy, spec: { ...spec, ingress } } as KubeObject
}
