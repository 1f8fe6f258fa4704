// The simulators need an address for every Service, Pod and node, so files get some. The page shows whose it is instead.

import { type ClusterSnapshot, type KubeObject, keyOf } from '@kubewire/kube-model'

/** Each address that no object states, with the words that stand for it. */
export function assumedAddresses(
  objects: readonly KubeObject[],
  { services, pods, endpointSlices, nodes }: ClusterSnapshot,
): ReadonlyMap<string, string> {
  const written = new Set(JSON.stringify(objects).match(/(?<=")[\da-f.:]+(?=")/g))
  const named = (addresses: readonly (string | undefined)[], owner: string): readonly (readonly [string, string])[] =>
    addresses.flatMap((address) =>
      !address || address === 'None' || written.has(address) ? [] : [[address, `‹${owner}›`]],
    )
  return new Map([
    ...[...services].flatMap((one) => named(one.spec?.clusterIPs ?? [one.spec?.clusterIP], `IP of ${keyOf(one)}`)),
    ...[...pods].flatMap((one) => named([one.status?.podIP], `Pod ${one.metadata?.name}`)),
    ...[...endpointSlices]
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ addresses = [], targetRef }) => named(addresses, targetRef ? `Pod ${targetRef.name}` : 'a Pod')),
    ...[...nodes].flatMap(({ status }) => named(status?.addresses?.map(({ address }) => address) ?? [], 'a node')),
  ])
}

/** A copy of plain data in which the words replace these addresses. */
export function withoutAddresses<T>(value: T, words: ReadonlyMap<string, string>): T {
  if (words.size === 0) return value
  const replace = (text: string): string =>
    text.replaceAll(/\b\d+(?:\.\d+){3}\b|\b[\da-f]+(?::[\da-f]*){2,7}/g, (address) => words.get(address) ?? address)
  // Cards refer to each other by ids that may hold addresses, and two may get the same words.
  return JSON.parse(JSON.stringify(value), (key, part) =>
    typeof part === 'string' && !['id', 'from', 'to'].includes(key) ? replace(part) : part,
  )
}
