// The options and result types of the Gateway API resolver, `resolveGateways`, which attaches routes to listeners and
// computes status conditions. The configuration of the proxy (the data plane), such as nginx, is generated from the
// result.
//
// A `Fault` is the reason and message of a failed status condition. A "socket" is a string that identifies the address
// and port on which a listener receives traffic; several Gateways may share one.

import type { ConfigMap } from '../objects/config-map.ts'
import type {
  BackendTlsPolicy,
  Gateway,
  GatewayClass,
  GatewayReference,
  Listener,
  ListenerSet,
} from '../objects/gateway.ts'
import type { CorsFilter, GatewayRoute, RequestRedirect, UrlRewrite, ValueMatch } from '../objects/gateway-route.ts'
import type { ObjectRef } from '../objects/meta.ts'
import type { Secret } from '../objects/secret.ts'
import type { Service, ServicePort } from '../objects/service.ts'
import type { Condition, Fault } from './conditions.ts'

/**
 * Selects the objects to resolve, and describes what the data plane supports. Each `check…` function returns an error,
 * or `undefined` if the value is usable.
 */
export interface ResolveOptions {
  // Which objects to resolve

  /** The `spec.controllerName` of the GatewayClasses to handle. */
  readonly controllerName: string
  /** Further class names to handle regardless of their controller, or `*` for all. This is for offline analysis. */
  readonly assumedClasses?: readonly string[] | undefined
  /** Reports whether to handle the Gateways and routes of a namespace. The default is all namespaces. */
  readonly watches?: (namespace: string) => boolean
  /**
   * Lets a listener serve requests although its Secret is missing, which is still reported. This is for manifests,
   * which rarely include keys.
   */
  readonly assumesCertificates?: boolean | undefined

  // What the data plane supports

  /** Whether TLS passthrough, TCP and UDP listeners are supported. The default is false. */
  readonly servesStreams?: boolean
  /**
   * With `servesStreams`, whether a TLS listener may terminate TLS for TLSRoutes and TCPRoutes. The default is false.
   */
  readonly terminatesTls?: boolean
  /** With `terminatesTls`, the route kinds that such a listener serves. The default is both. */
  readonly terminatedRouteKinds?: readonly ('TLSRoute' | 'TCPRoute')[]
  /**
   * With `servesStreams`, whether TLS and HTTPS listeners may share a port, distinguished by SNI. The default is false.
   */
  readonly mixesTlsAndHttps?: boolean
  /** With `mixesTlsAndHttps`, whether that includes TLS listeners in the mode `Terminate`. The default is true. */
  readonly mixesTerminatedTlsAndHttps?: boolean
  /** Whether the ExternalAuth filter is supported, for HTTP and without `forwardBody`. The default is false. */
  readonly asksExternalAuth?: boolean
  /** The status codes that the data plane can retry. The default is all. */
  readonly retryCodes?: readonly number[]
  /**
   * Reports whether these ExtensionRef filters ask for TLS to the backend without verifying its certificate. A
   * BackendTLSPolicy for the backend takes precedence.
   */
  readonly skipsVerification?: (namespace: string, references: readonly GatewayReference[]) => boolean

  // Where listeners receive traffic

  /**
   * Returns a key for the address and port on which a listener is served, or an error. Listeners with the same socket
   * can conflict, even across Gateways. The default is one socket for each Gateway and port.
   */
  readonly socketOf?: (gateway: Gateway, listener: Listener) => string | Fault
  /**
   * For a listener that `socketOf` rejects, returns the socket at which its clients still arrive. The listener reserves
   * its hostname there (`heldSocket`). The default is one socket for each Gateway and port.
   */
  readonly reachedSocketOf?: (gateway: Gateway, listener: Listener) => string | undefined

  // The data plane's own checks

  readonly checkCertificate?: (secret: Secret) => string | undefined
  /**
   * Returns an error if a Secret was updated with an unusable certificate. The data plane then keeps serving the last
   * good version, so the error is only reported.
   */
  readonly checkRenewal?: (secret: Secret) => string | undefined
  readonly checkCaBundle?: (configMap: ConfigMap) => string | undefined
  readonly checkRegex?: (pattern: string) => string | undefined
  /** Checks the ExtensionRef filters that apply to one backend of a rule. By default, all are rejected. */
  readonly checkExtensions?: (namespace: string, references: readonly GatewayReference[]) => Fault | undefined
  /** Checks the size of a route. `copies` is the number of listener and hostname pairs that it attaches to. */
  readonly checkSize?: (route: ObjectRef, rules: readonly ResolvedRule[], copies: number) => string | undefined
  /**
   * Checks the `parametersRef` of a class or, if a Gateway is given, all parameters that apply to it. By default, any
   * `parametersRef` is rejected.
   */
  readonly checkParameters?: (gatewayClass: GatewayClass | undefined, gateway?: Gateway) => Fault | undefined
}

/** The resolved Gateway API objects of one controller, with their conditions. Lists are in order of precedence. */
export interface GatewayResolution {
  readonly classes: readonly Resolved<GatewayClass>[]
  readonly gateways: readonly ResolvedGateway[]
  /** All routes. A route that has no parent of this controller has empty `parents` and `rules`. */
  readonly routes: readonly ResolvedRoute[]
  readonly policies: readonly ResolvedPolicy[]
}

/** An object with its conditions. `Programmed` depends on the data plane, so it is added later, with the status. */
export interface Resolved<T> {
  readonly ref: ObjectRef
  readonly object: T
  readonly conditions: readonly Condition[]
}

/** A Gateway with its resolved listeners and ListenerSets. */
export interface ResolvedGateway extends Resolved<Gateway> {
  /** The Gateway's own listeners, followed by those of its ListenerSets. */
  readonly listeners: readonly ResolvedListener[]
  readonly listenerSets: readonly Resolved<ListenerSet>[]
  /**
   * While the Gateway is not accepted, the listeners of the ListenerSets that it allows. They serve no traffic, but
   * reserve their hostnames.
   */
  readonly waitingListeners?: readonly ResolvedListener[]
  /** The certificate to present to backends that have a BackendTLSPolicy. */
  readonly clientCertificate: Secret | undefined
}

/** A listener with its certificates and attached routes. `ref` is the Gateway or ListenerSet that defines it. */
export interface ResolvedListener extends Resolved<Listener> {
  /** The listener's hostname, or `*` if it has none. */
  readonly hostname: string
  /** The result of the option `socketOf`, or the empty string if that is an error. */
  readonly socket: string
  readonly supportedKinds: readonly string[]
  readonly certificates: readonly Secret[]
  readonly clientValidation: { readonly caBundles: readonly ConfigMap[]; readonly isOptional: boolean } | undefined
  /** The error that keeps the listener from serving traffic, if any. */
  readonly fault: Fault | undefined
  /**
   * The socket on which this listener reserves its hostname. Even an invalid listener does so: requests for its
   * `a.example.com` must not go to a listener for `*.example.com` instead. Absent if the hostname already belongs to an
   * earlier listener, an older route or another namespace.
   */
  readonly heldSocket?: string | undefined
  readonly routes: readonly ResolvedRoute[]
}

/**
 * A route of any kind, with its resolved rules and its conditions for each parent. The rules of a TLSRoute, TCPRoute or
 * UDPRoute have no matches.
 */
export interface ResolvedRoute {
  readonly ref: ObjectRef
  readonly object: GatewayRoute
  readonly hostnames: readonly string[]
  /**
   * Invalid rules are omitted, unless they have a filter that may restrict access. Such a rule remains and fails its
   * requests, so that they do not reach another rule that lacks the restriction.
   */
  readonly rules: readonly ResolvedRule[]
  readonly parents: readonly { readonly parentRef: GatewayReference; readonly conditions: readonly Condition[] }[]
  /** True if the route is attached to a listener that validates client certificates. */
  readonly hasClientValidation?: boolean
}

/** A route rule with defaults applied and backends resolved. */
export interface ResolvedRule {
  /** The rule's index in `spec.rules`. */
  readonly index: number
  readonly matches: readonly ResolvedMatch[]
  /** The weighted destinations. There is at least one, and all weights are positive. */
  readonly targets: readonly RuleTarget[]
  /** From `timeouts.request`. 0 disables the timeout. */
  readonly requestTimeoutMs?: number | undefined
  /** From `timeouts.backendRequest`. 0 disables the timeout. */
  readonly backendTimeoutMs?: number | undefined
  readonly retry?: { readonly attempts: number; readonly codes: readonly number[] } | undefined
}

/** A rule's match with defaults applied. A gRPC service and method are expressed as a path. */
export interface ResolvedMatch {
  readonly pathType: 'Exact' | 'RegularExpression' | 'PathPrefix'
  /** The path, percent-decoded unless it is a regex. A prefix has no trailing slash, so `/` becomes an empty string. */
  readonly path: string
  /** `/Method`, for a match on a gRPC method of any service. */
  readonly pathSuffix?: string | undefined
  readonly method?: string | undefined
  /** Header names are in lower case. */
  readonly headers: readonly ValueMatch[]
  readonly queryParams: readonly ValueMatch[]
}

/** A weighted share of a rule's requests, with the combined filters of the rule and the backendRef. */
export interface RuleTarget {
  readonly weight: number
  readonly filters: ResolvedFilters
  /** If there is neither a backend nor a redirect filter, the requests fail. */
  readonly backend?: ServiceBackend
  /** The reason why the requests fail. */
  readonly failure?: string
  /** True if they fail because a ReferenceGrant is missing. */
  readonly lacksGrant?: boolean
  /** True if they fail because of a kind or filter that another implementation might support. */
  readonly isUnsupported?: boolean
}

/** The combined effect of a list of filters. */
export interface ResolvedFilters {
  readonly requestHeaders: readonly HeaderChange[]
  readonly responseHeaders: readonly HeaderChange[]
  readonly redirect: RequestRedirect | undefined
  readonly rewrite: UrlRewrite | undefined
  readonly cors: CorsFilter | undefined
  readonly mirrors: readonly { readonly backend: ServiceBackend; readonly fraction: number }[]
  /** The objects that ExtensionRef filters refer to. */
  readonly extensions: readonly GatewayReference[]
  readonly externalAuth?: ResolvedAuth
}

/** An ExternalAuth filter with its backend resolved and defaults applied. */
export interface ResolvedAuth {
  readonly backend: ServiceBackend
  /** The prefix for the client's path in the auth request, without a trailing slash. */
  readonly pathPrefix: string
  /** The headers to send to the auth service in addition to `Host` and `Authorization`. */
  readonly requestHeaders: readonly string[]
  /** The headers to copy from the auth response to the backend request. Empty means all. */
  readonly responseHeaders: readonly string[]
  /** The effect of the filters that precede this one in the list, if there are any. */
  readonly before?: Pick<ResolvedFilters, 'requestHeaders' | 'redirect' | 'rewrite'>
}

/** One operation of a RequestHeaderModifier or ResponseHeaderModifier filter. */
export interface HeaderChange {
  readonly action: 'set' | 'add' | 'remove'
  readonly name: string
  readonly value?: string
}

/** A resolved backendRef: the Service port, and the protocol and TLS settings for connecting to it. */
export interface ServiceBackend {
  readonly service: Service
  readonly port: ServicePort
  readonly isHttp2: boolean
  readonly tls: BackendTls | undefined
}

/** The TLS settings of a BackendTLSPolicy. If `caBundles` is empty, the system's CAs are used. */
export interface BackendTls {
  readonly hostname: string
  readonly caBundles: readonly ConfigMap[]
  /** True if a route requests TLS without a policy. Any certificate is then accepted, and `hostname` is empty. */
  readonly isUnverified?: boolean
}

/** A BackendTLSPolicy with its conditions and the Gateways that it affects. */
export interface ResolvedPolicy extends Resolved<BackendTlsPolicy> {
  /** The Gateways that have a route to one of the policy's target Services. */
  readonly ancestors: readonly ObjectRef[]
}
