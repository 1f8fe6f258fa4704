// Lists the IP addresses of this network namespace.

import { readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { type IpFamily, ipOf } from '@kubewire/kube-model'

/** Returns the addresses that Node.js lists. It omits interfaces without carrier. */
export function addressesWithCarrier(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address))
}

/** Returns the addresses of all interfaces. Throws if /proc lacks the family. */
export function readAddressesFromProc(family: IpFamily): readonly string[] {
  return family === 4 ? readIpv4Addresses() : readIpv6Addresses()
}

/**
 * Returns the machine's IPv4 addresses from the routing table. In fib_trie, a line such as `|-- 10.0.0.5` is followed by
 * one line for each of its routes. The address is the machine's own if one of them is `/32 host LOCAL`.
 */
function readIpv4Addresses(): readonly string[] {
  return (
    readFileSync('/proc/net/fib_trie', 'latin1').match(/(?<=\|-- )[\d.]+(?=\n(?: +\/.*\n)* +\/32 host LOCAL)/g) ?? []
  )
}

/** Returns the machine's IPv6 addresses. Each line of if_inet6 starts with one, as 32 hex digits without colons. */
function readIpv6Addresses(): readonly string[] {
  const addresses = readFileSync('/proc/net/if_inet6', 'latin1').match(/^[\da-f]{32}/gm) ?? []
  return addresses.map((digits) => ipOf(6, BigInt(`0x${digits}`)).text)
}
