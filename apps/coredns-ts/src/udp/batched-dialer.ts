// Opens connected UDP sockets to upstream servers for the `batched` UDP backend, which calls libc directly. They are
// raw descriptors in one epoll set, because a Node `dgram` socket costs several times more to open and to read.

import type { PeerAddress } from '@kubewire/dns-core'
import { copyOf } from '../sockets/copy-of.ts'
import { type Libc, linux, openSocket, systemError } from '../sockets/libc.ts'
import type { PollSet } from '../sockets/poll-set.ts'
import { decodeSocketAddress, encodeSocketAddress, socketAddressBytes } from '../sockets/socket-address.ts'
import type { UdpBackend } from './udp-backend.ts'

/** The value that enables a socket option: a C `int`, whose size of 4 bytes is also passed to `setsockopt`. */
const socketOptionOn = Int32Array.of(1)

/**
 * Returns the backend's `dial` function, which opens a socket to the upstream `to`, from `sourceAddress` if one is
 * given. Responses and read errors are passed to `events`. A failure to open the socket or to send is thrown.
 */
export function createBatchedDialer(libc: Libc, polls: PollSet): UdpBackend['dial'] {
  // Caches the `sockaddr` of each upstream.
  const sockaddrByUpstream = new WeakMap<PeerAddress, Uint8Array>()
  // Scratch buffers that all sockets share. A response is therefore copied out of `input` before it is passed on.
  const input = new Uint8Array(65_536)
  const sockaddr = new Uint8Array(socketAddressBytes)
  const sockaddrLength = new Int32Array(1)
  return (to, sourceAddress, events) => {
    const remote = sockaddrByUpstream.get(to) ?? encodeSocketAddress(to)
    sockaddrByUpstream.set(to, remote)
    const fd = connectDescriptor(to, remote, sourceAddress, () => {
      const length = libc.read(fd, input, input.length)
      if (length >= 0) events.onMessage(copyOf(input.subarray(0, length)))
      else if (libc.errno() !== linux.EAGAIN) events.onError(systemError(libc, 'read', to))
    })
    return {
      send(message) {
        if (libc.write(fd, message, message.length) < 0) throw systemError(libc, 'write', to)
      },
      localAddress() {
        sockaddrLength[0] = sockaddr.length
        return libc.getsockname(fd, sockaddr, sockaddrLength) < 0 ? undefined : decodeSocketAddress(sockaddr, 0)
      },
      close: () => polls.close(fd),
    }
  }

  function connectDescriptor(
    to: PeerAddress,
    remote: Uint8Array,
    sourceAddress: string | undefined,
    onReadable: () => void,
  ): number {
    const local = sourceAddress === undefined ? undefined : encodeSocketAddress({ address: sourceAddress, port: 0 })
    const family = to.address.includes(':') ? 6 : 4
    const fd = openSocket(libc, family, linux.SOCK_DGRAM)
    if (fd < 0) throw systemError(libc, 'socket', to)
    // Without RECVERR, Linux does not report "host unreachable" or "network unreachable" to a UDP socket.
    if (family === 6) libc.setsockopt(fd, linux.IPPROTO_IPV6, linux.IPV6_RECVERR, socketOptionOn, 4)
    else libc.setsockopt(fd, linux.IPPROTO_IP, linux.IP_RECVERR, socketOptionOn, 4)
    const isBound = local === undefined || libc.bind(fd, local, local.length) === 0
    const isConnected = isBound && libc.connect(fd, remote, remote.length) === 0
    if (isConnected && polls.watch(fd, linux.EPOLLIN, onReadable)) return fd
    // Read `errno` before closing can overwrite it. A failed `bind` or `epoll_ctl` is also reported as `connect`.
    const error = systemError(libc, 'connect', to)
    polls.close(fd)
    throw error
  }
}
