import { describe, expect, it } from 'vitest'
import { allSchemaNames, schemaOf } from './message.ts'
import { parseRow } from './parse-table.ts'
import type { FieldType } from './schema.ts'

describe('the notation of the field tables', () => {
  it('reads number, type and flags of a field', () => {
    const [field] = parseRow('ports:1 []ServicePort!~port#@port|protocol%', 'core')
    expect(field).toEqual({
      name: 'ports',
      protobufNumber: 1,
      type: { kind: 'list', elementType: { kind: 'message', name: 'core.ServicePort' } },
      isPointer: false,
      isAlwaysWritten: true,
      mergeKey: 'port',
      retainsKeys: true,
      listMapKeys: ['port', 'protocol'],
      isAtomic: true,
    })
  })

  it('tells a set from a list with keys and from one without', () => {
    const rows = parseRow('a []string~@; b []string; c *{}[]string', 'core')
    expect(rows).toMatchObject([
      { mergeKey: '', listMapKeys: [] },
      { mergeKey: undefined, listMapKeys: undefined },
      { isPointer: true, type: { kind: 'map', elementType: { kind: 'list', elementType: { kind: 'string' } } } },
    ])
  })

  it('refuses what it cannot read', () => {
    expect(() => parseRow('ports 1 ServicePort', 'core')).toThrow(/cannot read/)
  })
})

describe('the field tables', () => {
  it('every type can be read and refers only to types that are there', () => {
    const used = (type: FieldType): string[] =>
      type.kind === 'message' ? [type.name] : type.kind === 'list' || type.kind === 'map' ? used(type.elementType) : []
    const names = allSchemaNames()
    const missing = names
      .flatMap((name) => schemaOf(name).fields.flatMap(({ type }) => used(type)))
      .filter((name) => !names.includes(name))
    expect(missing).toEqual([])
  })

  it('no type has a field name or number twice', () => {
    const twice = allSchemaNames().filter((name) => {
      const { fields } = schemaOf(name)
      const own = fields.filter(
        ({ protobufNumber, inlineProtobufNumber }) => protobufNumber > 0 && inlineProtobufNumber === undefined,
      )
      return (
        new Set(fields.map((field) => field.name)).size < fields.length ||
        new Set(own.map(({ protobufNumber }) => protobufNumber)).size < own.length
      )
    })
    expect(twice).toEqual([])
  })
})
