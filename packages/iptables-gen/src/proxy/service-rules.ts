// Generates the iptables rules of one Service from its ports and endpoints (a `ResolvedService`): its own chains, such
// as KUBE-SVC-…, and its rules in shared chains, such as KUBE-SERVICES. The ruleset's tables call this on demand.
//
// The rules come from "sections": functions that each generate one kind of rule for a Service port.

import type { Chain } from '../ruleset/chain.ts'
import type { PartGenerator } from '../ruleset/part-table.ts'
import { createEndpointChainNamer } from './chain-names.ts'
import type { EndpointInfo } from './endpoint.ts'
import type { ProxyOptions } from './options.ts'
import type { ResolvedService } from './resolve-service.ts'
import { endpointSections, portChainSections, sharedChainSections } from './sections/registry.ts'
import type { PortView, PortWithChainNames, SectionContext, SharedChainRules } from './sections/section.ts'
import type { ServicePortInfo } from './service-port.ts'

const noRules: readonly SharedChainRules[] = []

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
    generateOwnChains: (service) => (table === 'nat' ? buildPortChains(service, contextOf(service)) : []),
    generateSharedRules: (service) => buildSharedChainRules(service, table, contextOf(service)),
    estimateOwnRuleCount: (service) => (table === 'nat' ? estimateOwnRuleCount(service) : 0),
  }
}

// Estimates the rules in a Service's own chains: about three for each endpoint, and two more for each port.
function estimateOwnRuleCount({ ports }: ResolvedService): number {
  let count = 0
  for (const { endpoints } of ports) if (endpoints.hasEndpoints) count += 3 * endpoints.reachable.length + 2
  return count
}

function buildPortChains({ ports }: ResolvedService, context: SectionContext): readonly Chain[] {
  const chains: Chain[] = []
  for (const portView of ports) {
    const port = withChainNames(portView, context)
    const portStart = chains.length
    // Several sections may add to the same chain, so their results are merged. Endpoint chains are separate.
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

function buildSharedChainRules(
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

function withChainNames(
  { facts: portInfo, endpoints, all, hash }: PortView,
  { options }: SectionContext,
): PortWithChainNames {
  return { facts: portInfo, endpoints, all, hash, endpointChainNames: createCachingChainNamer(portInfo, options) }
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
