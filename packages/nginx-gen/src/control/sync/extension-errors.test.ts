// Tests an extension that throws, from the change of an Ingress to what nginx serves.

import { describe, expect, it } from 'vitest'
import { backend, settingsConfigMap, simpleIngress, teaServiceObjects } from '../../fixtures/sync-objects.ts'
import { SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { createExtension } from '../../read/extension.ts'

/** The annotation `docs-url` becomes a header. `toHost` runs in the function `step`. */
function docsExtension(
  step,
  { toHost = (text) => new URL(text).host, protective = false, scope = 'location', resolve = (text) => text } = {},
) {
  const { families } = createExtension(({ at, defineAnnotation, directive, literal, values }) => {
    const value = values.textOf(/^.+$/, 'a URL')
    const url = defineAnnotation({ names: ['docs-url'], risk: 'Low', value, invalid: 'ignore', protective, scope })
    const convert = (now, text, context) => (now === step && text !== undefined ? toHost(text, context) : text)
    const header = (text) => at('response', directive('add_header', 'X-Docs', literal(text)))
    const family = {
      name: 'docs',
      annotations: [url],
      resolve: (read, context) => convert('resolve', read(url) && resolve(read(url)), context),
      render: (text, context) => (text === undefined ? [] : [header(convert('render', text, context))]),
    }
    return { families: [family] }
  })
  return { file: 'docs.mjs', families }
}

const site = (name, url, options?) => simpleIngress(name, url === undefined ? {} : { 'docs-url': url }, options)
const [good, bad] = ['https://docs.example.org/a', 'docs.example.org/a']
const versions = ({ pipeline }) =>
  Object.fromEntries(pipeline.outputs.ingressesToTranslate.entries().map(([key, one]) => [key.slice(5), one.version]))
const messages = ({ reports }) =>
  reports.flatMap(({ entry, problems = [], message }) => entry?.reason ?? message ?? problems.map((one) => one.message))

function install(world, extension) {
  world.pipeline.configure({}, { extension })
  world.synchronizer.dispatch({ kind: 'changed' })
  return world.runUntilIdle()
}

function elapse(world) {
  world.nowMs += 5000
  world.synchronizer.tick()
  return world.runUntilIdle()
}

const start = (extension, ingresses, routes?) =>
  install(new SyncSimulation([...teaServiceObjects, settingsConfigMap({}), ...ingresses], {}, routes), extension)

describe.each(['resolve', 'render'])('an extension that throws in %s', (step) => {
  it.each(['data', 'static'])('keeps the last good version and other updates, with --routes=%s', async (routes) => {
    const world = await start(docsExtension(step), [site('a', good), site('b', good)], routes)
    await world.put(site('a', bad), site('c', bad), ...backend('shop/tea', '10.9.9.1')).runUntilIdle()
    expect(versions(world)).toEqual({ a: 'last-good', b: 'wanted' })
    expect(JSON.stringify(world.nginx)).toContain('10.9.9.1')
    expect(messages(world)).toEqual(Array(2).fill('the family docs of the extension docs.mjs throws "Invalid URL"'))
    await world.put(site('a', good), site('c', good)).runUntilIdle()
    expect(versions(world)).toEqual({ a: 'wanted', b: 'wanted', c: 'wanted' })
  })

  it('closes an Ingress that gains a protective annotation, also at the start', async () => {
    const world = await start(docsExtension(step, { protective: true }), [site('a'), site('b', bad), site('c', good)])
    await world.put(site('a', bad), site('c', bad)).runUntilIdle()
    expect(versions(world)).toEqual({ a: 'closed', b: 'closed', c: 'last-good' })
  })

  it('serves the Ingress once a new version accepts its value', async () => {
    const world = await start(docsExtension(step), [site('a', bad)])
    await install(world, docsExtension(step, { toHost: String }))
    expect(versions(world)).toEqual({ a: 'wanted' })
  })

  it.each([
    { recovers: true, served: { a: 'wanted' } },
    { recovers: false, served: {} },
  ])('is called again without an edit, and recovers: $recovers', async ({ recovers, served }) => {
    let isBroken = true
    const toHost = (text) => new URL(isBroken ? bad : text).host
    const world = await start(docsExtension(step, { toHost }), [site('a', good)])
    const calls = world.calls.length
    isBroken = !recovers
    await elapse(world)
    expect([versions(world), messages(world).length, world.calls.length > calls]).toEqual([served, 1, recovers])
  })

  it.each([
    { urls: [good, bad], served: { a: 'wanted' }, isReplaced: true },
    { urls: [bad, bad], served: { a: 'wanted', b: 'wanted' }, isReplaced: false },
  ])('replaces a version that serves $urls: $isReplaced', async ({ urls, served, isReplaced }) => {
    const world = await start(docsExtension(step, { toHost: String }), [site('a', urls[0]), site('b', urls[1])])
    const next = docsExtension(step)
    await install(world, next)
    expect([versions(world), world.pipeline.extension === next]).toEqual([served, isReplaced])
    expect(messages(world)).toHaveLength(1)
  })

  it.each([
    { host: 'a.example.org', protective: true, version: 'wanted' },
    { host: 'b.example.org', protective: true, version: 'closed' },
    { host: 'a.example.org', protective: false, version: undefined },
  ])('keeps a version that may protect a shared host: $host, $protective', async ({ host, protective, version }) => {
    const ingresses = [site('a', bad), site('b', undefined, { host, path: '/b' })]
    const world = await start(docsExtension(step, { toHost: String, protective }), ingresses)
    await install(world, docsExtension(step, { protective }))
    expect(versions(world)).toEqual({ a: version, b: 'wanted' })
  })

  it.each([
    { scope: 'ingress', version: 'wanted' },
    { scope: 'location', version: 'closed' },
  ])('keeps a version that protects a host which is shared later: $scope', async ({ scope, version }) => {
    const world = await start(docsExtension(step, { toHost: String, protective: true, scope }), [site('a', bad)])
    await install(world, docsExtension(step, { protective: true, scope }))
    await world.put(sibling).runUntilIdle()
    expect(versions(world)).toEqual({ a: version, b: 'wanted' })
  })

  const failing = { 'keep-alive': '66' }
  const ofSettings = (text, { settings }) => new URL(settings['keep-alive'] === 66 ? bad : text).host
  const sibling = site('b', undefined, { host: 'a.example.org', path: '/b' })

  it.each([
    { name: 'one Ingress', other: site('b'), protective: false, served: { b: 'wanted' } },
    { name: 'two', other: site('b', good), protective: false, served: {} },
    {
      name: 'a protected one on a shared host',
      other: sibling,
      protective: true,
      served: { a: 'closed', b: 'wanted' },
    },
  ])('applies a ConfigMap that makes it throw for $name', async ({ other, protective, served }) => {
    const world = await start(docsExtension(step, { toHost: ofSettings, protective }), [site('a', good), other])
    await world.put(settingsConfigMap(failing)).runUntilIdle()
    expect([versions(world), world.reports.at(-1).kind]).toEqual([served, 'accepted'])
    await world.put(settingsConfigMap({})).runUntilIdle()
    expect(versions(world)).toEqual({ a: 'wanted', b: 'wanted' })
  })

  it('applies a ConfigMap beside Ingresses that are already closed', async () => {
    const extension = docsExtension(step, { toHost: ofSettings, protective: true })
    const world = await start(extension, [site('a', good), site('b', good)])
    await world.put(settingsConfigMap(failing)).run(20)
    await world.put(site('a')).runUntilIdle()
    await world.put(site('a', good)).runUntilIdle()
    await world.put(settingsConfigMap({ ...failing, 'keep-alive-requests': '7' })).runUntilIdle()
    expect(versions(world)).toEqual({ a: 'closed', b: 'closed' })
  })

  it('is applied in a Pod that has run without an extension', async () => {
    const world = await start(undefined, [site('a', bad), sibling, site('c', good)])
    const extension = docsExtension(step, { protective: true, scope: 'ingress' })
    await install(world, extension)
    expect([versions(world), world.pipeline.extension]).toEqual([{ a: 'closed', b: 'wanted', c: 'wanted' }, extension])
  })

  it.each([
    { urls: [bad, bad], protective: false, served: { a: 'wanted', b: 'wanted' } },
    { urls: [good, bad], protective: false, served: { a: 'wanted' } },
    { urls: [bad, bad], protective: true, served: { a: 'closed', b: 'closed' } },
  ])('serves $served for $urls after running without an extension', async ({ urls, protective, served }) => {
    const world = await start(undefined, [site('a', urls[0]), site('b', urls[1])])
    await install(world, docsExtension(step, { protective }))
    expect(versions(world)).toEqual(served)
  })
})

let reads = 0
it.each([
  ['renders an undefined argument', docsExtension('render', { toHost: () => undefined })],
  ['resolves a value that is not plain data', docsExtension('resolve', { toHost: () => 1n })],
  ['resolves another value each time', docsExtension('render', { resolve: (text) => `${text}${reads++}` })],
])('an extension that %s rejects only that Ingress', async (_, extension) => {
  const world = await start(extension, [site('a', bad), site('b')])
  expect([versions(world), world.pipeline.extension]).toEqual([{ b: 'wanted' }, extension])
})

it('an extension that throws for one path keeps the version without that path', async () => {
  const toHost = (text, { location }) => new URL(location.route.path === '/new' ? bad : text).host
  const world = await start(docsExtension('render', { toHost }), [site('a', good)])
  await world.put(site('a', good, { path: '/new' })).runUntilIdle()
  expect(versions(world)).toEqual({ a: 'last-good' })
})

it('an extension that throws for an Ingress without its annotations is replaced by the last good one', async () => {
  const first = docsExtension('render')
  const world = await start(first, [site('a', good), site('b')])
  const render = (_, { location }) => (location.route.ingress === undefined ? [] : JSON.parse(''))
  await install(world, { ...first, families: [{ ...first.families[0], render }] })
  expect([versions(world), world.pipeline.extension]).toEqual([{ a: 'wanted', b: 'wanted' }, first])
  expect(messages(world)).toHaveLength(1)
})
