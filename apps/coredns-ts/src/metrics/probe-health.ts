// Asks the own health port once a second, so that a process that hangs shows in its metrics (CoreDNS plugin/health
// overloaded.go). It keeps one plain connection: an HTTP client would be most of what an idle server costs.

import { connect, type Socket } from 'node:net'
import type { Log } from '@kubewire/daemon-kit'
import type { MetricsPort } from '@kubewire/dns-core'

const everyMs = 1000
const timeoutMs = 3000
const request = Buffer.from('HEAD /health HTTP/1.1\r\nHost: localhost\r\n\r\n')

/** Probes until the returned function is called. An empty `address` stands for all, the loopback one is asked. */
export function probeHealth(
  target: { readonly address: string; readonly port: number },
  metrics: MetricsPort,
  log: Log,
): () => void {
  const host = target.address === '' ? 'localhost' : target.address
  const warn = (text: string): void =>
    log.warn(`plugin/health: Local health request to "http://${host}:${target.port}/health" ${text}`)
  let socket: Socket | undefined
  let startMs: number | undefined
  const drop = (reason: string): void => {
    socket?.destroy()
    socket = undefined
    if (startMs === undefined) return
    startMs = undefined
    metrics.add('coredns_health_request_failures_total', [])
    warn(`failed: ${reason}`)
  }
  const onResponse = (): void => {
    if (startMs === undefined) return
    const seconds = (performance.now() - startMs) / 1000
    startMs = undefined
    metrics.observe('coredns_health_request_duration_seconds', [], seconds)
    if (seconds > 1) warn(`took more than 1s: ${seconds}s`)
  }
  const timer = setInterval(() => {
    if (startMs !== undefined && performance.now() - startMs < timeoutMs) return
    if (startMs !== undefined) drop('timeout')
    startMs = performance.now()
    socket ??= connect({ host, port: target.port })
      .on('data', onResponse)
      .on('error', (error) => drop(error.message))
      .on('end', () => drop('EOF'))
    socket.write(request)
  }, everyMs)
  return () => {
    clearInterval(timer)
    socket?.destroy()
  }
}
