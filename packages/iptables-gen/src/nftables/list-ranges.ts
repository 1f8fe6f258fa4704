// Prints address ranges as nft lists them, so that generated rules can be compared with the kernel's listing. The
// behaviour was measured with nft 1.0.6.

import { type Cidr, compareIp, familyBits, type IpFamily, ipOf } from '@kubewire/kube-model'

interface Range {
  readonly first: bigint
  readonly last: bigint
}

/**
 * Prints an anonymous set, such as `{ 10.0.0.0/29, 10.0.1.0-10.0.1.4 }`. Like nft, it merges overlapping and adjacent
 * ranges, and omits the braces only if the input is a single CIDR.
 */
export function printListedRanges(cidrs: readonly Cidr[]): string {
  const family = cidrs[0]?.family ?? 4
  const merged = mergeRanges(cidrs).map((range) => printRange(range, family))
  return cidrs.length === 1 ? merged.join() : `{ ${merged.join(', ')} }`
}

/**
 * Prints CIDRs as the elements of a named set. The kernel rejects overlapping elements there, so a CIDR that lies
 * inside another is omitted.
 */
export function printDisjointCidrs(cidrs: readonly Cidr[]): readonly string[] {
  const kept: Cidr[] = []
  // Sorted by start and then widest first, a prefix is covered exactly if it starts inside the last one kept.
  for (const cidr of cidrs.toSorted((a, b) => Number(a.first - b.first) || a.bits - b.bits)) {
    const previous = kept.at(-1)
    if (previous === undefined || cidr.first > previous.last) kept.push(cidr)
  }
  return kept.map((cidr) => printRange(cidr, cidr.family))
}

function mergeRanges(cidrs: readonly Cidr[]): readonly Range[] {
  const merged: Range[] = []
  const ordered = cidrs.toSorted((a, b) =>
    compareIp({ ...a.address, value: a.first }, { ...b.address, value: b.first }),
  )
  for (const { first, last } of ordered) {
    const previous = merged.at(-1)
    if (previous === undefined || first > previous.last + 1n) merged.push({ first, last })
    else if (last > previous.last) merged[merged.length - 1] = { first: previous.first, last }
  }
  return merged
}

function printRange({ first, last }: Range, family: IpFamily): string {
  const size = last - first + 1n
  // A range is a CIDR if its size is a power of two and its start is a multiple of that size.
  const isPrefix = (size & (size - 1n)) === 0n && first % size === 0n
  const start = ipOf(family, first).text
  if (!isPrefix) return `${start}-${ipOf(family, last).text}`
  // The base-2 logarithm of the size: 8 addresses are `1000` in binary, which gives 3 host bits.
  const hostBits = size.toString(2).length - 1
  return hostBits === 0 ? start : `${start}/${familyBits(family) - hostBits}`
}
