// Warns when the configuration requests NodePorts on loopback in nftables mode. kube-proxy 1.38 serves them through a
// userspace proxy, but this implementation (kube-proxy-ts) does not. Source: kube-proxy
// pkg/proxy/util/nodeport_addresses.go, ContainsExplicitLoopback.

import { type ObjectRef, type Problem, parseCidrSloppy } from '@kubewire/kube-model'
import { isLoopback } from '../proxy/node-addresses.ts'
import type { ProxyConfiguration } from './defaults.ts'

/**
 * Returns a warning if `nodePortAddresses` names a loopback address in nftables mode, unless the feature gate for such
 * NodePorts is explicitly off.
 *
 * @param source - where the configuration came from, which the warning names
 */
export function loopbackNodePortWarnings(configuration: ProxyConfiguration, source: ObjectRef): readonly Problem[] {
  const { mode, featureGates, nodePortAddresses } = configuration
  if (mode !== 'nftables' || featureGates['KubeProxyNFTablesLocalhostNodePorts'] === false) return []
  const entries = nodePortAddresses.filter(isLoopbackEntry)
  if (entries.length === 0) return []
  return [
    {
      code: 'IPT_CONFIG_VALUE',
      severity: 'warning',
      object: source,
      path: 'nodePortAddresses',
      message: `${entries.join(', ')} asks for NodePorts on loopback, which kube-proxy-ts serves only in iptables mode and over IPv4`,
      fallback: 'NodePorts are not served on localhost',
    },
  ]
}

/** Reports whether an entry is the keyword `localhost`, or a CIDR with a loopback address, such as `127.0.0.0/8`. */
function isLoopbackEntry(entry: string): boolean {
  const cidr = parseCidrSloppy(entry)
  return cidr === undefined ? entry === 'localhost' : isLoopback(cidr.address)
}
