import { metricDefinitions } from '@kubewire/dns-core/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createMetricStore } from '../metrics/metric-store.ts'
import { startHealthProbe } from './probe-health.ts'

it('counts a failure and logs a warning when the event loop was blocked for 4 s', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const metrics = createMetricStore(metricDefinitions)
  const warn = vi.fn()
  let nowMs = 0
  onTestFinished(startHealthProbe(metrics, { warn }, () => nowMs))
  for (const elapsedMs of [1000, 5000, 1000]) {
    nowMs += elapsedMs
    vi.advanceTimersByTime(1000)
  }
  expect(metrics.text()).toContain('duration_seconds_sum 4\ncoredns_health_request_duration_seconds_count 3\n')
  expect(metrics.text()).toContain('coredns_health_request_failures_total 1\n')
  expect(warn).toHaveBeenCalledOnce()
})
