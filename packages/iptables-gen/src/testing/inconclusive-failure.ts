// Detects when a packet test proves nothing. The matcher `toDeliver` generates one node's kube-proxy rules from
// manifests, which say less than a live cluster does. So those rules may block a packet that the cluster would deliver.

import {
  type ClusterSnapshot,
  keyOf,
  type Problem,
  printRef,
  refOf,
  type Service,
  serviceNameLabel,
} from '@kubewire/kube-model'
import type { PacketSetup } from './packet-setup.ts'

/**
 * Called for a packet that the generated rules drop or reject. Returns why the real cluster might still deliver it, or
 * `undefined` if it finds no such reason. `isExternal` is true if the packet is subject to `externalTrafficPolicy`
 * instead of `internalTrafficPolicy`.
 */
export function whyFailureIsInconclusive(
  service: Service,
  { endpointSlices }: ClusterSnapshot,
  problems: readonly Problem[],
  { isComplete }: PacketSetup,
  isExternal: boolean,
): string | undefined {
  const name = printRef(refOf(service, 'Service'))
  // `CLI_NO_PODS` reports a Service for which the objects contain no matching Pod or workload.
  const hasNoPods = problems.some(({ code, object }) => code === 'CLI_NO_PODS' && printRef(object) === name)
  // A test sets `isComplete` to false if its objects may lack some of the cluster's Pods.
  if (hasNoPods && isComplete === false)
    return `the Pods of ${name} are not in the files; pass isComplete if there are none`
  // Under a Local policy, a Pod whose node is not known may well run on the node under test.
  const slices = [...endpointSlices].filter(
    ({ metadata }) => `${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}` === keyOf(service),
  )
  const hasPodWithoutNode = slices.some(({ endpoints = [] }) =>
    endpoints.some(({ nodeName, targetRef }) => nodeName === undefined && targetRef !== undefined),
  )
  const field = isExternal ? 'externalTrafficPolicy' : 'internalTrafficPolicy'
  return hasPodWithoutNode && service.spec?.[field] === 'Local'
    ? `${name} has ${field}: Local, and the nodes of its Pods are not known`
    : undefined
}
