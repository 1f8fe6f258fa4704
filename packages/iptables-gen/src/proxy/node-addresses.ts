// Resolves kube-proxy's `nodePortAddresses` setting to the local addresses that serve NodePorts, for one IP family.
// Source: kube-proxy 1.37 pkg/proxy/util/nodeport_addresses.go.

import { type Cidr, contains, type Ip, type IpFamily, parseCidr, parseCidrSloppy } from '@kubewire/kube-model'

/** The local addresses on which NodePorts are served. */
export type NodePortAddresses =
  | { readonly kind: 'all' }
  /** Only the listed addresses. The list may be empty. */
  | { readonly kind: 'some'; readonly addresses: readonly Ip[] }

/** The result of `nodePortAddresses` for one IP family. */
export interface ResolvedNodePorts {
  readonly addresses: NodePortAddresses
  /**
   * True if the setting selects all addresses, or has a CIDR whose address is a loopback address. NodePorts are served
   * on loopback only if kube-proxy's `iptables.localhostNodePorts` setting is also on.
   */
  readonly includesLoopback: boolean
}

const allAddressesCidr = { 4: '0.0.0.0/0', 6: '::/0' } as const
const loopbackCidr = { 4: '127.0.0.0/8', 6: '::1/128' } as const

/**
 * Resolves the setting for one IP family. If the list has no CIDR of that family after its keywords are expanded, all
 * addresses are selected.
 *
 * @param list - the setting: CIDRs and, as of kube-proxy 1.37, the keywords `primary`, `localhost` and `all`. Invalid
 * entries are ignored.
 * @param nodeIps - the node's IPs; `primary` selects those that are not loopback addresses
 * @param localAddresses - the addresses currently assigned to the node's interfaces
 */
export function nodePortAddresses(
  list: readonly string[],
  family: IpFamily,
  nodeIps: readonly Ip[],
  localAddresses: readonly Ip[],
): ResolvedNodePorts {
  const cidrs = expandKeywords(list, nodeIps).filter((cidr) => cidr.family === family)
  const effectiveCidrs = cidrs.length > 0 ? cidrs : [mustParseCidr(allAddressesCidr[family])]
  const includesLoopback = effectiveCidrs.some(
    (cidr) => cidr.bits === 0 || contains(mustParseCidr(loopbackCidr[family]), cidr.address),
  )
  if (effectiveCidrs.some((cidr) => cidr.bits === 0)) return { addresses: { kind: 'all' }, includesLoopback }
  const addresses = localAddresses.filter((ip) => effectiveCidrs.some((cidr) => contains(cidr, ip)))
  return { addresses: { kind: 'some', addresses }, includesLoopback }
}

/** Reports whether an address is in 127.0.0.0/8 or is ::1. */
export function isLoopback(ip: Ip): boolean {
  return contains(mustParseCidr(loopbackCidr[ip.family]), ip)
}

function expandKeywords(list: readonly string[], nodeIps: readonly Ip[]): readonly Cidr[] {
  return list.flatMap((entry) => {
    switch (entry) {
      case 'primary':
        return nodeIps
          .filter((ip) => !isLoopback(ip))
          .map((ip) => mustParseCidr(`${ip.text}/${ip.family === 4 ? 32 : 128}`))
      case 'localhost':
        return [mustParseCidr(loopbackCidr[4]), mustParseCidr(loopbackCidr[6])]
      case 'all':
        return [mustParseCidr(allAddressesCidr[4]), mustParseCidr(allAddressesCidr[6])]
      default: {
        // The "sloppy" parser accepts leading zeros in IPv4, as in `010.0.0.0/8`.
        const cidr = parseCidrSloppy(entry)
        return cidr === undefined ? [] : [cidr]
      }
    }
  })
}

function mustParseCidr(text: string): Cidr {
  const cidr = parseCidr(text)
  if (cidr === undefined) throw new Error(`not a prefix: ${text}`)
  return cidr
}
