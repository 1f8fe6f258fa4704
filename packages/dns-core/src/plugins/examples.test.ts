import { namespace, pod, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'
import { pluginExamples, printExample } from './examples.ts'
import { pluginRegistry } from './registry.ts'

const tea = service('shop/tea', { type: 'LoadBalancer', clusterIPs: ['10.96.4.4'] })
const objects = [
  namespace('shop'),
  pod('shop/client', ['192.0.2.1']),
  { ...tea, status: { loadBalancer: { ingress: [{ ip: '203.0.113.7' }] } } },
]
const files = { '/etc/zones/db.example.org': '@ 60 IN SOA ns admin 1 7200 1800 86400 60\nwww 60 IN A 192.0.2.80\n' }
const [upstream] = testServer('.:53 {\nfile /etc/zones/db.example.org example.org\n}', { files }).listeners
const exchange = async (_upstream, question) => ({ ...(await upstream.answer(question)), question })

it('every plugin has an example', () => {
  expect(Object.keys(pluginExamples)).toEqual(pluginRegistry.map(({ name }) => name))
})

it.each(Object.entries(pluginExamples))('the example of %s starts, and answers as shown', async (name, example) => {
  expect(example.lines).toMatch(new RegExp(`^${name}\\b`, 'm'))
  const server = testServer(printExample(example), {
    objects,
    files,
    ports: { exchange, listDirectory: () => ['db.example.org'] },
  })
  onTestFinished(() => server.close())
  const errors = server.blocks.flatMap(({ plugins }) => plugins).flatMap(({ plugin }) => plugin.startError ?? [])
  expect([errors, server.listeners.length]).toEqual([[], 1])
  if (example.answers === undefined) return
  const [query, result] = example.answers
  const [code, record] = (await queryServer(server, query, { transport: 'tcp' })).split(/ (?:\||\/\/) /)
  expect(record?.replace(/^.*? \d+ [A-Z]+ /, '') ?? code).toBe(result)
})
