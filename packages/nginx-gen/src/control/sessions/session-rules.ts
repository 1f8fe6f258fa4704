// What an open session is checked against: the rules that the pipeline has now.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRule } from '@kubewire/kube-model/gateway'
import type { RulesEntry } from '../../generate/routing/gateway-entry.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import type { GatewayPort, GatewayStream } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Server } from '../../read/model/server.ts'

/**
 * Lookups from a text to plain data without endpoints. A verdict depends on nothing else, so it holds for as long as its
 * lookups give equal results.
 */
export interface SessionRules {
  settings(): Settings
  /** Whether a port of nginx belongs to the address of the Ingresses. */
  isShared(port: string): boolean
  /** The server with exactly this host or alias. */
  serverNamed(name: string): SessionServer | undefined
  /** The servers with a wildcard or regex alias that may take a host, in the order in which nginx tries them. */
  serversAliasing(host: string): readonly { readonly server: SessionServer; readonly isCertain: boolean }[]
  /** The canary of a backend of Ingresses. */
  canaryOf(backend: string): { readonly name: string; readonly service: ObjectRef | undefined } | undefined
  /** These two read the routing table. */
  hasEntry(key: string): boolean
  rulesEntry(key: string): RulesEntry | undefined
  /** By `listenerKey`. */
  port(listener: string): Pick<GatewayPort, 'gateway' | 'policy' | 'clientValidation'> | undefined
  /** By `printRef` of the route. */
  rulesOf(route: string): readonly ResolvedRule[]
  /** The values of the ExtensionRef filters with this `extensionKey`. */
  features(key: string): FeatureValues | undefined
  /** Whether every route denies, because a protection of the ConfigMap cannot be applied. */
  deniesRoutes(): boolean
  /** By `printOrigin`: whether the route may refer to one of the Services, and whether one of them exists. */
  permits(origin: string): boolean
  hasService(origin: string): boolean
  /** By protocol and port, such as `TCP 9000`: whether a stream ConfigMap has it. */
  isListed(port: string): boolean
  /** By protocol, port and hostname, such as `TCP 20000 *`. */
  streamHost(key: string): StreamHost | undefined
}

/** What bears on the sessions of a server. */
export interface SessionServer extends Pick<Server, 'locations' | 'clientAuth' | 'snippet'> {
  readonly hasCertificate: boolean
  readonly isPassthrough: boolean
  /** It has only ACME challenges, and leaves the other paths to routes. */
  readonly isSolver: boolean
}

/** A hostname of a stream listener. */
export interface StreamHost extends Pick<GatewayStream, 'gateway'> {
  readonly route: ObjectRef | undefined
  readonly services: readonly ObjectRef[]
  readonly ranges: Readonly<Record<'allowed' | 'denied', readonly string[]>>
}
