// Lists this node's IP addresses, to select NodePort addresses and to recognize conntrack entries for NodePorts.
// Node.js omits interfaces without carrier, so /proc is read as well.

import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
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

function addressesWithCarrier(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
}

function readAddressesFromProc(family: IpFamily): readonly string[] {
  return family === 4 ? readIpv4Addresses() : readIpv6Addresses()
}

/**
 * Returns the node's IPv4 addresses from the routing table. In fib_trie, a line such as `|-- 10.0.0.5` is followed by
 * one line for each of its routes. The address is the node's own if one of them is `/32 host LOCAL`.
 */
function readIpv4Addresses(): readonly string[] {
  return (
    readFileSync('/proc/net/fib_trie', 'latin1').match(/(?<=\|-- )[\d.]+(?=\n(?: +\/.*\n)* +\/32 host LOCAL)/g) ?? []
  )
}

/** Returns the node's IPv6 addresses. Each line of if_inet6 starts with one, as 32 hex digits without colons. */
function readIpv6Addresses(): readonly string[] {
  const addresses = readFileSync('/proc/net/if_inet6', 'latin1').match(/^[\da-f]{32}/gm) ?? []
  return addresses.map((digits) => digits.replaceAll(/.{4}(?!$)/g, '$&:'))
}
