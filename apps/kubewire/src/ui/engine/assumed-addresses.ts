// Hides made-up IP addresses in the web UI. The simulators need an address for every Service, Pod and node, so
// addresses are assumed where manifests have none. The page shows a placeholder such as `‹IP of shop/tea›` instead.

import { type ClusterSnapshot, type KubeObject, keyOf } from '@kubewire/kube-model'

/**
 * Maps each made-up address to its placeholder. `objects` are the manifests as written. The second argument is the
 * cluster built from them, with addresses filled in. An address is made up if it appears only in the latter.
 */
export function buildAddressPlaceholders(
  objects: readonly KubeObject[],
  { services, pods, endpointSlices, nodes }: ClusterSnapshot,
): ReadonlyMap<string, string> {
  // Every string in the input that could be an IP address.
  const addressesInInput = new Set(JSON.stringify(objects).match(/(?<=")[\da-f.:]+(?=")/g))
  const placeholdersOf = (
    addresses: readonly (string | undefined)[],
    owner: string,
  ): readonly (readonly [string, string])[] =>
    addresses.flatMap((address) => {
      // `None` is the clusterIP of a headless Service.
      if (!address || address === 'None') return []
      return addressesInInput.has(address) ? [] : [[address, `‹${owner}›`]]
    })
  return new Map([
    ...[...services].flatMap((service) =>
      placeholdersOf(service.spec?.clusterIPs ?? [service.spec?.clusterIP], `IP of ${keyOf(service)}`),
    ),
    ...[...pods].flatMap((pod) => placeholdersOf([pod.status?.podIP], `Pod ${pod.metadata?.name}`)),
    ...[...endpointSlices]
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ addresses = [], targetRef }) =>
        placeholdersOf(addresses, targetRef ? `Pod ${targetRef.name}` : 'a Pod'),
      ),
    ...[...nodes].flatMap(({ status }) =>
      placeholdersOf(status?.addresses?.map(({ address }) => address) ?? [], 'a node'),
    ),
  ])
}

/** Returns a copy of JSON data in which the assumed addresses are replaced by their placeholders. */
export function withAddressPlaceholders<T>(value: T, placeholders: ReadonlyMap<string, string>): T {
  if (placeholders.size === 0) return value
  // The pattern matches anything that looks like an IPv4 or IPv6 address.
  const replace = (text: string): string =>
    text.replaceAll(
      /\b\d+(?:\.\d+){3}\b|\b[\da-f]+(?::[\da-f]*){2,7}/g,
      (address) => placeholders.get(address) ?? address,
    )
  // `id` identifies a box of a diagram, and an arrow's `from` and `to` refer to such IDs. They may contain addresses,
  // but must stay unique, and two addresses may have the same placeholder. So these keys are left unchanged.
  return JSON.parse(JSON.stringify(value), (key, part) =>
    typeof part === 'string' && !['id', 'from', 'to'].includes(key) ? replace(part) : part,
  )
}
