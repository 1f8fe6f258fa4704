// Types and helpers with which `kubewire explain` simulates a request through an ingress controller or Gateway: the
// request, the Service in front of the controller, and references to a backend or a ConfigMap setting.

import { type Ip, type ObjectRef, refOf, type Service } from '@kubewire/kube-model'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import type { Installation } from '../../cluster/installations.ts'
import { hasInternalLoadBalancer } from '../../input/access.ts'
import { type AddressLoss, findAddressLoss } from '../../input/address-loss.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import type { Credential } from '../clients/client.ts'
import type { ExplainContext } from '../explain-context.ts'
import { findPortByNumber } from '../service/service-addresses.ts'
import { findControllerServices } from './controller-pods.ts'

/** A connection, with the HTTP request that it carries or may carry. `host` does not include a port. */
export interface WebRequest extends SimulatedRequest {
  /** TCP, UDP or SCTP. */
  readonly protocol: string
  /** True if the user gave `HOST:PORT` or a Service instead of a URL, so that the HTTP fields are guesses. */
  readonly lacksUrl: boolean
  readonly scheme: 'http' | 'https'
  /**
   * The host of the HTTPS URL, if it differs from `host`. `explain --probe`, which makes a real connection, uses it as
   * the TLS server name. The simulation uses `host`.
   */
  readonly serverName?: string | undefined
  readonly port: number
  /** The port that the client connects to, if the controller's Service maps it to a different `port`. */
  readonly clientFacingPort?: number
  readonly path: string
  /** The client address that the controller sees, or undefined if it is not known. */
  readonly clientIp: Ip | undefined
  /** Set if a node or a load balancer may replace `clientIp` by its own address on the way to the controller. */
  readonly snatCause?: (FixableSetting & AddressLoss) | undefined
  /** The unrendered release whose controller gets the request. */
  readonly release?: { readonly object: ObjectRef; readonly installation: Installation } | undefined
  /** The client's credentials. Absent if they are not known. */
  readonly credentials?: readonly Credential[]
}

/** A setting, and how to change it. */
export interface FixableSetting {
  readonly object: ObjectRef
  readonly field: string
  readonly fix: string
}

/** Returns the request as it arrives through the load balancer, node port or external IP of a Service. */
export function arrivingThrough(service: Service, request: WebRequest): WebRequest {
  const loss = findAddressLoss(service, request.protocol)
  return loss ? { ...request, snatCause: { object: refOf(service, 'Service'), ...loss } } : request
}

/**
 * Reports whether a connection is assumed to carry HTTP or HTTPS: the user gave it as a URL, or it uses TCP port 80 or
 * 443.
 */
export function isHttp({ lacksUrl, port, protocol }: WebRequest): boolean {
  return !lacksUrl || (protocol === 'TCP' && (port === 80 || port === 443))
}

/**
 * Returns the controller's ConfigMap and the field `data.KEY`, so that a setting can be reported as the cause of a
 * failure.
 */
export function controllerSettingRef(
  { options }: Model,
  key: string,
): { readonly object: ObjectRef; readonly field: string } {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  return { object: { kind: 'ConfigMap', namespace, name }, field: `data.${key}` }
}

/** A reference to a Service port, with the object (`owner`) and field that contain it. */
export interface BackendReference {
  readonly owner: ObjectRef
  readonly field: string
  readonly service: ObjectRef
  readonly port: string | number | undefined
  /** Defaults to `TCP`. */
  readonly protocol?: string
}

/** Returns the Services that select the controller's `pods` and expose `port`: first public load balancers, then internal ones. */
export function findFrontingServices(
  context: ExplainContext,
  pods: readonly KnownPod[],
  port: number,
  protocol = 'TCP',
): readonly Service[] {
  const selecting = findControllerServices(context, pods).filter((service) => findPortByNumber(service, port, protocol))
  const rankOf = (service: Service): number =>
    service.spec?.type === 'LoadBalancer' ? Number(hasInternalLoadBalancer(service)) : 2
  return selecting.toSorted((a, b) => rankOf(a) - rankOf(b))
}
