import { describe, expect, it } from 'vitest'
import { createObjectParser } from './json-object.ts'
import { findClosingQuote, findValueEnd } from './json-scan.ts'

const fields = [{ manager: 'a', fieldsV1: { 'f:spec': { 'k:{"port":80}': { '.': {} } } } }]

function parse(value: unknown, depth: 1 | 2 = 1): unknown {
  const bytes = Buffer.from(JSON.stringify(value))
  return createObjectParser().parse(bytes, 0, bytes.length, depth)
}

describe('the object parser', () => {
  it.each<[string, unknown, unknown]>([
    [
      'drops managedFields in the middle of metadata',
      { metadata: { name: 'a', managedFields: fields, uid: 'u' }, spec: 1 },
      { metadata: { name: 'a', uid: 'u' }, spec: 1 },
    ],
    [
      'drops managedFields at the end of metadata',
      { metadata: { name: 'a', managedFields: fields }, spec: 1 },
      { metadata: { name: 'a' }, spec: 1 },
    ],
    [
      'drops managedFields at the start of metadata',
      { metadata: { managedFields: fields, name: 'a' } },
      { metadata: { name: 'a' } },
    ],
    ['drops managedFields if it is the only field of metadata', { metadata: { managedFields: [] } }, { metadata: {} }],
    [
      'drops managedFields after multi-byte characters',
      { metadata: { name: 'ä€😀', managedFields: fields, uid: 'u' } },
      { metadata: { name: 'ä€😀', uid: 'u' } },
    ],
    [
      'drops managedFields if kind precedes metadata',
      { kind: 'Pod', metadata: { managedFields: fields, name: 'a' } },
      { kind: 'Pod', metadata: { name: 'a' } },
    ],
    [
      'keeps the managedFields of a Pod template',
      { spec: { template: { metadata: { managedFields: fields } } } },
      { spec: { template: { metadata: { managedFields: fields } } } },
    ],
    [
      'keeps managedFields that are nested deeper in metadata',
      { metadata: { inner: { managedFields: fields } } },
      { metadata: { inner: { managedFields: fields } } },
    ],
    ['keeps managedFields outside metadata', { managedFields: fields }, { managedFields: fields }],
    [
      'keeps managedFields inside a string',
      { metadata: { annotations: { last: JSON.stringify({ metadata: { managedFields: fields } }) } } },
      { metadata: { annotations: { last: JSON.stringify({ metadata: { managedFields: fields } }) } } },
    ],
    ['parses an object without managedFields unchanged', { metadata: { name: 'a' } }, { metadata: { name: 'a' } }],
  ])('%s', (_name, value, expected) => {
    expect(parse(value)).toEqual(expected)
    expect(parse({ type: 'ADDED', object: value }, 2)).toEqual({ type: 'ADDED', object: expected })
  })

  it('keeps managedFields if keepsManagedFields is set', () => {
    const bytes = Buffer.from(JSON.stringify({ metadata: { managedFields: fields } }))
    const parser = createObjectParser({ keepsManagedFields: true })
    expect(parser.parse(bytes, 0, bytes.length, 1)).toEqual({ metadata: { managedFields: fields } })
  })

  it('parses consecutive objects from one buffer', () => {
    const one = JSON.stringify({ metadata: { name: 'a', managedFields: fields } })
    const two = JSON.stringify({ metadata: { name: 'b' } })
    const bytes = Buffer.from(one + two + one)
    const parser = createObjectParser()
    const cut = [0, one.length, one.length + two.length, bytes.length]
    const read = [0, 1, 2].map((i) => parser.parse(bytes, cut[i] as number, cut[i + 1] as number, 1))
    expect(read).toEqual([{ metadata: { name: 'a' } }, { metadata: { name: 'b' } }, { metadata: { name: 'a' } }])
  })

  it('throws a SyntaxError if the input ends inside managedFields', () => {
    const bytes = Buffer.from('{"metadata":{"name":"a","managedFields":[{"manager":"')
    expect(() => createObjectParser().parse(bytes, 0, bytes.length, 1)).toThrow(SyntaxError)
  })
})

describe('findClosingQuote and findValueEnd', () => {
  it.each([
    ['"abc"', 4],
    ['"a\\"b"', 5],
    ['"a\\\\"b', 4],
    ['"open', Number.NEGATIVE_INFINITY],
  ])('the string in %s closes at %d', (text, at) => expect(findClosingQuote(Buffer.from(text), 0)).toBe(at))

  it.each([
    ['[1,[2],"]"]x', 11],
    ['{"a":"}"}', 9],
    ['[1,[2]', 6],
    ['["open', 6],
  ])('the value in %s ends at %d', (text, end) =>
    expect(findValueEnd(Buffer.from(text), 0, Buffer.byteLength(text))).toBe(end),
  )
})

it.each([{ labels: { a: 'b' } }, { finalizers: ['a'] }, { ownerReferences: [{ name: 'metadata' }] }])(
  'drops managed fields that follow %j',
  (before) => {
    expect(parse({ spec: before, metadata: { ...before, managedFields: fields } })).toEqual({
      spec: before,
      metadata: before,
    })
  },
)

it('gives the same result for the objects of a buffer in any parsing order', () => {
  const kept = { metadata: { name: 'a' } }
  const texts = [fields, undefined, fields, undefined].map((managedFields) =>
    JSON.stringify({ metadata: { name: 'a', managedFields } }),
  )
  const bytes = Buffer.from(texts.join(''))
  const parser = createObjectParser()
  for (const index of [0, 1, 2, 3, 2, 0, 0, 3, 1, 0]) {
    const start = texts.slice(0, index).join('').length
    expect(parser.parse(bytes, start, start + texts[index].length, 1)).toEqual(kept)
  }
})
