// iptables-legacy or iptables-nft. The kernel evaluates the rules of both, so the proxy must write where the node's
// other programs do. The kubelet marks that variant with a chain in the mangle table (KEP-3178).

import { readFile } from 'node:fs/promises'
import type { IpFamily } from '@kubewire/kube-model'
import { createIptables, type IptablesVariant } from './iptables.ts'
import { throwIfUnanswered } from './unanswered.ts'

const hintChain = /^:KUBE-(?:IPTABLES-HINT|KUBELET-CANARY) /m

/** The variant that has the kubelet's hint: nft if both do, as in kube-proxy's image, and undefined if neither does. */
export async function hintedVariant(families: readonly IpFamily[]): Promise<IptablesVariant | undefined> {
  for (const variant of ['nft', 'legacy'] as const) {
    const tables = await Promise.all(families.map((family) => savedTable(family, variant, 'mangle')))
    if (tables.some((text) => hintChain.test(text))) return variant
  }
  return undefined
}

/** One table of one variant; empty if the table or the program does not exist. */
export async function savedTable(family: IpFamily, variant: IptablesVariant, table: string): Promise<string> {
  // Asking iptables-legacy for a table creates it, and every later iptables-nft call would then print a warning.
  if (variant === 'legacy') {
    const tables = await readFile(`/proc/net/${family === 4 ? 'ip' : 'ip6'}_tables_names`, 'utf8').catch(() => '')
    if (!tables.includes(table)) return ''
  }
  return (await createIptables(family, variant).save(table).catch(throwIfUnanswered)) ?? ''
}
