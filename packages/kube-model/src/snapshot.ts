// A consistent set of objects at one moment: what every generator reads. A store of the informer fits
// `ObjectCollection` as it is, so taking a snapshot in a daemon copies nothing.

import { isOtherGroup } from './api-groups.ts'
import { compareText } from './deep-equal.ts'
import type { ConfigMap } from './objects/config-map.ts'
import type { EndpointSlice } from './objects/endpoint-slice.ts'
import {
  type BackendTlsPolicy,
  type Gateway,
  type GatewayClass,
  gatewayGroup,
  type ListenerSet,
  type ReferenceGrant,
} from './objects/gateway.ts'
import type { GatewayRoute } from './objects/gateway-route.ts'
import type { Ingress } from './objects/ingress.ts'
import type { IngressClass } from './objects/ingress-class.ts'
import { type AnyObject, type KubeObject, keyOf, type ObjectKey, objectKey } from './objects/meta.ts'
import type { Namespace } from './objects/namespace.ts'
import type { Node } from './objects/node.ts'
import type { Pod } from './objects/pod.ts'
import type { Secret } from './objects/secret.ts'
import type { Service } from './objects/service.ts'
import type { ServiceCidr } from './objects/service-cidr.ts'
import type { ServiceImport } from './objects/service-import.ts'
import type { Problem } from './problem.ts'
import { receivedObjects } from './received.ts'

/** Objects of one kind by name; iteration order is not defined, use `sortedObjects` where output is text. */
export interface ObjectCollection<T extends KubeObject> extends Iterable<T> {
  readonly size: number
  get(name: string, namespace?: string): T | undefined
}

/** A cluster's objects by kind: the input of the generators. Build one with `snapshotOf` or `manifestSnapshot`. */
export interface ClusterSnapshot {
  readonly configMaps: ObjectCollection<ConfigMap>
  readonly endpointSlices: ObjectCollection<EndpointSlice>
  readonly ingressClasses: ObjectCollection<IngressClass>
  readonly ingresses: ObjectCollection<Ingress>
  readonly namespaces: ObjectCollection<Namespace>
  readonly nodes: ObjectCollection<Node>
  readonly pods: ObjectCollection<Pod>
  readonly secrets: ObjectCollection<Secret>
  readonly serviceCidrs: ObjectCollection<ServiceCidr>
  readonly serviceImports: ObjectCollection<ServiceImport>
  readonly services: ObjectCollection<Service>
}

/** The collection of a snapshot that holds objects of this kind. */
export const snapshotKinds: { readonly [kind: string]: keyof ClusterSnapshot } = {
  ConfigMap: 'configMaps',
  EndpointSlice: 'endpointSlices',
  Ingress: 'ingresses',
  IngressClass: 'ingressClasses',
  Namespace: 'namespaces',
  Node: 'nodes',
  Pod: 'pods',
  Secret: 'secrets',
  Service: 'services',
  ServiceCIDR: 'serviceCidrs',
  ServiceImport: 'serviceImports',
}

/** Whether a custom resource could be taken for an object of a snapshot. A custom StatefulSet is not: it does make Pods. */
export function isNamesake(object: KubeObject): boolean {
  return isOtherGroup(object) && (object.kind === 'Endpoints' || Object.hasOwn(snapshotKinds, object.kind ?? ''))
}

/** A snapshot that may have Gateway API objects. Every `ClusterSnapshot` is one. */
export interface GatewaySnapshot extends ClusterSnapshot {
  readonly gatewayClasses?: ObjectCollection<GatewayClass>
  readonly gateways?: ObjectCollection<Gateway>
  readonly listenerSets?: ObjectCollection<ListenerSet>
  readonly httpRoutes?: ObjectCollection<GatewayRoute>
  readonly grpcRoutes?: ObjectCollection<GatewayRoute>
  readonly tlsRoutes?: ObjectCollection<GatewayRoute>
  readonly tcpRoutes?: ObjectCollection<GatewayRoute>
  readonly udpRoutes?: ObjectCollection<GatewayRoute>
  readonly referenceGrants?: ObjectCollection<ReferenceGrant>
  readonly backendTlsPolicies?: ObjectCollection<BackendTlsPolicy>
}

/** The collection of each Gateway API kind. In lower case it is the plural name of the resource. */
export const gatewayKinds = {
  GatewayClass: 'gatewayClasses',
  Gateway: 'gateways',
  ListenerSet: 'listenerSets',
  HTTPRoute: 'httpRoutes',
  GRPCRoute: 'grpcRoutes',
  ReferenceGrant: 'referenceGrants',
  BackendTLSPolicy: 'backendTlsPolicies',
  TLSRoute: 'tlsRoutes',
  TCPRoute: 'tcpRoutes',
  UDPRoute: 'udpRoutes',
} as const

/** A Gateway API kind that a snapshot holds. */
export type GatewayKind = keyof typeof gatewayKinds

/** The kind of a Gateway API object; `undefined` for any other, such as a Gateway of Istio. */
export function gatewayKindOf({ apiVersion, kind = '' }: KubeObject): GatewayKind | undefined {
  return Object.hasOwn(gatewayKinds, kind) && apiVersion?.startsWith(`${gatewayGroup}/`)
    ? (kind as GatewayKind)
    : undefined
}

/** The snapshot without Gateway API objects. */
export function withoutGatewayKinds(snapshot: GatewaySnapshot): ClusterSnapshot {
  return Object.fromEntries(
    Object.values(snapshotKinds).map((name) => [name, snapshot[name]]),
  ) as unknown as ClusterSnapshot
}

/** A symbol survives a copy of the snapshot, and is not among its keys. */
const skipped: unique symbol = Symbol.for('kubewire.skippedObjects')

/**
 * Indexes the objects of a running cluster by kind and name. Nothing is inferred: for manifest files, which lack
 * addresses and endpoints, use `manifestSnapshot` of `@kubewire/kube-model/infer`. Null fields are dropped. Of two
 * objects with one name the later counts. Other kinds and groups are ignored. An object without a `kind` is skipped, and named in
 * the `problems` of the generators.
 */
export function snapshotOf(objects: Iterable<AnyObject>): ClusterSnapshot {
  const maps = new Map<keyof GatewaySnapshot, Map<ObjectKey, KubeObject>>()
  const { objects: received, problems } = receivedObjects(objects)
  for (const object of received) {
    const gatewayKind = gatewayKindOf(object)
    const name = gatewayKind === undefined ? snapshotKinds[object.kind ?? ''] : gatewayKinds[gatewayKind]
    if (name === undefined || isOtherGroup(object)) continue
    const map = maps.get(name) ?? new Map<ObjectKey, KubeObject>()
    maps.set(name, map.set(keyOf(object), object))
  }
  const entries = [...Object.values(snapshotKinds), ...maps.keys()].map((name) => [
    name,
    collectionOf(maps.get(name) ?? new Map()),
  ])
  return { ...Object.fromEntries(entries), ...(problems.length > 0 && { [skipped]: problems }) }
}

/** An error for each object that `snapshotOf` skipped for lack of a kind. */
export function skippedObjects(snapshot: object): readonly Problem[] {
  return Reflect.get(snapshot, skipped) ?? []
}

/** A snapshot with no object at all. */
export const emptySnapshot: ClusterSnapshot = snapshotOf([])

/** The objects of a collection ordered by namespace, then name: the order of everything we print. */
export function sortedObjects<T extends KubeObject>(collection: ObjectCollection<T>): T[] {
  return [...collection].sort(compareObjects)
}

/** Order of two objects by namespace, then name. */
export function compareObjects(a: KubeObject, b: KubeObject): number {
  return (
    compareText(a.metadata?.namespace ?? '', b.metadata?.namespace ?? '') ||
    compareText(a.metadata?.name ?? '', b.metadata?.name ?? '')
  )
}

function collectionOf<T extends KubeObject>(map: ReadonlyMap<ObjectKey, T>): ObjectCollection<T> {
  return {
    size: map.size,
    get: (name, namespace) => map.get(objectKey(namespace, name)),
    [Symbol.iterator]: () => map.values(),
  }
}
