// A selector that also takes the Pods of another workload, which then get a share of the connections and refuse them.

import type { Service } from '@kubewire/kube-model'
import { declaredPorts, type KnownPod, mentionsPort, type PodIndex } from './pod-index.ts'

/** The Pods of a Service that declare a port, and those that do not even mention it although others do. */
export function strayPods(
  pods: PodIndex,
  { metadata, spec }: Service,
  port: number,
): { readonly meant: readonly KnownPod[]; readonly strays: readonly KnownPod[] } {
  const { selector = {} } = spec ?? {}
  const selected =
    Object.keys(selector).length === 0 ? [] : pods.select(metadata?.namespace ?? 'default', { matchLabels: selector })
  const meant = selected.filter((pod) => declaredPorts(pod).some((one) => one.port === port))
  return { meant, strays: meant.length === 0 ? [] : selected.filter((pod) => !mentionsPort(pod, port)) }
}
