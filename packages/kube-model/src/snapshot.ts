// A snapshot is a cluster's objects at one moment, indexed by kind and name. It is the input of the generators: the
// functions that compute DNS records, Service proxy rules and nginx configuration. An informer's cache implements
// `ObjectCollection`, so a controller can use its caches as a snapshot without copying them.

import { isCustomWithBuiltInKind } from './api-groups.ts'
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
import { normalizeObjects } from './received.ts'

/**
 * The objects of one kind, by name and namespace. The iteration order is undefined; use `sortedObjects` for
 * deterministic output.
 */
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

/** Maps each kind to its collection in a `ClusterSnapshot`. */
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

/**
 * Reports whether an object is a custom resource with the same `kind` as one in `snapshotKinds` or as Endpoints, such
 * as a Knative Service. Endpoints count because EndpointSlices are inferred from them. Workload kinds do not count: a
 * third-party StatefulSet creates Pods just as the built-in one does, so it can be treated as one.
 */
export function isLookalikeResource(object: KubeObject): boolean {
  return (
    isCustomWithBuiltInKind(object) && (object.kind === 'Endpoints' || Object.hasOwn(snapshotKinds, object.kind ?? ''))
  )
}

/** A snapshot that may also have Gateway API objects. Any `ClusterSnapshot` is assignable to it. */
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

/**
 * Maps each Gateway API kind to its collection in a `GatewaySnapshot`. In lower case, the collection's name is the
 * resource's plural name.
 */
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

/** A Gateway API kind that a snapshot can contain. */
export type GatewayKind = keyof typeof gatewayKinds

/** Returns the kind of a Gateway API object, or `undefined` for any other object, such as an Istio Gateway. */
export function gatewayKindOf({ apiVersion, kind = '' }: KubeObject): GatewayKind | undefined {
  return Object.hasOwn(gatewayKinds, kind) && apiVersion?.startsWith(`${gatewayGroup}/`)
    ? (kind as GatewayKind)
    : undefined
}

/** Returns a copy of the snapshot without its Gateway API collections. */
export function withoutGatewayKinds(snapshot: GatewaySnapshot): ClusterSnapshot {
  return Object.fromEntries(
    Object.values(snapshotKinds).map((name) => [name, snapshot[name]]),
  ) as unknown as ClusterSnapshot
}

/**
 * The key under which a snapshot stores the errors for objects that `snapshotOf` skipped. It is a symbol, so that the
 * errors survive `{ ...snapshot }` but are not listed among the collections by `Object.keys`.
 */
const skippedErrorsKey: unique symbol = Symbol.for('kubewire.skippedObjects')

/**
 * Indexes the objects of a running cluster by kind and name. Nothing is inferred: for manifest files, which lack
 * addresses and endpoints, use `manifestSnapshot` of `@kubewire/kube-model/infer`.
 *
 * Null fields are dropped, and the last of duplicate objects wins. Kinds that `GatewaySnapshot` lacks are ignored. An
 * object that has no `kind` or is too large is skipped; `skippedObjectErrors` returns the errors. Although the return
 * type does not show it, the result also has a collection for each Gateway API kind that occurs in the input.
 */
export function snapshotOf(objects: Iterable<AnyObject>): ClusterSnapshot {
  const objectsByCollection = new Map<keyof GatewaySnapshot, Map<ObjectKey, KubeObject>>()
  // `normalizeObjects` does the dropping of null fields and the skipping described above.
  const { objects: normalizedObjects, problems } = normalizeObjects(objects)
  for (const object of normalizedObjects) {
    const gatewayKind = gatewayKindOf(object)
    const name = gatewayKind === undefined ? snapshotKinds[object.kind ?? ''] : gatewayKinds[gatewayKind]
    // `isCustomWithBuiltInKind` detects a custom resource that only shares its `kind` with a built-in one.
    if (name === undefined || isCustomWithBuiltInKind(object)) continue
    const map = objectsByCollection.get(name) ?? new Map<ObjectKey, KubeObject>()
    objectsByCollection.set(name, map.set(keyOf(object), object))
  }
  // The collections of a `ClusterSnapshot` exist even if they are empty.
  const entries = [...Object.values(snapshotKinds), ...objectsByCollection.keys()].map((name) => [
    name,
    collectionOf(objectsByCollection.get(name) ?? new Map()),
  ])
  return { ...Object.fromEntries(entries), ...(problems.length > 0 && { [skippedErrorsKey]: problems }) }
}

/** Returns an error for each object that `snapshotOf` skipped because it had no kind or was too large. */
export function skippedObjectErrors(snapshot: object): readonly Problem[] {
  return Reflect.get(snapshot, skippedErrorsKey) ?? []
}

/** A snapshot without any objects. */
export const emptySnapshot: ClusterSnapshot = /* @__PURE__ */ snapshotOf([])

/** Returns the objects of a collection sorted by namespace and then name, for deterministic output. */
export function sortedObjects<T extends KubeObject>(collection: ObjectCollection<T>): T[] {
  return [...collection].sort(compareObjects)
}

/** Compares two objects by namespace and then name, for sorting. */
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
