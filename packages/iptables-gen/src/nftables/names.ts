// Builds the names of a Service port's chains and sets in nftables mode, without the prefix that the caller adds, such
// as `service-` or `endpoint-`. Each name starts with a hash that keeps it unique even if it is truncated, and the rest
// is for readability. Source: kube-proxy 1.36 pkg/proxy/nftables.

import { base32Hash } from '../proxy/hash.ts'
import type { ServicePortInfo } from '../proxy/service-port.ts'

// Leaves room for the caller's prefix within the kernel's limit of 256 bytes for a name.
const maxLength = 240

// Caches `nftServicePortName`, because hashing is slow and a port's name is needed many times.
const servicePortNameCache = new WeakMap<ServicePortInfo, string>()

/** Returns `HASH-namespace/service/protocol/portName`. */
export function nftServicePortName(port: ServicePortInfo): string {
  const cached = servicePortNameCache.get(port)
  if (cached !== undefined) return cached
  const name = withHashPrefix(baseName(port))
  servicePortNameCache.set(port, name)
  return name
}

/** Returns `HASH-namespace/service/protocol/portName__address/port`. Colons in an IPv6 address become dots. */
export function nftEndpointName(port: ServicePortInfo, address: string, endpointPort: number): string {
  return withHashPrefix(`${baseName(port)}__${address.replaceAll(':', '.')}/${endpointPort}`)
}

function baseName({ namespace, serviceName, protocol, portName }: ServicePortInfo): string {
  return `${namespace}/${serviceName}/${protocol.toLowerCase()}/${portName}`
}

/** Prefixes the text with its 8-character hash, and truncates the result to `maxLength`. */
function withHashPrefix(text: string): string {
  const name = `${base32Hash(text, 8)}-${text}`
  return name.length > maxLength ? `${name.slice(0, maxLength - 3)}...` : name
}
