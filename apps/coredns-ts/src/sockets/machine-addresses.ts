// Lists the IP addresses of this network namespace, including those of interfaces that are down, which Node omits. Used
// for the Corefile directive `bind INTERFACE`, and to open one UDP socket per address.

import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import { addressesWithCarrier, readAddressesFromProc } from '@kubewire/daemon-kit/internal'
import { ipOf } from '@kubewire/kube-model'
import { type Libc, linux, loadLibc, openSocket } from './libc.ts'
import { decodeSocketAddress } from './socket-address.ts'

/**
 * Returns the addresses of an interface, or `undefined` if it has none or does not exist. A link-local IPv6 address
 * gets a `%NAME` scope, and is omitted if the interface is down.
 */
export function interfaceAddresses(name: string): readonly string[] | undefined {
  // The argument of `bind` may also be an IP address, which is not an interface name.
  if (isIP(name) !== 0) return undefined
  const upAddresses = networkInterfaces()[name]?.map(({ address, scopeid }) =>
    scopeid ? `${address}%${name}` : address,
  )
  if (upAddresses !== undefined) return upAddresses
  // Node does not list an interface that is down, such as the dummy interface of NodeLocal DNSCache.
  // Each line of `/proc/net/if_inet6` starts with an address in 32 hex digits, and ends with the interface name.
  const ipv6 = readProcNetFile('if_inet6')
    .split('\n')
    .filter((line) => line.endsWith(` ${name}`) && !line.startsWith('fe80'))
    .map((line) => ipOf(6, BigInt(`0x${line.slice(0, 32)}`)).text)
  const downAddresses = [...ipv4AddressesOf(name), ...ipv6]
  return downAddresses.length === 0 ? undefined : downAddresses
}

/** The size of `struct ifreq` on 64-bit Linux: a 16-byte name followed by a socket address (netdevice(7)). */
const ifreqBytes = 40

/** Returns the IPv4 addresses of an interface through the SIOCGIFCONF ioctl, or none if libc cannot be loaded. */
function ipv4AddressesOf(name: string): string[] {
  let libc: Libc
  try {
    libc = loadLibc()
  } catch {
    return []
  }
  // The ioctl needs a socket to be called on. This IPv4 socket is never bound.
  const fd = openSocket(libc, 4, linux.SOCK_DGRAM)
  // This is a `struct ifconf`: the buffer's length, and a pointer to the buffer. The first ioctl has no buffer, so the
  // kernel reports the size that it needs.
  const ifconf = new BigUint64Array(2)
  libc.ioctl(fd, linux.SIOCGIFCONF, ifconf)
  const memory = new ArrayBuffer(Number(ifconf[0]) + ifreqBytes)
  ifconf[1] = libc.addressOf(memory)
  const count = libc.ioctl(fd, linux.SIOCGIFCONF, ifconf) < 0 ? 0 : Number(ifconf[0]) / ifreqBytes
  libc.close(fd)
  return (
    Array.from({ length: count }, (_, i) => Buffer.from(memory, i * ifreqBytes, ifreqBytes))
      // Compare the interface name without the `:N` suffix of an alias.
      .filter((entry) => entry.toString('latin1', 0, 16).split(/[\0:]/)[0] === name)
      .map((entry) => decodeSocketAddress(entry, 16).address)
  )
}

/** Returns all addresses except link-local IPv6 ones. The addresses of interfaces that are down come last. */
export function machineAddresses(): string[] {
  const fromProc = ([4, 6] as const).flatMap((family) => {
    try {
      return readAddressesFromProc(family)
    } catch {
      // Not Linux, or IPv6 is disabled.
      return []
    }
  })
  return [...new Set([...addressesWithCarrier(), ...fromProc])].filter((address) => !address.startsWith('fe80:'))
}

function readProcNetFile(name: string): string {
  try {
    return readFileSync(`/proc/net/${name}`, 'latin1')
  } catch {
    // Not Linux, or IPv6 is disabled.
    return ''
  }
}
