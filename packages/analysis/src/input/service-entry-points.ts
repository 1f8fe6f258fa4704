import type { Service, ServicePort } from '@kubewire/kube-model'

/** An address at which a client outside the cluster connects to a Service. */
export type ServiceEntryPoint =
  | { readonly kind: 'loadBalancer' }
  /** `isBehindLoadBalancer` marks the node port of a LoadBalancer Service, which firewalls usually close to clients. */
  | { readonly kind: 'nodePort'; readonly isBehindLoadBalancer: boolean }
  | { readonly kind: 'externalIP'; readonly address: string }

/** Lists the entry points of a Service, or of one of its ports. A plain ClusterIP Service has none. */
export function listServiceEntryPoints({ spec }: Service, port?: ServicePort): readonly ServiceEntryPoint[] {
  const { type, clusterIP, ports = [], externalIPs = [], allocateLoadBalancerNodePorts } = spec ?? {}
  const entryPoints: ServiceEntryPoint[] = []
  if (type === 'NodePort') entryPoints.push({ kind: 'nodePort', isBehindLoadBalancer: false })
  if (type === 'LoadBalancer') {
    entryPoints.push({ kind: 'loadBalancer' })
    const hasNodePort =
      allocateLoadBalancerNodePorts !== false || (port ? [port] : ports).some(({ nodePort }) => nodePort)
    if (hasNodePort) entryPoints.push({ kind: 'nodePort', isBehindLoadBalancer: true })
  }
  // kube-proxy ignores a Service without a cluster IP.
  if (type !== 'ExternalName' && clusterIP !== 'None')
    for (const address of externalIPs) entryPoints.push({ kind: 'externalIP', address })
  return entryPoints
}

/** Reports whether a Service has an entry point. */
export function isExposedService(service: Service): boolean {
  return listServiceEntryPoints(service).length > 0
}
