import { snapshotOf } from '@kubewire/kube-model'
import { ingress } from '@kubewire/kube-model/testing'
import { expect, test } from 'vitest'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { ingressFeatures } from './ingress-features.ts'

test('ingressFeatures returns the same values as the locations of that Ingress in the model', () => {
  const backend = { service: { name: 'tea', port: { number: 80 } } }
  const paths = [{ path: '/', pathType: 'Prefix', backend }]
  const annotations = { 'nginx.ingress.kubernetes.io/proxy-read-timeout': '120' }
  const rules = [{ host: 'shop.example.org', http: { paths } }]
  const front = ingress('shop/front', { rules }, annotations)
  const snapshot = snapshotOf([front])
  const { value: model } = translateCluster(snapshot, { watchWithoutClass: true })
  const [location] = model.servers.find(({ host }) => host === 'shop.example.org')?.locations ?? []
  expect(location?.features['proxy']).toMatchObject({ readTimeout: 120 })
  expect(ingressFeatures(front, snapshot, model)).toEqual(location?.features)
})
