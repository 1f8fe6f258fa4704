// Removes the per-Service chains of a large iptables-nft nat table in small transactions. iptables-restore starts a
// transaction again after any other commit, so a single large one would never end while syncs run. The chains must not
// stay either: nft reads them all before it deletes anything, which would stall the syncs of nftables mode.

import { chainNames, isHashedChain } from '@kubewire/iptables-gen/internal'
import type { RuleListingListener } from './cleanup-table.ts'
import { keepIfAbandoned } from './commit-monitor.ts'
import type { Iptables } from './iptables.ts'
import { IptablesError } from './iptables-errors.ts'
import type { NftNetlink } from './nft-netlink.ts'
import type { TableReadResult } from './read-table.ts'

interface ChainRemover {
  flush(chains: readonly string[]): Promise<void>
  /** Changes nothing if another program's rule jumps to one of the chains. */
  delete(chains: readonly string[]): Promise<void>
}

const chainsPerTransaction = 1000
const dispatchChains: readonly string[] = [chainNames.services, chainNames.nodePorts]

/**
 * Resolves to whether the table was changed, which it is only if its chains need more than one transaction. The caller
 * must then read the table again, and remove the rest.
 *
 * @param netlink - finds the chains even if the table could not be read
 */
export async function removeManyServiceChains(
  iptables: Iptables,
  nat: TableReadResult,
  netlink: NftNetlink | undefined,
  onRulesListed?: RuleListingListener,
): Promise<boolean> {
  if (nat.kind === 'absent') return false
  const chains =
    nat.kind === 'read'
      ? (nat.listing.match(/(?<=^:)\S+/gm) ?? [])
      : ((await netlink?.listChains(iptables.family, 'nat')) ?? [])
  const serviceChains = chains.filter(isHashedChain)
  if (serviceChains.length <= chainsPerTransaction) return false

  const entryChains = dispatchChains.filter((name) => chains.includes(name))
  if (nat.kind === 'read') onRulesListed?.(nat.listing)
  else
    for (const chain of entryChains) {
      const listing = await iptables.listChain('nat', chain).catch(keepIfAbandoned)
      onRulesListed?.(typeof listing === 'string' ? listing : '')
    }

  const remover = netlink === undefined ? removerWithRestore(iptables) : removerWithNetlink(iptables, netlink)
  const batches = Array.from({ length: Math.ceil(serviceChains.length / chainsPerTransaction) }, (_, index) =>
    serviceChains.slice(index * chainsPerTransaction, (index + 1) * chainsPerTransaction),
  )
  // After the first transaction, no packet reaches a half-removed Service.
  for (const batch of [entryChains, ...batches]) await remover.flush(batch)
  for (const batch of batches) await remover.delete(batch)
  return true
}

function removerWithNetlink({ family }: Iptables, netlink: NftNetlink): ChainRemover {
  return {
    flush: (chains) => netlink.flushChains(family, 'nat', chains),
    delete: (chains) => netlink.deleteChains(family, 'nat', chains),
  }
}

function removerWithRestore(iptables: Iptables): ChainRemover {
  const restore = (lines: readonly string[]): Promise<void> => iptables.restore([`*nat\n${lines.join('')}COMMIT\n`])
  return {
    flush: (chains) => restore(chains.map((name) => `:${name} - [0:0]\n`)),
    delete: (chains) =>
      restore(chains.map((name) => `-X ${name}\n`)).catch((error: unknown) => {
        // The caller's cleanup finds the chains that remain, and reports a failure that persists.
        if (!(error instanceof IptablesError)) throw error
      }),
  }
}
