// Records the `coredns_health_*` metrics, which reveal an overloaded process. http-servers.ts runs this while the
// `health` plugin is configured.
//
// CoreDNS requests its own health port once a second (plugin/health overloaded.go). In Node, one thread would both send
// and answer that request, so the request could not start while the thread is busy. This file measures how late a timer
// fires instead, which is how long a request would have waited.

import type { Log } from '@kubewire/daemon-kit'
import type { MetricsPort } from '@kubewire/dns-core'
import { monotonicMs } from '../process/clock.ts'

const probeIntervalMs = 1000
/** A longer delay counts as a health request that timed out. */
const timeoutSeconds = 3

/** Starts measuring once a second. Returns a function that stops it. */
export function startHealthProbe(
  metrics: MetricsPort,
  log: Pick<Log, 'warn'>,
  nowMs: () => number = monotonicMs,
): () => void {
  let dueMs = nowMs() + probeIntervalMs
  const timer = setInterval(() => {
    const seconds = Math.max(0, nowMs() - dueMs) / 1000
    dueMs = nowMs() + probeIntervalMs
    metrics.observe('coredns_health_request_duration_seconds', [], seconds)
    if (seconds > timeoutSeconds) metrics.add('coredns_health_request_failures_total', [])
    if (seconds > 1) log.warn(`plugin/health: Local health request took more than 1s: ${seconds.toFixed(3)}s`)
  }, probeIntervalMs)
  return () => clearInterval(timer)
}
