// Lists the ports of the LoadBalancer Services that have source ranges, as kube-proxy would program them.

import { buildRuleset, type PortView, proxyOptions } from '@kubewire/iptables-gen'
import { type ClusterSnapshot, type IpFamily, type Service, snapshotOf, sortedObjects } from '@kubewire/kube-model'

/** The ports of a Service in one IP family. */
export interface PortsWithSourceRanges {
  readonly service: Service
  readonly family: IpFamily
  /** The settings of each Service port, such as its addresses and traffic policies. */
  readonly ports: readonly PortView['facts'][]
}

/**
 * Returns an entry for each IP family of each LoadBalancer Service that sets `loadBalancerSourceRanges`. `ports` is
 * empty for a family that the Service does not have.
 */
export function portsWithSourceRanges({ services }: ClusterSnapshot): readonly PortsWithSourceRanges[] {
  return sortedObjects(services)
    .filter(({ spec }) => spec?.type === 'LoadBalancer' && spec.loadBalancerSourceRanges?.length)
    .flatMap((service) =>
      ([4, 6] as const).map((family) => {
        // Generate the rules of this Service alone, for no particular node, and keep each port's settings (`facts`).
        const { ports } = buildRuleset(snapshotOf([service]), proxyOptions({ family, nodeName: '' }))
        return { service, family, ports: ports.map(({ facts }) => facts) }
      }),
    )
}
