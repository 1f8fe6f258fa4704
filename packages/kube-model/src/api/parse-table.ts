// Parses the field tables in tables/, which are compact schemas of the Kubernetes API types. A table maps each type of
// one group, such as `core`, to a string (a "row") of fields separated by `; `. A field is `name[:number] type[flags]`.
//
//   notation                 meaning
//   port:3 int               the field `port`, with the protobuf field number 3 and one of the `scalarKinds`
//   spec:2 ServiceSpec       a named type (a "message", as in protobuf) of the same group
//   meta.ObjectMeta          a named type of another group
//   <Rule:2                  instead of a field: inlines the fields of `Rule`, which is protobuf field 2
//
//   *bool                    a Go pointer, so the value may be absent
//   []string                 a list
//   {}string                 a map with string keys
//
// The flags, in the order in which they are written:
//
//   string!                  always serialized (no `omitempty`)
//   []ServicePort~port       strategic merge patch: the merge key is `port`; `~` alone merges the list as a set
//   DeploymentStrategy#      strategic merge patch: the strategy is retainKeys
//   []Port@port|protocol     server-side apply: the list map keys; `@` alone makes the list a set
//   {}string%                server-side apply: the field is atomic

import { type FieldSchema, type FieldType, type MessageSchema, type SchemaLookup, scalarKinds } from './schema.ts'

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
