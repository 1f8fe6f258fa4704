// The settings of the `kubernetes` directive that affect answers, and the predicates on them that the lookups share.

import type { Name } from '../message/name.ts'
import type { ZoneIndex } from './zone-index.ts'

/**
 * The `pods` setting, for names such as `10-244-1-5.shop.pod.cluster.local`. They never resolve (`disabled`), resolve
 * without a check for the Pod (`insecure`), or resolve only if the Pod exists (`verified`).
 */
export type PodMode = 'disabled' | 'insecure' | 'verified'

/** The settings of a `kubernetes` directive that affect answers. */
export interface ZoneOptions {
  /** The zones in lower case, in Corefile order. */
  readonly zones: readonly Name[]
  /** The namespaces to serve. An empty set means all. */
  readonly namespaces: ReadonlySet<string>
  /** `pods`: whether names such as `10-244-0-5.shop.pod.cluster.local` resolve, and are checked against the Pods. */
  readonly podMode: PodMode
  /** `endpoint_pod_names`: an endpoint without a hostname is named after its Pod instead of its address. */
  readonly usesPodNames: boolean
  /** `ttl`: the TTL of the records. */
  readonly ttlSeconds: number
  /** `ignore empty_service`: a ClusterIP Service without ready endpoints gets NXDOMAIN. */
  readonly ignoresEmptyServices: boolean
  /** The zones that serve ServiceImports instead of local Services. */
  readonly multiclusterZones: readonly Name[]
  /**
   * `zonal`: a name such as `us-east-1a.pin._zone.web.shop.svc.cluster.local` selects the endpoints of the Service
   * `web` in the topology zone `us-east-1a`.
   */
  readonly hasZonalNames: boolean
}

/** Reports whether a namespace exists and is allowed by the `namespaces` setting. */
export function isExposed(index: ZoneIndex, options: ZoneOptions, namespace: string): boolean {
  return (options.namespaces.size === 0 || options.namespaces.has(namespace)) && index.hasNamespace(namespace)
}

/**
 * Returns the zone to use in PTR targets: the first one that is not below in-addr.arpa or ip6.arpa.
 *
 * COMPAT: as in CoreDNS, in-addr.arpa or ip6.arpa itself is returned if it is listed before the cluster domain.
 */
export function primaryZone(options: ZoneOptions): Name | undefined {
  return options.zones.find((zone) => !isReverseName(zone))
}

/** Reports whether a lower-case name is strictly below in-addr.arpa or ip6.arpa. */
export function isReverseName(name: Name): boolean {
  return name.endsWith('.in-addr.arpa.') || name.endsWith('.ip6.arpa.')
}

/** Reports whether the zone serves ServiceImports instead of local Services. */
export function isMulticlusterZone(options: ZoneOptions, zone: Name): boolean {
  return options.multiclusterZones.some((candidate) => candidate === zone)
}
