// Tests mistakes in an extension that raise no exception by themselves, in the controller and in its webhook.

import { describe, expect, it } from 'vitest'
import { settingsConfigMap, simpleIngress, teaServiceObjects } from '../../fixtures/sync-objects.ts'
import { SyncSimulation } from '../../fixtures/sync-simulation.ts'
import { block, comment, directive, list, literal, lua, raw } from '../../language/syntax/node.ts'
import { flag, listOf } from '../../language/values/values.ts'
import { createExtension } from '../../read/extension.ts'
import { optionsOfExtension } from '../../read/model/extended-options.ts'
import { at, inHttp, inServer, requestHeader } from '../../read/model/placed-output.ts'
import { admitIngress } from '../admission/admit-ingress.ts'

const deny = directive('deny', '192.0.2.99')
const rejected = () => Promise.reject(new Error('no list'))

/** The protective annotation `closed`. `resolve` and `render` are called only for an Ingress that has it. */
function closing({ value = flag, resolve = (isOn) => isOn, render = () => [at('access', deny)], ...more } = {}) {
  const closed = { names: ['closed'], scope: 'location', risk: 'Low', value, invalid: 'deny', protective: true }
  const family = {
    name: 'closed',
    annotations: [closed],
    resolve: (read) => read(closed) && resolve(read(closed)),
    render: (isOn) => (isOn ? render() : undefined),
    ...more.family,
  }
  return { ...createExtension(() => ({ families: [family], transform: more.transform })), file: 'own.mjs' }
}

const guarded = simpleIngress('a', { closed: 'true' }, { uid: '00000000-0000-4000-8000-000000000001' })
const newWorld = () => new SyncSimulation([...teaServiceObjects, settingsConfigMap({}), guarded, simpleIngress('b')])

async function install(world, extension) {
  world.pipeline.configure({}, { extension })
  world.synchronizer.dispatch({ kind: 'changed' })
  await world.run(30)
  return world
}

function admit(world, extension) {
  const options = { ...world.pipeline.options.options, ...optionsOfExtension(extension) }
  return admitIngress(world.snapshot(), guarded, options)
}

const versionOf = ({ pipeline }) => pipeline.outputs.ingressesToTranslate.get('shop/a')?.version

describe('for one Ingress', () => {
  it.each([
    ['an async resolve', { resolve: async () => ({}) }, 'a promise'],
    ['a resolve that rejects', { resolve: rejected }, 'a promise'],
    ['promises inside the value', { resolve: () => ({ lists: [rejected(), rejected()] }) }, 'a promise'],
    ['a function as the value', { resolve: () => () => true }, 'plain data'],
    ['an async parser', { value: { parse: rejected } }, 'a promise'],
    ['an async parser of list items', { value: listOf({ parse: rejected }) }, 'a promise'],
    ['a render that rejects', { render: rejected }, 'a promise'],
    ['a promise as an argument', { render: () => [at('access', directive('deny', literal(rejected())))] }, 'a promise'],
    ['a promise after another mistake', { render: () => [deny, rejected()] }, 'a promise'],
    ['an unknown section', { render: () => [at('deny', deny)] }, 'unknown section'],
    ['an at without a section', { render: () => [at(deny)] }, 'unknown section'],
    ['a directive without at', { render: () => [deny] }, 'got a directive'],
    ['a nested list of outputs', { render: () => [[at('access', deny)]] }, 'got a list'],
    ['a list inside at', { render: () => [at('access', [deny])] }, 'got a list'],
    ['a list inside inHttp', { render: () => [inHttp([deny])] }, 'got a list'],
    ['text inside inServer', { render: () => [inServer('deny all;')] }, 'got a string'],
    ['an at inside inServer', { render: () => [inServer(at('access', deny))] }, 'got the result of at'],
    ['a list in a block', { render: () => [inServer(block('location', ['/x'], [[deny]]))] }, 'got a list'],
    ['a list as an argument', { render: () => [at('access', directive('deny', ['all']))] }, 'an argument'],
    ['a list as a header', { render: () => [requestHeader('X-User', [''])] }, 'an argument'],
    ['a list inside list', { render: () => [at('access', directive('deny', list('', ['all'])))] }, 'an argument'],
  ])('%s closes its paths, and the webhook rejects it with the same message', async (_, mistake, text) => {
    const extension = closing(mistake)
    const world = await install(newWorld(), extension)
    const [message] = world.reports.flatMap(
      ({ entry, problems = [] }) => entry?.reason ?? problems.map((p) => p.message),
    )
    expect([versionOf(world), message]).toEqual(['closed', expect.stringContaining(text)])
    expect(admit(world, extension)).toMatchObject({ isAllowed: false, message: expect.stringContaining(message) })
  })

  it.each([
    ['one output without a list', { render: () => at('access', deny) }],
    ['an empty list among the outputs', { render: () => [at('access', deny), []] }],
    ['a value with the key then', { resolve: () => JSON.parse('{ "then": "deny" }') }],
    ['a value with a Set and a URL', { resolve: () => [new Set(['a']), new URL('https://example.org')] }],
    ['a plain header', { render: () => [at('access', deny), requestHeader('X-User', ''), inHttp()] }],
    [
      'each kind of node',
      {
        render: () => [
          at('access', comment('own'), raw('allow ::1;'), lua('content_by_lua_block', 'ngx.exit(403)')),
          inServer(block('location', [list('', '/', literal('x'), 1)], [deny])),
        ],
      },
    ],
    ['a transform that returns nothing', { transform: () => {} }],
  ])('%s is served and admitted', async (_, variant) => {
    const extension = closing(variant)
    const world = await install(newWorld(), extension)
    expect([versionOf(world), admit(world, extension).isAllowed]).toEqual(['wanted', true])
    expect(world.nginx.text).toContain('deny 192.0.2.99;')
  })
})

const inEachBlock = (added) => (tree) =>
  tree.map((node) => (node.name === 'http' ? { ...node, children: [...node.children, added] } : node))

it.each([
  ['an async resolve', { family: { resolve: rejected } }, 'resolve of the family closed returns a promise'],
  ['an async render', { family: { render: rejected } }, 'render of the family closed returns a promise'],
  ['an unlisted annotation', { family: { annotations: [{ names: ['other'], protective: true }] } }, 'no family lists'],
  ['an async transform', { transform: rejected }, 'transform returns a promise'],
  ['a promise in a transform', { transform: (tree) => [...tree, rejected()] }, 'transform returns a promise'],
  ['a list in a transformed block', { transform: inEachBlock([deny]) }, 'got a list'],
  ['an inServer in a transform', { transform: inEachBlock(inServer(deny)) }, 'got the result of inServer'],
])('%s keeps a new Pod from serving, and a running one on the previous version', async (_, mistake, text) => {
  const starting = await install(newWorld(), closing(mistake))
  expect([starting.nginx, starting.reports.at(-1).error.message]).toEqual([undefined, expect.stringContaining(text)])

  const previous = closing()
  const running = await install(await install(newWorld(), previous), closing(mistake))
  expect([running.pipeline.extension, versionOf(running)]).toEqual([previous, 'wanted'])
  expect(running.reports.find(({ kind }) => kind === 'extension-rejected').message).toContain(text)
})

it.each([
  ['Set', (text) => new Set([text]), (value) => [...value][0]],
  ['Map', (text) => new Map([[text, 1]]), (value) => [...value.keys()][0]],
  ['RegExp', (text) => new RegExp(text), (value) => value.source],
])('two Ingresses whose values differ only inside a %s each get their own', async (_, wrap, unwrap) => {
  const blocked = { names: ['blocked'], value: { parse: wrap } }
  const render = (value) => value && at('access', directive('deny', unwrap(value)))
  const families = [{ name: 'blocked', annotations: [blocked], resolve: (read) => read(blocked), render }]
  const world = newWorld().put(simpleIngress('a', { blocked: '::1' }), simpleIngress('b', { blocked: '::2' }))
  await install(world, { families, file: 'own.mjs' })
  expect(world.nginx.text.match(/deny ::\d/g).toSorted()).toEqual(['deny ::1', 'deny ::2'])
})
