// Converts the JSON of an API object to an instance of a model class of @kubernetes/client-node, such as `V1Pod`.
// `typedResource` applies it to each object that an informer receives.

import * as clientNode from '@kubernetes/client-node'

/**
 * A generated class of client-node, such as `V1Pod`. Each attribute has a property `name`, the JSON key `baseName`, and
 * its TypeScript `type` as text, such as `Array<V1Container>` or `{ [key: string]: string; }`.
 */
export interface ModelClass<T> {
  new (): T
  getAttributeTypeMap(): readonly { readonly name: string; readonly baseName: string; readonly type: string }[]
}

/** Everything that client-node exports, by name, including its model and API classes. */
export const clientNodeExports: ReadonlyMap<string, unknown> = new Map(Object.entries(clientNode))

/** The types of required list fields that the API server sends as `null` when they are empty. They become `[]`. */
const requiredListTypes = ['Array<V1Endpoint>', 'Array<V1CSINodeDriver>']

/**
 * Converts JSON to a model instance. client-node's own deserializer is not used, because it is not exported and
 * leaves each `V1MicroTime` as a string. With `keepsUnknownFields`, nested objects keep the fields that their models
 * lack.
 */
export function toModel<T extends object>(model: ModelClass<T>, json: object, keepsUnknownFields = false): T {
  const instance = new model()
  for (const { name, baseName, type } of model.getAttributeTypeMap()) {
    const value: unknown = Reflect.get(json, baseName) ?? (requiredListTypes.includes(type) ? [] : undefined)
    if (value !== undefined) Reflect.set(instance, name, convertField(value, type, keepsUnknownFields))
  }
  return instance
}

/** Converts a JSON value to the `type` that its model declares: a timestamp, an array, a map or a nested model. */
function convertField(value: unknown, type: string, keepsUnknownFields: boolean): unknown {
  if (typeof value === 'string' && type === 'V1MicroTime') return new clientNode.V1MicroTime(value)
  if (typeof value === 'string' && type === 'Date') return new Date(value)
  if (typeof value !== 'object' || value === null) return value
  const itemType = /^Array<(.+)>$/.exec(type)?.[1]
  if (itemType !== undefined && Array.isArray(value))
    return value.map((item) => convertField(item, itemType, keepsUnknownFields))
  const entryType = /^\{ \[key: string\]: (.+); \}$/.exec(type)?.[1]
  if (entryType !== undefined)
    return Object.fromEntries(
      Object.entries(value).map(([key, entry]) => [key, convertField(entry, entryType, keepsUnknownFields)]),
    )
  const model = clientNodeExports.get(type)
  if (!isModel(model)) return value
  const instance = toModel(model, value, keepsUnknownFields)
  return keepsUnknownFields ? Object.assign(instance, unknownFields(model, value)) : instance
}

/** Returns the non-null fields of `json` that the model does not declare. */
function unknownFields(model: ModelClass<object>, json: object): object {
  const modelAttributes = model.getAttributeTypeMap()
  // `__proto__` counts as known, because copying it would replace the prototype of the instance.
  const isKnown = (key: string): boolean =>
    key === '__proto__' || modelAttributes.some(({ baseName }) => baseName === key)
  return Object.fromEntries(Object.entries(json).filter(([key, value]) => value !== null && !isKnown(key)))
}

/** Reports whether a value is a model class of any installed copy of client-node. */
export function isModel(value: unknown): value is ModelClass<object> {
  return typeof value === 'function' && 'getAttributeTypeMap' in value
}
