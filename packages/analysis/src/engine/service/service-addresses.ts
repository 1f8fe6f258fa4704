// Looks up the addresses, host names and ports at which a Service is reachable, for the steps of `explain`.

import { type Service, type ServicePort, sortedObjects } from '@kubewire/kube-model'
import type { ExplainContext } from '../explain-context.ts'

/**
 * Returns a Service's load balancer addresses and external IPs. Uses `spec.loadBalancerIP` if the status has no
 * address.
 */
export function externalAddresses({ spec = {}, status }: Service): readonly string[] {
  const balancers = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) =>
    [ip ?? [], hostname ?? []].flat(),
  )
  return [
    ...balancers,
    ...(spec.externalIPs ?? []),
    ...(spec.loadBalancerIP && balancers.length === 0 ? [spec.loadBalancerIP] : []),
  ]
}

/**
 * Returns the Service port with this number and protocol. A Service may list the same number once for each protocol.
 */
export function findPortByNumber({ spec }: Service, port: number, protocol: string): ServicePort | undefined {
  return spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
}

/** Returns the Services whose cluster IP, external IP or load balancer has this address or host name. */
export function servicesWithAddress({ snapshot }: ExplainContext, address: string): readonly Service[] {
  return sortedObjects(snapshot.services).filter((service) =>
    [service.spec?.clusterIP, ...(service.spec?.clusterIPs ?? []), ...externalAddresses(service)].includes(address),
  )
}

/** Returns the host names in an object's external-dns annotation. Both external-dns and k8s_gateway publish them. */
export function externalDnsHostnames(annotations: { readonly [key: string]: string } = {}): readonly string[] {
  const listed =
    annotations['external-dns.kubernetes.io/hostname'] ?? annotations['external-dns.alpha.kubernetes.io/hostname']
  return String(listed ?? '')
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((name) => name.replace(/\.$/, ''))
}

/** Returns the load balancer addresses that annotations request from Cilium, MetalLB or kube-vip. */
export function requestedAddresses(annotations: { readonly [key: string]: string } = {}): readonly string[] {
  return Object.entries(annotations)
    .filter(([key]) => /(?:lb-ipam-ips|lbipam\.cilium\.io\/ips|loadbalancerIPs)$/i.test(key))
    .flatMap(([, value]) => String(value).split(/[\s,]+/))
}
