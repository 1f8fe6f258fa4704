// Checks that an object has the same shape whether it came from a list or from a watch.

import { Readable } from 'node:stream'
import { describe, expect, it } from 'vitest'
import { transformed } from '../../api/resource.ts'
import { readWatchFrames } from './read-frames.ts'
import { readListPage } from './read-page.ts'

const widgets = (group = '') => ({ group, version: 'v1', kind: 'Widget', plural: 'widgets', isNamespaced: true })
const body = (text) => Readable.from([Buffer.from(text)])
const all = (items) => Readable.from(items).toArray()
const metadata = { name: 'a', namespace: 'shop', resourceVersion: '7' }

async function fromList(items, resource = widgets(), scope = {}) {
  const page = readListPage(body(JSON.stringify({ kind: 'WidgetList', items })), resource, scope)
  return { objects: await all(page.items), errors: page.problems }
}

async function fromWatch(items, resource = widgets(), scope = {}) {
  const lines = items.map((object) => `${JSON.stringify({ type: 'ADDED', object })}\n`)
  const frames = await all(readWatchFrames(body(lines.join('')), resource, scope))
  return {
    objects: frames.filter(({ type }) => type === 'ADDED').map(({ object }) => object),
    errors: frames.flatMap(({ error }) => error ?? []),
  }
}

describe.each([
  ['list', fromList, { code: 'INF_BAD_LIST', step: 'list' }],
  ['watch', fromWatch, { code: 'INF_BAD_FRAME', step: 'frame' }],
])('reading a %s', (_, read, unusable) => {
  it.each([
    ['', 'v1', {}],
    ['apps', 'apps/v1', {}],
    ['discovery.k8s.io', 'discovery.k8s.io/v1', {}],
    ['apiextensions.k8s.io', 'apiextensions.k8s.io/v1', { value: null }],
    ['example.org', 'example.org/v1', { value: null }],
  ])(
    'adds kind and apiVersion to an object of the group "%s", and keeps nulls only for custom resources and CRDs',
    async (group, apiVersion, spec) => {
      const { objects } = await read([{ metadata, spec: { value: null } }], widgets(group))
      expect(objects).toEqual([{ apiVersion, kind: 'Widget', metadata, spec }])
    },
  )

  it('drops top-level but not nested managedFields, unless the scope keeps them', async () => {
    const managed = { labels: { a: '}' }, finalizers: [], ...metadata, managedFields: [{ manager: 'a' }] }
    const items = [{ metadata: managed }, { spec: { metadata: managed }, metadata }, { metadata: managed }]
    const hasFields = ({ objects }) => objects.map((object) => JSON.stringify(object).includes('managedFields'))
    expect(hasFields(await read(items))).toEqual([false, true, false])
    expect(hasFields(await read(items, widgets(), { managedFields: true }))).toEqual([true, true, true])
  })

  it('reports each object without a name, and keeps the others', async () => {
    expect(await read([{}, { metadata: {} }, { metadata }])).toMatchObject({
      objects: [{ metadata }],
      errors: [unusable, unusable],
    })
  })

  it('names the object for which a transform throws', async () => {
    const { objects, errors } = await read(
      [{ metadata }],
      transformed(widgets(), ({ spec }) => spec.size),
    )
    expect(objects).toEqual([])
    expect(errors).toMatchObject([
      {
        code: 'INF_TRANSFORM',
        step: 'transform',
        cause: expect.any(TypeError),
        message: expect.stringMatching(/shop\/a.* 7/),
      },
    ])
  })
})

it('reports whether an unreadable body came from a list or a watch', async () => {
  const watch = (text) => all(readWatchFrames(body(text), widgets(), {}))
  await expect(watch('<html>\n')).rejects.toMatchObject({ code: 'INF_BAD_FRAME', step: 'watch' })
  await expect(watch('{"type"')).rejects.toMatchObject({ code: 'INF_CONNECT', step: 'watch' })
  await expect(all(readListPage(body('{"kind":"Table"}'), widgets(), {}).items)).rejects.toMatchObject({
    code: 'INF_BAD_LIST',
    step: 'list',
    message: expect.stringContaining('Table'),
  })
})

it('truncates an unexpected kind to 80 characters in the error message', async () => {
  const { errors } = await fromWatch([{ kind: 'x'.repeat(10_000), metadata }])
  expect(errors).toMatchObject([{ code: 'INF_WRONG_KIND', step: 'frame', message: expect.stringMatching(/ x{80}$/) }])
})
