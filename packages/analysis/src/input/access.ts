// Infers from names, annotations and parameters which clients can connect to a load balancer, Ingress class or Gateway.
// What these patterns find is a *sign*. `diff` reports the loss of one, but a sign decides no denial: see
// private-balancers.ts.

import type { Ingress, Service } from '@kubewire/kube-model'
import type { Gateway, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { findUnappliedServiceCondition } from '@kubewire/nginx-gen/internal'

/**
 * Reports whether the name of a class or Gateway suggests that it is not public. `rilb` is GKE's regional internal load
 * balancer.
 */
export const isInternalName = (name = ''): boolean => /internal|private|tailscale|rilb/.test(name)

/** Reports whether a cloud provider's annotation requests a load balancer on the private network. */
function hasInternalAnnotation(annotations: { readonly [key: string]: string } = {}): boolean {
  // Some providers have an on/off annotation, and others one whose value names the network.
  const switchKey = /internal(?:-load-balancer)?$|load-?balancer.*private$|private-load-?balancer/
  const schemeKey = /scheme$|load-?balancer-(?:type|address-type|network)$|ip-type$/
  return Object.entries(annotations).some(([key, value]) => {
    if (switchKey.test(key) && value !== 'false') return true
    return schemeKey.test(key) && /^(?:internal|private|intranet)$/i.test(value)
  })
}

/** Reports whether a Service's class or annotations put its load balancer on a private network. */
export function hasInternalLoadBalancer({ metadata, spec }: Service): boolean {
  return isInternalName(spec?.loadBalancerClass) || hasInternalAnnotation(metadata?.annotations)
}

/** Reports whether kube-proxy masquerades a Service's external clients. AWS load balancers with IP targets bypass it. */
export function replacesClientAddress({ metadata, spec }: Service): boolean {
  const annotation = (name: string): string | undefined =>
    metadata?.annotations?.[`service.beta.kubernetes.io/aws-load-balancer-${name}`]
  const hasIpTargets = annotation('nlb-target-type') === 'ip' || annotation('type') === 'nlb-ip'
  return spec?.externalTrafficPolicy !== 'Local' && !hasIpTargets
}

/** Whether a load balancer is on a private network. */
interface LoadBalancerScope {
  readonly isInternal: boolean
  /** True if an annotation makes it internal explicitly, rather than a name or a default suggesting it. */
  readonly isInternalByAnnotation: boolean
}

/** Infers from its class and annotations whether an Ingress is served only on a private network. */
export function inferIngressScope(ingress: Ingress): LoadBalancerScope {
  const annotations = ingress.metadata?.annotations ?? {}
  const name = classOf(ingress)
  // An AWS Application Load Balancer is internal by default.
  const isPrivateAlb = name === 'alb' && annotations['alb.ingress.kubernetes.io/scheme'] === undefined
  // The annotations are ignored for nginx classes: charts often set those of several controllers, and nginx does not
  // create a load balancer per Ingress.
  const isInternalByAnnotation = !name?.includes('nginx') && hasInternalAnnotation(annotations)
  return { isInternal: isInternalByAnnotation || isInternalName(name) || isPrivateAlb, isInternalByAnnotation }
}

/** Reports whether an annotation or setting is an allowlist of source ranges. */
export const isAllowlistKey = (key: string): boolean =>
  /(?:white|allow)-?list(?:-source-range)?$|load-balancer-source-ranges$|inbound-cidrs$/.test(key)

/**
 * Reports whether an allowlist contains the client's entire IP family. A client with an unknown address is assumed to
 * use IPv4.
 */
export const allowsWholeIpFamily = (
  ranges: readonly string[],
  client: { readonly family: number } | undefined,
): boolean => ranges.includes(client?.family === 6 ? '::/0' : '0.0.0.0/0')

/** Which clients can reach the routes of a Gateway. An empty list imposes no restriction. */
interface GatewayAccess extends LoadBalancerScope {
  /** The allowed source ranges from the Gateway's annotations and parameters, other than those in `nginxAllowlist`. */
  readonly loadBalancerRanges: readonly string[]
  /** The same ranges by their key. */
  readonly rangesByKey: readonly (readonly [key: string, ranges: readonly string[]])[]
  readonly loadBalancerClass: string | undefined
  /** The allowlist in the Gateway's own parameters, which nginx applies. `nginxDenylist` is the denylist there. */
  readonly nginxAllowlist: readonly string[]
  readonly nginxDenylist: readonly string[]
  /** The keys in the Gateway's parameters that require authentication. */
  readonly authParameterKeys: readonly string[]
  /** True for `satisfy: any`: passing either the allowlist or the authentication is enough. */
  readonly satisfiesAny: boolean
}

const splitList = (text: unknown = ''): readonly string[] =>
  String(text)
    .split(/[\s,]+/)
    .filter(Boolean)

/**
 * Infers which clients can connect to a Gateway from its name, class and annotations, and from its parameters. These
 * are the data of the ConfigMaps named by `parametersRef` of the Gateway and of its GatewayClass, with the keys that
 * Kubewire's nginx-based controller, ingress-ts, understands.
 *
 * @param defaultServiceType - the value of `--gateway-service-type`, if it is known
 */
export function inferGatewayAccess(
  snapshot: GatewaySnapshot,
  gateway: Gateway,
  defaultServiceType?: string,
): GatewayAccess {
  const { metadata, spec } = gateway
  const { annotations = {}, parametersRef } = spec?.infrastructure ?? {}
  const dataOf = (reference: typeof parametersRef, namespace: string | undefined): { readonly [key: string]: string } =>
    (reference?.kind === 'ConfigMap' && snapshot.configMaps.get(reference.name, namespace)?.data) || {}
  const classParametersRef = snapshot.gatewayClasses?.get(spec?.gatewayClassName ?? '')?.spec?.parametersRef
  // Separate the Gateway's own allowlist from its other parameters, so that it stays out of `loadBalancerRanges`.
  const {
    'whitelist-source-range': whitelist,
    'allowlist-source-range': allowed = whitelist,
    ...gatewayParameters
  } = dataOf(parametersRef, metadata?.namespace)
  const parameters = { ...dataOf(classParametersRef, classParametersRef?.namespace), ...gatewayParameters }
  // If the status says that the Service is out of date, the Gateway's settings prove nothing about its load balancer.
  const isApplied = findUnappliedServiceCondition(gateway) === undefined
  const isInternalByAnnotation = isApplied && [metadata?.annotations, annotations].some(hasInternalAnnotation)
  const seemsInternal =
    [metadata?.name, spec?.gatewayClassName].some(isInternalName) || parameters['service-type'] === 'ClusterIP'
  const hasRanges = isApplied && (splitList(parameters['service-type'])[0] ?? defaultServiceType) !== 'NodePort'
  const rangesByKey = Object.entries(hasRanges ? { ...metadata?.annotations, ...annotations, ...parameters } : {})
    .filter(([key]) => isAllowlistKey(key))
    .map(([key, value]) => [key, splitList(value)] as const)
  return {
    isInternal: isInternalByAnnotation || (isApplied && seemsInternal),
    isInternalByAnnotation,
    loadBalancerRanges: rangesByKey.flatMap(([, ranges]) => ranges),
    rangesByKey,
    loadBalancerClass: splitList(parameters['load-balancer-class'])[0],
    nginxAllowlist: splitList(allowed),
    nginxDenylist: splitList(gatewayParameters['denylist-source-range']),
    authParameterKeys: ['auth-url', 'auth-type'].filter((key) => key in gatewayParameters),
    satisfiesAny: gatewayParameters['satisfy'] === 'any',
  }
}
