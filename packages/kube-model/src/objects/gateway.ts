// The Gateway API 1.7 types other than routes (standard channel), with only the fields that this project reads.

import type { LabelSelector, Labels } from '../labels.ts'
import type { KubeObject } from './meta.ts'

/** The API group of all Gateway API kinds. */
export const gatewayGroup = 'gateway.networking.k8s.io'

/** A reference to another object. The defaults of `group` and `kind` depend on the field. */
export interface GatewayReference {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name: string
  readonly sectionName?: string
  readonly port?: number
}

/** A GatewayClass, which names the controller that handles its Gateways. */
export interface GatewayClass extends KubeObject {
  readonly spec?: { readonly controllerName: string; readonly parametersRef?: GatewayReference }
}

/** A Gateway, which defines the listeners that routes attach to. */
export interface Gateway extends KubeObject {
  readonly spec?: {
    readonly gatewayClassName: string
    readonly listeners: readonly Listener[]
    readonly addresses?: readonly { readonly type?: string; readonly value?: string }[]
    readonly allowedListeners?: { readonly namespaces?: AllowedNamespaces }
    readonly infrastructure?: {
      readonly labels?: Labels
      readonly annotations?: Labels
      readonly parametersRef?: GatewayReference
    }
    readonly tls?: {
      readonly backend?: { readonly clientCertificateRef?: GatewayReference }
      readonly frontend?: {
        readonly default: FrontendTls
        readonly perPort?: readonly { readonly port: number; readonly tls: FrontendTls }[]
      }
    }
  }
  readonly status?: {
    readonly addresses?: readonly { readonly type?: string; readonly value?: string }[]
    readonly conditions?: readonly StatusCondition[]
    readonly listeners?: readonly {
      readonly name: string
      readonly attachedRoutes?: number
      readonly conditions?: readonly StatusCondition[]
    }[]
  }
}

/** A condition in the status of a Gateway or listener. */
export interface StatusCondition {
  readonly type: string
  readonly status: 'True' | 'False' | 'Unknown'
  readonly reason: string
  readonly message: string
  readonly observedGeneration?: number
  readonly lastTransitionTime?: string
}

/** A Gateway's settings for validating client certificates. */
export interface FrontendTls {
  readonly validation?: { readonly caCertificateRefs: readonly GatewayReference[]; readonly mode?: string }
}

/** The namespaces from which routes or ListenerSets may attach. */
export interface AllowedNamespaces {
  readonly from?: string
  readonly selector?: LabelSelector
}

/** A listener of a Gateway or ListenerSet. */
export interface Listener {
  readonly name: string
  readonly port: number
  readonly protocol: string
  readonly hostname?: string
  readonly tls?: {
    readonly mode?: string
    readonly certificateRefs?: readonly GatewayReference[]
    readonly options?: object
  }
  readonly allowedRoutes?: {
    readonly namespaces?: AllowedNamespaces
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[]
  }
  /** An experimental field that is not supported. A listener that sets it is rejected. */
  readonly filters?: unknown
}

/** A ListenerSet, which adds listeners to a parent Gateway. */
export interface ListenerSet extends KubeObject {
  readonly spec?: { readonly parentRef: GatewayReference; readonly listeners: readonly Listener[] }
}

/** A ReferenceGrant, which lets objects in other namespaces refer to objects in its own. */
export interface ReferenceGrant extends KubeObject {
  readonly spec?: {
    readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[]
    readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string }[]
  }
}

/** A BackendTLSPolicy, which requires TLS for connections to its target Services. */
export interface BackendTlsPolicy extends KubeObject {
  readonly spec?: {
    readonly targetRefs: readonly GatewayReference[]
    readonly options?: object
    readonly validation: {
      readonly hostname: string
      readonly caCertificateRefs?: readonly GatewayReference[]
      readonly wellKnownCACertificates?: string
      readonly subjectAltNames?: readonly unknown[]
    }
  }
}
