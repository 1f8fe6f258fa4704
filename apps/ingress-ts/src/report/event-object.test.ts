import { expect, test } from 'vitest'
import { findInvolvedObject } from './event-object.ts'

test.each([
  ['HTTPRoute', 'gateway.networking.k8s.io/v1'],
  ['Ingress', 'networking.k8s.io/v1'],
  ['Service', 'v1'],
])('the stub for an uncached %s has apiVersion %s', (kind, apiVersion) => {
  const pipeline = { view: { snapshot: () => ({}) } }
  expect(findInvolvedObject({ kind, namespace: 'shop', name: 'web' }, pipeline as never).apiVersion).toBe(apiVersion)
})
