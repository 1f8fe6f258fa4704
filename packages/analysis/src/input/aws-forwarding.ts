// Determines whether an AWS load balancer hides the client's address. Sources: "Client IP preservation" for Network Load
// Balancers, and "Configure proxy protocol support" for Classic Load Balancers, in the Elastic Load Balancing guides.

import type { Service } from '@kubewire/kube-model'

export const awsAnnotationPrefix = 'service.beta.kubernetes.io/aws-load-balancer-'

/** Reports whether a `loadBalancerClass` is that of the AWS Load Balancer Controller or of EKS Auto Mode. */
export const isAwsClass = (name: string): boolean => ['service.k8s.aws/nlb', 'eks.amazonaws.com/nlb'].includes(name)

/** How a load balancer forwards connections to a Service. */
export interface Forwarding {
  /** Set if the targets see the load balancer's own address: the annotation to change, and how. */
  readonly hidesClient?: { readonly field: string; readonly fix: string }
  readonly sendsProxyProtocol: boolean
  /** True if it connects to the Pods, and so bypasses kube-proxy. */
  readonly hasIpTargets?: boolean
  /** True for a classic load balancer with HTTP listeners, which appends the client to X-Forwarded-For. */
  readonly appendsClient: boolean
}

/** Returns undefined for a Service without AWS's annotations or class, and for UDP, whose client is always preserved. */
export function awsForwardingOf(service: Service, protocol: string): Forwarding | undefined {
  const annotations = service.metadata?.annotations ?? {}
  const { type, loadBalancerClass: className } = service.spec ?? {}
  const isOnAws = className
    ? isAwsClass(className)
    : Object.keys(annotations).some((key) => key.startsWith(awsAnnotationPrefix))
  if (type !== 'LoadBalancer' || protocol !== 'TCP' || !isOnAws) return undefined
  const read = (name: string): string | undefined => annotations[awsAnnotationPrefix + name]
  const attributes = String(read('target-group-attributes')).replaceAll(/\s/g, '').split(',')
  const sendsProxyProtocol = read('proxy-protocol') === '*' || attributes.includes('proxy_protocol_v2.enabled=true')
  // The older controller reads none of these but the type.
  const isNlb =
    className !== undefined ||
    ['nlb', 'nlb-ip', 'external'].includes(read('type') ?? '') ||
    ['scheme', 'nlb-target-type'].some((name) => read(name) !== undefined)
  if (!isNlb) {
    const fix = 'use the PROXY protocol, or an NLB'
    const appendsClient = /^https?$/.test(read('backend-protocol') ?? '')
    return { hidesClient: { field: 'metadata.annotations', fix }, sendsProxyProtocol, appendsClient }
  }
  const defaultTargets = className === 'eks.amazonaws.com/nlb' ? 'ip' : 'instance'
  const hasIpTargets = read('type') === 'nlb-ip' || (read('nlb-target-type') ?? defaultTargets) === 'ip'
  const isHidden = hasIpTargets
    ? !attributes.includes('preserve_client_ip.enabled=true')
    : attributes.includes('preserve_client_ip.enabled=false')
  const key = `${awsAnnotationPrefix}target-group-attributes`
  const hidesClient = {
    field: 'metadata.annotations',
    fix: `set ${key}: preserve_client_ip.enabled=true, or use the PROXY protocol`,
  }
  return { ...(isHidden && { hidesClient }), sendsProxyProtocol, hasIpTargets, appendsClient: false }
}
