// Computes SIG Scalability's DNS programming latency, the time from an endpoint change until DNS reflects it. The
// daemon exports it as a metric (CoreDNS plugin/kubernetes/object/metrics.go).

import type { KubeObject } from '@kubewire/kube-model'
import { serviceNameLabel } from '@kubewire/kube-model'
import type { ZoneIndex } from './zone-index.ts'

/** One observation of `coredns_kubernetes_dns_programming_duration_seconds`. */
export interface ProgrammingLatency {
  /** The metric's label. It is `headless_with_selector` for any headless Service; the selector is not checked. */
  readonly serviceKind: 'cluster_ip' | 'headless_with_selector'
  readonly seconds: number
}

/**
 * The annotation in which the EndpointSlice controller records when the triggering change happened, in RFC 3339 format.
 */
const triggerAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'

/**
 * Returns the time from an EndpointSlice's trigger time to `nowMs`, or `undefined` if its Service or trigger time is
 * unknown. Call it right after applying the slice to `index`, the store of cluster objects from which DNS answers.
 */
export function programmingLatency(index: ZoneIndex, slice: KubeObject, nowMs: number): ProgrammingLatency | undefined {
  const { namespace = '', labels = {} } = slice.metadata ?? {}
  const startMs = triggerTimeMs(slice)
  const service = index.service(namespace, labels[serviceNameLabel] ?? '')
  if (service === undefined || startMs === undefined) return undefined
  const serviceKind = service.kind === 'headless' ? 'headless_with_selector' : 'cluster_ip'
  return { serviceKind, seconds: (nowMs - startMs) / 1000 }
}

/** Returns when the last change of an EndpointSlice was triggered, if the slice says so. */
export function triggerTimeMs({ metadata }: KubeObject): number | undefined {
  const ms = Date.parse(metadata?.annotations?.[triggerAnnotation] ?? '')
  return Number.isNaN(ms) ? undefined : ms
}
