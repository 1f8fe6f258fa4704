import { expect, it } from 'vitest'
import { app, deployment } from '../../fixtures/objects.ts'
import { lint } from '../../index.ts'

it.each([
  ['api.example.org', true],
  ['web.shop.svc.cluster.local', true],
  ['a.b.c.shop', true],
  ['web.shop', false],
  ['web-0.web.shop', false],
  ['web.shop.svc', false],
  ['elsewhere.data', false],
  ['web.io', false],
])('a trailing dot for %s is advised: %s', (host, isAdvised) => {
  const client = deployment('client', { container: { env: [{ name: 'URL', value: `http://${host}/` }] } })
  expect(lint([client, ...app('shop/web'), ...app('io/web')], { only: ['ndots-cost'] }).findings).toHaveLength(
    Number(isAdvised),
  )
})
