import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createListSplitter } from './split-list.ts'

function read(bytes: Buffer, cuts: readonly number[] = []): { items: unknown[]; envelope: unknown } {
  const splitter = createListSplitter({ keepsManagedFields: true })
  const items: unknown[] = []
  const ends = [...cuts.map((cut) => cut % (bytes.length + 1)).sort((a, b) => a - b), bytes.length]
  let from = 0
  for (const to of ends) {
    items.push(...splitter.push(bytes.subarray(from, to)))
    from = to
  }
  const end = splitter.end()
  return { items: [...items, ...end.items], envelope: end.envelope }
}

const everyByte = (text: string): number[] => Array.from({ length: Buffer.byteLength(text) }, (_, at) => at)
const meta = { resourceVersion: '7', continue: 'abc' }
const nested = { metadata: { name: 'a' }, spec: [{ metadata: { name: 'x' } }, { metadata: { name: 'y' } }] }

describe('the list splitter', () => {
  it.each<[string, string, unknown[], unknown]>([
    [
      'splits a list with metadata before items, as built-in kinds have',
      JSON.stringify({
        kind: 'ServiceList',
        metadata: meta,
        items: [{ metadata: { name: 'a' } }, { metadata: { name: 'b' } }],
      }),
      [{ metadata: { name: 'a' } }, { metadata: { name: 'b' } }],
      { kind: 'ServiceList', metadata: meta, items: [] },
    ],
    [
      'splits a list with metadata after items, as custom resources have',
      JSON.stringify({
        apiVersion: 'v1',
        items: [
          { apiVersion: 'v1', a: 1 },
          { apiVersion: 'v1', a: 2 },
        ],
        kind: 'XList',
        metadata: meta,
      }),
      [
        { apiVersion: 'v1', a: 1 },
        { apiVersion: 'v1', a: 2 },
      ],
      { apiVersion: 'v1', items: [], kind: 'XList', metadata: meta },
    ],
    [
      'returns no items for an empty array',
      JSON.stringify({ metadata: meta, items: [] }),
      [],
      { metadata: meta, items: [] },
    ],
    [
      'returns no items for null, which Go writes for an empty slice',
      JSON.stringify({ metadata: meta, items: null }),
      [],
      { metadata: meta, items: null },
    ],
    [
      'returns no items for a document without an items field',
      JSON.stringify({ metadata: meta }),
      [],
      { metadata: meta },
    ],
    [
      'splits indented JSON',
      JSON.stringify({ metadata: meta, items: [{ a: [1, 2] }, { a: '}]' }] }, undefined, 2),
      [{ a: [1, 2] }, { a: '}]' }],
      { metadata: meta, items: [] },
    ],
    [
      'does not split an item at a nested copy of the separator',
      JSON.stringify({ items: [nested, nested, { metadata: { name: 'b' } }] }),
      [nested, nested, { metadata: { name: 'b' } }],
      { items: [] },
    ],
    [
      'splits items that start with different keys',
      JSON.stringify({ items: [{ metadata: {} }, { kind: 'X', metadata: {} }, { metadata: { z: 1 } }] }),
      [{ metadata: {} }, { kind: 'X', metadata: {} }, { metadata: { z: 1 } }],
      { items: [] },
    ],
    ['splits empty objects', '{"items":[{},{}]}', [{}, {}], { items: [] }],
    [
      'ignores brackets, quotes and backslashes in strings',
      JSON.stringify({ items: [{ a: '"}],{"a":' }, { a: '\\' }, { a: '\\"' }] }),
      [{ a: '"}],{"a":' }, { a: '\\' }, { a: '\\"' }],
      { items: [] },
    ],
    [
      'ignores nested keys named items',
      JSON.stringify({ metadata: { items: [1] }, items: [{ items: [2] }] }),
      [{ items: [2] }],
      { metadata: { items: [1] }, items: [] },
    ],
    ['ignores a string value "items"', '{"kind":"items","items":[{"a":1}]}', [{ a: 1 }], { kind: 'items', items: [] }],
    [
      'splits items with multi-byte characters',
      JSON.stringify({ items: [{ 'ä€': '😀' }, { 'ä€': 'é' }] }),
      [{ 'ä€': '😀' }, { 'ä€': 'é' }],
      { items: [] },
    ],
  ])('%s', (_name, text, items, envelope) => {
    expect(read(Buffer.from(text))).toEqual({ items, envelope })
    expect(read(Buffer.from(text), everyByte(text)), 'byte by byte').toEqual({ items, envelope })
  })

  it('agrees with JSON.parse for any chunk boundaries', async () => {
    const value = fc.jsonValue({ maxDepth: 3 })
    const item = fc.dictionary(fc.oneof(fc.constantFrom('metadata', 'items', 'a"b', '\\'), fc.string()), value, {
      maxKeys: 4,
    })
    const spaces = fc.constantFrom(undefined, 1)
    await fc.assert(
      fc.property(
        fc.array(item, { maxLength: 6 }),
        fc.array(fc.nat(), { maxLength: 8 }),
        fc.boolean(),
        spaces,
        (items, cuts, isBehind, indent) => {
          const list = isBehind ? { items, metadata: meta } : { metadata: meta, items }
          const found = read(Buffer.from(JSON.stringify(list, undefined, indent)), cuts)
          expect(JSON.stringify(found.items)).toBe(JSON.stringify(items))
          expect(found.envelope).toEqual({ metadata: meta, items: [] })
        },
      ),
      { numRuns: 500 },
    )
  })

  it.each([
    ['a truncated document', '{"metadata":{},"items":[{"a":1},{"a"'],
    ['a document without its last bracket', '{"metadata":{},"items":[{"a":1}]'],
    ['HTML', '<html>502</html>'],
    ['empty input', ''],
    ['an item that is invalid JSON', '{"items":[{"a":1},{"a":x},{"a":2}]}'],
  ])('throws a SyntaxError for %s', (_name, text) => expect(() => read(Buffer.from(text))).toThrow(SyntaxError))

  it('returns an item as soon as the next one begins', () => {
    const splitter = createListSplitter()
    expect(splitter.push(Buffer.from('{"items":[{"a":1},{"a":2},{"a":'))).toEqual([{ a: 1 }, { a: 2 }])
    expect(splitter.push(Buffer.from('3},{"a":4}]}'))).toEqual([{ a: 3 }])
    expect(splitter.end()).toEqual({ items: [{ a: 4 }], envelope: { items: [] } })
  })
})

it.each([' ', '\n', '\r\n', '\t '])('reads %j between the brackets as no item', (space) => {
  expect(read(Buffer.from(`{"items":[${space}]}`)).items).toEqual([])
  expect(read(Buffer.from(`{"items":[${space}1]}`)).items).toEqual([1])
})

it.each([{ items: { a: [1] } }, { columns: [[1]], metadata: { items: [1] } }])('finds no items in %j', (envelope) => {
  expect(read(Buffer.from(JSON.stringify(envelope)))).toEqual({ items: [], envelope })
})

describe('splitting a long list', () => {
  const chunkBytes = 8192
  function workFor(items) {
    const bytes = Buffer.from(JSON.stringify({ items }))
    const spies = [vi.spyOn(Buffer, 'concat'), vi.spyOn(Buffer.prototype, 'indexOf'), vi.spyOn(JSON, 'parse')]
    onTestFinished(() => vi.restoreAllMocks())
    const found = read(
      bytes,
      Array.from({ length: bytes.length / chunkBytes }, (_, at) => (at + 1) * chunkBytes),
    )
    const [copies, searches, parses] = spies.map(({ mock }) => [...mock.results])
    expect(found.items).toEqual(items)
    const copiedBytes = copies.reduce((sum, { value }) => sum + value.length, 0)
    return { copies: copiedBytes / bytes.length, searches: searches.length, parses: parses.length }
  }

  it('takes about one search and one parse per item, and copies only items that span chunks', () => {
    const work = workFor(Array(200).fill({ metadata: { name: 'a' }, words: Array(40).fill('word') }))
    expect(work.parses).toBe(201)
    expect(work.searches).toBeLessThan(300)
    expect(work.copies).toBeLessThan(0.1)
  })

  it('copies a linear amount of data for a large item', () => {
    expect(workFor([{ data: 'x'.repeat(50 * chunkBytes) }]).copies).toBeLessThan(3)
  })

  it('buffers at most 1 MiB if items start with different keys', () => {
    const splitter = createListSplitter()
    const text = `{"items":[{"a":1},{"b":"${'x'.repeat(1 << 20)}"},`
    expect(splitter.push(Buffer.from(text))).toHaveLength(2)
  })
})
