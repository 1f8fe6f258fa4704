// Allocates placeholder IPs to Pods that have none in the manifests.

import type { KubeObject } from '../objects/meta.ts'
import type { Pod } from '../objects/pod.ts'
import { hashToFreeNumber } from './stable-number.ts'

/** The default Pod CIDRs of flannel, kind and k3s. They contain the placeholders. */
export const usualPodCidrs: readonly string[] = ['10.244.0.0/16', '10.42.0.0/16', 'fd00:10:244::/48']

// The number of addresses in the placeholder range: the upper half of 10.244.0.0/16, minus its last 256 addresses.
const podAddressCount = 0x7f00

/**
 * Returns a function that allocates an IPv4 and an IPv6 address to a Pod, given its `namespace/name`. Both derive from
 * one index. The addresses that Pods among `objects` have in `status.podIP` count as used.
 */
export function createPodAddressAllocator(objects: readonly KubeObject[]): (key: string) => readonly string[] {
  const usedIps = new Set(objects.map((object) => (object as Pod).status?.podIP))
  return (key) => {
    // The index is a hash of the key, so that a Pod's address rarely depends on other Pods. Finding a free index is
    // slow once the placeholder range is nearly full, so further Pods get consecutive addresses beyond the range.
    const isNearlyFull = usedIps.size > podAddressCount * 0.75
    const index = isNearlyFull
      ? podAddressCount + usedIps.size
      : hashToFreeNumber(key, podAddressCount, (n) => usedIps.has(podIpv4Of(n)))
    usedIps.add(podIpv4Of(index))
    return [podIpv4Of(index), podIpv6Of(index)]
  }
}

// The IPv4 addresses start at 10.244.128.0, and larger numbers continue in 10.245.0.0/16 and beyond.
function podIpv4Of(n: number): string {
  const offset = 128 * 256 + n
  const octets = [244 + Math.floor(offset / 65_536), Math.floor(offset / 256), offset]
  return `10.${octets.map((octet) => octet % 256).join('.')}`
}

// The IPv6 addresses start at fd00:10:244:8000::, with 65,536 addresses in each /64.
const podIpv6Of = (n: number): string =>
  `fd00:10:244:${(0x8000 + (n >> 16)).toString(16)}::${(n & 0xffff).toString(16)}`
