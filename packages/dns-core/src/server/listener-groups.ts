// Groups server blocks into listeners for dns-server.ts. As in CoreDNS, an address is served by the blocks that bind
// it, and blocks without `bind` serve all other addresses.

import type { Ports } from '../chain/ports.ts'
import type { BlockKey } from '../corefile/directive.ts'
import { parseGoIp } from '../kube/go-ip.ts'
import type { ServerPlan } from '../plan/server-plans.ts'
import type { BindConfig } from '../plugins/settings.ts'

/** The addresses of one scheme and port that are served by the same blocks. */
export interface ListenerGroup<B> extends Pick<BlockKey, 'scheme' | 'port'> {
  /** The bind addresses. An empty list means all addresses. */
  readonly bind: string[]
  readonly members: { readonly zone: BlockKey['zone']; readonly block: B }[]
}

/** Groups blocks so that no address of a scheme and port is in two groups. */
export function groupByAddress<B extends { readonly plan: ServerPlan }>(
  blocks: readonly B[],
  ports: Ports,
): ListenerGroup<B>[] {
  const byAddress = new Map<string, ListenerGroup<B>>()
  for (const block of blocks) {
    for (const { scheme, port, zone } of block.plan.facts.keys) {
      for (const address of addressesOf(block.plan, ports)) {
        const id = `${scheme} ${port} ${address}`
        const group = byAddress.get(id) ?? { scheme, port, bind: address === '' ? [] : [address], members: [] }
        group.members.push({ zone, block })
        byAddress.set(id, group)
      }
    }
  }
  // Then merge the addresses that are served by the same blocks into one listener.
  const byBlocks = new Map<string, ListenerGroup<B>>()
  for (const group of byAddress.values()) {
    const id = `${group.scheme} ${group.port} ${group.members.map(({ block }) => blocks.indexOf(block))}`
    const existing = byBlocks.get(id)
    if (existing === undefined) byBlocks.set(id, group)
    else existing.bind.push(...group.bind)
  }
  return [...byBlocks.values()]
}

/** Returns the addresses that a block binds, with interface names resolved. `''` stands for all addresses. */
function addressesOf({ plugins, bind }: ServerPlan, ports: Ports): readonly string[] {
  // As in Go, `0.0.0.0` and `::` each mean all addresses of both families.
  const hasWildcard = bind.map(parseGoIp).some((address) => address === '0.0.0.0' || address === '::')
  if (bind.length === 0 || hasWildcard) return ['']
  const resolve = (name: string): readonly string[] => ports.interfaceAddresses?.(name) ?? [parseGoIp(name) ?? name]
  const config = plugins.find(({ definition }) => definition.name === 'bind')?.config as BindConfig | undefined
  const except = config?.except.flatMap(resolve) ?? []
  return [...new Set(bind.flatMap(resolve))].filter((address) => !except.includes(address))
}
