// Assigns placeholder cluster IPs and NodePorts to Services that have none, so that manifests can be analysed without
// an API server to allocate them. Each value is a hash of the Service's namespace and name, so that it is the same in
// every run, and comes from the upper part of the usual range.

import { type KubeObject, keyOf, refOf } from '../objects/meta.ts'
import type { Service } from '../objects/service.ts'
import type { Problem } from '../problem.ts'
import { compareObjects } from '../snapshot.ts'
import { hashToFreeNumber } from './stable-number.ts'

/** Returns the objects with addresses and NodePorts filled in, and a warning for each Service that got a cluster IP. */
export function assumeClusterIpsAndNodePorts(objects: readonly KubeObject[]): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  const services = objects.filter((object): object is Service => object.kind === 'Service')
  const usedIps = new Set(services.flatMap(({ spec }) => [spec?.clusterIP ?? '', ...(spec?.clusterIPs ?? [])]))
  const usedPorts = new Set(services.flatMap(({ spec }) => (spec?.ports ?? []).map((port) => port.nodePort)))
  const problems: Problem[] = []
  const completed = new Map<KubeObject, Service>()
  // Sorted so that, if two hashes collide, the outcome does not depend on the order of the input.
  for (const service of [...services].sort(compareObjects)) {
    const addressed = needsClusterIp(service) ? withClusterIps(service, usedIps) : service
    if (addressed !== service) problems.push(assumedClusterIpWarning(addressed))
    completed.set(service, withNodePorts(addressed, usedPorts))
  }
  return { objects: objects.map((object) => completed.get(object) ?? object), problems }
}

/** Excludes a headless Service, whose `clusterIP` is `None`, and one without ports, which an API server rejects. */
function needsClusterIp({ spec = {} }: Service): boolean {
  return spec.type !== 'ExternalName' && (spec.clusterIP ?? '') === '' && (spec.ports ?? []).length > 0
}

function withClusterIps(service: Service, usedIps: Set<string>): Service {
  const { spec = {} } = service
  const families = serviceIpFamilies(spec)
  const clusterIPs = families.map((family) =>
    allocateAddress(keyOf(service), usedIps, family === 'IPv6' ? ipv6Of : ipv4Of),
  )
  return { ...service, spec: { ...spec, clusterIP: clusterIPs[0] ?? '', clusterIPs, ipFamilies: families } }
}

/** Returns a Service's IP families: `ipFamilies` if set, both for `RequireDualStack`, and otherwise IPv4. */
export function serviceIpFamilies(spec: NonNullable<Service['spec']>): readonly string[] {
  if (spec.ipFamilies !== undefined && spec.ipFamilies.length > 0) return spec.ipFamilies
  return spec.ipFamilyPolicy === 'RequireDualStack' ? ['IPv4', 'IPv6'] : ['IPv4']
}

// The `n`th placeholder address, counting from 1. The first ones are 10.96.128.1 and fd00:10:96::8001.
const ipv4Of = (n: number): string => `10.96.${128 + Math.floor(n / 256)}.${n % 256}`
const ipv6Of = (n: number): string => `fd00:10:96::${(0x8000 + n).toString(16)}`

// The highest `n`. It gives 10.96.255.0, which keeps the placeholders below the broadcast address of 10.96.0.0/16.
const addressCount = 0x7f00

function allocateAddress(key: string, usedIps: Set<string>, format: (n: number) => string): string {
  const address = format(hashToFreeNumber(key, addressCount, (n) => usedIps.has(format(n))))
  usedIps.add(address)
  return address
}

// The start of the upper band of NodePorts, from which the API server also prefers to allocate (KEP-3668). The
// offset from `hashToFreeNumber` is at least 1, so the placeholders range from 30087 to 32767.
const firstNodePort = 30_086
const nodePortCount = 32_767 - firstNodePort

function withNodePorts(service: Service, usedPorts: Set<number | undefined>): Service {
  const { spec = {} } = service
  const isExposed =
    spec.type === 'NodePort' || (spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false)
  if (!isExposed || spec.ports === undefined) return service
  const ports = spec.ports.map((port) => {
    if (port.nodePort !== undefined) return port
    const key = `${keyOf(service)} ${port.name ?? port.port}`
    const nodePort = firstNodePort + hashToFreeNumber(key, nodePortCount, (n) => usedPorts.has(firstNodePort + n))
    usedPorts.add(nodePort)
    return { ...port, nodePort }
  })
  return { ...service, spec: { ...spec, ports } }
}

function assumedClusterIpWarning(service: Service): Problem {
  return {
    code: 'CLI_ASSUMED_ADDRESS',
    severity: 'warning',
    object: refOf(service),
    path: 'spec.clusterIP',
    message: 'no cluster IP is set',
    fallback: `${(service.spec?.clusterIPs ?? []).join(' and ')} is assumed`,
  }
}
