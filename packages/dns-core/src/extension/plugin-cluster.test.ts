import { expect, it } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'
import { definePlugin, pluginKit as dns, plainPorts, queryDns } from '../index.ts'

const configMap = (name, data, metadata) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'dns', ...metadata },
  data,
})
const custom = { apiVersion: 'example.org/v1', kind: 'Host', plural: 'hosts' }
const manifests = [
  configMap('a', {}, { labels: { dns: 'yes' } }),
  configMap('b', {}, { namespace: 'other' }),
  { apiVersion: 'example.org/v1', kind: 'Host', metadata: { name: 'c' } },
  { apiVersion: 'example.net/v1', kind: 'Host', metadata: { name: 'd' } },
]
const reading = (watch, read) =>
  definePlugin({
    name: 'own',
    watch,
    create: (_config, { cluster }) => ({
      handle: (query) =>
        dns.reply({
          answer: [
            dns.textRecord(query.name, 5, [
              read(cluster)
                .map(({ metadata }) => metadata.name)
                .join(),
            ]),
          ],
        }),
    }),
  })
const ask = async (plugin) =>
  (await queryDns({ corefile: '. {\nown\n}', manifests, name: 'a', plugins: [plugin] })).answer[0].split('"')[1]

it.each([
  ['ConfigMap', 'a,b'],
  [{ kind: 'ConfigMap', namespace: 'other' }, 'b'],
  [{ kind: 'ConfigMap', labelSelector: 'dns=yes' }, 'a'],
  [custom, 'c'],
  ['HTTPRoute', ''],
])('watching %j finds %j', async (watch, names) => {
  expect(await ask(reading([watch], (cluster) => cluster.list(watch.kind ?? watch)))).toBe(names)
})

it.each([
  [reading(['Configmap'], () => []), 'expected one of ConfigMap'],
  [reading('ConfigMap', () => []), 'a list of kinds'],
  [reading(['Pod', 'Pod'], () => []), 'Pod twice'],
  [reading([{ kind: 'Pod', labelSelector: 'a b c' }], () => []), 'a label selector'],
  [reading([{ kind: 'Node', namespace: 'a' }], () => []), 'has no namespace'],
  [reading(['Pod'], (cluster) => cluster.list('Secret')), 'listed in watch'],
  [reading(['Pod'], (cluster) => cluster.index('Pod', () => [])), 'only be made in create'],
  [
    reading(['ConfigMap'], (cluster) => Object.assign(cluster.get('ConfigMap', 'a', 'dns').data, { a: 1 })),
    'not extensible',
  ],
  [
    definePlugin({ name: 'own', watch: ['Pod'], create: (_config, { cluster }) => cluster.list('Pod') }),
    'read them in handle',
  ],
])('throws a descriptive error for invalid use %# of watch or ports.cluster', async (plugin, message) => {
  await expect(ask(plugin)).rejects.toThrow(message)
})

it('answers SERVFAIL when a plugin reads a custom resource that the snapshot cannot contain', async () => {
  const plugins = [reading([custom], (cluster) => cluster.list('Host'))]
  const server = testServer('. {\nown\n}', { plugins, ports: { watchObjects: plainPorts().watchObjects } })
  expect(await queryServer(server, 'a.')).toBe('SERVFAIL')
})

/** Starts a plugin that runs after the cache and answers the keys of ConfigMaps, and a fake upstream. */
function start() {
  const world = { open: 0, log: [], replies: [] }
  const plugin = definePlugin({
    name: 'own',
    before: 'forward',
    watch: ['ConfigMap'],
    create(_config, { cluster }) {
      const find = cluster.index('ConfigMap', ({ data }) => Object.keys(data))
      const handle = ({ name }) => {
        const answer = name === 'other.' ? [] : find(name).map(({ data }) => dns.addressRecord(name, 30, data[name]))
        return answer.length > 0 ? dns.reply({ answer }) : dns.next
      }
      return { handle, ignores: ({ name }) => name === 'other.' }
    },
  })
  const ports = {
    log: (_level, line) => world.log.push(line),
    watchObjects(_resource, sink) {
      Object.assign(world, { sink, open: 1 })
      return { close: () => world.open-- }
    },
    async exchange(_upstream, question) {
      world.replies.push(question.name)
      return { ...dns.reply({ answer: [dns.addressRecord(question.name, 30, '198.51.100.1')] }), question }
    },
  }
  const server = testServer('. {\nown\ncache\nforward . 192.0.2.53\n}', { plugins: [plugin], ports })
  return Object.assign(world, { server, ask: async (name) => (await queryServer(server, name)).split(' ').at(-1) })
}

it('reports a plugin as not ready before its initial list, and fails only the queries that read the cluster', async () => {
  const { server, sink, ask } = start()
  expect([server.notReady(), await ask('a.'), await ask('other.')]).toEqual([['own'], 'SERVFAIL', '198.51.100.1'])
  sink.markSynced()
  expect([server.notReady(), await ask('a.')]).toEqual([[], '198.51.100.1'])
})

it('evicts cached answers when a watched object changes, and keeps those that the plugin ignores', async () => {
  const world = start()
  const { sink, ask } = world
  sink.markSynced()
  for (const data of [
    { 'a.': '192.0.2.1' },
    { 'a.': '192.0.2.2' },
    { 'b.': '192.0.2.2' },
    { 'a.': '192.0.2.3' },
    undefined,
  ]) {
    sink.apply('dns/a', data && configMap('a', data))
    expect(await ask('a.')).toBe(data?.['a.'] ?? '198.51.100.1')
    await ask('other.')
  }
  world.server.close()
  expect([world.replies.filter((name) => name === 'other.').length, world.open]).toEqual([1, 0])
})

it('does not cache a response if a watched object changed while it was in flight', async () => {
  const world = start()
  world.sink.markSynced()
  const early = world.ask('a.')
  world.sink.apply('dns/a', configMap('a', { 'a.': '192.0.2.1' }))
  expect([await early, await world.ask('a.')]).toEqual(['198.51.100.1', '192.0.2.1'])
})

it('logs and skips an object for which the index function throws', async () => {
  const { sink, ask, log } = start()
  sink.apply('dns/empty', configMap('empty', undefined))
  sink.apply('dns/a', configMap('a', { 'a.': '192.0.2.1' }))
  sink.markSynced()
  expect([await ask('a.'), log]).toEqual(['192.0.2.1', [expect.stringContaining('ConfigMap dns/empty')]])
})
