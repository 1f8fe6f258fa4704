// The options for Gateway API support, and helpers that apply them.
//
// A Gateway either *shares the address of the Ingresses*, which means that clients reach it through the controller's
// own Service, or has an address of its own. *Offline* tools analyse manifests without a cluster.

import { type ClusterSnapshot, type ConfigMap, type KubeObject, keyOf } from '@kubewire/kube-model'
import type { Gateway } from '@kubewire/kube-model/gateway'

/** The options that apply with `--enable-gateway-api`. */
export interface GatewayOptions {
  readonly controllerName: string
  /** The Gateways that share the address of the Ingresses, each as `namespace/name`, `namespace/*` or `*`. */
  readonly shared?: readonly string[]
  /** The type of the Service that is created for each Gateway that is not shared. */
  readonly serviceType?: string | undefined
  /** The `namespace/name` of the ConfigMap that records which nginx port serves which Gateway. */
  readonly portsConfigMap?: string
  /**
   * For offline analysis: further GatewayClasses (or `*`) to treat as this controller's. If set, every Gateway that is
   * not listed in `shared` is assumed to have an address of its own.
   */
  readonly assumedClasses?: readonly string[]
  /** For offline analysis: treats an HTTPS listener as working even if its Secret is not among the manifests. */
  readonly assumesCertificates?: boolean
  /**
   * nginx's error message for each Secret, ConfigMap or route regex that it rejected. The key is
   * `namespace/name@resourceVersion` for a Secret or ConfigMap. For a regex, it is the anchored form: `^(?:regex)$`.
   */
  readonly rejected?: { readonly [version: string]: string }
}

/** The default of `--gateway-controller-name`. */
export const defaultGatewayController = 'kubewire/ingress-ts'

/** The Gateway API options for offline tools, which assume the GatewayClass that the Helm chart installs. */
export const offlineGatewayOptions: GatewayOptions = {
  controllerName: defaultGatewayController,
  assumedClasses: ['kubewire'],
  assumesCertificates: true,
}

/**
 * The ports on which nginx serves Gateways that have their own Service. The range is below NodePorts and ephemeral
 * ports.
 */
export const gatewayPortRange = { first: 20_000, last: 29_999 } as const

/**
 * Reports whether a Gateway is served on the address of the Ingresses. If `shared` has entries, they alone decide.
 * Otherwise no Gateway shares if `serviceType` or `assumedClasses` is set, because each then has its own address. With
 * none of these options, a Gateway shares unless it requests an address or configures its own load balancer.
 */
export function sharesAddress({ shared = [], serviceType, assumedClasses }: GatewayOptions, gateway: Gateway): boolean {
  if (shared.length > 0) {
    const matchingEntries = ['*', `${gateway.metadata?.namespace}/*`, keyOf(gateway)]
    return matchingEntries.some((entry) => shared.includes(entry))
  }
  if (serviceType !== undefined || assumedClasses !== undefined) return false
  // A Gateway that configures its own load balancer may be meant to be internal, so it is not shared by default.
  const { addresses = [], infrastructure } = gateway.spec ?? {}
  const hasInfrastructure =
    infrastructure?.parametersRef !== undefined || Object.keys(infrastructure?.annotations ?? {}).length > 0
  const requestsAddress = addresses.some(({ value }) => value)
  return !requestsAddress && !hasInfrastructure
}

/** Returns the ConfigMap in which the leading controller replica records the ports of Gateways, if it exists. */
export function portsConfigMapOf(
  snapshot: ClusterSnapshot,
  { portsConfigMap = '' }: GatewayOptions,
): ConfigMap | undefined {
  const [namespace, name = ''] = portsConfigMap.split('/')
  return snapshot.configMaps.get(name, namespace)
}

/** Returns a key for one version of a Secret or ConfigMap: `namespace/name@resourceVersion`. */
export function objectVersionKey(object: KubeObject): string {
  return `${keyOf(object)}@${object.metadata?.resourceVersion ?? ''}`
}
