// Converts between IP address strings and the kernel's `sockaddr_in` and `sockaddr_in6` structs (ip(7), ipv6(7)), for
// the code that calls libc directly.

import { networkInterfaces } from 'node:os'
import type { PeerAddress } from '@kubewire/dns-core'
import { ipOf, parseIp } from '@kubewire/kube-model'
import { linux } from './libc.ts'

/** The size of `sockaddr_in6`, the larger of the two structs. A `sockaddr_in` takes 16 bytes. */
export const socketAddressBytes = 28

/**
 * Encodes an address and port as a `sockaddr`. A `%DEVICE` suffix sets the IPv6 scope ID. Throws if the address is not
 * an IP address.
 */
export function encodeSocketAddress({ address, port }: PeerAddress): Uint8Array {
  const [unscopedAddress = '', device] = address.split('%')
  const ip = parseIp(unscopedAddress)
  if (ip === undefined) throw new Error(`expected an IP address, got "${address}"`)
  const bytes = new Uint8Array(ip.family === 6 ? socketAddressBytes : 16)
  const view = new DataView(bytes.buffer)
  // The layout is the family at byte 0 and the port at byte 2. An IPv4 address follows at byte 4. An IPv6 address is at
  // byte 8, and its scope ID at byte 24. The family and scope ID are in host byte order, assumed to be little-endian
  // (`true`). The port and address are big-endian.
  view.setUint16(0, ip.family === 6 ? linux.AF_INET6 : linux.AF_INET, true)
  view.setUint16(2, port)
  if (ip.family === 4) view.setUint32(4, Number(ip.value))
  else {
    view.setBigUint64(8, ip.value >> 64n)
    view.setBigUint64(16, ip.value & 0xffff_ffff_ffff_ffffn)
    view.setUint32(24, device === undefined ? 0 : scopeIdOf(device), true)
  }
  return bytes
}

/** Decodes the `sockaddr` at byte offset `at`. An IPv6 scope ID becomes a `%DEVICE` suffix if the device is known. */
export function decodeSocketAddress(bytes: Uint8Array, at: number): PeerAddress {
  const port = ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)
  if (bytes[at] === linux.AF_INET) return { address: decodeIpAddress(bytes, at + 4, 4), port }
  const text = decodeIpAddress(bytes, at + 8, 6)
  const device = deviceOf(new DataView(bytes.buffer, bytes.byteOffset + at).getUint32(24, true))
  return { address: device === undefined ? text : `${text}%${device}`, port }
}

/** Decodes the IP address at byte offset `at`. An IPv4-mapped IPv6 address is returned as IPv4. */
export function decodeIpAddress(bytes: Uint8Array, at: number, family: 4 | 6): string {
  if (family === 4) return `${bytes[at]}.${bytes[at + 1]}.${bytes[at + 2]}.${bytes[at + 3]}`
  // An IPv4-mapped address (`::ffff:a.b.c.d`) has ten zero bytes, two 0xff bytes and then the IPv4 address.
  let zeros = 0
  while (zeros < 10 && bytes[at + zeros] === 0) zeros++
  const isIpv4Mapped = zeros === 10 && bytes[at + 10] === 0xff && bytes[at + 11] === 0xff
  if (isIpv4Mapped) return decodeIpAddress(bytes, at + 12, 4)
  const view = new DataView(bytes.buffer, bytes.byteOffset + at)
  return ipOf(6, (view.getBigUint64(0) << 64n) | view.getBigUint64(8)).text
}

/** Returns the IPv6 scope ID of an interface, which is given by name or by number. An unknown name gives 0 (none). */
function scopeIdOf(device: string): number {
  return networkInterfaces()[device]?.find(({ scopeid }) => scopeid)?.scopeid ?? (Number(device) || 0)
}

function deviceOf(scope: number): string | undefined {
  if (scope === 0) return undefined
  const devices = Object.entries(networkInterfaces())
  return devices.find(([, list]) => list?.some(({ scopeid }) => scopeid === scope))?.[0]
}
