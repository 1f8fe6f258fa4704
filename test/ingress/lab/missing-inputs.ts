// The controller while something that it needs is missing or rejected.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { configVolume } from '../../transitions/config-volume.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, ingress, service, times } from './objects.ts'

/** An extension with the protective annotation `deny-from`. `extra` is added to nginx.conf. */
const extension = (extra: string) => `export default ({ at, defineAnnotation, directive, literal, raw, values }) => {
  const denyFrom = defineAnnotation({
    names: ['deny-from'], group: 'access', scope: 'location', risk: 'Low', value: values.url, invalid: 'deny',
    protective: true, fallback: 'nobody', summary: 'denies a range', tier: 3,
  })
  const render = (range) => (range ? [at('access', directive('deny', literal(range)))] : [])
  return {
    families: [{ name: 'deny-from', annotations: [denyFrom], resolve: (read) => read(denyFrom), render }],
    transform: (tree) => [...tree, raw('${extra}')],
  }
}`

async function restart(lab: Lab, ...flags: string[]) {
  await lab.controller.stop()
  lab.controller = lab.start(undefined, undefined, flags)
}

export const missingInputScenarios = {
  'a deleted ConfigMap keeps its settings until it is created again or emptied': async (lab: Lab) => {
    const main = configMap('ingress', 'settings', {})
    const answers = async () => `${await get('shop.victim.test')}, ${await get('menu.victim.test')}`
    lab.configure({ 'whitelist-source-range': '192.0.2.0/24' })
    await until(answers, '403, 403')
    lab.remove(main)
    lab.apply(ingress('victim', 'later', { 'proxy-next-upstream-timeout': '77' }))
    await until(() => get('later.victim.test'), '403')
    await lab.synced()
    assert.equal(await answers(), '403, 403')
    const event = () => lab.api.list('Event').find(({ reason }) => reason === 'ConfigMapDeleted')
    await until(() => `${event()?.type} ${event()?.involvedObject.kind}`, 'Warning ConfigMap')
    assert.match(lab.controller.output(), /a new Pod would start with the defaults/)
    lab.apply(main)
    await until(answers, '200 victim, 200 victim')
    lab.configure({})
  },

  'a deleted ConfigMap of proxy-set-headers applies while the main one names it': async (lab: Lab) => {
    const headers = configMap('ingress', 'headers', { 'X-User': 'nobody' })
    const user = async () => {
      await lab.synced()
      await get('shop.victim.test', '/', { 'x-user': 'admin' })
      return lab.seen.victim.at(-1).headers['x-user']
    }
    lab.apply(headers)
    lab.configure({ 'proxy-set-headers': 'ingress/headers' })
    assert.equal(await user(), 'nobody')
    lab.remove(headers)
    assert.equal(await user(), 'nobody')
    lab.configure({})
    assert.equal(await user(), 'admin')
    lab.configure({ 'proxy-set-headers': 'ingress/headers' })
    assert.equal(await user(), 'admin')
    lab.configure({})
  },

  'a new Pod never serves the paths of a protective annotation without its extension': async (lab: Lab) => {
    const file = join(lab.runDir, 'extension.mjs')
    const guarded = ingress('victim', 'guarded', { 'deny-from': 'all' })
    const typo = ingress('tenant', 'typo', { 'deny-from': 'nonsense' })
    lab.apply(guarded, typo)
    writeFileSync(file, extension('nonsense;'))
    await restart(lab, `--extension=${file}`)
    await until(() => /sync failed|nginx started/.test(lab.controller.output()))
    assert.deepEqual([await get('guarded.victim.test'), (await lab.health()).slice(0, 3)], ['ECONNREFUSED', '500'])
    writeFileSync(file, extension(''))
    const answers = async () =>
      (await Promise.all(['guarded.victim', 'typo.tenant', 'shop.victim'].map((name) => get(`${name}.test`)))).join()
    await until(answers, '403,503,200 victim')
    // One tenant's value, which nginx rejects, does not count against the extension either.
    await restart(lab, `--extension=${file}`)
    await until(answers, '403,503,200 victim')
    lab.remove(guarded, typo)
  },

  'an extension in a ConfigMap volume reloads when the kubelet swaps its symlink': async (lab: Lab) => {
    const directory = join(lab.runDir, 'extension')
    const deliver = configVolume(directory)
    const guarded = ingress('victim', 'guarded', { 'deny-from': 'all' })
    lab.apply(guarded)
    for (const [name, types] of [
      ['extension.mjs', ''],
      ['extension.mts', "import type { ExtensionKit } from '@kubewire/nginx-gen'\ntype Kit = ExtensionKit\n"],
    ]) {
      deliver({ [name]: `${types}export default () => ({ families: [] })` })
      await restart(lab, `--extension=${join(directory, name)}`)
      await until(() => get('guarded.victim.test'), '200 victim')
      deliver({ [name]: types + extension('') })
      await until(() => get('guarded.victim.test'), '403')
    }
    lab.remove(guarded)
  },

  'topology hints apply once the zone of the Node can be read': async (lab: Lab) => {
    const [web, slice] = service('victim', 'zoned', [addresses.victim, addresses.tenant])
    const endpoints = slice.endpoints.map((one, at) => ({ ...one, hints: { forZones: [{ name: `zone-${at}` }] } }))
    await restart(lab, '--enable-topology-aware-routing')
    await settle(
      lab,
      { ...web, spec: { ...web.spec, trafficDistribution: 'PreferClose' } },
      { ...slice, endpoints },
      ingress('victim', 'zoned', {}, { service: 'zoned' }),
    )
    const answers = async () => [...new Set(await Promise.all(times(8, () => get('zoned.victim.test'))))].sort().join()
    assert.equal(await answers(), '200 tenant,200 victim')
    const spec = { nodeName: 'node', containers: [{ name: 'controller', image: 'controller' }] }
    lab.apply(
      {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name: 'node', labels: { 'topology.kubernetes.io/zone': 'zone-1' } },
      },
      { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'ingress', name: 'controller-0' }, spec },
    )
    await until(answers, '200 tenant')
  },
}
