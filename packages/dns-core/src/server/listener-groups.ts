// Groups server blocks into listeners for dns-server.ts. As in CoreDNS, an address is served by the blocks that bind
// it, and blocks without `bind` serve all other addresses. A block's `plan` is its parsed Corefile configuration.

import type { Ports } from '../chain/ports.ts'
import type { BlockKey } from '../corefile/directive.ts'
import { parseGoIp } from '../kube/go-ip.ts'
import type { ServerPlan } from '../plan/server-plans.ts'
import type { BindConfig } from '../plugins/settings.ts'

/** The addresses of one scheme (such as `dns` or `tls`) and port that are served by the same blocks, of type `B`. */
export interface ListenerGroup<B> extends Pick<BlockKey, 'scheme' | 'port'> {
  /** The bind addresses. An empty list means all addresses. */
  readonly bind: string[]
  /** The zones served at these addresses, each with its server block. */
  readonly members: { readonly zone: BlockKey['zone']; readonly block: B }[]
}

/**
 * Groups blocks so that no address of a scheme and port is in two groups. `ports` is not about port numbers: it is the
 * server's I/O interface, used here to look up the addresses of network interfaces.
 */
export function groupByAddress<B extends { readonly plan: ServerPlan }>(
  blocks: readonly B[],
  ports: Ports,
): ListenerGroup<B>[] {
  // First collect the blocks of each address. A block's keys are the entries of its first line, such as `tls://.:853`.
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

/**
 * Returns the addresses that a block binds, with interface names resolved and the `except` list removed. Returns `['']`
 * if the block listens on all addresses, in which case `except` has no effect.
 */
function addressesOf({ plugins, bind }: ServerPlan, ports: Ports): readonly string[] {
  // As in CoreDNS, `0.0.0.0` and `::` each mean all addresses of both families. `parseGoIp` returns the canonical form
  // of an IP address, or `undefined` for other text.
  const hasWildcard = bind.map(parseGoIp).some((address) => address === '0.0.0.0' || address === '::')
  if (bind.length === 0 || hasWildcard) return ['']
  const resolve = (name: string): readonly string[] => ports.interfaceAddresses?.(name) ?? [parseGoIp(name) ?? name]
  const config = plugins.find(({ definition }) => definition.name === 'bind')?.config as BindConfig | undefined
  const except = config?.except.flatMap(resolve) ?? []
  return [...new Set(bind.flatMap(resolve))].filter((address) => !except.includes(address))
}
