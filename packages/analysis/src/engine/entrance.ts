// What the Ingress and Gateway hops have in common: a request, the controller in front, and the way to a backend.

import type { Ip, ObjectRef, Service } from '@kubewire/kube-model'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import type { KnownPod } from '../input/pod-index.ts'
import type { Credential } from './client.ts'
import { servicesOf } from './controller-pods.ts'
import { portOf, type Scene } from './scene.ts'

/** A connection, with the HTTP request that it carries or may carry. `host` has no port. */
export interface WebRequest extends SimulatedRequest {
  /** TCP, UDP or SCTP. */
  readonly protocol: string
  /** The client named a port, not a URL, so the request is a guess. */
  readonly isOpaque: boolean
  readonly scheme: 'http' | 'https'
  /** The host of the URL, if it is not `host`. A probe uses it for TLS, and a prediction uses `host`. */
  readonly serverName?: string | undefined
  readonly port: number
  /** The port that the client uses, where the controller's Service maps it to `port`. */
  readonly publicPort?: number
  readonly path: string
  /** `undefined` if the address that the controller sees is not known. */
  readonly clientIp: Ip | undefined
  /** Absent if they are not known. */
  readonly credentials?: readonly Credential[]
}

/** Whether a connection is taken to be HTTP even if no listener says so. */
export function isHttp({ isOpaque, port, protocol }: WebRequest): boolean {
  return !isOpaque || (protocol === 'TCP' && (port === 80 || port === 443))
}

/** A key of the ConfigMap of ingress-nginx or ingress-ts, as the cause of a hop. */
export function settingOf({ options }: Model, key: string): { readonly object: ObjectRef; readonly field: string } {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  return { object: { kind: 'ConfigMap', namespace, name }, field: `data.${key}` }
}

/** The field of an Ingress or route that names a backend. */
export interface BackendReference {
  readonly owner: ObjectRef
  readonly field: string
  readonly service: ObjectRef
  readonly port: string | number | undefined
  /** Default `TCP`. */
  readonly protocol?: string
}

/** The Service through which clients reach these Pods on a port; one that is exposed comes first. */
export function frontService(
  scene: Scene,
  pods: readonly KnownPod[],
  port: number,
  protocol = 'TCP',
): Service | undefined {
  const selecting = servicesOf(scene, pods).filter((service) => portOf(service, port, protocol))
  return selecting.find(({ spec }) => spec?.type === 'LoadBalancer') ?? selecting[0]
}
