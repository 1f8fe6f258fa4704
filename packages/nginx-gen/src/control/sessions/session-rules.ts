// The view of the current configuration against which open sessions (WebSockets, gRPC streams, TCP connections) are
// re-authorized after a change, so that those which it would deny can be closed. ../pipeline/session-rules.ts
// implements it.
//
// A *route* is a Gateway API route, such as an HTTPRoute. A *server* is the configuration of one Ingress host.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule } from '@kubewire/kube-model/gateway'
import type { RulesEntry } from '../../generate/routing/gateway-entries/gateway-entry.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { GatewayPort, GatewayStream } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * Lookups in the current configuration. Each takes at most one string, and returns plain data without Pod addresses.
 * Whether a session may stay open is decided from these lookups alone, so the decision stays valid as long as they
 * return equal results.
 */
export interface SessionRules {
  /** Returns the settings of the controller's main ConfigMap. */
  settings(): Settings
  /** Reports whether a port number is one on which nginx serves Ingresses, rather than a Gateway's dedicated port. */
  isIngressPort(port: string): boolean
  /** Returns the server with exactly this host or alias. */
  serverNamed(name: string): SessionServer | undefined
  /**
   * Returns the servers with a wildcard or regex alias that may match a host, in the order in which nginx tries them.
   * `isCertain` is false for a regex that JavaScript cannot compile, but that may match in nginx.
   */
  serversMatchingAlias(host: string): readonly { readonly server: SessionServer; readonly isCertain: boolean }[]
  /** Returns the canary of an Ingress backend. */
  canaryOf(backend: string): { readonly name: string; readonly service: ObjectRef | undefined } | undefined
  /** Reports whether the routing table has an entry with this key. */
  hasEntry(key: string): boolean
  /** Returns the routing table entry with this key, in parsed form. */
  rulesEntry(key: string): RulesEntry | undefined
  /** Returns the Gateway port of a listener, given its key in the routing table, such as `Lhttps shop.example`. */
  gatewayPortOf(
    listener: string,
  ): Pick<GatewayPort, 'gateway' | 'policy' | 'clientValidation' | 'checksPeer'> | undefined
  /** Returns the rules of a route, given its kind and name as `printRef` formats them. */
  rulesOfRoute(route: string): readonly ResolvedRule[]
  /** Returns the parsed settings of a list of ExtensionRef filters, given as `NAMESPACE/NAME,NAME,…`. */
  extensionRefFeatures(key: string): FeatureValues | undefined
  /** Reports whether every route answers 503, because an access restriction in the main ConfigMap cannot be applied. */
  deniesAllRoutes(): boolean
  /**
   * Reports whether a route may refer to at least one of its Services; another namespace needs a ReferenceGrant.
   * `origin` names the route and the Services: `TLSRoute shop db shop postgres` is route shop/db with shop/postgres.
   */
  mayReferenceAnyService(origin: string): boolean
  /**
   * Reports whether at least one Service in `origin` exists. The format is the same as for `mayReferenceAnyService`.
   */
  anyServiceExists(origin: string): boolean
  /** Reports whether the TCP or UDP ConfigMap lists a port, such as `TCP 9000`. */
  isConfigMapStreamPort(port: string): boolean
  /**
   * Returns the route, Services and source ranges of a TLS, TCP or UDP listener. `key` is the protocol, port and
   * hostname, such as `TCP 20000 *`.
   */
  streamHost(key: string): StreamHost | undefined
}

/** The parts of an Ingress host's server that affect its sessions. */
export interface SessionServer extends Pick<Server, 'locations' | 'clientAuth' | 'snippet'> {
  readonly hasCertificate: boolean
  readonly isPassthrough: boolean
  /** Whether the server has only ACME challenge paths, and leaves all other paths to Gateway API routes. */
  readonly isAcmeSolver: boolean
}

/** One hostname of a TLS, TCP or UDP listener, with its route, Services and source ranges. */
export interface StreamHost extends Pick<GatewayStream, 'gateway'> {
  readonly route: ObjectRef | undefined
  readonly services: readonly ObjectRef[]
  readonly sourceRanges: Readonly<Record<'allowed' | 'denied', readonly string[]>>
}
