// Encodes the endpoints of a TCP backend as DNS names, so that nginx fails over between them.
//
// After a failed connect, nginx tries another address only if the target is a DNS name with several addresses. So if
// several endpoints have the same port, each target is a name that encodes a group of their addresses in hexadecimal:
// 10.0.0.1 and 10.0.0.2 give `0a000001.0a000002.addresses.invalid`. A DNS server in the controller's njs (nginx
// JavaScript) script answers with those addresses.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import type { BackendEndpoint } from '../../read/model/backend.ts'

/** The number of IPv6 addresses that fit into one DNS name. */
const failoverGroupSize = 6
/**
 * The maximum number of endpoints that each get their own DNS name. With more names, the queries caused by a burst of
 * connections could overflow a socket buffer.
 */
const maxPerEndpointNames = 64

/** Returns a `host:port` target for each TCP endpoint. */
export function withFailoverTargets(endpoints: readonly BackendEndpoint[]): readonly string[] {
  return [...Map.groupBy(endpoints, ({ port }) => port)].flatMap(([port, endpointsOfPort]) => {
    const addresses = endpointsOfPort.map(({ address }) => address)
    const hosts = addresses.length === 1 ? addresses : failoverNames(addresses)
    return hosts.map((host) => joinHostPort(host, port))
  })
}

/** Distributes the addresses evenly over groups, and returns for each address a DNS name that encodes its group. */
function failoverNames(addresses: readonly string[]): readonly string[] {
  const groupCount = Math.ceil(addresses.length / failoverGroupSize)
  const groups = Array.from({ length: groupCount }, (): string[] => [])
  for (const [index, address] of addresses.entries()) groups[index % groupCount]?.push(hexOf(address))
  // nginx rotates the addresses of a cached answer, but all sessions that were waiting for an answer get its first
  // address. To spread those too, each endpoint gets a name that starts with its own address. Above
  // `maxPerEndpointNames` endpoints, a group shares one name.
  const hasPerEndpointNames = addresses.length <= maxPerEndpointNames
  const names: string[] = []
  for (const group of groups)
    for (const index of group.keys()) {
      const first = hasPerEndpointNames ? index : 0
      names.push([...group.slice(first), ...group.slice(0, first), 'addresses.invalid'].join('.'))
    }
  return names
}

function hexOf(address: string): string {
  return (parseIp(address)?.value ?? 0n).toString(16).padStart(address.includes(':') ? 32 : 8, '0')
}
