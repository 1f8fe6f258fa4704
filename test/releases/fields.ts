// Reads fields of untidy objects, without the product's own readers.

export type Fields = Readonly<Record<string, unknown>>

export function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The values at a path such as `spec.rules.host`, through every list on the way. Null counts as absent. */
export function valuesAt(value: unknown, path: string): readonly unknown[] {
  let found: readonly unknown[] = [value].flat()
  for (const key of path.split('.')) found = found.flatMap((one) => (isFields(one) ? (one[key] ?? []) : []))
  return found
}

export function textAt(value: unknown, path: string): string {
  return String(valuesAt(value, path)[0] ?? '')
}

export function fieldsAt(value: unknown, path: string): Fields {
  return valuesAt(value, path).find(isFields) ?? {}
}

export function namespaceOf(object: Fields): string {
  return textAt(object, 'metadata.namespace') || 'default'
}

/** A copy in which each mapping at the path is replaced. */
export function withEdited(object: Fields, path: string, edit: (fields: Fields) => Fields): Fields {
  if (path === '') return edit(object)
  const [key = '', ...rest] = path.split('.')
  const editChild = (child: unknown): unknown => (isFields(child) ? withEdited(child, rest.join('.'), edit) : child)
  const value = object[key]
  if (value === undefined) return object
  return { ...object, [key]: Array.isArray(value) ? value.map(editChild) : editChild(value) }
}

/** A copy without some entries of the mapping at the path. */
export function withoutEntries(object: Fields, path: string, test: (key: string, value: unknown) => boolean): Fields {
  return withEdited(object, path, (fields) => Object.fromEntries(Object.entries(fields).filter((one) => !test(...one))))
}
