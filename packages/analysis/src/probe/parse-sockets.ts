// Parses a Pod's listening sockets, which the session of `explain --probe` reads by running grep on /proc/net.
// Addresses and ports are hexadecimal. For example, this line is a TCP socket that listens on 127.0.0.1:8080:
//
//   /proc/net/tcp:   0: 0100007F:1F90 00000000:0000 0A …

import { type Ip, ipOf } from '@kubewire/kube-model'

/** A listening socket. */
export interface ListeningSocket {
  readonly protocol: string
  readonly ip: Ip
  readonly port: number
}

/**
 * Parses the listening sockets from /proc/net/{tcp,tcp6,udp,udp6}, with each line prefixed by its file name. Returns
 * undefined if the TCP table is missing.
 */
export function parseSockets(text: string): readonly ListeningSocket[] | undefined {
  if (!/^\/proc\/net\/tcp:.*local_address/m.test(text)) return undefined
  // Captures the protocol, local address, local port and state of each socket that has no remote address.
  const rows = text.matchAll(
    /^\/proc\/net\/(tcp|udp)6?: *\d+: ([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4}) 0+:0000 (0[A7]) /gm,
  )
  return (
    [...rows]
      // State 0A is a listening TCP socket, and 07 an unconnected UDP socket.
      .filter(([, protocol, , , state]) => state === (protocol === 'tcp' ? '0A' : '07'))
      .map(([, protocol = '', hexAddress = '', port = '']) => {
        // The kernel prints each 32-bit word in host byte order, which is assumed to be little-endian.
        const value = BigInt(`0x${hexAddress.replaceAll(/(..)(..)(..)(..)/g, '$4$3$2$1')}`)
        // Treat an IPv4-mapped IPv6 address as IPv4.
        const isIpv4 = hexAddress.length === 8 || value >> 32n === 0xffffn
        const ip = isIpv4 ? ipOf(4, value & 0xffff_ffffn) : ipOf(6, value)
        return { protocol: protocol.toUpperCase(), ip, port: Number.parseInt(port, 16) }
      })
  )
}

/** Reports whether an address is in 127.0.0.0/8 or is ::1. */
export function isLoopback({ family, value }: Ip): boolean {
  return family === 4 ? value >> 24n === 127n : value === 1n
}
