// Provides kube-proxy's nftables table for `proxy explain` and `proxy compare`: the options to generate it from
// manifests, or a parser for the output of `nft list`.

import { type NftOptions, type ParsedNftRuleset, parseNftRuleset } from '@kubewire/iptables-gen'
import {
  type ClusterSnapshot,
  type IpFamily,
  type KubeObject,
  parseCidrSloppy,
  type ServiceCidr,
} from '@kubewire/kube-model'
import { InputError } from '../errors.ts'
import { type ProxySettings, proxyOptionsOf } from './proxy-input.ts'

/** Reports whether the settings select nftables mode. Choosing a table layout implies that mode. */
export function usesNftables({ configuration, nftablesLayout }: ProxySettings): boolean {
  return nftablesLayout !== undefined || configuration?.mode === 'nftables'
}

/**
 * Returns the options of the nftables generator for one IP family. The rules drop traffic to an unallocated ClusterIP
 * only if `objects` has a ServiceCIDR that contains the address.
 */
export function nftOptionsOf(
  { snapshot, objects }: { readonly snapshot: ClusterSnapshot; readonly objects: readonly KubeObject[] },
  settings: ProxySettings,
  family: IpFamily,
): NftOptions {
  const serviceCidrs = objects
    .flatMap((object) => (object.kind === 'ServiceCIDR' ? ((object as ServiceCidr).spec?.cidrs ?? []) : []))
    .flatMap((text) => parseCidrSloppy(String(text)) ?? [])
    .filter((cidr) => cidr.family === family)
  return {
    ...proxyOptionsOf(snapshot, settings, family),
    serviceCidrs,
    // The `kube-proxy` layout has chains for each Service port. The alternative, `flat`, stores Services in maps.
    layout: settings.nftablesLayout ?? 'kube-proxy',
  }
}

/**
 * Parses the `kube-proxy` table of one IP family from the output of `nft list`.
 *
 * @throws InputError when the listing does not contain that table
 */
export function readInstalledTable(text: string, family: IpFamily, fileName: string): ParsedNftRuleset {
  const parsed = parseNftRuleset(text, family)
  if (parsed !== undefined) return parsed
  throw new InputError(
    `${fileName}: the listing has no table ${family === 4 ? 'ip' : 'ip6'} kube-proxy; for a node in iptables mode, pass the output of iptables-save`,
  )
}
