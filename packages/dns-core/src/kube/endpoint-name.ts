// Chooses the first label of an endpoint's DNS name, `LABEL.SERVICE.NAMESPACE.svc.ZONE`, for forward and reverse
// lookups and zone transfers.

import type { EndpointAddress } from './cluster-objects.ts'

/**
 * Returns the endpoint's hostname, or else its Pod's name if `endpoint_pod_names` is set, or else its address with
 * dashes.
 */
export function endpointName(address: EndpointAddress, usesPodNames: boolean): string {
  if (address.hostname !== '') return address.hostname
  if (usesPodNames && address.targetName !== '') return address.targetName
  return addressLabel(address.address)
}

/**
 * Converts an address to a label such as `10-244-1-5` or `fd00--1`. If the label would end in a dash, a zero is
 * appended: `fd00::` becomes `fd00--0` (CoreDNS plugin/kubernetes/kubernetes.go).
 */
function addressLabel(address: string): string {
  if (!address.includes(':')) return address.replaceAll('.', '-')
  const label = address.replaceAll(':', '-')
  return label.endsWith('-') ? `${label}0` : label
}
