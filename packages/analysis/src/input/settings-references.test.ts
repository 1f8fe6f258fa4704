import { expect, it } from 'vitest'
import { object } from '../fixtures/objects.ts'
import { settingRefsOf } from './settings-references.ts'

it.each([
  ['ConfigMap', [{ kind: 'ConfigMap', namespace: 'shop', name: 'sso' }]],
  ['EnvoyProxy', []],
])('a Gateway whose parametersRef names a %s takes its settings from %j', (kind, refs) => {
  const infrastructure = { parametersRef: { group: '', kind, name: 'sso' } }
  expect(settingRefsOf(object('gateway.networking.k8s.io/v1 Gateway', 'shop/edge', { infrastructure }))).toEqual(refs)
})
