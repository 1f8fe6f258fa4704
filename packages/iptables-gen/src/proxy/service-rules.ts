// Generates the iptables rules of one Service, in two stages. `resolveService` resolves the Service and its EndpointSlices
// into ports with endpoints, and only that result is stored. `serviceRuleGenerators` generates the rules from it on
// demand: the Service's own chains, such as KUBE-SVC-…, and its rules in shared chains, such as KUBE-SERVICES.
//
// A "section" is a function that generates one kind of rule for a port. A `PortView` is a resolved port: its settings
// from the Service (`facts`), all its endpoints (`all`), and those that this node uses (`endpoints`).

import { compareText, type EndpointSlice, type Problem, type Service } from '@kubewire/kube-model'
import type { Chain } from '../ruleset/chain.ts'
import type { PartGenerator, TablePart } from '../ruleset/part-table.ts'
import { categorizeEndpoints } from './categorize-endpoints.ts'
import { createEndpointChainNamer, servicePortHash } from './chain-names.ts'
import type { EndpointInfo } from './endpoint.ts'
import { type EndpointsByPort, mergeSlices, portProtocolKey } from './merge-slices.ts'
import type { ProxyOptions } from './options.ts'
import { endpointSections, portChainSections, sharedChainSections } from './sections/registry.ts'
import type { PortView, PortWithChainNames, SectionContext, SharedChainRules } from './sections/section.ts'
import { readServicePorts, type ServicePortInfo } from './service-port.ts'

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

const noEndpoints: readonly EndpointInfo[] = []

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

/**
 * Returns the functions that generate a Service's part of one iptables table: its own chains, its rules in the shared
 * chains, and an estimate of its size.
 */
export function serviceRuleGenerators(table: 'filter' | 'nat', options: ProxyOptions): PartGenerator<ResolvedService> {
  const masqueradeMark = 2 ** options.masqueradeBit
  const withComments: SectionContext = { options, masqueradeMark, isLargeCluster: false }
  const withoutComments: SectionContext = { options, masqueradeMark, isLargeCluster: true }
  const contextOf = (service: ResolvedService): SectionContext =>
    service.isLargeCluster ? withoutComments : withComments
  return {
    generateOwnChains: (service) => (table === 'nat' ? ownChains(service, contextOf(service)) : []),
    generateSharedRules: (service) => sharedRules(service, table, contextOf(service)),
    estimateOwnRuleCount: (service) => (table === 'nat' ? estimateOwnRuleCount(service) : 0),
  }
}

// Estimates the rules in a Service's own chains: about three for each endpoint, and two more for each port.
function estimateOwnRuleCount({ ports }: ResolvedService): number {
  let count = 0
  for (const { endpoints } of ports) if (endpoints.hasEndpoints) count += 3 * endpoints.reachable.length + 2
  return count
}

function ownChains({ ports }: ResolvedService, context: SectionContext): readonly Chain[] {
  const chains: Chain[] = []
  for (const portView of ports) {
    const port = withChainNames(portView, context)
    const portStart = chains.length
    // Several of `portChainSections` may add to the same chain, so their results are merged. Endpoint chains are separate.
    for (const section of portChainSections)
      for (const chain of section(port, context)) addChain(chains, chain, portStart)
    for (const section of endpointSections) for (const chain of section(port, context)) chains.push(chain)
  }
  return chains
}

// Adds a chain, or appends its rules to an existing chain of that name. The search covers only the current port's few
// chains, which start at the index `portStart`.
function addChain(chains: Chain[], chain: Chain, portStart: number): void {
  for (let i = portStart; i < chains.length; i++) {
    const existing = chains[i] as Chain
    if (existing.name !== chain.name) continue
    chains[i] = { name: chain.name, rules: [...existing.rules, ...chain.rules] }
    return
  }
  chains.push(chain)
}

function sharedRules(
  { ports }: ResolvedService,
  table: 'filter' | 'nat',
  context: SectionContext,
): readonly SharedChainRules[] {
  let collected: readonly SharedChainRules[] = noRules
  for (const port of ports)
    for (const section of sharedChainSections[table]) {
      const rules = section(port, context)
      if (rules.length > 0) collected = collected.length === 0 ? rules : [...collected, ...rules]
    }
  // A section can return rules for both tables, as `loadBalancerSection` does, so keep only those for this one.
  return collected.every((entry) => entry.table === table)
    ? collected
    : collected.filter((entry) => entry.table === table)
}

const noRules: readonly SharedChainRules[] = []

function withChainNames(
  { facts: info, endpoints, all, hash }: PortView,
  { options }: SectionContext,
): PortWithChainNames {
  return { facts: info, endpoints, all, hash, endpointChainNames: createCachingChainNamer(info, options) }
}

// Returns a function that gives the chain name of each endpoint in a list. It caches the result for the last list,
// because hashing is slow, and the rules that pick an endpoint usually need the same list as the endpoint chains.
function createCachingChainNamer(
  { id, protocol }: ServicePortInfo,
  { digest }: ProxyOptions,
): PortWithChainNames['endpointChainNames'] {
  const nameOf = createEndpointChainNamer(id, protocol, digest)
  let cachedEndpoints: readonly EndpointInfo[] | undefined
  let names: readonly string[] = []
  return (endpoints) => {
    if (endpoints !== cachedEndpoints) names = endpoints.map(({ text }) => nameOf(text))
    cachedEndpoints = endpoints
    return names
  }
}
