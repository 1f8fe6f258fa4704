// Determines the node's IP address in each family, and its primary family, from the Node object and `bindAddress`.
// Source: kube-proxy 1.36 cmd/kube-proxy/app/server.go, detectNodeIPs.

import { type Ip, type IpFamily, type Node, parseIp, parseIpSloppy } from '@kubewire/kube-model'

/** The node's address in each IP family. A family in which the node has no address gets the loopback address. */
export interface NodeIps {
  readonly primaryFamily: IpFamily
  readonly v4: Ip
  readonly v6: Ip
}

const loopbackByFamily = { 4: parseIp('127.0.0.1') as Ip, 6: parseIp('::1') as Ip } as const

/**
 * Returns at most one address per IP family from the Node's status, the primary one first. InternalIP is preferred to
 * ExternalIP. Invalid addresses are skipped; the "sloppy" parser accepts leading zeros in IPv4.
 */
export function nodeAddresses(node: Node | undefined): readonly Ip[] {
  const all = node?.status?.addresses ?? []
  const ofType = (type: string): readonly Ip[] =>
    all.filter((entry) => entry.type === type).flatMap(({ address }) => parseIpSloppy(address) ?? [])
  const [first, ...others] = [...ofType('InternalIP'), ...ofType('ExternalIP')]
  if (first === undefined) return []
  const second = others.find((ip) => ip.family !== first.family)
  return second === undefined ? [first] : [first, second]
}

/**
 * Returns the node's address in each family, given the result of `nodeAddresses`. The primary family is that of the
 * first address, or IPv4 if there is none. If kube-proxy's `bindAddress` setting is a valid IP other than `0.0.0.0` or
 * `::`, it overrides the address of its family, and makes that family primary.
 */
export function detectNodeIps(addresses: readonly Ip[], bindAddress: string): NodeIps {
  const addressOf = (family: IpFamily): Ip => addresses.find((ip) => ip.family === family) ?? loopbackByFamily[family]
  const detected: NodeIps = { primaryFamily: addresses[0]?.family ?? 4, v4: addressOf(4), v6: addressOf(6) }
  const bind = parseIpSloppy(bindAddress)
  if (bind === undefined || bind.value === 0n) return detected
  return bind.family === 4 ? { ...detected, primaryFamily: 4, v4: bind } : { ...detected, primaryFamily: 6, v6: bind }
}
