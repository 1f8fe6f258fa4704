// Determines at which address ingress-ts serves a Gateway whose own Service is not in the input.

import type { Service } from '@kubewire/kube-model'
import { printRef } from '@kubewire/kube-model'
import type { ResolvedGateway } from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { sharesAddress } from '@kubewire/nginx-gen/gateway'

export type GatewayAddress =
  | { readonly kind: 'shared' }
  /**
   * `service` has the fields of the Service that the controller would create. `isCertain` is true if the controller has
   * `--gateway-service-type`, without which it creates none.
   */
  | { readonly kind: 'own'; readonly service: Service; readonly isCertain: boolean }

export function inferGatewayAddress(
  { options, gateway: served }: Model,
  { ref, object }: ResolvedGateway,
): GatewayAddress {
  // `assumedClasses` is left out, because it gives every Gateway an address of its own.
  const { controllerName = '', shared = [], serviceType } = options.gateway ?? {}
  if (sharesAddress({ controllerName, shared, serviceType }, object)) return { kind: 'shared' }
  const { ports = [], streams = [] } = served ?? {}
  const { parameters = {} } = [...ports, ...streams].find(({ gateway }) => printRef(gateway) === printRef(ref)) ?? {}
  const { serviceType: type = serviceType ?? 'LoadBalancer' } = parameters
  const { externalTrafficPolicy = type === 'NodePort' ? 'Cluster' : 'Local' } = parameters
  const { addresses = [], infrastructure } = object.spec ?? {}
  const loadBalancerIP = addresses[0]?.value
  const loadBalancerClass = type === 'LoadBalancer' ? parameters.loadBalancerClass : undefined
  const service = {
    metadata: { annotations: infrastructure?.annotations ?? {} },
    spec: {
      type,
      externalTrafficPolicy,
      ...(loadBalancerIP && { loadBalancerIP }),
      ...(loadBalancerClass && { loadBalancerClass }),
    },
  }
  return { kind: 'own', service, isCertain: serviceType !== undefined }
}
