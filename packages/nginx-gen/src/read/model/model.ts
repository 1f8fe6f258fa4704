// Defines `Model`, the result of translating a cluster's Ingresses, Gateways and related objects. It contains
// everything needed to generate nginx.conf and the data that nginx's Lua code reads at run time: the endpoints, the
// certificates and the routing table, which serves hosts without a `server` block of their own.

import type { Settings } from '../config-map/registry.ts'
import type { Backend } from './backend.ts'
import type { ExtendedOptions } from './extended-options.ts'
import type { GatewayModel } from './gateway.ts'
import type { FeatureValues } from './location.ts'
import type { Server, ServerNamePattern, WwwRedirect } from './server.ts'
import type { StreamService } from './stream.ts'
import type { ConfigFile, TlsModel } from './tls.ts'

/** The result of `translateIngresses`. It is plain data, and equal input gives an equal model. */
export interface Model {
  /** The controller's options, such as its command-line flags. */
  readonly options: ExtendedOptions
  /** The parsed keys of the controller's main ConfigMap. */
  readonly settings: Settings
  readonly global: ResolvedGlobalSettings
  /**
   * The location settings (the values that annotations control) of the default server's built-in `/` location. That
   * location belongs to no Ingress, and takes the requests that match no rule.
   */
  readonly defaults: FeatureValues
  /**
   * The location settings of an Ingress without annotations. Unlike `defaults`, they include all defaults from the
   * ConfigMap.
   */
  readonly plain: FeatureValues
  readonly servers: readonly Server[]
  readonly wwwRedirects: readonly WwwRedirect[]
  readonly backends: readonly Backend[]
  readonly tls: TlsModel
  /** The TCP and UDP services. */
  readonly stream: readonly StreamService[]
  readonly streamSnippets: readonly string[]
  /** The files that nginx.conf refers to, such as CA bundles. */
  readonly files: readonly ConfigFile[]
  /** Present if Gateway API support is enabled and its resource kinds exist. */
  readonly gateway?: GatewayModel
  /**
   * Set only if `servers` omits hosts that are served from the routing table. It lists those that a wildcard or regex
   * `server` block would otherwise capture, such as `a.example.com` when there is a block for `*.example.com`. They
   * must be added to the `server_name` of the block that reads the routing table.
   */
  readonly tableNames?: readonly RoutingTableHost[]
}

/** A host name that is served from the Lua routing table instead of a server block. */
export interface RoutingTableHost extends ServerNamePattern {
  /** Whether the name comes from a Gateway API route, not from an Ingress. */
  readonly isRoute?: boolean
}

/** The contents of the ConfigMaps and Secrets that the main ConfigMap refers to, and of its session ticket key. */
export interface ResolvedGlobalSettings {
  /** `proxy-set-headers`: request headers for every backend. */
  readonly requestHeaders: readonly (readonly [name: string, value: string])[]
  /** `add-headers`: headers of every response. */
  readonly responseHeaders: readonly (readonly [name: string, value: string])[]
  /** The name of the file in `Model.files` that contains the DH parameters of `ssl-dh-param`. */
  readonly dhParamFile: string | undefined
  /**
   * The name of the file in `Model.files` that contains the session ticket key. It is base64 text, which is decoded
   * before nginx reads it.
   */
  readonly ticketKeyFile: string | undefined
}
