// Builds examples of what the web UI can trace (simulate step by step) in the current cluster. The UI offers them as
// links when the user's own request cannot be traced.

import type { ClusterSummary } from '../engine/summarize-cluster.ts'
import type { TraceRequest } from '../engine/trace-request.ts'

/** An example trace, with the text of its link. */
export interface SampleTrace {
  readonly text: string
  readonly traceRequest: TraceRequest
}

/**
 * Returns up to three examples: a DNS name, a connection and a URL. The connection needs a Service that looks
 * reachable, as one with a ready endpoint does. The DNS name prefers such a Service.
 */
export function buildSampleTraces(summary: ClusterSummary): readonly SampleTrace[] {
  const samples: SampleTrace[] = []
  // Manifests usually have no endpoints. If they are unknown, a Service counts as reachable unless it is only
  // referenced and does not exist (`isMissing`).
  const reachable = summary.services.filter(
    ({ endpoints, isMissing }) => endpoints?.some(({ isReady }) => isReady) ?? !isMissing,
  )
  const [dnsService] = [...reachable, ...summary.services]
  if (dnsService !== undefined) {
    const name = `${dnsService.ref.name}.${dnsService.ref.namespace}.svc.cluster.local`
    samples.push({ text: name, traceRequest: { kind: 'name', name, type: 'A', client: '' } })
  }
  const targetService = reachable.find(({ address, firstPort }) => address !== 'headless' && firstPort !== undefined)
  if (targetService !== undefined) {
    const [pod] = summary.pods
    // Without a Pod, the client is external. 192.0.2.99 is a documentation address (RFC 5737).
    const from = pod === undefined ? '192.0.2.99' : `pod/${pod}`
    const to = `service/${targetService.ref.namespace}/${targetService.ref.name}`
    // The empty `protocol` and `node` are inferred when the connection is traced.
    samples.push({ text: `${from} → ${to}`, traceRequest: { kind: 'connection', from, to, protocol: '', node: '' } })
  }
  // An entry point exposes a Service outside the cluster. A stream is a TCP, UDP or TLS one, which has no HTTP URL.
  const [entryPoint] = summary.services.flatMap(({ entryPoints }) => entryPoints).filter(({ isStream }) => !isStream)
  if (entryPoint !== undefined) {
    samples.push({
      text: `GET ${entryPoint.url}`,
      traceRequest: { kind: 'url', method: 'GET', url: entryPoint.url, headers: [] },
    })
  }
  return samples
}
