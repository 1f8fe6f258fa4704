import { createMetrics } from '@kubewire/daemon-kit'
import { describe, expect, it } from 'vitest'
import { createControllerMetrics } from './metrics.ts'

describe('the orphan_ingress gauge', () => {
  const labels = { controller_namespace: 'ingress', controller_class: 'k8s.io/ingress-nginx', controller_pod: 'pod-0' }
  const front = { namespace: 'shop', ingress: 'front', type: 'no-service' } as const

  it('is computed at the first scrape, and not again', async () => {
    const metrics = createMetrics()
    const own = createControllerMetrics(metrics, labels, '1', 'nginx')
    let asked = 0
    own.setOrphanIngresses(() => {
      asked++
      return [{ ...front, isOrphan: true }]
    })
    expect(asked).toBe(0)
    const series = /^nginx_ingress_controller_orphan_ingress\{.*ingress="front",type="no-service"\} 1$/m
    expect(await metrics.text()).toMatch(series)
    expect(await metrics.text()).toMatch(series)
    expect(asked).toBe(1)
  })

  it('drops the series of a deleted Ingress', async () => {
    const metrics = createMetrics()
    const own = createControllerMetrics(metrics, labels, '1', 'nginx')
    own.setOrphanIngresses(() => [{ ...front, isOrphan: true }])
    await metrics.text()
    own.setOrphanIngresses(() => [])
    expect(await metrics.text()).not.toContain('ingress="front"')
  })
})

describe("the webhook's counters", () => {
  function setUp() {
    const metrics = createMetrics()
    const own = createControllerMetrics(metrics, {}, '1', 'nginx')
    const cost = { ingressCount: 0, checkSeconds: 0, totalSeconds: 0, configBytes: 0 }
    const hasOwnSeries = async (name) => (await metrics.text()).includes(`ingress="${name}"`)
    return { own, hasOwnSeries, check: (name) => own.recordAdmission('success', 'shop', name, cost) }
  }

  it.each([
    [253, true],
    [254, false],
  ])('have a series for a name of %i characters: %s', async (length, expected) => {
    const { check, hasOwnSeries } = setUp()
    check('a'.repeat(length))
    expect(await hasOwnSeries('a'.repeat(length))).toBe(expected)
  })

  it('have series for 5,000 Ingresses that are not served, and for more once those are', async () => {
    const { own, check, hasOwnSeries } = setUp()
    for (let i = 1; i <= 5001; i++) check(`n${i}`)
    expect(await Promise.all(['n5000', 'n5001', ''].map(hasOwnSeries))).toEqual([true, false, true])
    own.pruneAdmissionCounters(() => true)
    check('n5001')
    expect(await hasOwnSeries('n5001')).toBe(true)
  })
})
