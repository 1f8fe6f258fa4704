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
