import { expect, it } from 'vitest'
import { transformed } from '../../api/resource.ts'
import { ConfigMaps } from '../../resources.ts'
import { readListPage } from './read-page.ts'

async function read(list, resource = ConfigMaps, scope = {}) {
  const page = readListPage([Buffer.from(JSON.stringify(list))], resource, scope)
  const items = []
  for await (const item of page.items) items.push(item.metadata)
  return { ...page, items }
}

it.each([
  [undefined, { resourceVersion: '' }],
  [{ resourceVersion: '7', continue: '' }, { resourceVersion: '7' }],
  [
    { continue: 'next', remainingItemCount: 0 },
    { resourceVersion: '', continue: 'next', remainingItemCount: 0 },
  ],
])('reads the list metadata %j', async (metadata, fields) => {
  expect(await read({ metadata, items: [] })).toStrictEqual({ items: [], problems: [], ...fields })
})

it('keeps managedFields only if the scope requests them', async () => {
  const metadata = { name: 'a', managedFields: [{ manager: 'kubectl' }] }
  const list = { items: [{ metadata }] }
  expect((await read(list)).items).toEqual([{ name: 'a' }])
  expect((await read(list, ConfigMaps, { managedFields: true })).items).toEqual([metadata])
})

it.each([null, {}, { metadata: {} }])('reports the nameless item %j and keeps the valid items', async (item) => {
  const problem = { code: 'INF_BAD_LIST', step: 'list', message: 'expected items with a name, got one without' }
  expect(await read({ items: [item, { metadata: { name: 'a' } }, item] })).toMatchObject({
    items: [{ name: 'a' }],
    problems: [problem, problem],
  })
})

it.each([
  [{ namespace: 'shop', name: 'a', resourceVersion: '7' }, 'transform threw for shop/a at version 7'],
  [{ name: 'a' }, 'transform threw for a at version '],
])('names %j when its transform throws', async (metadata, message) => {
  const cause = new Error('no')
  const throwing = transformed(ConfigMaps, () => {
    throw cause
  })
  expect(await read({ items: [{ metadata }] }, throwing)).toMatchObject({
    items: [],
    problems: [{ code: 'INF_TRANSFORM', step: 'transform', message, cause }],
  })
})

it.each(['Table', 'Status', 'x'.repeat(100)])('does not take a %s for an empty list', async (kind) => {
  const message = `invalid JSON from the API server: ${kind.slice(0, 80)} is not a list`
  await expect(read({ kind })).rejects.toMatchObject({ code: 'INF_BAD_LIST', step: 'list', message })
})
