// Detects Services whose Pods can never become ready, because a readiness or startup probe names a port that its
// container does not declare.
//
// Source: kubelet's ResolveContainerPort, which looks only at the ports of the probed container.

import { printRef, type Service } from '@kubewire/kube-model'
import type { KnownPod } from './known-pods.ts'
import type { PodIndex } from './pod-index.ts'

/** A probe that names an undeclared port, with its field path and a message. */
export interface BrokenProbe {
  readonly pod: KnownPod
  readonly field: string
  readonly what: string
}

type Probes = {
  readonly [probe in 'readinessProbe' | 'startupProbe']?: {
    readonly [action: string]: { readonly port?: unknown } | undefined
  }
}

/**
 * Returns the first broken probe if every Pod that the Service selects has one, so that the Service never gets a ready
 * endpoint. Returns `undefined` otherwise, and also if the Service selects no Pod, or sets `publishNotReadyAddresses`,
 * which makes readiness irrelevant.
 */
export function findProbeBlockingReadiness(pods: PodIndex, { metadata, spec = {} }: Service): BrokenProbe | undefined {
  const { selector = {}, publishNotReadyAddresses } = spec
  if (publishNotReadyAddresses || Object.keys(selector).length === 0) return undefined
  const probes = pods.select(metadata?.namespace, { matchLabels: selector }).map(brokenProbe)
  return probes.includes(undefined) ? undefined : probes[0]
}

/** Returns the Pod's first broken probe. `pod` is a real Pod, or stands for the Pod template of a workload. */
function brokenProbe(pod: KnownPod): BrokenProbe | undefined {
  for (const [index, container] of (pod.spec.containers ?? []).entries())
    for (const name of ['readinessProbe', 'startupProbe'] as const) {
      const probe = (container as Probes)[name]
      const port = (probe?.['httpGet'] ?? probe?.['tcpSocket'])?.port
      const isPortName = typeof port === 'string' && /^[a-z][a-z\d-]*$/.test(port)
      if (!isPortName || container.ports?.some((declared) => declared.name === port)) continue
      const field = `${pod.ref.kind === 'Pod' ? '' : 'spec.template.'}spec.containers[${index}].${name}`
      return {
        pod,
        field,
        what: `${printRef(pod.ref)} never becomes ready: its ${name} names the port "${port}", which its container does not declare`,
      }
    }
  return undefined
}
