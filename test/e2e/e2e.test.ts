// The parts of the e2e run that need no cluster.

import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { kindClusterName } from './cluster/kind-cluster.ts'
import { guideSections } from './guide.ts'
import { hasEnoughPasses, verdict } from './upstream/run-upstream.ts'

describe.each(['coredns', 'kube-proxy', 'ingress-nginx'] as const)('the guide for %s', (guide) => {
  const sections = guideSections(guide)

  it('has exactly the steps that the scenarios execute', () => {
    const scenario = readFileSync(join(import.meta.dirname, `scenarios/migrate-${guide}.ts`), 'utf8')
    const executed = [...scenario.matchAll(/step\('([^']+)'/g)].map(([, heading]) => heading)
    // scenarios/compare.ts runs the first section, where the cluster has the original program.
    const first = 'Compare with what runs today'
    expect(new Set(sections.keys())).toEqual(new Set([first, 'Set variables', ...executed, 'Roll back an upgrade']))
  })

  it('is valid shell, and sets the image when it installs or upgrades the chart', () => {
    expect(spawnSync('sh', ['-n'], { input: [...sections.values()].join('') }).status).toBe(0)
    const upgrade = [...sections.keys()].find((heading) => heading.startsWith('Upgrade '))
    for (const heading of ['Install the chart', upgrade])
      expect(sections.get(heading)).toMatch(/image\.repository=\$REGISTRY.*image\.tag=\$TAG/)
  })
})

it('kube-proxy keeps its anti-affinity through a rollback, so that the scheduler retries its Pod at once', () => {
  const sections = guideSections('kube-proxy')
  expect(sections.get('Install the chart')).toMatch(/podAntiAffinity:.*k8s-app: kube-proxy-ts/s)
  expect(sections.get('Roll back to kube-proxy')).not.toContain(' affinity: null')
})

describe('--kubeconfig', () => {
  const nodes = (...ids: string[]) => ({ items: ids.map((providerID) => ({ spec: { providerID } })) })

  it('accepts a kind cluster', () => {
    expect(kindClusterName(nodes('kind://docker/e2e/e2e-control-plane', 'kind://docker/e2e/e2e-worker'))).toBe('e2e')
  })

  it.each([nodes(), nodes('', ''), nodes('aws:///a/i-1', 'aws:///a/i-2'), nodes('kind://docker/e2e/one')])(
    'rejects %j',
    (list) => {
      expect(() => kindClusterName(list)).toThrow('disposable kind cluster')
    },
  )
})

it.each([
  ['failed', 'passed', 'failed'],
  ['skipped', 'passed', 'failed'],
  ['failed', undefined, 'failed'],
  ['failed', 'failed', 'skipped'],
  ['passed', 'failed', 'passed'],
] as const)(
  'an upstream spec that %s with kubewire and %s with the originals counts as %s',
  (ours, theirs, expected) => {
    expect(verdict(ours, theirs)).toBe(expected)
  },
)

it.each([
  [0, 'failed', false],
  [79, 'skipped', false],
  [80, 'skipped', true],
])('%i of 100 upstream specs passed, and the others %s: enough is %s', (passed, others, isEnough) => {
  expect(hasEnoughPasses(Array(100).fill(others).fill('passed', 0, passed))).toBe(isEnough)
})
