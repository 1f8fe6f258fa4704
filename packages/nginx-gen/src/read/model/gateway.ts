// The types of the Gateway API part of the model, the data from which nginx.conf is rendered. read/translate/gateway.ts
// builds it, and generate/ renders it. The backends, certificates and files of Gateways are in the same `Model` lists
// as those of Ingresses.
//
// A Gateway either shares the IP address and nginx ports on which the controller serves Ingresses, or has its own
// Service and ports.
//
// Routes and Gateways can use ingress-nginx annotations: an ExtensionRef filter or a `parametersRef` names a ConfigMap
// whose keys are annotation names. `features` are the parsed values, by family (group of related annotations).

import type { KubeObject, ObjectRef } from '@kubewire/kube-model'
import type { GatewayResolution, ResolvedListener } from '@kubewire/kube-model/gateway'
import type { CompressionSettings } from '../config-map/compression.ts'
import type { FeatureValues } from './location.ts'
import type { StreamTarget } from './stream.ts'

/** The resolved Gateway API objects, and the nginx ports that serve them. */
export interface GatewayModel {
  readonly resolution: GatewayResolution
  readonly ports: readonly GatewayPort[]
  /** The ports of TLS, TCP and UDP listeners. */
  readonly streams?: readonly GatewayStream[]
  /** The TLS listeners that share a port with HTTPS. They are not included in `streams`. */
  readonly passthrough?: readonly GatewayPassthrough[]
  /**
   * The annotation values that ExtensionRef filters set, keyed by `extensionRefKey`. Unchanged values keep their object
   * identity.
   */
  readonly features: { readonly [key: string]: FeatureValues }
  /** If set, the reason why every route returns 503: an access restriction in the main ConfigMap cannot be applied. */
  readonly denied: string | undefined
  /** The Secrets and ConfigMaps whose content nginx loads with its configuration, and can therefore reject. */
  readonly loaded: readonly KubeObject[]
  /**
   * The ACME challenges of all routes. The controller's pipeline sets this field, because its `resolution` does not
   * list the routes.
   */
  readonly challenges?: readonly AcmeChallenge[]
}

/** An ACME challenge that a route answers on a host that an Ingress serves. */
export interface AcmeChallenge {
  readonly host: string
  readonly path: string
  /** The host as the Ingress writes it: `host` itself, or a wildcard that matches it. */
  readonly serverName: string
}

/** One HTTP or HTTPS port of one Gateway. */
export interface GatewayPort {
  readonly gateway: ObjectRef
  /** The port that clients connect to. */
  readonly port: number
  readonly scheme: 'http' | 'https'
  /** The port on which nginx listens. `undefined` if the Gateway shares the address of the Ingresses. */
  readonly localPort: number | undefined
  /**
   * The name of the address and port on which the listeners are served: `shop/web:443` for port 443 of the Gateway
   * `shop/web`, or `http` or `https` on the address of the Ingresses.
   */
  readonly socket?: string
  /** The listeners on this port that accept traffic. */
  readonly listeners: readonly ResolvedListener[]
  /** Maps each hostname to the id of its certificate in `Model.tls`. */
  readonly certificates: { readonly [hostname: string]: string }
  /**
   * Maps each hostname to the ids of further certificates with other key types. Each client gets a certificate whose
   * key type it supports.
   */
  readonly moreCertificates?: { readonly [hostname: string]: readonly string[] }
  readonly clientValidation: { readonly caFile: string; readonly isOptional: boolean } | undefined
  /** The name of the file with the client certificate that nginx presents to backends. */
  readonly clientPairFile: string | undefined
  readonly parameters?: GatewayParameters
  readonly policy?: GatewayPolicy | undefined
  /**
   * Whether connections first reach a `GatewayPassthrough`, which forwards the HTTPS ones to this port. The Gateway's
   * Service then targets the passthrough's port.
   */
  readonly isBehindPassthrough?: boolean
  /**
   * Marks a Gateway that has its own port only because offline tools give one to every Gateway. In a real cluster it
   * could share the address of the Ingresses, so it treats forwarded headers as Ingresses do.
   */
  readonly isAssumedShared?: boolean
  /**
   * Whether allow and deny lists must admit the connection's peer, besides the address in a forwarding header. Set if a
   * Gateway's own address takes that header from every peer, because no setting names a proxy.
   */
  readonly checksPeer?: boolean | undefined
}

/** The settings that a Gateway's `parametersRef` applies to all its routes. */
export interface GatewayPolicy {
  /** The name of the ConfigMap, for use in messages. */
  readonly source: string
  readonly features: FeatureValues
  /** `undefined` if the compression settings of the main ConfigMap apply. */
  readonly compression: CompressionSettings | undefined
}

/** The settings that `parametersRef` applies to a Gateway that has its own Service. */
export interface GatewayParameters {
  readonly serviceType?: string | undefined
  readonly externalTrafficPolicy?: string | undefined
  readonly ipFamilyPolicy?: string | undefined
  readonly ipFamilies?: readonly string[] | undefined
  readonly loadBalancerClass?: string | undefined
  readonly sourceRanges?: readonly string[] | undefined
  readonly trustedProxies?: readonly string[] | undefined
  readonly usesProxyProtocol?: boolean | undefined
  readonly usesForwardedProto?: boolean | undefined
}

/** One TLS, TCP or UDP port of one Gateway. */
export interface GatewayStream {
  readonly gateway: ObjectRef
  readonly port: number
  readonly protocol: string
  readonly localPort: number
  readonly parameters: GatewayParameters
  /** The Gateway's client address restrictions. Absent if it has no `GatewayPolicy`. */
  readonly sourceRanges?: { readonly allowed: readonly string[]; readonly denied: readonly string[] }
  /**
   * The targets by TLS server name, where `*` matches all other names. Connections to a name without targets are
   * closed.
   */
  readonly hosts: readonly {
    readonly hostname: string
    readonly route?: ObjectRef
    readonly targets: readonly StreamTarget[]
    /** True if the name belongs to a TLS listener in the mode `Terminate`. */
    readonly isTerminated?: boolean
  }[]
  /** Set if the port has a TLS listener in the mode `Terminate`. */
  readonly termination?: {
    /** Whether the port also has a listener in the mode `Passthrough`. */
    readonly isMixed: boolean
    /** Whether a listener has several `certificateRefs`, and so may offer two key types for one name. */
    readonly hasSeveralCertificates: boolean
    /** The certificate ids by server name, one for each key type. A name without any fails the handshake. */
    readonly certificates: { readonly [hostname: string]: readonly string[] }
    /** The id of the certificate to present to backends that have a BackendTLSPolicy. */
    readonly clientCertificate: string | undefined
  }
}

/** The TLS listeners of one Gateway on an HTTPS port. */
export interface GatewayPassthrough extends Omit<GatewayStream, 'localPort'> {
  /**
   * The Gateway's own ports. Absent if it shares the address of the Ingresses, where `--enable-ssl-passthrough` opens
   * the port.
   */
  readonly own?: {
    readonly localPort: number
    /** The nginx port of the HTTPS listeners, which receives the connections for `httpsHostnames`. */
    readonly httpsPort: number
    readonly httpsHostnames: readonly string[]
  }
}

/**
 * The loopback address on which an HTTPS port receives the connections that are not passed through. They carry a PROXY
 * protocol header.
 */
export const behindPassthroughAddress = '127.0.4.43'
