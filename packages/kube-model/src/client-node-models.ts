// Recognizes the model classes of @kubernetes/client-node, such as `V1Service`, without importing that package.

/** For each kind that the generators read and that has no `spec`, a field that no other kind has. */
const kindsByField: ReadonlyMap<unknown, string> = new Map([
  ['addressType', 'EndpointSlice'],
  ['binaryData', 'ConfigMap'],
  ['stringData', 'Secret'],
  ['subsets', 'Endpoints'],
])

/**
 * Returns the kind of a model class of version v1. Bundlers rename classes, so the name counts only if the class's table
 * of fields, `attributeTypeMap`, does not show the kind.
 */
export function kindOfModel(model: unknown): string | undefined {
  if (typeof model !== 'function') return undefined
  const table: unknown = Reflect.get(model, 'attributeTypeMap')
  const fields: readonly ({ readonly name?: unknown; readonly type?: unknown } | null)[] = Array.isArray(table)
    ? table
    : []
  const has = (name: string): boolean => fields.some((field) => field?.name === name)
  // A template, such as that of a Pod, has the `spec` of a kind, but is only part of an object.
  for (const field of has('metadata') && !has('kind') ? [] : fields) {
    const kind =
      field?.name === 'spec' ? /^V1([A-Z]\w+)Spec$/.exec(String(field.type))?.[1] : kindsByField.get(field?.name)
    if (kind !== undefined) return kind
  }
  return /^V1([A-Z]\w+)$/.exec(model.name)?.[1]
}
