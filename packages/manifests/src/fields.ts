// Safe accessors for unvalidated YAML, such as kustomizations and the specs of Flux and Argo CD objects.

/** An object of unknown shape. */
export type UnvalidatedFields = { readonly [field: string]: unknown }

/** Returns the value if it is an object or an array, and otherwise `{}`. */
export const fieldsOf = (value: unknown): UnvalidatedFields =>
  typeof value === 'object' && value !== null ? (value as UnvalidatedFields) : {}

/** Returns the value if it is an array, and otherwise `[]`. */
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** Returns the value if it is a non-empty string. */
export const textOf = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? value : undefined

/** Reports whether a value is falsy (including `false` and `0`), `[]` or `{}`. */
export const isEmpty = (value: unknown): boolean =>
  !value || (typeof value === 'object' && Object.keys(value).length === 0)

/** Returns the non-empty fields, or `undefined` if there are none. */
export function nonEmptyFields(fields: UnvalidatedFields): UnvalidatedFields | undefined {
  const entries = Object.entries(fields).filter(([, value]) => !isEmpty(value))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}

/** Returns every string in a value, at any depth. */
export function stringsOf(value: unknown): readonly string[] {
  return typeof value === 'string' ? [value] : Object.values(fieldsOf(value)).flatMap(stringsOf)
}
