import type { KubeObject } from './meta.ts'
import type { LoadBalancerIngress } from './service.ts'

/** networking.k8s.io/v1 Ingress. */
export interface Ingress extends KubeObject {
  readonly spec?: IngressSpec
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly LoadBalancerIngress[] } }
}

/** networking.k8s.io/v1 IngressSpec. */
export interface IngressSpec {
  readonly ingressClassName?: string
  readonly defaultBackend?: IngressBackend
  readonly tls?: readonly IngressTls[]
  readonly rules?: readonly IngressRule[]
}

/** One `tls` entry: the hosts, and the Secret with their certificate. */
export interface IngressTls {
  readonly hosts?: readonly string[]
  readonly secretName?: string
}

/** The paths for one host. A rule without a host applies to all hosts. */
export interface IngressRule {
  readonly host?: string
  readonly http?: { readonly paths?: readonly IngressPath[] }
}

/** One path of a rule, and its backend. */
export interface IngressPath {
  readonly path?: string
  /** `Exact`, `Prefix` or `ImplementationSpecific`. */
  readonly pathType?: string
  readonly backend?: IngressBackend
}

/** The destination of a path: a Service port or another resource. */
export interface IngressBackend {
  readonly service?: { readonly name: string; readonly port?: { readonly name?: string; readonly number?: number } }
  readonly resource?: { readonly apiGroup?: string; readonly kind?: string; readonly name?: string }
}
