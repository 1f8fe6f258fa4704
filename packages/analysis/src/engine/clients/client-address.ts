// Determines whether nginx sees the client's address or that of the node which forwards the connection (SNAT).
// `explain`, `diff` and `lint` use it to warn that source ranges may be checked against the wrong address.
// Source: "Using Source IP" in the Kubernetes documentation.

import { keyOf, type ObjectRef, printRef, type Service } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model } from '@kubewire/nginx-gen'
import { replacesClientAddress } from '../../input/access.ts'
import type { Input } from '../../input/input.ts'
import { podIndex } from '../../input/pod-index.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import { findControllerPods, findControllerServices, gatewayOfService } from '../web/controller-pods.ts'

type SnapshotAndObjects = Pick<Input, 'snapshot' | 'objects'>

/**
 * Groups the exposed Services by what they expose. The key is like `Gateway shop/edge` for a Gateway,
 * `controller` for the ingress controller, or `other` for anything else. The result is cached for each input and set of
 * controller options.
 */
const exposedServicesByTarget = memoizeByIdentity(({ snapshot, objects }: SnapshotAndObjects) =>
  memoizeByIdentity(({ ingressClass }: Model['options']) => {
    // `true` looks for the Pods of an nginx-based controller, as opposed to another product such as Traefik.
    const pods = findControllerPods({ snapshot, pods: podIndex(objects) }, ingressClass, true)
    const controllerServices = findControllerServices({ snapshot }, pods)
    const exposed = [...snapshot.services].filter(isExposedService)
    return Map.groupBy(exposed, (service) => {
      const gateway = gatewayOfService(service)
      if (gateway !== undefined) return printRef(gateway)
      return controllerServices.includes(service) ? 'controller' : 'other'
    })
  }),
)

/**
 * Returns the exposed Services through which clients reach nginx: those of `gateway` if it is given
 * and has any, and otherwise those of the ingress controller.
 */
export function servicesExposingNginx(
  input: SnapshotAndObjects,
  { options }: Model,
  gateway?: ObjectRef,
): readonly Service[] {
  const services = exposedServicesByTarget(input)(options)
  return (gateway && services.get(printRef(gateway))) ?? services.get('controller') ?? []
}

/**
 * Returns the Services behind which nginx may see a node's address instead of the client's. Excludes AWS load
 * balancers with IP targets, which bypass kube-proxy. Returns none if nginx takes the address from the PROXY protocol
 * or a header.
 */
export function servicesWithSnat(services: readonly Service[], model: Model): readonly Service[] {
  return usesPeerAddress(model) ? services.filter(replacesClientAddress) : []
}

/** Reports whether nginx takes the connection's source for the client, and not the PROXY protocol or a header. */
export function usesPeerAddress({ settings }: Model): boolean {
  return !(settings['use-proxy-protocol'] || settings['use-forwarded-headers'] || settings['enable-real-ip'])
}

/** Returns the Services behind which nginx sees a node's address, unless a forwarding header replaces it. */
export function servicesWithSnatBehindHeader(services: readonly Service[], model: Model): readonly Service[] {
  if (model.settings['use-proxy-protocol'] || servicesWithSnat(services, model).length > 0) return []
  return services.filter(replacesClientAddress)
}

/**
 * Returns the warning for a Service from `servicesWithSnat`. It says "may", because some network plugins preserve the
 * client's address.
 */
export function printSnatWarning(service: Service): string {
  return `source ranges may see a node's address in place of the client's, since Service ${keyOf(service)} has externalTrafficPolicy: Cluster`
}
