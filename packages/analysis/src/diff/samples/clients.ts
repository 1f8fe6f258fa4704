// Chooses the source addresses and credentials with which `kubewire diff` tests the access rules of the old and the new
// manifests. Clients that the rules treat alike need only one sample. For example, a single allowlist of 10.0.0.0/8
// needs one address inside that range and one outside it.

import { compareIp, contains, type Ip, ipOf, parseIp } from '@kubewire/kube-model'
import {
  type AuthRequirement,
  type Credential,
  parseRanges,
  sampleInternetAddress,
  satisfiesRequirement,
} from '../../engine/clients/client.ts'

const outsideIPv6Address = '2001:db8::99'

/**
 * Returns sample addresses that these CIDR lists tell apart: no two samples are in exactly the same lists. They are
 * taken from the edges of the ranges. The first is always `sampleInternetAddress`, the sample client on the internet.
 */
export function sampleAddressesForCidrs(allLists: readonly (readonly string[])[]): readonly string[] {
  const nonEmptyLists = allLists.filter((list) => list.length > 0)
  const lists = uniqueByJsonKey(nonEmptyLists, (list) => list.join())
  if (lists.length === 0) return [sampleInternetAddress]
  const edges = lists.flatMap(parseRanges).flatMap(({ family, first, last }) =>
    // `first + 1n` comes first so that the sample is a host address rather than the network address. `asUintN` wraps
    // a value that lies beyond either end of the address space.
    [first + 1n, first, last + 1n, first - 1n].map(
      (value) => ipOf(family, BigInt.asUintN(family === 4 ? 32 : 128, value)).text,
    ),
  )
  const candidates = [sampleInternetAddress, outsideIPv6Address, ...edges].flatMap((text) => parseIp(text) ?? [])
  const listsByAddress = findContainingLists(lists, candidates)
  return uniqueByJsonKey(candidates, (ip) => listsByAddress.get(ip)).map(({ text }) => text)
}

/** Returns, for each address, the indexes of the lists that contain it. It passes once over both, in ascending order. */
function findContainingLists(
  lists: readonly (readonly string[])[],
  addresses: readonly Ip[],
): ReadonlyMap<Ip, readonly number[]> {
  const ranges = lists
    .flatMap((list, index) =>
      parseRanges(list).map((range) => ({ index, range, start: ipOf(range.family, range.first) })),
    )
    .sort((a, b) => compareIp(b.start, a.start))
  let open: typeof ranges = []
  return new Map(
    addresses.toSorted(compareIp).map((ip) => {
      while (ranges.length > 0 && compareIp(ranges.at(-1)?.start ?? ip, ip) <= 0) open.push(...ranges.splice(-1))
      open = open.filter(({ range }) => contains(range, ip))
      return [ip, [...new Set(open.map(({ index }) => index))].sort((a, b) => a - b)]
    }),
  )
}

/**
 * Returns the combinations of credentials for sample clients to send, starting with none and ordered by size. Of
 * several credentials that satisfy exactly the same requirements, only the first is used.
 */
export function sampleCredentialSets(requirements: readonly AuthRequirement[]): readonly (readonly Credential[])[] {
  const accepted = requirements.flatMap(({ kind, accepts }) => accepts.map((id) => ({ kind, id })))
  const distinct = uniqueByJsonKey(accepted, (credential) =>
    requirements.map((requirement) => satisfiesRequirement(credential, requirement)),
  )
  let sets: readonly (readonly Credential[])[] = [[]]
  // A request carries at most one credential of each kind.
  for (const kind of new Set(distinct.map((one) => one.kind))) {
    const ofKind = distinct.filter((one) => one.kind === kind)
    sets = [...sets, ...sets.flatMap((set) => ofKind.map((credential) => [...set, credential]))]
  }
  return sets.toSorted((a, b) => a.length - b.length)
}

/** Removes duplicates: keeps the first of the candidates for which `dedupKey` returns the same JSON. */
export function uniqueByJsonKey<T>(candidates: readonly T[], dedupKey: (candidate: T) => unknown): readonly T[] {
  const firsts = new Map<string, T>()
  for (const candidate of candidates) {
    const key = JSON.stringify(dedupKey(candidate))
    if (!firsts.has(key)) firsts.set(key, candidate)
  }
  return [...firsts.values()]
}
