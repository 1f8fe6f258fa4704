// Defines `Model`, the result of translating a cluster's objects. It contains everything that generate/ needs to
// produce nginx.conf and the data for Lua, and no other Kubernetes state.

import type { Settings } from '../config-map/registry.ts'
import type { Backend } from './backend.ts'
import type { ExtendedOptions } from './extended-options.ts'
import type { GatewayModel } from './gateway.ts'
import type { FeatureValues } from './location.ts'
import type { NamePattern, Server, WwwRedirect } from './server.ts'
import type { StreamService } from './stream.ts'
import type { ConfigFile, TlsModel } from './tls.ts'

/** The result of `translateIngresses`. It is plain data, and equal input gives an equal model. */
export interface Model {
  readonly options: ExtendedOptions
  readonly settings: Settings
  readonly global: GlobalFeatures
  /** The annotation values of the built-in `/` location of the catch-all server, which has no Ingress. */
  readonly defaults: FeatureValues
  /**
   * The annotation values of an Ingress without annotations. Unlike `defaults`, they include all defaults from the
   * ConfigMap.
   */
  readonly plain: FeatureValues
  readonly servers: readonly Server[]
  readonly wwwRedirects: readonly WwwRedirect[]
  readonly backends: readonly Backend[]
  readonly tls: TlsModel
  readonly stream: readonly StreamService[]
  readonly streamSnippets: readonly string[]
  readonly files: readonly ConfigFile[]
  /** Present if Gateway API support is enabled and its resource kinds exist. */
  readonly gateway?: GatewayModel
  /**
   * Set only in a model that covers part of a cluster. It lists the host names outside that part which its wildcard or
   * regex server blocks could also match.
   */
  readonly tableNames?: readonly TableName[]
}

/** A host name that is served from the Lua routing table instead of a server block. */
export interface TableName extends NamePattern {
  /** Whether the name comes from a Gateway API route, not from an Ingress. */
  readonly isRoute?: boolean
}

/** The contents of the ConfigMaps and Secrets that the main ConfigMap refers to, and of its session ticket key. */
export interface GlobalFeatures {
  /** `proxy-set-headers`: request headers for every backend. */
  readonly requestHeaders: readonly (readonly [name: string, value: string])[]
  /** `add-headers`: headers of every response. */
  readonly responseHeaders: readonly (readonly [name: string, value: string])[]
  /** The name of the file in `Model.files` that contains the DH parameters of `ssl-dh-param`. */
  readonly dhParamFile: string | undefined
  /**
   * The name of the file in `Model.files` that contains the session ticket key. It is base64 text, which the daemon
   * decodes.
   */
  readonly ticketKeyFile: string | undefined
}
