// Provides addresses for the simulated packets with which Kubewire compares two sets of kube-proxy rules: the
// destinations at which a Service port is served, and a source outside the cluster.

import type { PortView } from '@kubewire/iptables-gen'
import { type Ip, type IpFamily, joinHostPort, parseIp } from '@kubewire/kube-model'

/** An address and port at which a Service port is served. */
export interface ServiceAddress {
  readonly ip: Ip
  readonly port: number
  readonly name: string
}

/**
 * Returns the addresses of a Service port: its cluster IP, its external IPs, its load balancer IPs with `ipMode: VIP`
 * (`vips`), and its node port on `node`.
 */
export function servicePortAddresses(
  { facts: servicePort }: PortView,
  node: { readonly ip: Ip | undefined; readonly name: string },
): readonly ServiceAddress[] {
  const { clusterIp, externalIps, vips, port, nodePort } = servicePort
  const atPort = [clusterIp, ...externalIps, ...vips].map((ip) => ({ ip, port, name: joinHostPort(ip.text, port) }))
  if (nodePort === undefined || node.ip === undefined) return atPort
  return [...atPort, { ip: node.ip, port: nodePort, name: `node port ${nodePort} of ${node.name}` }]
}

/** Returns the address of a sample client outside the cluster, from a range that is reserved for documentation. */
export function externalClientIp(family: IpFamily): Ip {
  return parseIp(family === 4 ? '198.51.100.254' : '2001:db8:ffff::fe') as Ip
}
