// Objects as an API server or a client library hands them over, brought into the shape that the types describe.

import type { AnyObject, KubeObject } from './objects/meta.ts'
import type { Problem } from './problem.ts'

/**
 * The value without fields that are `null`, which the API server sends for empty lists and unset times. Parts without
 * one are shared, and a value without any is returned as it is.
 */
export function withoutNulls<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) {
    let items: unknown[] | undefined
    for (let at = 0; at < value.length; at++) {
      const clean: unknown = withoutNulls(value[at])
      if (Object.is(clean, value[at])) continue
      items ??= [...value]
      items[at] = clean
    }
    return (items ?? value) as T
  }
  let changed: Map<string, unknown> | undefined
  for (const key in value) {
    const field = value[key]
    if (typeof field !== 'object') continue
    const clean = withoutNulls(field)
    if (field === null || clean !== field) changed = (changed ?? new Map()).set(key, clean)
  }
  if (changed === undefined) return value
  const fields = Object.entries(value).map(([key, field]) => [key, changed.has(key) ? changed.get(key) : field])
  return Object.fromEntries(fields.filter(([, field]) => field !== null)) as T
}

/** The object without null fields. An item of a client-node list has no `kind`, and gets that of its class. */
function receivedObject(object: AnyObject): KubeObject {
  const kind = object.kind || /^V1([A-Z]\w+)$/.exec(object.constructor?.name ?? '')?.[1]
  const typed = withoutNulls(kind === undefined || kind === object.kind ? object : { ...object, kind })
  return kind === 'NetworkPolicy' ? withPlainFrom(typed) : typed
}

/** client-node calls the field `from` of an ingress rule `_from`. */
function withPlainFrom(policy: KubeObject): KubeObject {
  const { spec } = policy as { readonly spec?: { readonly ingress?: readonly { readonly _from?: unknown }[] } }
  if (!Array.isArray(spec?.ingress) || spec.ingress.every((rule) => rule?._from === undefined)) return policy
  const ingress = spec.ingress.map((given) => {
    const { _from: from, ...rule } = given ?? {}
    // With both spellings, the unknown one stays to be reported.
    return from === undefined || rule.from !== undefined ? given : { ...rule, from }
  })
  return { ...policy, spec: { ...spec, ingress } } as KubeObject
}

/** The objects that have a kind, without null fields, and an error for each of the others, numbered from `first`. */
export function receivedObjects(
  given: Iterable<AnyObject>,
  first = 0,
): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  const objects: KubeObject[] = []
  const problems: Problem[] = []
  for (const item of given) {
    const object = typeof item === 'object' && item !== null ? receivedObject(item) : {}
    if (typeof object.kind === 'string' && object.kind !== '') objects.push(object)
    else {
      const { name = `number ${first + objects.length + problems.length}`, namespace } = object.metadata ?? {}
      problems.push({
        code: 'MODEL_NOT_AN_OBJECT',
        severity: 'error',
        object: { kind: 'Object', name, ...(namespace === undefined ? {} : { namespace }) },
        path: 'kind',
        message: 'expected an object with a kind; the items of a list response need the kind of their list',
        fallback: 'this object is skipped',
      })
    }
  }
  return { objects, problems }
}
