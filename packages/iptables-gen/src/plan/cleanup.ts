// Plans the removal of what kube-proxy installs in iptables, IPVS and the former userspace mode. The daemon uses it for
// `--cleanup`, and to remove the leftovers of another mode.

import { contains, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { chainNames, isProxyChain } from '../proxy/chain-names.ts'

/** The nat chains whose presence shows that kube-proxy has run in IPVS or userspace mode. */
export const obsoleteModeMarkers: readonly string[] = ['KUBE-LOAD-BALANCER', 'KUBE-PORTALS-HOST']

/** `obsolete` removes only the chains of IPVS and userspace mode. `all` also removes those of iptables mode. */
export type CleanupScope = 'all' | 'obsolete'

/**
 * The chains of IPVS and userspace mode, by table. KUBE-FIREWALL is listed only for nat, because the one in the filter
 * table belongs to the kubelet.
 */
export const obsoleteChains: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'nat',
    [
      'KUBE-NODE-PORT',
      'KUBE-LOAD-BALANCER',
      'KUBE-FIREWALL',
      'KUBE-PORTALS-HOST',
      'KUBE-PORTALS-CONTAINER',
      'KUBE-NODEPORT-HOST',
      'KUBE-NODEPORT-CONTAINER',
    ],
  ],
  [
    'filter',
    [
      'KUBE-NODE-PORT',
      'KUBE-SOURCE-RANGES-FIREWALL',
      'KUBE-IPVS-FILTER',
      'KUBE-IPVS-OUT-FILTER',
      'KUBE-NODEPORT-NON-LOCAL',
    ],
  ],
])

/** Reports whether a cleanup with this scope removes the chain. */
export function isRemovedByCleanup(table: string, name: string, scope: CleanupScope): boolean {
  if (obsoleteChains.get(table)?.includes(name)) return true
  if (scope === 'obsolete') return false
  // In other tables, kube-proxy has only its canary, an empty chain that reveals a flush.
  return table === 'nat' || table === 'filter' ? isProxyChain(name) : name === chainNames.canary
}

/**
 * Returns the input for `iptables-restore --noflush` that removes kube-proxy's chains and the jumps to them from
 * built-in chains. A chain that is still referenced from a chain that stays cannot be deleted, so it is only flushed.
 * The exception is KUBE-MARK-MASQ: CNI plugins rely on its rules, so it is left intact while it is referenced.
 *
 * @param saveOutput - the output of iptables-save
 * @param scope - `obsolete` keeps the chains of iptables mode
 */
export function planCleanup(saveOutput: string, scope: 'all' | 'obsolete'): string {
  // Each table starts with a line `*NAME`. The text before the first one is discarded.
  const [, ...tableTexts] = saveOutput.split(/^\*/m)
  let input = ''
  for (const text of tableTexts) {
    const [table = '', ...lines] = text.split('\n')
    const commands = planTableCleanup(lines, (name) => isRemovedByCleanup(table, name, scope))
    if (commands.length > 0) input += `*${table}\n${commands.join('\n')}\nCOMMIT\n`
  }
  return input
}

const builtInChainPattern = /^(?:PREROUTING|INPUT|FORWARD|OUTPUT|POSTROUTING)$/

/** Returns the commands that remove the chains that `shouldRemove` selects, given one table's iptables-save lines. */
function planTableCleanup(lines: readonly string[], shouldRemove: (chain: string) => boolean): readonly string[] {
  const declaredChains = lines.flatMap((line) => /^:(\S+)/.exec(line)?.[1] ?? [])
  const toRemove = new Set(declaredChains.filter(shouldRemove).sort())
  const stillReferenced = new Set<string>()
  const ruleDeletions: string[] = []
  for (const line of lines) {
    // Find the jumps (`-j`) and gotos (`-g`) from a chain that stays to a chain that is being removed.
    const [, from = '', to = ''] = /^-A (\S+) .*-[jg] (\S+) ?$/.exec(line) ?? []
    if (toRemove.has(from) || !toRemove.has(to)) continue
    // kube-proxy never jumps from a built-in chain to KUBE-MARK-MASQ, so such a rule belongs to another program.
    if (builtInChainPattern.test(from) && to !== chainNames.markMasq) ruleDeletions.push(line.replace('-A', '-D'))
    else stillReferenced.add(to)
  }
  if (stillReferenced.has(chainNames.markMasq)) toRemove.delete(chainNames.markMasq)
  const names = [...toRemove]
  return [
    // With `--noflush`, declaring an existing chain flushes it, which must precede its deletion with `-X`.
    ...names.map((name) => `:${name} - [0:0]`),
    ...ruleDeletions,
    ...names.filter((name) => !stillReferenced.has(name)).map((name) => `-X ${name}`),
  ]
}

/**
 * Returns the input for `ipvsadm --restore` that deletes the virtual servers listed by `ipvsadm --save -n`, except
 * those in `excludeCidrs`.
 */
export function planIpvsCleanup(saveOutput: string, excludeCidrs: readonly string[]): string {
  const excluded = excludeCidrs.flatMap((text) => parseCidrSloppy(text) ?? [])
  // A virtual server is listed as `-A -t 10.96.0.1:443 …`, with `-u` for UDP and brackets around an IPv6 address.
  const serverLines = saveOutput.matchAll(/^-A ((?:-t|-u|--sctp-service) \[?([\da-f.:]+)\]?:\d+) /gm)
  let input = ''
  for (const [, server, address = ''] of serverLines) {
    const ip = parseIp(address)
    if (ip === undefined || excluded.some((cidr) => contains(cidr, ip))) continue
    input += `-D ${server}\n`
  }
  return input
}

/**
 * Returns the input for `ipset restore` that destroys the ipsets of IPVS mode. `names` is the output of `ipset list
 * -name`.
 */
export function planIpSetCleanup(names: string): string {
  const ipvsSetPattern =
    /^KUBE-(?:6-)?(?:LOOP-BACK|CLUSTER-IP|EXTERNAL-IP|LOAD-BALANCER|NODE-PORT|HEALTH-CHECK-NODE-PORT|IPVS-IPS)\S*$/gm
  return (names.match(ipvsSetPattern) ?? []).map((name) => `destroy ${name}\n`).join('')
}
