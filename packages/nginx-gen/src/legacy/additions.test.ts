import { snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { planAddition } from './additions.ts'
import { withChange } from './plan-update.ts'
import { createStateRenderer } from './render-state.ts'

const keys = ['shop/tea', 'shop/eu-api', 'shop-eu/api']
const services = keys.flatMap((key, at) => [service(key), endpointSlice(key, [`10.244.1.${at + 1}`])])

const shapes = fc.record({
  key: fc.constantFrom(...keys),
  host: fc.constantFrom('a.test', 'b.test', 'www.a.test', 'c.test', '*.test', undefined),
  annotation: fc.constantFrom(
    ['ssl-redirect', 'true'],
    ['load-balance', 'ewma'],
    ['canary', 'true'],
    ['affinity', 'cookie'],
    ['server-alias', 'b.test'],
    ['from-to-www-redirect', 'true'],
    ['proxy-body-size', '2m'],
  ),
})

function build({ key, host, annotation }, at) {
  const [namespace, name] = key.split('/')
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }]
  const one = ingress(
    `${namespace}/i${at}`,
    { rules: [{ host, http: { paths } }] },
    { [`nginx.ingress.kubernetes.io/${annotation[0]}`]: annotation[1] },
  )
  return { ...one, metadata: { ...one.metadata, creationTimestamp: `2026-01-0${at + 1}T00:00:00Z` } }
}

it('a change from planAddition gives the same data as a full rendering', () => {
  const renderer = createStateRenderer({
    options: { watchWithoutClass: true },
    paths: {},
    routes: 'data',
    filesDir: '/files',
    fallbackCertificate: '',
    resolve: () => [],
  })
  let taken = 0
  fc.assert(
    fc.property(fc.array(shapes, { minLength: 2, maxLength: 3 }), (list) => {
      const all = list.map(build)
      const running = renderer.render(snapshotOf([...services, ...all.slice(0, -1)]), () => 'serve')
      const snapshot = snapshotOf([...services, ...all])
      const change = planAddition(running, renderer.renderOnly(snapshot, all.slice(-1)))
      if (change === undefined) return
      taken++
      expect(withChange(running, change).data).toEqual(renderer.render(snapshot, () => 'serve').data)
    }),
    { numRuns: 200, seed: 1 },
  )
  expect(taken).toBeGreaterThan(10)
})
