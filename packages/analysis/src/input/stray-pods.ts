// Detects a Service selector that also matches the Pods of another workload, which then receive some of the connections
// and refuse them.

import { deepEqual, type Service } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { KnownPod } from './known-pods.ts'
import type { PodIndex } from './pod-index.ts'
import { declaredPorts, mentionsPort } from './pod-ports.ts'

interface PodsByPort {
  readonly podsWithPort: readonly KnownPod[]
  readonly podsWithoutPort: readonly KnownPod[]
}

/**
 * Returns two groups of the Pods that the Service selects. `podsWithPort` declare `port` as a container port.
 * `podsWithoutPort` are the suspected strays: the number appears nowhere in their ports, arguments, environment or
 * probes. Declaring ports is optional, so no Pod is suspected unless another one declares the port.
 */
export function splitSelectedPodsByPort(pods: PodIndex, service: Service, port: number): PodsByPort {
  const byPort = splitsOf(pods)(service)
  const split = byPort.get(port) ?? splitPods(pods, service, port)
  byPort.set(port, split)
  return split
}

// Each endpoint of a Service asks for the same split.
const splitsOf = memoizeByIdentity((_: PodIndex) => memoizeByIdentity((_: Service) => new Map<number, PodsByPort>()))

function splitPods(pods: PodIndex, { metadata, spec }: Service, port: number): PodsByPort {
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
 * declares `port`. Such a Pod, for example a canary, probably listens on the port even if it does not declare it.
 */
export function runsSameProgram(pod: KnownPod, other: KnownPod, port: number): boolean {
  const servers = (other.spec.containers ?? []).filter(({ ports }) => ports?.some((one) => one.containerPort === port))
  const programs = (pod.spec.containers ?? []).map(programOf).filter((program) => program !== undefined)
  return programs.some((program) => servers.some((server) => deepEqual(programOf(server), program)))
}

/** Returns the container's image without its tag or digest, its command and its arguments. */
function programOf(container: object): readonly unknown[] | undefined {
  const { image, command, args } = container as { readonly [field: string]: unknown }
  return typeof image === 'string' ? [image.replace(/[:@][^/]*$/, ''), command, args] : undefined
}
