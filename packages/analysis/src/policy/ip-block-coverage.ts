// Computes how much of an address range a NetworkPolicy's `ipBlock` contains. network-policy.ts uses this to match a
// peer whose exact address is not known. `block` is the ipBlock's `cidr`, and `excepted` is its `except` list.

import { type Cidr, parseCidrSloppy } from '@kubewire/kube-model'
import { privateNetworks } from '../cluster/networks.ts'

/** How much of a set of addresses an `ipBlock` contains. */
export type Coverage = 'all' | 'none' | 'some'

const isSubnetOf = (inner: Cidr, outer: Cidr): boolean =>
  inner.family === outer.family && inner.first >= outer.first && inner.last <= outer.last
const overlaps = (a: Cidr, b: Cidr): boolean => isSubnetOf(a, b) || isSubnetOf(b, a)

/** Reports how much of `range` lies in `block` and outside its `excepted` ranges. */
export function coverage(range: Cidr, block: Cidr, excepted: readonly Cidr[]): Coverage {
  if (!overlaps(range, block) || excepted.some((exception) => isSubnetOf(range, exception))) return 'none'
  return isSubnetOf(range, block) && !excepted.some((exception) => overlaps(exception, range)) ? 'all' : 'some'
}

/** The private ranges, plus the carrier-grade NAT, link-local and IPv4 loopback ranges. */
const nonPublicNetworks = [
  ...privateNetworks,
  ...['100.64.0.0/10', '169.254.0.0/16', '127.0.0.0/8', 'fe80::/10'].flatMap((text) => parseCidrSloppy(text) ?? []),
]

/** Reports how much of the public address space lies in an `ipBlock`. */
export function publicCoverage(block: Cidr, excepted: readonly Cidr[]): Coverage {
  const isNotPublic = (range: Cidr): boolean => nonPublicNetworks.some((one) => isSubnetOf(range, one))
  if (isNotPublic(block)) return 'none'
  return block.text.endsWith('/0') && excepted.every(isNotPublic) ? 'all' : 'some'
}
