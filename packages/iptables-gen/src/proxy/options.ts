// The options for generating kube-proxy's iptables or nftables rules in one IP family. The kube-proxy daemon derives
// them from its configuration and its Node, and library users pass them directly. The defaults are those of an empty
// KubeProxyConfiguration (kubeproxy.config.k8s.io/v1alpha1).

import type { Ip, IpFamily } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import type { TextDigest } from './hash.ts'
import type { LocalDetector } from './local-traffic.ts'
import type { NodePortAddresses } from './node-addresses.ts'

/** The options of the rule generator. Use `proxyOptions` to fill in the defaults. */
export interface ProxyOptions {
  /** The IP family to generate rules for, 4 or 6. A dual-stack node needs one ruleset for each. */
  readonly family: IpFamily
  /** The name of the node that the rules are for. Endpoints with this `nodeName` are local. */
  readonly nodeName: string
  /** The node's `topology.kubernetes.io/zone` label. Without it, zone hints on endpoints are ignored. */
  readonly zone?: string
  /**
   * The node's IP in this family. If a Service's `loadBalancerSourceRanges` include it, the Service's load balancer IPs
   * are also allowed as sources, because with some load balancers the node's own requests come back with that source.
   */
  readonly nodeIp?: Ip
  /** The bit of the packet mark (0 to 31) that flags a packet for masquerading. The default is 14. */
  readonly masqueradeBit: number
  /** Whether to masquerade all traffic to cluster IPs. The default is false. */
  readonly masqueradeAll: boolean
  /**
   * How to recognize traffic from Pods. If set, other traffic to a cluster IP is masqueraded. By default, no traffic is
   * recognized as Pod traffic.
   */
  readonly detector?: LocalDetector
  /**
   * The local addresses on which NodePorts are served. The default is all of them, except that `generateRules` in
   * nftables mode serves only `nodeIp`, if that is set.
   */
  readonly nodePortAddresses: NodePortAddresses
  /**
   * Whether NodePorts are also served on 127.0.0.0/8, in iptables mode. The default is true for IPv4. It is always
   * false for IPv6.
   */
  readonly localhostNodePorts: boolean
  /**
   * Whether to drop forwarded packets in the conntrack state INVALID, in iptables mode. The default is true; the daemon
   * turns it off if `nf_conntrack_tcp_be_liberal` is set.
   */
  readonly dropsInvalid: boolean
  /**
   * Whether to add the `-m nfacct` counters behind kube-proxy's packet metrics, which need kernel support. The default
   * is false.
   */
  readonly nfacct: boolean
  /** Whether `spec.externalIPs` get rules (the feature gate AllowServiceExternalIPs). The default is true. */
  readonly allowsExternalIps: boolean
  /** With more endpoints than this in total, per-endpoint iptables rules have no comments. The default is 1000. */
  readonly largeClusterEndpoints: number
  /** The SHA-256 implementation for chain names. The default is a portable one in plain JavaScript. */
  readonly digest?: TextDigest
}

/** Fills in kube-proxy's defaults. Only `family` and `nodeName` are required. */
export function proxyOptions(
  overrides: Partial<ProxyOptions> & Pick<ProxyOptions, 'family' | 'nodeName'>,
): ProxyOptions {
  const defaults = {
    masqueradeBit: 14,
    masqueradeAll: false,
    nodePortAddresses: { kind: 'all' },
    localhostNodePorts: true,
    dropsInvalid: true,
    nfacct: false,
    allowsExternalIps: true,
    largeClusterEndpoints: 1000,
  } as const
  const options = { ...defaults, ...withoutUndefined(overrides) }
  // Localhost NodePorts exist only for IPv4, regardless of the configuration (kube-proxy server_linux.go).
  return options.family === 6 ? { ...options, localhostNodePorts: false } : options
}
