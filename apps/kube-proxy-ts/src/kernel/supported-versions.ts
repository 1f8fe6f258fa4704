// The minimum versions of iptables, nft and the kernel, and the optional features that depend on their versions.
// The proxy checks them at startup.

import type { NftLayout } from '@kubewire/iptables-gen'
import type { IptablesVersion } from './iptables.ts'

// The first version in which iptables-restore can wait for the xtables lock.
const minIptablesVersion = '1.6.2'

// The oldest version for which one iptables-restore process is kept running across syncs. Older ones are untested, and
// might cache tables between COMMITs.
const minReusableRestoreVersion = '1.8.9'

/** Returns whether an iptables-restore process can be reused, which needs iptables-nft. Throws below 1.6.2. */
export function checkIptablesVersion({ version, variant }: IptablesVersion): {
  readonly reusesRestoreProcess: boolean
} {
  if (isOlder(version, minIptablesVersion))
    throw new Error(`${version} is too old, ${minIptablesVersion} or newer is needed`)
  return { reusesRestoreProcess: variant === 'nft' && !isOlder(version, minReusableRestoreVersion) }
}

/**
 * Returns whether the kernel can delete a chain in the transaction that removes its last reference. Throws if nft is
 * too old. Also throws if the kernel is too old, unless `skipsKernelCheck` is set.
 */
export function checkNftablesVersions(host: {
  readonly nftVersion: string
  readonly kernelVersion: string
  readonly layout: NftLayout
  readonly skipsKernelCheck: boolean
}): { readonly canDeleteChainsImmediately: boolean } {
  const { nftVersion, kernelVersion, layout, skipsKernelCheck } = host
  // The `flat` layout stores Services as map elements instead of in chains of their own, and needs a newer nft.
  const minNftVersion = layout === 'flat' ? '1.0.6' : '1.0.1'
  if (isOlder(nftVersion, minNftVersion))
    throw new Error(`nft version must be ${minNftVersion} or later, found ${nftVersion}`)
  if (isOlder(kernelVersion, '5.13') && !skipsKernelCheck)
    throw new Error(`kernel version must be 5.13 or later, found ${kernelVersion}`)
  return { canDeleteChainsImmediately: !isOlder(kernelVersion, '6.2') }
}

/** Compares the first three numbers of two versions, so a suffix as in `5.15.0-91-generic` is ignored. */
function isOlder(version: string, other: string): boolean {
  const versionParts = version.split(/[.-]/).map(Number)
  const otherParts = other.split(/[.-]/).map(Number)
  for (let i = 0; i < 3; i++) {
    const difference = (versionParts[i] ?? 0) - (otherParts[i] ?? 0)
    if (difference !== 0) return difference < 0
  }
  return false
}
