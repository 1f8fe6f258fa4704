// Keeps the comparison of UDP flows clear of the intended differences in docs/compat/kube-proxy.md.

import type { CaseConfig, CaseStep, CaseTracked, Manifest } from '@kubewire/iptables-gen/cases'
import { endpointSlice, service } from '@kubewire/kube-model/testing'

const ports = [{ name: 'dns', port: 53, protocol: 'UDP' as const }]

/**
 * Changes the endpoint of a UDP Service, after which both proxies delete every stale flow. Random flows may be stale from
 * the start, and the proxies differ in which other changes make them look.
 */
export function cleanUpStep(round: number): CaseStep {
  const objects = [
    service('shop/clean-up', { clusterIP: '10.96.7.250', clusterIPs: ['10.96.7.250'], ports }),
    endpointSlice('shop/clean-up', [`10.244.3.${200 + round}`], { ports }),
  ]
  return { apply: objects as Manifest[] }
}

/** Only kube-proxy deletes a flow to a NodePort on an address that does not serve NodePorts. */
export function comparableFlows(flows: readonly CaseTracked[], config: CaseConfig): readonly CaseTracked[] {
  return flows.filter(({ destinationPort }) => destinationPort < 30_000 || !('nodePortAddresses' in config))
}

/** Only kube-proxy-ts deletes flows after a change of a Service. */
export function changesOnlyEndpoints(step: CaseStep): boolean {
  return [...(step.apply ?? []), ...(step.delete ?? [])].every(({ kind }) => kind === 'EndpointSlice')
}
