// Resolves a Service and its EndpointSlices into ports with their endpoints. The ruleset builder stores only this
// result for each Service, and generates the rules from it on demand.

import { compareText, type EndpointSlice, type Problem, type Service } from '@kubewire/kube-model'
import type { TablePart } from '../ruleset/part-table.ts'
import { categorizeEndpoints } from './categorize-endpoints.ts'
import { servicePortHash } from './chain-names.ts'
import type { EndpointInfo } from './endpoint.ts'
import { type EndpointsByPort, mergeSlices, portProtocolKey } from './merge-slices.ts'
import type { ProxyOptions } from './options.ts'
import type { PortView } from './sections/section.ts'
import { readServicePorts } from './service-port.ts'

/** A resolved Service, from which its rules can be generated. */
export interface ResolvedService extends TablePart {
  /** The Service's `namespace/name`. */
  readonly key: string
  readonly service: Service
  readonly slices: readonly EndpointSlice[]
  /** The ports, sorted in the order of their rules. */
  readonly ports: readonly PortView[]
  /** The number of endpoints over all ports, including those that this node does not use. */
  readonly endpointCount: number
  readonly problems: readonly Problem[]
  /**
   * True if the cluster had more endpoints than the option `largeClusterEndpoints` when the Service's ports or slices
   * last changed. Its per-endpoint rules then have no comments.
   */
  readonly isLargeCluster: boolean
}

/** A `ResolvedService` whose `isLargeCluster` is set later, once the endpoints of all Services have been counted. */
export type ResolvedServiceDraft = Omit<ResolvedService, 'isLargeCluster'> & { isLargeCluster: boolean }

const noProblems: readonly Problem[] = []
const noEndpoints: readonly EndpointInfo[] = []

/** Resolves a Service's ports, and selects the endpoints of each. */
export function resolveService(
  key: string,
  service: Service,
  slices: readonly EndpointSlice[],
  options: ProxyOptions,
): ResolvedServiceDraft {
  const portsResult = readServicePorts(service, options)
  const endpointsResult = mergeSlices(slices, options)
  let endpointCount = 0
  const ports = portsResult.value.map((info): PortView => {
    const all = endpointsResult.value.get(portProtocolKey(info.portName, info.protocol)) ?? noEndpoints
    endpointCount += all.length
    const hash = servicePortHash(info.id, info.protocol, options.digest)
    // In a `PortView`, `facts` are the port's settings, `all` its endpoints, and `endpoints` those that this node uses.
    const view = { facts: info, all, endpoints: categorizeEndpoints(all, info, options), hash }
    return info.healthCheckNodePort === undefined
      ? view
      : { ...view, localReady: countLocalReady(endpointsResult.value) }
  })
  if (ports.length > 1) ports.sort((a, b) => compareText(a.facts.key, b.facts.key))
  const problems =
    portsResult.problems.length + endpointsResult.problems.length === 0
      ? noProblems
      : [...portsResult.problems, ...endpointsResult.problems]
  return { key, service, slices, ports, endpointCount, problems, isLargeCluster: false }
}

/** Counts the distinct ready addresses on this node over all ports, which the health check node port reports. */
function countLocalReady(endpoints: EndpointsByPort): number {
  const addresses = new Set<string>()
  for (const list of endpoints.values())
    for (const endpoint of list) if (endpoint.isLocal && endpoint.isReady) addresses.add(endpoint.ip.text)
  return addresses.size
}

/** Reports whether two lists contain the same slice objects, by identity and in the same order. */
export function haveSameSlices(a: readonly EndpointSlice[], b: readonly EndpointSlice[]): boolean {
  return a === b || (a.length === b.length && a.every((slice, i) => slice === b[i]))
}
