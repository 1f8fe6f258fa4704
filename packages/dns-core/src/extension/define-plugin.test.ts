// Tests custom plugins through the public entry point.

import { describe, expect, it } from 'vitest'
import { HotAnswers } from '../hot/hot-answers.ts'
import {
  createDnsServer,
  createPlugins,
  definePlugin,
  pluginKit as kit,
  plainPorts,
  queryDns,
  queryOf,
} from '../index.ts'
import { noSurroundings, serverPlans } from '../plan/index.ts'
import { encodeQuery } from '../wire/encode-query.ts'

const manifests =
  'apiVersion: v1\nkind: Service\nmetadata: {name: tea, namespace: shop}\nspec: {clusterIP: 10.96.4.4, ports: [{port: 80}]}'
const name = 'tea.shop.svc.cluster.local'
const corefile = (line = 'own') => `. {\n${line}\nkubernetes cluster.local\ncache\n}`
const own = (handle, more = {}) => [definePlugin({ name: 'own', create: () => ({ handle }), ...more })]

it('queryDns answers the name of a Service from a Corefile and manifests', async () => {
  expect(await queryDns({ corefile: corefile(''), manifests, name })).toEqual({
    rcode: 'NOERROR',
    answer: [`${name}. 5 IN A 10.96.4.4`],
    authority: [],
    additional: [],
  })
})

it.each([
  [
    'answers',
    (query) => kit.reply({ answer: [kit.addressRecord(query.name, 9, '192.0.2.1')] }),
    {},
    'NOERROR 192.0.2.1',
  ],
  ['returns next', () => kit.next, {}, 'NOERROR 10.96.4.4'],
  ['drops the query', () => kit.drop, {}, 'DROPPED'],
  [
    'awaits and edits the next reply',
    async (query, { next }) => kit.reply({ ...(await next(query)).reply, rcode: 3 }),
    {},
    'NXDOMAIN 10.96.4.4',
  ],
  ['runs after kubernetes', () => kit.fail(kit.rcode.REFUSED), { before: 'forward' }, 'NOERROR 10.96.4.4'],
])('returns the expected response with a plugin that %s', async (_name, handle, more, expected) => {
  const { rcode, answer } = await queryDns({ corefile: corefile(), manifests, name, plugins: own(handle, more) })
  expect([rcode, ...answer.map((line) => line.split(' ').at(-1))].join(' ')).toBe(expected)
})

const broken = () => {
  throw new Error('broken')
}

it.each([
  [{ plugins: own(broken) }, 'plugin/own: broken'],
  [{ plugins: own(() => {}) }, 'plugin/own: expected handle to return'],
  [{ plugins: own(() => ({ kind: 'block' })) }, 'plugin/own: expected handle to return'],
  [{ plugins: own(async () => {}) }, 'plugin/own: expected handle to return'],
  [{ plugins: own(() => kit.addressRecord(name, 1, 'nope')) }, 'expected an IP address'],
  [{ plugins: own(broken, { configure: broken }) }, 'plugin/own: broken'],
  [{ plugins: own(broken, { create: broken }) }, 'plugin/own: broken'],
  [{ plugins: own(broken, { args: { min: 1, max: 1 } }) }, 'Wrong argument count'],
  [{ plugins: own(broken, { before: 'cach' }) }, 'cannot run before "cach"'],
  [{ plugins: own(broken, { name: 'cache' }) }, 'a plugin named cache already exists'],
  [{}, "Unknown directive 'own'"],
  [{ corefile: corefile(''), manifests: 'a: [' }, 'manifests: expected YAML'],
  [{ type: 'AA' }, 'expected a record type'],
])('throws a descriptive error for invalid plugin or input %#', async (options, message) => {
  await expect(queryDns({ corefile: corefile(), manifests, name, ...options })).rejects.toThrow(message)
})

const rejects = async () => broken()

it.each([
  ['configure', { configure: rejects }],
  ['create', { create: rejects }],
  ['watch', { watch: rejects }],
  ['kubeconfig', { kubeconfig: rejects }],
])('rejects a plugin whose %s is async, and handles the rejection', async (member, more) => {
  const plugins = own(() => kit.next, more)
  await expect(queryDns({ corefile: corefile(), manifests, name, plugins })).rejects.toThrow(
    `${member} returns a promise`,
  )
})

it.each([[rejects], [() => [rejects()]]])('rejects an async default export, and handles the rejection', (extension) => {
  expect(() => createPlugins(extension)).toThrow('returns a promise')
})

it('accepts a promise inside the configuration, which handle awaits', async () => {
  const create = (config) => ({ handle: async () => kit.fail(await config.code) })
  const plugins = own(undefined, { configure: () => ({ code: Promise.resolve(kit.rcode.REFUSED) }), create })
  expect((await queryDns({ corefile: corefile(), manifests, name, plugins })).rcode).toBe('REFUSED')
})

describe('a plugin that blocks the names of Services', () => {
  const keysOf = ({ metadata }) => [metadata.name]
  const query = (keys, apply) => {
    const create = (_config, { cluster }) => {
      const named = cluster.index('Service', keys)
      return { handle: () => (named('tea').length > 0 ? kit.fail(kit.rcode.REFUSED) : kit.next) }
    }
    const plugins = own(undefined, { watch: [{ kind: 'Service', trim: { id: 'own', apply } }], create })
    return queryDns({ corefile: corefile(), manifests, name, plugins })
  }

  it('refuses them', async () => {
    expect((await query(keysOf, (object) => object)).rcode).toBe('REFUSED')
  })

  it.each([
    ['keysOf', async (object) => keysOf(object), (object) => object],
    ['keysOf', rejects, (object) => object],
    ['trim.apply', keysOf, async (object) => object],
    ['trim.apply', keysOf, rejects],
  ])('fails the query if its %s is async', async (member, keys, apply) => {
    await expect(query(keys, apply)).rejects.toThrow(`${member} returns a promise`)
  })
})

it.each(['ignores', 'treatsAlike', 'isReady', 'close'])('still calls handle if %s is async', async (member) => {
  for (const method of [async () => true, rejects]) {
    const plugins = own(undefined, { create: () => ({ handle: () => kit.fail(kit.rcode.REFUSED), [member]: method }) })
    expect((await queryDns({ corefile: corefile(), manifests, name, plugins })).rcode).toBe('REFUSED')
  }
})

it.each([[{}], [() => undefined], [() => ({ name: 'own' })]])('rejects the default export %o', (extension) => {
  expect(() => createPlugins(extension)).toThrow('expected')
})

it.each([
  ['nothing', {}, 5],
  ['that it ignores the name', { ignores: () => true }, 2],
])(
  'bypasses a plugin with pre-encoded responses only if it allows that: it declares %s',
  (_name, declared, expected) => {
    let calls = 0
    const handle = () => {
      calls++
      return kit.next
    }
    const plugins = createPlugins(({ definePlugin }) =>
      definePlugin({ name: 'own', create: () => ({ handle, ...declared }) }),
    )
    const plans = serverPlans(corefile(), {
      fileName: '',
      root: '',
      defaultPort: 53,
      surroundings: noSurroundings,
      plugins,
    })
    const [listener] = createDnsServer(plans.value, plainPorts()).listeners
    const hot = new HotAnswers()
    const query = queryOf('shop.svc.cluster.local.', 1)
    const bytes = encodeQuery(query)
    for (let i = 0; i < 5; i++) {
      if (hot.answer(bytes, bytes.length, { isDatagram: true, family: 4 }, new Uint8Array(512)) === 0)
        hot.learn(query, listener.answer(query))
    }
    expect(calls).toBe(expected)
  },
)

it.each([
  [{}, 'Wrong argument count'],
  [{ readsExtraArgumentAsProperty: true }, "unknown property 'extra'"],
])('reports an extra argument of a property with %j as %s', async (option, message) => {
  const plugins = own(broken, { properties: { fast: { min: 0, max: 0, ...option } } })
  await expect(queryDns({ corefile: corefile('own {\nfast extra\n}'), manifests, name, plugins })).rejects.toThrow(
    message,
  )
})
