// The view of the current configuration against which open sessions (WebSockets, gRPC streams, TCP connections) are
// re-authorized. ../pipeline/session-rules.ts implements it.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule } from '@kubewire/kube-model/gateway'
import type { RulesEntry } from '../../generate/routing/gateway-entry.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { GatewayPort, GatewayStream } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * Lookups that take a string and return plain data without endpoints. The decision on a session depends on nothing
 * else, so it stays valid as long as its lookups return equal results.
 */
export interface SessionRules {
  settings(): Settings
  /** Reports whether an nginx port serves Ingresses, rather than a Gateway with its own address. */
  isShared(port: string): boolean
  /** Returns the server with exactly this host or alias. */
  serverNamed(name: string): SessionServer | undefined
  /**
   * Returns the servers with a wildcard or regex alias that may match a host, in the order in which nginx tries them.
   * `isCertain` is false for a regex that JavaScript cannot compile, but that may match in nginx.
   */
  serversAliasing(host: string): readonly { readonly server: SessionServer; readonly isCertain: boolean }[]
  /** Returns the canary of an Ingress backend. */
  canaryOf(backend: string): { readonly name: string; readonly service: ObjectRef | undefined } | undefined
  /** Reports whether the routing table has an entry with this key. */
  hasEntry(key: string): boolean
  /** Returns the routing table entry with this key, in parsed form. */
  rulesEntry(key: string): RulesEntry | undefined
  /** Returns the Gateway port of a listener, given its key in the routing table (`listenerKey`). */
  port(listener: string): Pick<GatewayPort, 'gateway' | 'policy' | 'clientValidation'> | undefined
  /** Returns the rules of a route, given its kind and name as `printRef` formats them. */
  rulesOf(route: string): readonly ResolvedRule[]
  /** Returns the parsed values of the ExtensionRef filters with this `extensionKey`. */
  features(key: string): FeatureValues | undefined
  /** Reports whether every route denies requests, because a protection in the main ConfigMap cannot be applied. */
  deniesRoutes(): boolean
  /**
   * `origin` is a route and its backend Services, as `printOrigin` formats them. `permits` reports whether the route
   * may refer to one of those Services, and `hasService` whether one of them exists.
   */
  permits(origin: string): boolean
  hasService(origin: string): boolean
  /** Reports whether the TCP or UDP ConfigMap lists a port, such as `TCP 9000`. */
  isListed(port: string): boolean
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
  readonly isSolver: boolean
}

/** One hostname of a TLS, TCP or UDP listener, with its route, Services and source ranges. */
export interface StreamHost extends Pick<GatewayStream, 'gateway'> {
  readonly route: ObjectRef | undefined
  readonly services: readonly ObjectRef[]
  readonly ranges: Readonly<Record<'allowed' | 'denied', readonly string[]>>
}
