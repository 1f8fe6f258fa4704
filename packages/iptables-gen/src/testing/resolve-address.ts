// Resolves the client and destination of a packet test (the matcher `toDeliver`) to IP addresses and ports. A test may
// give an address, or the name of a Service, Pod or workload among its Kubernetes objects.

import {
  type ClusterSnapshot,
  type Ip,
  type IpFamily,
  type KubeObject,
  type Problem,
  quoteFound,
  type Service,
} from '@kubewire/kube-model'
import { type ConnectionEnd, parseConnectionEnd, resolveConnectionEnd } from '@kubewire/kube-model/internal'
import { withPlaceholderLoadBalancer } from './assumed-setup.ts'

/** The Kubernetes objects of a test, and the cluster state that is inferred from them. */
export interface TestInput {
  readonly objects: readonly KubeObject[]
  readonly snapshot: ClusterSnapshot
  /** The problems found while building the snapshot. */
  readonly problems: readonly Problem[]
}

/** Matches the start of a Service's name in a test, such as `svc/shop/api`. */
export const serviceReferencePattern: RegExp = /^(?:svc|services?)\//i

/**
 * Resolves the client or destination of a test, such as `svc/tea` or `192.0.2.9:80`, to an address and port. The name
 * of a dual-stack object gives its address in `preferredFamily`, or else its primary address.
 */
export function resolveTestAddress(text: string, input: TestInput, preferredFamily?: IpFamily): ConnectionEnd {
  // First expand a short name or a workload to a full name such as `service/shop/tea`, and then look up its address.
  const resolved = resolveConnectionEnd(text, input)
  return parseConnectionEnd(resolved.expandedText, resolved.snapshot, preferredFamily)
}

/** Returns the IP family of a destination's address, or of its primary address if it is a name. */
export function primaryFamilyOf(to: string, input: TestInput): IpFamily {
  return resolveTestAddress(splitProtocol(to).target, input).ip.family
}

function splitProtocol(to: string): { readonly target: string; readonly protocolSuffix: string | undefined } {
  const [, target = '', protocolSuffix] = /^(.*?)(?:\/(tcp|udp|sctp))?$/is.exec(to) ?? []
  return { target, protocolSuffix }
}

interface ResolvedDestination {
  readonly destination: { readonly ip: Ip; readonly port: number }
  readonly protocol: string
  /** The Service whose cluster IP `to` refers to, if any. */
  readonly service: Service | undefined
  /** That Service with a placeholder load balancer IP, if the packet is sent there instead of to the cluster IP. */
  readonly placeholderService: Service | undefined
}

/**
 * Resolves `to`, such as `svc/dns:53/udp` or `10.96.0.1:443`, to the packet's destination. With `usesLoadBalancer`, a
 * named Service that has source ranges is reached at a load balancer IP instead of its cluster IP.
 */
export function resolveDestination(
  to: string,
  { source, usesLoadBalancer }: { readonly source: Ip; readonly usesLoadBalancer: boolean },
  input: TestInput,
): ResolvedDestination {
  const { target, protocolSuffix } = splitProtocol(to)
  const { ip: targetIp, port, protocol: serviceProtocol } = resolveTestAddress(target, input, source.family)
  const service = [...input.snapshot.services].find(({ spec }) => spec?.clusterIPs?.includes(targetIp.text))
  // Source ranges apply only at a load balancer IP, which manifests lack, so such a Service gets a placeholder.
  const placeholder =
    serviceReferencePattern.test(target) && usesLoadBalancer ? withPlaceholderLoadBalancer(service, source) : undefined
  const ip = placeholder?.ip ?? targetIp
  if (port === undefined) throw new Error(`expected a destination with a port, found ${quoteFound(to)}`)
  if (ip.family !== source.family)
    throw new Error(`expected two addresses of one family, found ${source.text} and ${ip.text}`)
  const protocol = protocolSuffix?.toLowerCase() ?? serviceProtocol ?? 'tcp'
  return { destination: { ip, port }, protocol, service, placeholderService: placeholder?.service }
}
