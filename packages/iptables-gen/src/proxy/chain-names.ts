// The names of kube-proxy's iptables chains. Per-Service chains are named after a hash, which is the same on every node
// and after a restart. All such names are built here.

import { base32Hash, type TextDigest } from './hash.ts'

/** The chains with fixed names. Some of them exist in both the filter and the nat table. */
export const chainNames = {
  services: 'KUBE-SERVICES',
  externalServices: 'KUBE-EXTERNAL-SERVICES',
  nodePorts: 'KUBE-NODEPORTS',
  postrouting: 'KUBE-POSTROUTING',
  markMasq: 'KUBE-MARK-MASQ',
  forward: 'KUBE-FORWARD',
  proxyFirewall: 'KUBE-PROXY-FIREWALL',
  firewall: 'KUBE-FIREWALL',
  canary: 'KUBE-PROXY-CANARY',
} as const

/** The names of the four chains that a Service port can have. They end in the same hash. */
export interface ServiceChains {
  /** KUBE-SVC-…, which picks an endpoint under the Cluster traffic policy. */
  readonly cluster: string
  /** KUBE-SVL-…, which picks an endpoint on this node, under the Local traffic policy. */
  readonly local: string
  /** KUBE-EXT-…, which applies the external traffic policy. */
  readonly external: string
  /** KUBE-FW-…, which checks `loadBalancerSourceRanges`. */
  readonly firewall: string
}

/**
 * Returns the chain names of a Service port.
 *
 * @param servicePort - `namespace/name`, followed by `:portName` if the port has a name
 * @param protocol - in upper or lower case
 * @see kube-proxy pkg/proxy/iptables/proxier.go, portProtoHash
 */
export function serviceChains(servicePort: string, protocol: string): ServiceChains {
  const hash = servicePortHash(servicePort, protocol)
  return {
    cluster: clusterChainName(hash),
    local: localChainName(hash),
    external: externalChainName(hash),
    firewall: firewallChainName(hash),
  }
}

/**
 * Returns the 16-character hash that ends the names of a Service port's chains. Here and below, `digest` is an optional
 * SHA-256 function to use instead of the default one, which is written in JavaScript and slower than Node's.
 */
export function servicePortHash(servicePort: string, protocol: string, digest?: TextDigest): string {
  return base32Hash(servicePort + protocol.toLowerCase(), 16, digest)
}

/** Returns the name of the chain that picks among all endpoints. */
export function clusterChainName(hash: string): string {
  return `KUBE-SVC-${hash}`
}

/** Returns the name of the chain that picks among this node's endpoints. */
export function localChainName(hash: string): string {
  return `KUBE-SVL-${hash}`
}

/** Returns the name of the chain that handles external traffic. */
export function externalChainName(hash: string): string {
  return `KUBE-EXT-${hash}`
}

/** Returns the name of the chain that checks source ranges. */
export function firewallChainName(hash: string): string {
  return `KUBE-FW-${hash}`
}

/** Returns the name of an endpoint's KUBE-SEP chain. `endpoint` is `ip:port`, or `[ip]:port` for IPv6. */
export function endpointChain(servicePort: string, protocol: string, endpoint: string, digest?: TextDigest): string {
  return createEndpointChainNamer(servicePort, protocol, digest)(endpoint)
}

/** Returns a function that names the KUBE-SEP chains of one Service port's endpoints. */
export function createEndpointChainNamer(
  servicePort: string,
  protocol: string,
  digest?: TextDigest,
): (endpoint: string) => string {
  const prefix = servicePort + protocol.toLowerCase()
  return (endpoint) => `KUBE-SEP-${base32Hash(prefix + endpoint, 16, digest)}`
}

// kube-proxy wrote KUBE-XLB chains before 1.24.
const hashedChainPattern = /^KUBE-(?:SVC|SVL|EXT|FW|SEP|XLB)-/

/** Reports whether a name is that of a per-Service or per-endpoint chain, such as KUBE-SVC-… or KUBE-SEP-…. */
export function isHashedChain(name: string): boolean {
  return hashedChainPattern.test(name)
}

const fixedNames: ReadonlySet<string> = new Set(Object.values(chainNames))

/** Reports whether kube-proxy owns a chain. The kubelet's chains, including the shared KUBE-FIREWALL, are excluded. */
export function isProxyChain(name: string): boolean {
  return isHashedChain(name) || (fixedNames.has(name) && name !== chainNames.firewall)
}

const dispatchChains: ReadonlySet<string> = new Set([
  `nat ${chainNames.services}`,
  `nat ${chainNames.nodePorts}`,
  `filter ${chainNames.services}`,
  `filter ${chainNames.externalServices}`,
  `filter ${chainNames.nodePorts}`,
  `filter ${chainNames.proxyFirewall}`,
])

/**
 * Reports whether a chain is a dispatch chain: one that holds the rules of many Services, in which the order of the
 * Services does not matter.
 */
export function isDispatchChain(table: string, name: string): boolean {
  return dispatchChains.has(`${table} ${name}`)
}
