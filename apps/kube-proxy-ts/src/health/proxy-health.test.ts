import { expect, it } from 'vitest'
import { healthAnswer, healthQueued, healthUpdated, initialHealth, isNodeEligible } from './proxy-health.ts'

/** Steps are `synced FAMILY SECOND` and `asked FAMILY SECOND`. The syncPeriod is 10 s. */
function answerAfter(steps, second, isEligible) {
  const health = steps
    .map((step) => step.split(' '))
    .reduce(
      (state, [what, family, at]) => (what === 'synced' ? healthUpdated : healthQueued)(state, family, at * 1000),
      initialHealth,
    )
  return healthAnswer(health, second * 1000, 10_000, isEligible)
}

it.each([
  ['nothing is asked for', ['synced 4 0'], 999, 200],
  ['a sync has waited less than two periods', ['synced 4 0', 'asked 4 5'], 24, 200],
  ['it has waited two', ['synced 4 0', 'asked 4 5'], 25, 503],
  ['more requests came meanwhile', ['synced 4 0', 'asked 4 5', 'asked 4 24'], 25, 503],
  ['it has succeeded at last', ['synced 4 0', 'asked 4 5', 'synced 4 30'], 99, 200],
  ['only the other family has', ['synced 4 0', 'asked 4 5', 'synced 6 30'], 30, 503],
  ['the family has never started', ['asked 6 0'], 99, 200],
])('when %s', (_name, steps, second, status) => expect(answerAfter(steps, second).status).toBe(status))

it("has kube-proxy's body", () => {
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
