// Computes the addresses that the controller writes to `status.loadBalancer.ingress` of its Ingresses.
//
// Source: ingress-nginx 1.15 internal/ingress/status/status.go.

import { compareText, type LoadBalancerIngress, type Node, type Pod, parseIp, type Service } from '@kubewire/kube-model'

/**
 * The possible sources of the addresses. The first that is set is used: `published`, then `service`, then the nodes of
 * `pods`.
 */
export interface AddressSources {
  /** The comma-separated addresses of `--publish-status-address`, or an empty string. */
  readonly published: string
  /** The Service of `--publish-service`. */
  readonly service: Service | undefined
  /**
   * The Pods of this controller. Each ready one contributes the addresses of its node, which is looked up in `nodes`.
   */
  readonly pods: readonly Pod[]
  readonly nodes: readonly Node[]
  /** Whether to use a node's internal addresses even if it has external ones. */
  readonly usesInternalAddresses: boolean
}

/**
 * Returns the addresses for the status of an Ingress, without duplicates, sorted by hostname and then by IP address.
 */
export function statusAddresses(sources: AddressSources): readonly LoadBalancerIngress[] {
  const found = collectAddresses(sources)
  const unique = new Map(found.map((one) => [`${one.hostname ?? ''} ${one.ip ?? ''}`, one] as const))
  return [...unique.values()].sort(
    (a, b) => compareText(a.hostname ?? '', b.hostname ?? '') || compareText(a.ip ?? '', b.ip ?? ''),
  )
}

function collectAddresses(sources: AddressSources): readonly LoadBalancerIngress[] {
  if (sources.published !== '') return sources.published.split(',').map((one) => ipOrHostname(one.trim()))
  if (sources.service !== undefined) return serviceAddresses(sources.service)
  return sources.pods.flatMap((pod) => {
    const node = sources.nodes.find((one) => one.metadata?.name === pod.spec?.nodeName)
    return isReady(pod) && node !== undefined ? nodeAddresses(node, sources.usesInternalAddresses) : []
  })
}

function ipOrHostname(text: string): LoadBalancerIngress {
  return parseIp(text) === undefined ? { hostname: text } : { ip: text }
}

/** Returns the addresses at which clients reach the Service of `--publish-service`, which depend on its type. */
function serviceAddresses({ spec, status }: Service): readonly LoadBalancerIngress[] {
  const external = (spec?.externalIPs ?? []).map((ip) => ({ ip }))
  switch (spec?.type) {
    case 'ExternalName':
      return spec.externalName === undefined ? [] : [{ hostname: spec.externalName }]
    case 'LoadBalancer': {
      const loadBalancerAddresses = (status?.loadBalancer?.ingress ?? []).map(({ ip, hostname }) => ({
        ...(ip ? { ip } : {}),
        ...(hostname ? { hostname } : {}),
      }))
      const loadBalancerIps = new Set(loadBalancerAddresses.map((one) => one.ip))
      return [...loadBalancerAddresses, ...external.filter(({ ip }) => !loadBalancerIps.has(ip))]
    }
    case 'NodePort':
      return external.length > 0 ? external : clusterAddress(spec.clusterIP)
    default:
      return clusterAddress(spec?.clusterIP)
  }
}

function clusterAddress(clusterIP: string | undefined): readonly LoadBalancerIngress[] {
  return clusterIP === undefined || clusterIP === '' || clusterIP === 'None' ? [] : [{ ip: clusterIP }]
}

function isReady({ status }: Pod): boolean {
  return (
    status?.phase === 'Running' &&
    status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True') === true
  )
}

function nodeAddresses({ status }: Node, usesInternal: boolean): readonly LoadBalancerIngress[] {
  const ofType = (type: string): readonly LoadBalancerIngress[] =>
    (status?.addresses ?? [])
      .filter((one) => one.type === type && one.address !== '')
      .map(({ address }) => ({ ip: address }))
  const external = ofType('ExternalIP')
  return usesInternal || external.length === 0 ? ofType('InternalIP') : external
}
