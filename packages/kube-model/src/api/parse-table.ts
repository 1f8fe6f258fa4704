// Parses the field tables in tables/, which are compact schemas of the Kubernetes API types. A table maps each type of
// one group, such as `core`, to a string (a "row") of fields separated by `; `. For example,
// `ports:1 []ServicePort~port` is protobuf field 1, a list of ServicePort that is merged by `port`.
//
// - A field is `name[:number] type[flags]`, where the number is the protobuf field number. `<Type:n` inlines the fields
//   of another type.
// - A type is `Type` (in the same group), `group.Type` or one of `scalarKinds`. A named type is called a "message", as
//   in protobuf. The prefixes are `*` (a Go pointer, so it may be absent), `[]` (list) and `{}` (map with string keys).
// - The flag `!` means that the field is always serialized (no `omitempty`).
// - For strategic merge patch, `~key` is the merge key (`~` alone merges a list as a set), and `#` is the strategy
//   retainKeys.
// - For server-side apply, `@a|b` are the list map keys (`@` alone makes the list a set), and `%` makes the field
//   atomic.

/** The type of a field's value. */
export type FieldType =
  | { readonly kind: ScalarKind }
  | { readonly kind: 'list' | 'map'; readonly elementType: FieldType }
  | { readonly kind: 'message'; readonly name: string }

/**
 * The types that need no table row. A `Raw` value is arbitrary JSON, and `Fields` is the `fieldsV1` object of
 * `managedFields`.
 */
export type ScalarKind = (typeof scalarKinds)[number]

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

const scalarKinds = [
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

/** The schema of an API type, with its fields in serialization order. */
export interface MessageSchema {
  /** The table's group and the type's name, such as `core.Service`. */
  readonly name: string
  readonly fields: readonly FieldSchema[]
  readonly fieldsByName: ReadonlyMap<string, FieldSchema>
}

/** Finds a type by its name, such as `core.Service`. */
export type SchemaLookup = (name: string) => MessageSchema

/** Returns a lookup function for the types of the given tables. Each type is parsed on first use. */
export function createSchemaLookup(tables: {
  readonly [group: string]: { readonly [type: string]: string }
}): SchemaLookup {
  const schemaCache = new Map<string, MessageSchema>()
  return function schemaOf(name: string): MessageSchema {
    const cached = schemaCache.get(name)
    if (cached) return cached
    const dot = name.indexOf('.')
    const row = tables[name.slice(0, dot)]?.[name.slice(dot + 1)]
    if (row === undefined) throw new Error(`no field table for type ${name}`)
    const fields = parseRow(row, name.slice(0, dot)).flatMap((entry) =>
      'inlinedTypeName' in entry
        ? schemaOf(entry.inlinedTypeName).fields.map((field) => ({
            ...field,
            inlineProtobufNumber: entry.protobufNumber,
          }))
        : [entry],
    )
    const message: MessageSchema = { name, fields, fieldsByName: new Map(fields.map((field) => [field.name, field])) }
    schemaCache.set(name, message)
    return message
  }
}

/** A field, or the name of a type whose fields are inlined at this position. */
export type FieldRowEntry = FieldSchema | { readonly inlinedTypeName: string; readonly protobufNumber: number }

/**
 * Parses the fields of one type.
 *
 * @param row - the type's string in its table
 * @param group - the table's group, such as `core`, which is assumed for type names without a `group.` prefix
 */
export function parseRow(row: string, group: string): FieldRowEntry[] {
  if (row === '') return []
  return row.split('; ').map((text) => {
    const inlined = /^<([\w.]+)(?::(\d+))?$/.exec(text)
    if (inlined)
      return { inlinedTypeName: qualifyTypeName(inlined[1] ?? '', group), protobufNumber: Number(inlined[2] ?? 0) }
    return parseField(text, group)
  })
}

const fieldPattern = new RegExp(
  [
    /^(?<name>[\w$-]+)(?::(?<number>\d+))? /,
    /(?<pointer>\*?)(?<prefixes>(?:\[\]|\{\})*)(?<base>[\w.]+)(?<always>!?)/,
    /(?:~(?<mergeKey>\w*))?(?<retain>#?)/,
    /(?:@(?<listKeys>[\w|]*))?(?<atomic>%?)$/,
  ]
    .map((part) => part.source)
    .join(''),
)

function parseField(text: string, group: string): FieldSchema {
  const parts = fieldPattern.exec(text)?.groups
  if (!parts) throw new Error(`field table: cannot read ${JSON.stringify(text)}`)
  const {
    name = '',
    number = '0',
    pointer,
    prefixes = '',
    base = '',
    always,
    mergeKey,
    retain,
    listKeys,
    atomic,
  } = parts
  let type = baseType(base, group)
  // Each `[]` or `{}` prefix has two characters. Apply them from the innermost, which is the last.
  for (let i = prefixes.length - 2; i >= 0; i -= 2) {
    type = { kind: prefixes.slice(i, i + 2) === '[]' ? 'list' : 'map', elementType: type }
  }
  return {
    name,
    protobufNumber: Number(number),
    type,
    isPointer: pointer === '*',
    isAlwaysWritten: always === '!',
    mergeKey,
    retainsKeys: retain === '#',
    listMapKeys: listKeys === undefined ? undefined : listKeys.split('|').filter((key) => key !== ''),
    isAtomic: atomic === '%',
  }
}

function baseType(base: string, group: string): FieldType {
  const scalar = scalarKinds.find((kind) => kind === base)
  return scalar ? { kind: scalar } : { kind: 'message', name: qualifyTypeName(base, group) }
}

function qualifyTypeName(name: string, group: string): string {
  return name.includes('.') ? name : `${group}.${name}`
}
