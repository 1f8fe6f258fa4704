import { expect, it } from 'vitest'
import { deployment, object, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'

const api = 'gateway.networking.k8s.io/v1'
const gateway = (...ports) =>
  object(`${api} Gateway`, 'edge', {
    gatewayClassName: 'cilium',
    listeners: ports.map((port) => ({ name: `http-${port}`, protocol: 'HTTP', port })),
  })
const site = (...rules) => [
  deployment('web'),
  service('web'),
  object(`${api} HTTPRoute`, 'web', {
    parentRefs: [{ name: 'edge' }],
    hostnames: ['shop.test'],
    rules: [...rules, { backendRefs: [{ name: 'web', port: 80 }] }],
  }),
]
const compare = (before, after) => diff(toInput(before), toInput(after))

it('does not pass a new listener of a Gateway whose routes are elsewhere', () => {
  expect(compare([gateway(80)], [gateway(80, 8080)])).toMatchObject({
    hasUncomparedChanges: true,
    notCompared: expect.arrayContaining([expect.stringContaining('[spec.listeners]')]),
  })
  const withRoutes = compare([gateway(80), ...site()], [gateway(80, 8080), ...site()])
  expect(withRoutes.notCompared.join()).not.toContain('spec.listeners')
})

it('takes a rule without backends to block its path', () => {
  const blocked = site({ matches: [{ path: { type: 'Exact', value: '/metrics' } }] })
  const requests = (entries) => entries.map(({ witness }) => witness.request)
  expect(requests(compare(blocked, site()).exposed)).toEqual(['GET https://shop.test/metrics'])
  expect(requests(compare(site(), blocked).cut)).toContain('GET https://shop.test/metrics')
})
