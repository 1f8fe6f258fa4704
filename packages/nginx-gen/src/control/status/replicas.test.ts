import { expect, it } from 'vitest'
import { isLastReplica, replicaSelector } from './replicas.ts'

it.each([
  [{ labels: { app: 'edge', tier: 'web', 'pod-template-hash': 'a' } }, 'app=edge,tier=web'],
  [{ labels: { 'controller-revision-hash': 'a', 'pod-template-generation': '2' } }, undefined],
  [undefined, undefined],
])('replicaSelector of a Pod with the metadata %j is %s', (metadata, selector) => {
  expect(replicaSelector({ metadata })).toBe(selector)
})

it.each([
  [{ phase: 'Running' }, false],
  [{ phase: 'Pending' }, true],
  [undefined, true],
])('isLastReplica alongside a Pod with the status %j is %s', (status, isLast) => {
  expect(isLastReplica('own', [{ metadata: { name: 'own' }, status: { phase: 'Running' } }, { status }])).toBe(isLast)
})
