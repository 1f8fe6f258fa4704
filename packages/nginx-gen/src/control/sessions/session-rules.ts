// What an open session is checked against: the rules that the pipeline has now.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import type { RouteTable } from '../../generate/routing/table.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'

/** Lookups only, so that checking a session takes no time in proportion to the cluster. */
export interface SessionRules {
  /** The settings, the ports of Gateways, and SSL passthrough. */
  readonly frame: Model
  /** Has the stream ConfigMaps and the stream listeners. */
  readonly streams: Model
  readonly table: RouteTable
  /** The server with exactly this host or alias. */
  serverNamed(name: string): Server | undefined
  /** The servers in which an Ingress has a location. */
  serversOf(ingress: ObjectRef): readonly Server[]
  route(ref: ObjectRef): ResolvedRoute | undefined
  /** The values of the ExtensionRef filters with this `extensionKey`. */
  features(key: string): FeatureValues | undefined
  /** Whether a route may refer to a Service: it is in the same namespace, or has a ReferenceGrant. */
  permits(route: ObjectRef, service: ObjectRef): boolean
  hasService(service: ObjectRef): boolean
}
