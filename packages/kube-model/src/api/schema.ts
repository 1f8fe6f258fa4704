// The schema of a Kubernetes API type: its fields, their types, and how patches merge them. parse-table.ts builds these
// values, and the decoder and this project's API server read them. As in protobuf, a type with named fields is called a
// "message".

/**
 * The types that have no fields of their own. A `Raw` value is arbitrary JSON, and `Fields` is the `fieldsV1` object of
 * `managedFields`.
 */
export const scalarKinds = [
  'string',
  'int',
  'long',
  'bool',
  'double',
  'bytes',
  'Time',
  'MicroTime',
  'Duration',
  'Quantity',
  'IntOrString',
  'Raw',
  'Fields',
] as const

export type ScalarKind = (typeof scalarKinds)[number]

/** The type of a field's value. */
export type FieldType =
  | { readonly kind: ScalarKind }
  | { readonly kind: 'list' | 'map'; readonly elementType: FieldType }
  | { readonly kind: 'message'; readonly name: string }

/** The schema of one field of an API type. */
export interface FieldSchema {
  readonly name: string
  /** The protobuf field number, or 0 if the table gives none. */
  readonly protobufNumber: number
  readonly type: FieldType
  readonly isPointer: boolean
  readonly isAlwaysWritten: boolean
  /**
   * For strategic merge patch: the key by which list elements are merged, `''` to merge as a set, or `undefined` to
   * replace the list.
   */
  readonly mergeKey: string | undefined
  readonly retainsKeys: boolean
  /**
   * For server-side apply: the keys that identify a list element, empty for a set, or `undefined` for an atomic list.
   */
  readonly listMapKeys: readonly string[] | undefined
  readonly isAtomic: boolean
  /** For an inlined field, the number of the nested protobuf message that contains it. JSON has no such nesting. */
  readonly inlineProtobufNumber?: number
}

/** The schema of an API type, with its fields in serialization order. */
export interface MessageSchema {
  /** The table's group and the type's name, such as `core.Service`. */
  readonly name: string
  readonly fields: readonly FieldSchema[]
  readonly fieldsByName: ReadonlyMap<string, FieldSchema>
}

/** Finds a type by its name, such as `core.Service`. */
export type SchemaLookup = (name: string) => MessageSchema
