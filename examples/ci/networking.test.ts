// Rule tests for ordinary manifests: no cluster, and no addresses.

import { loadCluster } from '@kubewire/testing'
import { expect, it } from 'vitest'
import '@kubewire/testing/vitest'

const cluster = loadCluster(new URL('manifests', import.meta.url))

it('web reaches the API, and the internet reaches it through the Ingress', async () => {
  await expect(cluster).toReach('deploy/shop/web', 'http://api/cups')
  await expect(cluster).toReach('', 'https://shop.example.org/api/cups')
})

it('the internet has no way to web', () => {
  expect(cluster).toIsolate('', 'deploy/shop/web')
})

it('the API has a name', async () => {
  await expect(cluster).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')
  await expect(cluster).toAnswer('api.default.svc.cluster.local. A', 'NXDOMAIN')
})

it('connections to the API Service go to its Pods', () => {
  expect(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
})

it('the Ingress strips /api and redirects to HTTPS', () => {
  expect(cluster).toServe('https://shop.example.org/api/cups', 'svc/shop/api:80 /cups')
  expect(cluster).toServe('http://shop.example.org/api/cups', '308 https://shop.example.org/api/cups')
  expect(cluster).not.toServe('https://shop.example.org/', 'svc/shop/web')
})

it('the zone changes only on purpose', () => {
  expect(cluster.zone()).toMatchSnapshot()
})
