// Determines whether the Pods behind an exposed Service see the client's address. A node replaces it under the traffic
// policy Cluster, and a load balancer does if it proxies connections.

import { keyOf, type Service } from '@kubewire/kube-model'
import { replacesClientAddress } from './access.ts'
import { awsForwardingOf, type Forwarding } from './aws-forwarding.ts'

/** Why the client's address may be lost: the Service's field to change, and how. */
export interface AddressLoss {
  readonly field: string
  readonly fix: string
  /** True if a node may replace the address. */
  readonly isByNode: boolean
  /** Set if the load balancer may replace it. */
  readonly balancer?: Forwarding
}

/**
 * Other load balancers that may proxy connections, by the prefix of their annotations.
 * Sources: the lists of annotations of hcloud-cloud-controller-manager and digitalocean-cloud-controller-manager.
 */
const proxyingBalancers = [
  { prefix: 'load-balancer.hetzner.cloud/', proxyProtocol: 'uses-proxyprotocol' },
  {
    prefix: 'service.beta.kubernetes.io/do-loadbalancer-',
    proxyProtocol: 'enable-proxy-protocol',
    directType: 'REGIONAL_NETWORK',
  },
]

/** Returns undefined if nothing shows how the Service's load balancer forwards connections. */
export function forwardingOf(service: Service, protocol: string): Forwarding | undefined {
  const annotations = service.metadata?.annotations ?? {}
  const found = proxyingBalancers.find(({ prefix }) => Object.keys(annotations).some((key) => key.startsWith(prefix)))
  const aws = awsForwardingOf(service, protocol)
  if (aws?.hidesClient || found === undefined || service.spec?.type !== 'LoadBalancer') return aws
  const { prefix, proxyProtocol, directType } = found
  if (directType !== undefined && annotations[`${prefix}type`] === directType) return aws
  const fix = `set ${prefix}${proxyProtocol}: "true" on the Service, and use-proxy-protocol: "true" for the controller`
  const sendsProxyProtocol = annotations[prefix + proxyProtocol] === 'true'
  return { hidesClient: { field: 'metadata.annotations', fix }, sendsProxyProtocol, appendsClient: false }
}

/** Returns undefined if a client keeps its address through the load balancer, node port or external IP. */
export function findAddressLoss(service: Service, protocol: string): AddressLoss | undefined {
  const balancer = forwardingOf(service, protocol)
  const isByNode = replacesClientAddress(service) && !balancer?.hasIpTargets
  if (balancer?.hidesClient && !balancer.sendsProxyProtocol) return { ...balancer.hidesClient, isByNode, balancer }
  const fix = `set externalTrafficPolicy: Local on Service ${keyOf(service)}`
  return isByNode ? { field: 'spec.externalTrafficPolicy', fix, isByNode } : undefined
}
