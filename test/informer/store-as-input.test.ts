// An informer's store as the input of the generators: before the first list it is not an empty cluster.

import { createResolver } from '@kubewire/dns-core'
import { createInformer, createStore } from '@kubewire/informer'
import { scriptedSource } from '@kubewire/informer/testing'
import { generateRules } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { service } from '@kubewire/kube-model/testing'
import { generateNginx } from '@kubewire/nginx-gen'
import { describe, expect, it } from 'vitest'

const web = service('shop/web', { clusterIP: '10.96.4.4' })

describe.each([
  ['generateRules', (store) => generateRules([web, [store]])],
  ['generateNginx', generateNginx],
  ['createResolver', createResolver],
  ['snapshotOf', snapshotOf],
  ['manifestSnapshot', manifestSnapshot],
])('%s', (_, generate) => {
  it('throws until the informer has synced, and then takes an empty store', async () => {
    await using informer = createInformer(scriptedSource([]))
    expect(() => generate(informer.store)).toThrow('await its synced() first')
    informer.start()
    expect(() => generate(informer.store)).toThrow('await its synced() first')
    expect([...informer.store]).toEqual([])
    await informer.synced()
    expect(() => generate(informer.store)).not.toThrow()
  })

  it('takes an empty store of createStore', () => {
    expect(() => generate(createStore().store)).not.toThrow()
  })
})

it('generates rules inside the first event, and after the informer has closed', async () => {
  const informer = createInformer(scriptedSource([web]))
  const texts = []
  informer.events$.subscribe(() => texts.push(generateRules(informer.store).text))
  await informer.start().synced()
  await informer.close()
  expect(texts).toEqual([generateRules(informer.store).text])
  expect(texts[0]).toContain('10.96.4.4')
})
