import { expect, it } from 'vitest'
import { inferControllerOptions } from './infer-options.ts'

it('adds up the values of a repeated --shared-gateways, as the controller does', () => {
  const args = ['/nginx-ingress-controller', '--shared-gateways=shop/a', '--shared-gateways', 'shop/b']
  const controller = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'controller', namespace: 'edge' },
    spec: { template: { spec: { containers: [{ name: 'controller', args }] } } },
  }
  expect(inferControllerOptions([controller], {}).options.gateway.shared).toEqual(['shop/a', 'shop/b'])
})
