// Probes and configures the host at startup: finds the IP families for which iptables or nft works, and writes the
// conntrack sysctls and the OOM score.

import { readFile, writeFile } from 'node:fs/promises'
import { availableParallelism, release } from 'node:os'
import type { Log } from '@kubewire/daemon-kit'
import type { NftLayout } from '@kubewire/iptables-gen'
import type { NodeIps, ProxyConfiguration } from '@kubewire/iptables-gen/config'
import {
  buildConntrackSysctls,
  countCpus,
  desiredConntrackHashSize,
  planSysctls,
} from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { messageOf } from '@kubewire/kube-model/internal'
import { type CommitMonitor, createCommitMonitor } from './commit-monitor.ts'
import { createIptables, type Iptables } from './iptables.ts'
import { isLockError } from './iptables-errors.ts'
import { detectKubeletVariant } from './iptables-variant.ts'
import { createNft, type Nft } from './nft.ts'
import { type NftNetlink, openNftNetlink } from './nft-netlink.ts'
import { checkIptablesVersion, checkNftablesVersions } from './supported-versions.ts'
import { readSysctl, writeSysctl } from './sysctls.ts'
import { throwIfInconclusive } from './throw-if-inconclusive.ts'

/** An IP family for which rules can be installed, with the program wrapper to use and its capabilities. */
export type UsableFamily =
  | {
      readonly kind: 'iptables'
      readonly family: IpFamily
      readonly iptables: Iptables
      readonly monitor: CommitMonitor
      readonly netlink: NftNetlink | undefined
      readonly variant: 'nft' | 'legacy'
      /** Whether one iptables-restore process can be reused for several transactions. */
      readonly reusesRestoreProcess: boolean
    }
  | {
      readonly kind: 'nftables'
      readonly family: IpFamily
      readonly nft: Nft
      readonly monitor: CommitMonitor
      readonly netlink: NftNetlink | undefined
      /** Whether this nft version accepts rules inside `add chain { … }`. */
      readonly supportsInlineRules: boolean
      /** Whether the kernel can delete a chain in the transaction that removes its last reference. */
      readonly canDeleteChainsImmediately: boolean
    }

/** Returns `IPv4` or `IPv6`, the name of a family in metrics and logs. */
export function familyName(family: IpFamily): 'IPv4' | 'IPv6' {
  return family === 4 ? 'IPv4' : 'IPv6'
}

/**
 * Writes the conntrack sysctls of the configuration, and grows the conntrack hash table to match. `nf_conntrack_max` is
 * never lowered. Rejects if the kernel does not accept a value.
 */
export async function writeSysctls(configuration: ProxyConfiguration, log: Log): Promise<void> {
  const settings = buildConntrackSysctls(configuration.conntrack, await cpuCount())
  for (const [entry, value] of planSysctls(settings, await readSysctl('net/netfilter/nf_conntrack_max'))) {
    log.info('Set sysctl', { entry, value })
    await writeSysctl(entry, value)
  }
  if (settings['nf_conntrack_max'] !== undefined) await raiseHashSize(settings['nf_conntrack_max'])
}

// Counts the host's CPUs rather than those available to this process, because the conntrack table serves the whole
// host.
async function cpuCount(): Promise<number> {
  const online = await readFile('/sys/devices/system/cpu/online', 'utf8').catch(() => '')
  return countCpus(online) ?? availableParallelism()
}

/** Sets `oom_score_adj`. A lower value makes an OOM kill of this process less likely. A failure is only logged. */
export async function setOomScore(value: number, log: Log): Promise<void> {
  await writeFile('/proc/self/oom_score_adj', String(value)).catch((error: unknown) => {
    log.debug('Failed to set oom_score_adj; continuing', { value, err: messageOf(error) })
  })
}

const hashSizeFile = '/sys/module/nf_conntrack/parameters/hashsize'

/** Grows the conntrack hash table to a quarter of `maximum`, the value of `nf_conntrack_max`, if it is smaller. */
async function raiseHashSize(maximum: number): Promise<void> {
  const wanted = desiredConntrackHashSize(maximum, Number((await readFile(hashSizeFile, 'utf8')).trim()))
  if (wanted !== undefined) await writeFile(hashSizeFile, String(wanted))
}

/**
 * Returns the IP families that can be served in this proxy mode. Rejects if the node's primary family is not among
 * them.
 *
 * @param layout - how nftables mode arranges its rules: `kube-proxy` has chains for each Service port, and `flat` has a
 * fixed number of chains
 */
export async function detectUsableFamilies(
  mode: string,
  nodeIps: NodeIps,
  log: Log,
  layout: NftLayout,
): Promise<readonly UsableFamily[]> {
  const usable = mode === 'nftables' ? await detectNftablesFamilies(log, layout) : await detectIptablesFamilies(log)
  const primary = nodeIps.primaryFamily
  if (!usable.some((candidate) => candidate.family === primary))
    throw new Error(`no support for ${familyName(primary)}, the node's primary IP family, in mode ${mode}`)
  if (usable.length === 1) log.info('kube-proxy running in single-stack mode', { ipFamily: familyName(primary) })
  return usable
}

async function detectIptablesFamilies(log: Log): Promise<readonly UsableFamily[]> {
  const usable: UsableFamily[] = []
  const reasons: string[] = []
  const families = await detectKernelFamilies()
  const kubeletVariant = await detectKubeletVariant(families)
  const monitor = createCommitMonitor(log)
  const netlink = openNftNetlink(monitor)
  for (const family of families) {
    const iptables = createIptables(family, kubeletVariant, monitor)
    try {
      const { version, variant } = await iptables.version()
      // This throws if iptables is too old.
      const { reusesRestoreProcess } = checkIptablesVersion({ version, variant })
      // A held xtables lock does not mean that the family is unsupported. Its syncs are retried until the lock is
      // released.
      await iptables.assertUsable().catch((error: unknown) => {
        if (!isLockError(error)) throw error
        log.warn('Failed to check for the nat table; assuming that it exists', {
          ipFamily: familyName(family),
          err: messageOf(error),
        })
      })
      log.info('Using iptables', {
        family: familyName(family),
        version,
        backend: variant,
        kubeletHint: kubeletVariant ?? 'none',
      })
      usable.push({ kind: 'iptables', family, iptables, monitor, netlink, variant, reusesRestoreProcess })
    } catch (error) {
      // A temporary failure does not show that the family is unsupported, so it is rethrown.
      throwIfInconclusive(error)
      reasons.push(messageOf(error))
      log.info('No iptables support for family', { ipFamily: familyName(family), err: messageOf(error) })
    }
  }
  if (usable.length === 0)
    throw new Error(`iptables is not available on this host: ${[...new Set(reasons)].join('; ')}`)
  return usable
}

async function detectNftablesFamilies(log: Log, layout: NftLayout): Promise<readonly UsableFamily[]> {
  const monitor = createCommitMonitor(log)
  const netlink = openNftNetlink(monitor)
  // The `flat` layout keeps endpoints in sets and maps, so its small updates can go to a long-lived nft process.
  const nft = createNft(log, { usesSession: layout === 'flat', monitor, netlink })
  const nftVersion = (await nft.version()).join('.')
  const skipsKernelCheck = Boolean(process.env['KUBE_PROXY_NFTABLES_SKIP_KERNEL_VERSION_CHECK'])
  // This throws if nft is too old, or if the kernel is and its check is not skipped.
  const { canDeleteChainsImmediately } = checkNftablesVersions({
    nftVersion,
    kernelVersion: release(),
    layout,
    skipsKernelCheck,
  })
  log.info('Using nftables', { version: nftVersion, layout })
  // The result depends only on the nft program, so probing with IPv4 is enough.
  const supportsInlineRules = await nft.supportsInlineRules(4)
  const families = await detectKernelFamilies()
  return families.map((family) => ({
    kind: 'nftables',
    family,
    nft,
    monitor,
    netlink,
    supportsInlineRules,
    canDeleteChainsImmediately,
  }))
}

async function detectKernelFamilies(): Promise<readonly IpFamily[]> {
  return (await hasIpv6()) ? [4, 6] : [4]
}

async function hasIpv6(): Promise<boolean> {
  const isListed = await readFile('/proc/net/if_inet6', 'utf8').then(
    () => true,
    () => false,
  )
  return isListed && (await readSysctl('net/ipv6/conf/all/disable_ipv6')) !== 1
}
