// Keeps invented IP addresses the same in the old and the new input of `kubewire diff`. Manifests rarely contain Pod
// IPs or cluster IPs, so an address is assumed from a hash of the object's name. If a new object's hash collides with
// that of an existing one, the existing object may move to another address. That must not be reported as a change.

import { keyOf, type Service, snapshotOf } from '@kubewire/kube-model'
import { assumedPods } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Input } from '../../input/input.ts'

/**
 * Returns the new input with the addresses in its Services and EndpointSlices remapped, so that each object keeps the
 * address that was assumed for it on the old side. The result is cached for each pair of inputs.
 */
export const withStableAssumedAddresses: (before: Input) => (after: Input) => Input = memoizeByIdentity(
  (before: Input) =>
    memoizeByIdentity((after: Input): Input => {
      const remapping = buildAddressRemapping(assumedAddresses(before), assumedAddresses(after))
      if (remapping.size === 0) return after
      const remap = (address: string): string => remapping.get(address) ?? address
      const { services, endpointSlices } = snapshotOf([
        ...[...after.snapshot.services].map((service) => {
          const { clusterIP, clusterIPs } = service.spec ?? {}
          if (clusterIP === undefined || clusterIPs === undefined) return service
          return {
            ...service,
            spec: { ...service.spec, clusterIP: remap(clusterIP), clusterIPs: clusterIPs.map(remap) },
          }
        }),
        ...[...after.snapshot.endpointSlices].map((slice) => ({
          ...slice,
          endpoints: slice.endpoints?.map((one) => ({ ...one, addresses: one.addresses?.map(remap) })),
        })),
      ])
      return { ...after, snapshot: { ...after.snapshot, services, endpointSlices } }
    }),
)

/** The assumed addresses of one kind of object and one IP family, by `namespace/name`. */
type AddressesByObject = ReadonlyMap<string, string | undefined>

/** The IPv4 and IPv6 pools of Pods, then those of Services. */
type AddressPools = readonly AddressesByObject[]

/** `objects` are the manifests as written. In `snapshot`, the Services also have their assumed cluster IPs. */
function assumedAddresses({ objects, snapshot }: Input): AddressPools {
  const pods = assumedPods(objects).filter(({ isAddressAssumed }) => isAddressAssumed)
  const services = objects
    .filter((object): object is Service => object.kind === 'Service')
    .filter(({ spec }) => !spec?.clusterIP && !spec?.clusterIPs?.length)
    .flatMap(({ metadata }) => snapshot.services.get(metadata?.name ?? '', metadata?.namespace ?? 'default') ?? [])
  const podPool = (family: 'ipv4' | 'ipv6'): AddressesByObject =>
    new Map(pods.map((pod) => [`${pod.namespace}/${pod.name}`, pod[family]]))
  // A dot identifies an IPv4 address, and a colon an IPv6 address.
  const servicePool = (separator: '.' | ':'): AddressesByObject =>
    new Map(services.map((one) => [keyOf(one), one.spec?.clusterIPs?.find((ip) => ip.includes(separator))]))
  return [podPool('ipv4'), podPool('ipv6'), servicePool('.'), servicePool(':')]
}

/**
 * Returns a map from each address on the new side to its replacement, which gives each shifted object its old address
 * back. For example, if `web` moved from .5 to .6 because the new `api` took .5, then .6 maps to .5 and .5 maps to .6.
 */
function buildAddressRemapping(before: AddressPools, after: AddressPools): ReadonlyMap<string, string> {
  const remapping = new Map<string, string>()
  for (const [poolIndex, pool] of after.entries()) {
    const oldByNew = new Map<string, string>()
    for (const [owner, newAddress] of pool) {
      const oldAddress = before[poolIndex]?.get(owner)
      if (oldAddress === undefined || newAddress === undefined) continue
      if (oldAddress !== newAddress) oldByNew.set(newAddress, oldAddress)
    }
    // An old address may now belong to another object. To keep addresses unique, move that object to a freed address.
    const restored = new Set(oldByNew.values())
    const freed = [...oldByNew.keys()].filter((address) => !restored.has(address))
    const displaced = [...restored].filter((address) => !oldByNew.has(address))
    for (const [newAddress, oldAddress] of oldByNew) remapping.set(newAddress, oldAddress)
    for (const [index, address] of displaced.entries()) remapping.set(address, freed[index] ?? address)
  }
  return remapping
}
