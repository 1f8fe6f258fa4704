// Detects a Service selector that also matches the Pods of another workload, which then receive some of the connections
// and refuse them. Used by `explain` and `lint`.

import { deepEqual, type Service } from '@kubewire/kube-model'
import { declaredPorts, type KnownPod, mentionsPort, type PodIndex } from './pod-index.ts'

/**
 * Returns the selected Pods that declare `port` and, if there are any, those that do not mention the port at all.
 */
export function strayPods(
  pods: PodIndex,
  { metadata, spec }: Service,
  port: number,
): { readonly podsWithPort: readonly KnownPod[]; readonly podsWithoutPort: readonly KnownPod[] } {
  const { selector = {} } = spec ?? {}
  const selected =
    Object.keys(selector).length === 0 ? [] : pods.select(metadata?.namespace ?? 'default', { matchLabels: selector })
  const podsWithPort = selected.filter((pod) => declaredPorts(pod).some((one) => one.port === port))
  return {
    podsWithPort,
    podsWithoutPort: podsWithPort.length === 0 ? [] : selected.filter((pod) => !mentionsPort(pod, port)),
  }
}

/**
 * Reports whether `pod` runs the same image (in any version), command and arguments as the container of `other` that
 * declares `port`.
 */
export function runsSameProgram(pod: KnownPod, other: KnownPod, port: number): boolean {
  const servers = (other.spec.containers ?? []).filter(({ ports }) => ports?.some((one) => one.containerPort === port))
  const programs = (pod.spec.containers ?? []).map(programOf).filter((program) => program !== undefined)
  return programs.some((program) => servers.some((server) => deepEqual(programOf(server), program)))
}

function programOf(container: object): readonly unknown[] | undefined {
  const { image, command, args } = container as { readonly [field: string]: unknown }
  return typeof image === 'string' ? [image.replace(/[:@][^/]*$/, ''), command, args] : undefined
}
