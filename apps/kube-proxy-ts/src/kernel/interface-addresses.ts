import { addressesWithCarrier, readAddressesFromProc } from '@kubewire/daemon-kit/internal'
import { type Ip, type IpFamily, parseIp } from '@kubewire/kube-model'

/**
 * Returns the node's addresses, which the caller filters by `nodePortAddresses`, or none if that setting is empty.
 * Addresses on interfaces without carrier are included only for the family of `nodeIp`, and not if the setting is
 * `primary` and `nodeIp` is on an interface with carrier.
 */
export function readInterfaceAddresses(nodePortAddresses: readonly string[], nodeIp: Ip): readonly Ip[] {
  if (nodePortAddresses.length === 0) return []
  const withCarrier = addressesWithCarrier()
  // `primary` selects only the node IP, so /proc is not needed if Node.js lists that address. Reading the routing table
  // gets slower as the cluster grows.
  const canSkipProc = nodePortAddresses.every((entry) => entry === 'primary') && withCarrier.includes(nodeIp.text)
  const fromProc = canSkipProc ? [] : readAddressesFromProc(nodeIp.family)
  const all = [...withCarrier, ...fromProc].flatMap((text) => parseIp(text) ?? [])
  return [...new Map(all.map((ip) => [ip.text, ip])).values()]
}

/**
 * Returns a predicate that reports whether an address in canonical form belongs to this node. The addresses are read
 * once, on its first call.
 */
export function createLocalAddressPredicate(family: IpFamily): (address: string) => boolean {
  let localAddresses: ReadonlySet<string | undefined> | undefined
  return (address) => {
    localAddresses ??= new Set(
      [...addressesWithCarrier(), ...readAddressesFromProc(family)].map((text) => parseIp(text)?.text),
    )
    return localAddresses.has(address)
  }
}
