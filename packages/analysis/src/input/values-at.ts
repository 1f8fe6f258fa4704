// Reads the fields of objects whose kind is not decoded.

/** Follows a path through mappings and lists. These fields are not validated, so they may have any type. */
export function valuesAt(root: unknown, path: string): readonly unknown[] {
  const descend = (values: readonly unknown[], key: string): readonly unknown[] =>
    values.flatMap((value) => (typeof value === 'object' && value !== null ? (Reflect.get(value, key) ?? []) : []))
  return path.split('.').reduce(descend, [root].flat())
}
