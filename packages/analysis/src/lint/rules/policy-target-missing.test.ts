import { expect, it } from 'vitest'
import { object, route, routeRuleTo } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

it.each([
  ['old', 1],
  ['web', 0],
])('a policy for the route %s has %i notes', (name, length) => {
  const login = object('gateway.envoyproxy.io/v1alpha1 SecurityPolicy', 'p', {
    targetRefs: [{ kind: 'HTTPRoute', name }],
    oidc: {},
  })
  const { findings, isClean } = lint([login, route('web', [routeRuleTo('web')])], { only: ['policy-target-missing'] })
  expect([findings.length, isClean]).toEqual([length, true])
})
