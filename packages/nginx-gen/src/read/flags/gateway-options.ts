// What the command line decides about Gateway API.

import { type ClusterSnapshot, type ConfigMap, type KubeObject, keyOf } from '@kubewire/kube-model'
import type { Gateway } from '@kubewire/kube-model/gateway'

/** The options of `--enable-gateway-api`. */
export interface GatewayOptions {
  readonly controllerName: string
  /** Gateways on the Ingress address, each as `namespace/name`, `namespace/*` or `*`. */
  readonly shared?: readonly string[]
  /** The type of the Service that every other Gateway gets. */
  readonly serviceType?: string | undefined
  /** `namespace/name` of the ConfigMap that records which port of nginx serves which Gateway. */
  readonly portsConfigMap?: string
  /** For analysis without a cluster: every Gateway has an address, and these classes (or `*`) are handled too. */
  readonly assumedClasses?: readonly string[]
  /** For manifests: an HTTPS listener works although its Secret is not among them. */
  readonly assumesCertificates?: boolean
  /** nginx's messages about what it rejected: Secrets and ConfigMaps by `versionKey`, regexes by `wholeMatch`. */
  readonly rejected?: { readonly [version: string]: string }
}

/** The default of `--gateway-controller-name`. */
export const defaultGatewayController = 'kubewire/ingress-ts'

/** The options of offline tools: they assume the GatewayClass that the chart installs. */
export const offlineGatewayOptions: GatewayOptions = {
  controllerName: defaultGatewayController,
  assumedClasses: ['kubewire'],
  assumesCertificates: true,
}

/** The ports on which nginx serves Gateways that have a Service: below node ports and ephemeral ports. */
export const gatewayPortRange = { first: 20_000, last: 29_999 } as const

/** Whether a Gateway is served on the address of the Ingresses. */
export function sharesAddress({ shared = [], serviceType, assumedClasses }: GatewayOptions, gateway: Gateway): boolean {
  if (shared.length > 0)
    return ['*', `${gateway.metadata?.namespace}/*`, keyOf(gateway)].some((name) => shared.includes(name))
  if (serviceType !== undefined || assumedClasses !== undefined) return false
  // A Gateway that describes its own load balancer may be meant to be internal.
  const { addresses = [], infrastructure } = gateway.spec ?? {}
  const isDescribed =
    infrastructure?.parametersRef !== undefined || Object.keys(infrastructure?.annotations ?? {}).length > 0
  return addresses.every(({ value }) => !value) && !isDescribed
}

/** The ConfigMap in which the leader records the ports. */
export function portsConfigMapOf(
  snapshot: ClusterSnapshot,
  { portsConfigMap = '' }: GatewayOptions,
): ConfigMap | undefined {
  const [namespace, name = ''] = portsConfigMap.split('/')
  return snapshot.configMaps.get(name, namespace)
}

/** Names one version of a Secret or ConfigMap. */
export function versionKey(object: KubeObject): string {
  return `${keyOf(object)}@${object.metadata?.resourceVersion ?? ''}`
}
