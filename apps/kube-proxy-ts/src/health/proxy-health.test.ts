import { expect, it } from 'vitest'
import {
  buildHealthResponse,
  initialHealth,
  isNodeEligible,
  withSyncQueued,
  withSyncSucceeded,
} from './proxy-health.ts'

/**
 * Each step is `synced FAMILY SECOND` for a successful sync, or `asked FAMILY SECOND` for a sync request. The
 * syncPeriod is 10 s.
 */
function answerAfter(steps, second, isEligible) {
  const health = steps
    .map((step) => step.split(' '))
    .reduce(
      (state, [what, family, at]) => (what === 'synced' ? withSyncSucceeded : withSyncQueued)(state, family, at * 1000),
      initialHealth,
    )
  return buildHealthResponse(health, second * 1000, 10_000, isEligible)
}

it.each([
  ['200 when no sync is pending', ['synced 4 0'], 999, 200],
  ['200 when a sync has been pending for less than two periods', ['synced 4 0', 'asked 4 5'], 24, 200],
  ['503 when a sync has been pending for two periods', ['synced 4 0', 'asked 4 5'], 25, 503],
  [
    '503 when the oldest of several requests has been pending for two periods',
    ['synced 4 0', 'asked 4 5', 'asked 4 24'],
    25,
    503,
  ],
  ['200 when an overdue sync has finally succeeded', ['synced 4 0', 'asked 4 5', 'synced 4 30'], 99, 200],
  [
    '503 when a sync is overdue and only the other family has synced',
    ['synced 4 0', 'asked 4 5', 'synced 6 30'],
    30,
    503,
  ],
  ['200 when the family with a pending sync has never started', ['asked 6 0'], 99, 200],
])('returns %s', (_name, steps, second, status) => expect(answerAfter(steps, second).status).toBe(status))

it('returns the same JSON body as kube-proxy', () => {
  const at = (second) => `1970-01-01T00:00:${second}Z`
  const { body, headers } = answerAfter(['synced 4 10', 'asked 4 11', 'synced 6 20.5'], 40, true)
  expect([headers['Content-Type'], JSON.parse(body)]).toEqual([
    'application/json',
    {
      lastUpdated: at(20.5),
      currentTime: at(40),
      nodeEligible: true,
      healthy: false,
      status: { 4: { lastUpdated: at(10), healthy: false }, 6: { lastUpdated: at(20.5), healthy: true } },
    },
  ])
  expect(JSON.parse(answerAfter(['asked 4 1'], 40).body)).toEqual({
    lastUpdated: at(40),
    currentTime: at(40),
    healthy: true,
  })
  expect(JSON.parse(answerAfter([], 40, false).body).lastUpdated).toBe('0001-01-01T00:00:00Z')
})

it.each([
  [undefined, false],
  [{}, true],
  [{ metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }, false],
  [{ spec: { unschedulable: true, taints: [{ key: 'other' }] } }, true],
  [{ spec: { taints: [{ key: 'other' }, { key: 'ToBeDeletedByClusterAutoscaler' }] } }, false],
])('load balancers may use the Node %j: %s', (node, expected) => expect(isNodeEligible(node)).toBe(expected))
