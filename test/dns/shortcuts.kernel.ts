// Two running daemons watch one API server while objects and upstream answers change. A plugin that declares nothing turns
// the shortcuts of one of them off. packages/dns-core/src/hot/shortcuts.test.ts compares TTLs too, in virtual time.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { printRecord } from '@kubewire/dns-core/internal'
import { endpointSlice, namespace, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { startDaemonWorld } from './daemon-world.ts'
import { replyTo, startMockUpstream, wireAddresses } from './mock-upstream.ts'

const extension = `export default (dns) =>
  dns.definePlugin({ name: 'slow', before: 'errors', create: () => ({ handle: (query, { next }) => next(query) }) })`
const keys = ['a', 'b', 'c']
const nameOf = (key: string) => `${key}.shop.svc.cluster.local`
const questions = [
  ...keys.flatMap((key) => [nameOf(key), `10-20-0-1.${nameOf(key)}`]),
  'x.test',
  'x.test.cluster.local',
]

it.each([
  ['disable success cluster.local\ndisable denial cluster.local', 1],
  ['denial 1024 1', 2],
])('shortcuts change no answer with the cache settings %j', async (cache, seed) => {
  let state = seed * 7919
  const pick = (list) => {
    state = (state * 48_271) % 2_147_483_647
    return list[state % list.length]
  }
  let addresses = 1
  const upstream = await startMockUpstream((query, send) => send(replyTo(query, wireAddresses(addresses))))
  onTestFinished(upstream.close)
  const corefile = (kubeconfig: string, line: string) =>
    `.:{{port}} {\n${line}\nkubernetes cluster.local {\nkubeconfig ${kubeconfig}\n}\nforward . ${upstream.address}\ncache 1 {\n${cache}\n}\nloadbalance\n}`
  const on = await startDaemonWorld(corefile('{{kubeconfig}}', ''), { files: { 'slow.mjs': extension } })
  onTestFinished(on.close)
  const off = await startDaemonWorld(corefile(join(on.dir, '../kubeconfig'), 'slow'), {
    args: ['-extension', join(on.dir, 'slow.mjs')],
  })
  onTestFinished(off.close)
  const { api } = on
  const seen = async (world, question) => {
    const { rcode, answer } = await world.ask(`${question}.`)
    return [rcode, ...answer.map((record) => printRecord({ ...record, ttlSeconds: 0 })).sort()].join(' | ')
  }
  api.apply(namespace('shop'))
  for (let step = 0; step < 30; step++) {
    const key = pick(keys)
    const alias = { type: 'ExternalName', externalName: pick([...keys.map(nameOf), 'x.test']) }
    const spec = pick([alias, alias, { clusterIP: 'None' }, { clusterIP: `10.96.0.${step + 1}` }, undefined])
    api.delete('Service', key, 'shop')
    if (spec !== undefined) api.apply(service(`shop/${key}`, spec))
    api.apply(endpointSlice(`shop/${pick(keys)}`, ['10.20.0.1', '10.20.0.2'].slice(pick([0, 1, 2]))))
    // Each kind has its own watch. When both markers are visible, so is everything before them.
    api.apply(service(`shop/m${step}`, { clusterIP: 'None' }), endpointSlice(`shop/m${step}`, ['10.30.0.1']))
    for (const world of [on, off]) {
      await expect.poll(() => seen(world, nameOf(`m${step}`)), { timeout: 20_000, interval: 10 }).toContain('10.30.0.1')
    }
    if (step % 15 === 7) {
      addresses++
      await sleep(1100)
    }
    for (const question of questions) {
      const expected = await seen(off, question)
      for (let i = 0; i < 4; i++) expect(await seen(on, question), `step ${step}: ${question}`).toBe(expected)
    }
  }
})
