// The pools from which Services are allocated their cluster IPs and node ports. They track the values in use by
// watching the stored Services, and pick free ones at random.

import { type Cidr, cidrOf, contains, familyBits, ipOf, parseCidr, parseIp } from '@kubewire/kube-model'
import { type ApiObject, numberAt, objectAt, objectsAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'
import type { Storage } from '../storage/storage.ts'
import type { ServicePools } from './write-context.ts'

/** The address and port ranges of a server. */
export interface ServicePoolOptions {
  /** One or two CIDRs. The first determines the primary IP family. */
  readonly serviceCidrs: readonly string[]
  /** The node port range is `firstNodePort` to `lastNodePort`, inclusive. */
  readonly firstNodePort: number
  readonly lastNodePort: number
  /** Returns x with 0 ≤ x < 1. */
  readonly random: () => number
}

/** Creates the pools and subscribes them to the stored Services. Throws if a CIDR is invalid. */
export function createServicePools(storage: Storage, options: ServicePoolOptions): ServicePools {
  const ranges = options.serviceCidrs.map((text) => {
    const range = parseCidr(text)
    if (!range) throw new Error(`expected a service range in CIDR form, got ${JSON.stringify(text)}`)
    return cidrOf(range.address, range.bits)
  })
  // These count the Services that use each address and each `PROTOCOL/port`. A count can exceed 1, because the
  // server's `put` method stores a Service without validating it.
  const clusterIpUseCounts = new Map<string, number>()
  const nodePortUseCounts = new Map<string, number>()
  const adjustCounts = (map: Map<string, number>, keys: readonly string[], delta: 1 | -1) => {
    for (const key of keys) {
      const next = (map.get(key) ?? 0) + delta
      if (next <= 0) map.delete(key)
      else map.set(key, next)
    }
  }
  const trackService = (service: ApiObject | undefined, delta: 1 | -1) => {
    if (!service) return
    adjustCounts(clusterIpUseCounts, clusterIpsOf(service), delta)
    adjustCounts(nodePortUseCounts, nodePortKeysOf(service), delta)
  }
  const recount = () => {
    clusterIpUseCounts.clear()
    nodePortUseCounts.clear()
    for (const service of storage.collection('services').list()) trackService(service, 1)
  }
  recount()
  storage.onRollBack(recount)
  storage.collection('services').subscribe(({ before, after }) => {
    trackService(before, -1)
    trackService(after, 1)
  })
  const rangeOf = (family: string) => ranges.find((range) => familyName(range) === family)
  const portKeys = (port: number) => [`TCP/${port}`, `UDP/${port}`, `SCTP/${port}`]
  return {
    families: ranges.map(familyName),
    firstNodePort: options.firstNodePort,
    lastNodePort: options.lastNodePort,
    isInServiceCidr: (address) => {
      const ip = parseIp(address)
      return ip !== undefined && ranges.some((range) => contains(range, ip))
    },
    isClusterIpAllocated: (address) => clusterIpUseCounts.has(address),
    // The network address of the Service CIDR, which a dry run uses as the cluster IP.
    networkAddress: (family) => rangeOf(family)?.address.text ?? '',
    findFreeClusterIp: (family) => {
      const range = rangeOf(family)
      return range && freeAddress(range, options.random, (text) => clusterIpUseCounts.has(text))
    },
    isNodePortAllocated: (port, protocol) => nodePortUseCounts.has(`${protocol}/${port}`),
    // Scans the range from a random port, wrapping around, for one that no Service uses with any protocol.
    findFreeNodePort: (exclude) => {
      const size = options.lastNodePort - options.firstNodePort + 1
      const start = Math.floor(options.random() * size)
      for (let i = 0; i < size; i++) {
        const port = options.firstNodePort + ((start + i) % size)
        if (!exclude.has(port) && !portKeys(port).some((key) => nodePortUseCounts.has(key))) return port
      }
      return undefined
    },
  }
}

/** Scans the range from a random address, wrapping around, and returns the first one that is not taken. */
function freeAddress(range: Cidr, random: () => number, isTaken: (text: string) => boolean): string | undefined {
  const hostBits = familyBits(range.family) - range.bits
  // An IPv6 range can have more addresses than a JavaScript number counts exactly, so at most the first 2³⁰ are used.
  const size = hostBits > 30 ? 2 ** 30 : 2 ** hostBits
  // The first and last addresses are skipped. If the range has no others, only the address after the first is tried.
  const usable = Math.max(1, size - 2)
  const start = Math.floor(random() * usable)
  for (let i = 0; i < usable; i++) {
    const text = ipOf(range.family, range.first + 1n + BigInt((start + i) % usable)).text
    if (!isTaken(text)) return text
  }
  return undefined
}

function familyName({ family }: Cidr): 'IPv4' | 'IPv6' {
  return family === 4 ? 'IPv4' : 'IPv6'
}

function clusterIpsOf(service: ApiObject): string[] {
  const spec = objectAt(service, 'spec')
  return textsAt(spec, 'clusterIPs').filter((address) => address !== 'None' && address !== '')
}

/** Returns the node ports that a Service uses, such as `TCP/30080`, including its health check node port. */
function nodePortKeysOf(service: ApiObject): string[] {
  const spec = objectAt(service, 'spec')
  const ports = objectsAt(spec, 'ports').flatMap((port) => {
    const nodePort = numberAt(port, 'nodePort')
    return nodePort ? [`${textAt(port, 'protocol') || 'TCP'}/${nodePort}`] : []
  })
  const health = numberAt(spec, 'healthCheckNodePort')
  return health ? [...ports, `TCP/${health}`] : ports
}
