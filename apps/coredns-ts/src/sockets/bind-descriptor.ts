// Creates and binds UDP and TCP sockets as raw file descriptors, by calling libc directly. As in CoreDNS, they use
// SO_REUSEPORT, so processes of the same user can share a port and the kernel distributes queries among them.

import type { PeerAddress } from '@kubewire/dns-core'
import { type Libc, linux, openSocket, systemError } from './libc.ts'
import { encodeSocketAddress } from './socket-address.ts'

/**
 * The size of UDP socket buffers, large enough to avoid drops while the process is paused. The kernel caps it at
 * net.core.rmem_max and net.core.wmem_max.
 */
export const socketBufferBytes: number = 4 * 1024 * 1024

/** A socket option: level, name and value. */
type SocketOption = readonly [number, number, number]

/**
 * Returns a bound UDP socket for one IP family. With `wantsLocalAddress`, the kernel reports each datagram's
 * destination address, which a wildcard socket needs in order to reply from that address.
 */
export function bindUdpDescriptor(libc: Libc, bindAddress: PeerAddress, wantsLocalAddress: boolean): number {
  const packetInfoFlag = wantsLocalAddress ? 1 : 0
  const familyOptions: readonly SocketOption[] = bindAddress.address.includes(':')
    ? [
        [linux.IPPROTO_IPV6, linux.IPV6_V6ONLY, 1],
        [linux.IPPROTO_IPV6, linux.IPV6_RECVPKTINFO, packetInfoFlag],
      ]
    : [[linux.IPPROTO_IP, linux.IP_PKTINFO, packetInfoFlag]]
  return bindDescriptor(libc, linux.SOCK_DGRAM, bindAddress, [
    ...familyOptions,
    [linux.SOL_SOCKET, linux.SO_RCVBUF, socketBufferBytes],
    [linux.SOL_SOCKET, linux.SO_SNDBUF, socketBufferBytes],
  ])
}

/** Returns a bound TCP socket. The address `::` accepts both IP families. */
export function bindTcpDescriptor(libc: Libc, bindAddress: PeerAddress): number {
  return bindDescriptor(libc, linux.SOCK_STREAM, bindAddress, [
    ...(bindAddress.address.includes(':') ? [[linux.IPPROTO_IPV6, linux.IPV6_V6ONLY, 0] as const] : []),
    [linux.SOL_SOCKET, linux.SO_REUSEADDR, 1],
    [linux.IPPROTO_TCP, linux.TCP_NODELAY, 1],
  ])
}

/**
 * Returns the result of a libc call, or throws an error in the same form as Node's sockets. Callers act on codes such as
 * EADDRINUSE, and one reading of `errno` may be wrong. So a failed call is repeated until two readings agree.
 */
export function callOrThrow(libc: Libc, name: string, bindAddress: PeerAddress, call: () => number): number {
  const readings: number[] = []
  for (;;) {
    const result = call()
    if (result >= 0) return result
    const errno = libc.errno()
    // If three readings differ, there is no error to confirm.
    if (readings.includes(errno) || readings.length === 2) throw systemError(errno, name, bindAddress)
    readings.push(errno)
  }
}

/** Creates a socket, sets its options and binds it. */
function bindDescriptor(libc: Libc, type: number, bindAddress: PeerAddress, options: readonly SocketOption[]): number {
  const check = (name: string, call: () => number): number => callOrThrow(libc, name, bindAddress, call)
  const fd = check('socket', () => openSocket(libc, bindAddress.address.includes(':') ? 6 : 4, type))
  try {
    for (const [level, name, value] of [...options, [linux.SOL_SOCKET, linux.SO_REUSEPORT, 1] as const]) {
      // The last argument is the size of the value, a C `int`, in bytes.
      check('setsockopt', () => libc.setsockopt(fd, level, name, Int32Array.of(value), 4))
    }
    const local = encodeSocketAddress(bindAddress)
    check('bind', () => libc.bind(fd, local, local.length))
    return fd
  } catch (error) {
    libc.close(fd)
    throw error
  }
}
