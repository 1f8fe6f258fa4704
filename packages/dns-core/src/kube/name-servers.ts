// Finds the names and addresses of this DNS server, for the NS records of cluster zones and k8s_external zones. They
// are those of the Services that it is an endpoint of, such as kube-dns, or else its own addresses.

import { joinName, type Name } from '../message/name.ts'
import { endpointName } from './endpoint-name.ts'
import { recordFamily } from './go-ip.ts'
import type { ZoneIndex } from './zone-index.ts'
import type { ZoneOptions } from './zone-options.ts'

/** One address of one name server. */
export interface NameServerAddress {
  readonly name: Name
  readonly address: string
}

/**
 * Returns the name servers of a zone, such as `kube-dns.kube-system.svc.ZONE` with its cluster IP (CoreDNS
 * plugin/kubernetes/ns.go). If no EndpointSlice contains one of `localAddresses`, the server's own IPs, it returns
 * those under the name `ns.dns.ZONE`. The names keep the letter case of `zone`.
 */
export function nameServers(
  index: ZoneIndex,
  options: ZoneOptions,
  zone: Name,
  localAddresses: readonly string[],
): readonly NameServerAddress[] {
  const servers: NameServerAddress[] = []
  let isEndpoint = false
  for (const localAddress of localAddresses) {
    for (const slice of index.slicesByAddress(localAddress)) {
      isEndpoint = true
      const service = index.service(slice.namespace, slice.service)
      if (service === undefined) continue
      const name = joinName(`${service.name}.${service.namespace}.svc`, zone)
      if (service.kind === 'headless') {
        for (const endpoint of slice.addresses) {
          servers.push({ name: `${endpointName(endpoint, options.usesPodNames)}.${name}`, address: endpoint.address })
        }
      } else {
        // `addresses` are the cluster IPs. An ExternalName Service has an empty string there.
        for (const address of service.addresses) if (address !== '') servers.push({ name, address })
      }
    }
  }
  if (isEndpoint) return servers
  return localAddresses.map((address) => ({ name: joinName('ns.dns', zone), address }))
}

/**
 * Returns the addresses at which this server is reachable from outside the cluster: the external and load balancer IPs
 * of the Services that it is an endpoint of. If it is in no EndpointSlice, its own addresses are returned.
 *
 * @param hasHeadless - whether k8s_external has the `headless` option, with which a headless Service contributes its
 * endpoints
 */
export function externalServerAddresses(
  index: ZoneIndex,
  hasHeadless: boolean,
  localAddresses: readonly string[],
): readonly string[] {
  const slices = localAddresses.flatMap((localAddress) => [...index.slicesByAddress(localAddress)])
  if (slices.length === 0) return localAddresses
  return slices.flatMap((slice) => {
    const service = index.service(slice.namespace, slice.service)
    if (service === undefined) return []
    if (hasHeadless && service.kind === 'headless') return slice.addresses.map(({ address }) => address)
    // Keep only IP addresses. The family `name` marks a load balancer's hostname.
    return service.externalAddresses.filter((address) => recordFamily(address) !== 'name')
  })
}
