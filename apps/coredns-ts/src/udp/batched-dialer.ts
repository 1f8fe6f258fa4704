// Opens connected UDP sockets to upstream servers for the `batched` UDP backend, which calls libc directly. They are
// raw descriptors in one epoll set, because a Node `dgram` socket costs several times more to open and to read.

import type { PeerAddress } from '@kubewire/dns-core'
import { copyOf } from '../sockets/copy-of.ts'
import { type Libc, linux, openSocket, systemError } from '../sockets/libc.ts'
import type { EpollSet } from '../sockets/poll-set.ts'
import { decodeSocketAddress, encodeSocketAddress, socketAddressBytes } from '../sockets/socket-address.ts'
import type { UdpBackend } from './udp-backend.ts'

/** The value that enables a socket option: a C `int`, whose size of 4 bytes is also passed to `setsockopt`. */
const socketOptionOn = Int32Array.of(1)

/**
 * Returns the backend's `dial` function, which opens a socket to `upstream`, from `sourceAddress` if one is
 * given. Responses and read errors are passed to `events`. A failure to open the socket or to send is thrown.
 */
export function createBatchedDialer(libc: Libc, epollSet: EpollSet): UdpBackend['dial'] {
  // Caches the `sockaddr` of each upstream.
  const sockaddrByUpstream = new WeakMap<PeerAddress, Uint8Array>()
  // Scratch buffers that all sockets share. A response is therefore copied out of `readBuffer` before it is passed on.
  const readBuffer = new Uint8Array(65_536)
  const sockaddr = new Uint8Array(socketAddressBytes)
  const sockaddrLength = new Int32Array(1)
  return (upstream, sourceAddress, events) => {
    const remoteSockaddr = sockaddrByUpstream.get(upstream) ?? encodeSocketAddress(upstream)
    sockaddrByUpstream.set(upstream, remoteSockaddr)
    const fd = connectDescriptor(upstream, remoteSockaddr, sourceAddress, () => {
      const length = libc.read(fd, readBuffer, readBuffer.length)
      if (length >= 0) return events.onMessage(copyOf(readBuffer.subarray(0, length)))
      // `errno` may be wrong, so it only names the error. The socket's error queue says whether there is one.
      const errno = libc.errno()
      if (libc.takeQueuedError(fd) >= 0) events.onError(systemError(errno, 'read', upstream))
    })
    return {
      send(message) {
        if (libc.write(fd, message, message.length) < 0) throw systemError(libc.errno(), 'write', upstream)
      },
      localAddress() {
        sockaddrLength[0] = sockaddr.length
        return libc.getsockname(fd, sockaddr, sockaddrLength) < 0 ? undefined : decodeSocketAddress(sockaddr, 0)
      },
      close: () => epollSet.closeDescriptor(fd),
    }
  }

  function connectDescriptor(
    upstream: PeerAddress,
    remoteSockaddr: Uint8Array,
    sourceAddress: string | undefined,
    onReadable: () => void,
  ): number {
    const localSockaddr =
      sourceAddress === undefined ? undefined : encodeSocketAddress({ address: sourceAddress, port: 0 })
    const family = upstream.address.includes(':') ? 6 : 4
    const fd = openSocket(libc, family, linux.SOCK_DGRAM)
    if (fd < 0) throw systemError(libc.errno(), 'socket', upstream)
    // Without RECVERR, Linux does not report "host unreachable" or "network unreachable" to a UDP socket.
    if (family === 6) libc.setsockopt(fd, linux.IPPROTO_IPV6, linux.IPV6_RECVERR, socketOptionOn, 4)
    else libc.setsockopt(fd, linux.IPPROTO_IP, linux.IP_RECVERR, socketOptionOn, 4)
    const isBound = localSockaddr === undefined || libc.bind(fd, localSockaddr, localSockaddr.length) === 0
    const isConnected = isBound && libc.connect(fd, remoteSockaddr, remoteSockaddr.length) === 0
    if (isConnected && epollSet.watch(fd, linux.EPOLLIN, onReadable)) return fd
    // Read `errno` before closing can overwrite it. A failed `bind` or `epoll_ctl` is also reported as `connect`.
    const error = systemError(libc.errno(), 'connect', upstream)
    epollSet.closeDescriptor(fd)
    throw error
  }
}
