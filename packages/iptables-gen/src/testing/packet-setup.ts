// Describes the cluster and node of a "packet test", with defaults for a small cluster. Such a test, for example with
// the matcher `toDeliver`, generates a node's kube-proxy rules and checks where they send a simulated packet.

import {
  type AnyObject,
  type Cidr,
  familyBits,
  type Node,
  parseCidr,
  parseIp,
  quoteFound,
  type Service,
  zoneLabel,
} from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { type ProxyOptions, proxyOptions } from '../proxy/options.ts'

/** The objects of a packet test, and the node whose rules are tested. */
export interface PacketSetup {
  readonly objects: readonly AnyObject[]
  /** The name of the node. */
  readonly node: string
  /** The node's IP addresses. The default is `192.0.2.11`. */
  readonly nodeAddresses?: readonly string[]
  /**
   * The Pod network, like kube-proxy's `clusterCIDR`, or empty for none. The default is
   * `10.244.0.0/16,2001:db8:244::/48`.
   */
  readonly podCidr?: string
  /**
   * Set to `false` if `objects` may lack some of the cluster's Pods. If a packet is then not delivered and its Service
   * has no Pods, the result proves nothing. The matcher throws, so that `.not.toDeliver` cannot pass by accident.
   */
  readonly isComplete?: boolean
  /** kube-proxy's settings. They override those that are derived from the objects. */
  readonly options?: Partial<ProxyOptions>
  /**
   * Returns why a real node might treat the packet differently; `toDeliver` then throws. `isMet` says whether the result
   * was the expected one. `service` is set if the destination is a placeholder for its load balancer.
   */
  doubtAboutPacket?(
    packet: {
      readonly from: { readonly kind: 'node' | 'pod' | 'external'; readonly ip: string }
      readonly to: { readonly ip: string; readonly port: number; readonly protocol: string }
      readonly service?: Service | undefined
    },
    isMet: boolean,
  ): string | undefined
}

export const defaultNodeAddress = '192.0.2.11'

/** Parses the comma-separated CIDRs of `podCidr`. Throws if one is invalid. */
export function podNetworks({ podCidr = '10.244.0.0/16,2001:db8:244::/48' }: PacketSetup): readonly Cidr[] {
  return (podCidr === '' ? [] : podCidr.split(',')).map((text) => {
    const network = parseCidr(text.trim())
    if (network === undefined) throw new Error(`expected a podCidr such as 10.42.0.0/16, found ${quoteFound(podCidr)}`)
    return network
  })
}

/** Returns the rule generator's options for the node under test. Sources in the Pod network count as Pods. */
export function proxyOptionsForSetup(setup: PacketSetup, family: 4 | 6): ProxyOptions {
  const podNetwork = podNetworks(setup).find((network) => network.family === family)
  const node = setup.objects.find((object) => object.kind === 'Node' && object.metadata?.name === setup.node) as
    | Node
    | undefined
  const zone = node?.metadata?.labels?.[zoneLabel]
  const nodeIp = (setup.nodeAddresses ?? [defaultNodeAddress])
    .flatMap((text) => parseIp(text) ?? [])
    .find((ip) => ip.family === family)
  return proxyOptions({
    family,
    nodeName: setup.node,
    ...(podNetwork === undefined ? {} : { detector: { kind: 'cidr', cidr: podNetwork } }),
    ...(zone === undefined ? {} : { zone }),
    ...(nodeIp === undefined ? {} : { nodeIp }),
    ...withoutUndefined(setup.options),
  })
}

/** Returns the node's local addresses, including loopback. */
export function localAddressCidrs(setup: PacketSetup): readonly Cidr[] {
  const texts = [...(setup.nodeAddresses ?? [defaultNodeAddress]), '::1']
  const addresses = texts.flatMap((text) => parseIp(text) ?? []).map((ip) => `${ip.text}/${familyBits(ip.family)}`)
  return [...addresses, '127.0.0.0/8'].flatMap((text) => parseCidr(text) ?? [])
}
