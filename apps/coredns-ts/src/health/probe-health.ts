// Shows an overloaded process in the metrics of the health plugin. CoreDNS requests its own health port once a second
// (plugin/health overloaded.go). Here one thread would send and answer that request, so it could not start while the
// thread is busy. The time that a request would wait is measured instead: how late a timer runs.

import type { Log } from '@kubewire/daemon-kit'
import type { MetricsPort } from '@kubewire/dns-core'
import { monotonicMs } from '../process/clock.ts'

const everyMs = 1000
const timeoutSeconds = 3

/** Measures until the returned function is called. */
export function probeHealth(
  metrics: MetricsPort,
  log: Pick<Log, 'warn'>,
  nowMs: () => number = monotonicMs,
): () => void {
  let dueMs = nowMs() + everyMs
  const timer = setInterval(() => {
    const seconds = Math.max(0, nowMs() - dueMs) / 1000
    dueMs = nowMs() + everyMs
    metrics.observe('coredns_health_request_duration_seconds', [], seconds)
    if (seconds > timeoutSeconds) metrics.add('coredns_health_request_failures_total', [])
    if (seconds > 1) log.warn(`plugin/health: Local health request took more than 1s: ${seconds.toFixed(3)}s`)
  }, everyMs)
  return () => clearInterval(timer)
}
